package autoscaling

import (
	"bytes"
	_ "embed"
	"os"
	"path/filepath"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

//go:embed karpenter.yaml
var karpenterObjects []byte

// karpenter returns the spec and manifests of real Karpenter, with its provider of simulated nodes.
func karpenter(t *testing.T) (localcluster.ProgramSpec, []byte) {
	t.Helper()
	if os.Getenv("MUSTER_TEST_KARPENTER") == "" {
		slowtest.SkipBecause(t, "the first build of Karpenter takes half an hour on two cores: set MUSTER_TEST_KARPENTER=1 to run this test")
	}
	paths, err := toolchain.Build(t.Context(), nil, toolchain.Karpenter)
	if err != nil {
		t.Fatal(err)
	}
	source, err := toolchain.ModuleDir(t.Context(), toolchain.Karpenter, "sigs.k8s.io/karpenter")
	if err != nil {
		t.Fatal(err)
	}
	definitions := testcluster.Documents(t, filepath.Join(source, "pkg/apis/crds"), filepath.Join(source, "kwok/apis/crds"))
	return localcluster.ProgramSpec{
		Name: "karpenter", User: "karpenter", Binary: paths.Program(toolchain.Karpenter, "kwok"),
		Args:  []string{"--metrics-port=$METRICS", "--health-probe-port=$HEALTH", "--disable-leader-election=true", "--feature-gates=CapacityBuffer=true"},
		Env:   []string{"KUBECONFIG=$KUBECONFIG", "KUBERNETES_MIN_VERSION=1.19.0-0", "SYSTEM_NAMESPACE=kube-system"},
		Ports: []string{"METRICS", "HEALTH"},
	}, bytes.Join(append([][]byte{karpenterObjects}, definitions...), []byte("\n---\n"))
}

func TestKarpenterAddsNodesForGangs(t *testing.T) {
	for name, autoscaling := range map[string]string{
		"with buffers":                 "{request: CapacityBuffer, after: 1s}",
		"with buffers and marked pods": "{request: CapacityBuffer, markPods: true, after: 1s}",
	} {
		t.Run(name, func(t *testing.T) { karpenterAddsNodes(t, autoscaling) })
	}
}

// karpenterAddsNodes runs a Spark application and a PodGroup that each need six CPUs, in a cluster with one CPU.
func karpenterAddsNodes(t *testing.T, autoscaling string) {
	program, manifest := karpenter(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 1, Shape: "cpu=1,memory=2Gi", Manifest: manifest,
		Programs: []localcluster.ProgramSpec{program}, Config: "autoscaling: " + autoscaling + "\n",
	})
	s := fixture{c, ctx, t}
	c.PlaySpark(ctx, t)
	s.must(c.SubmitSpark(ctx, testcluster.SparkApp{Name: "app", Executors: executors, Works: time.Second}))
	s.must(c.CreatePodGroups(ctx, testcluster.PodGroup{Name: "group", Members: members, CPUs: 2, Runs: time.Second}))
	s.must(c.Pods.Await(ctx, "all pods have run", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, func(p *corev1.Pod) bool { return !testcluster.IsExecutor(p) && testcluster.Ended(p) }) == 1+members
	}))
	nodes, err := c.Client().CoreV1().Nodes().List(ctx, metav1.ListOptions{LabelSelector: "karpenter.sh/nodepool"})
	s.must(err)
	// Twelve CPUs are needed. A node with four CPUs has slightly less than four allocatable.
	t.Logf("Karpenter created %d nodes", len(nodes.Items))
	if n := len(nodes.Items); n < 4 || n > 6 {
		t.Errorf("the number of nodes does not match twelve CPUs")
	}
	c.RequireNoFault(t, executors)
}
