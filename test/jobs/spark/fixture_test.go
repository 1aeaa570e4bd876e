package spark

import (
	"bytes"
	"context"
	"os"
	"path"
	"path/filepath"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/demo"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/internal/dev/testinstall"
	"muster.sh/muster/internal/host/osthread"
	"muster.sh/muster/test/testcluster"
)

const (
	// namespace is the namespace of all scenarios.
	namespace = sparksubmit.Namespace
	// scenarioTimeout bounds a scenario, which takes a minute on an idle machine.
	scenarioTimeout = 8 * time.Minute
	// sharedMountPath is where pods mount the fixture's shared directory.
	sharedMountPath = "/var/stories"
)

// fixture is the cluster that all scenarios share.
type fixture struct {
	*testcluster.Cluster
	spark     *sparksubmit.Client
	helm      string            // the path of the binary
	shared    string            // the host directory behind sharedMountPath
	share     resource.Quantity // the CPU request of each pod
	network   *osthread.Thread
	scheduler *schedulerPages

	minimum map[string]int // the minimum number of executors, by application
}

// newFixture starts the cluster. With colocationArgs, the nodes run the colocation agent.
func newFixture(t *testing.T, colocationArgs ...string) *fixture {
	t.Helper()
	ctx := t.Context()
	s := &fixture{shared: newSharedDir(t), minimum: map[string]int{}}
	s.Cluster = testcluster.StartReal(ctx, t, testcluster.RealSpec{
		Nodes: 2, SharedFolders: []string{s.shared, testinstall.PythonFolder(t)},
		Manifest:  bytes.Join([][]byte{sparksubmit.Access(), allocatorRights}, []byte("---\n")),
		Operators: true, OperatorsConfig: operatorsConfig, API: true, Colocation: len(colocationArgs) > 0, ColocationArgs: colocationArgs,
		SchedulerArgs: []string{"--authorization-always-allow-paths=/metrics,/gangs"},
	})
	// Use the demo's image, so that it is built only once.
	dist, err := sparkdist.Ensure(ctx, sparkdist.Options{App: demo.App()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	tools, err := toolchain.Build(ctx, nil, toolchain.Helm)
	if err != nil {
		t.Fatal(err)
	}
	s.helm = tools.Program(toolchain.Helm, "helm")
	if err := s.LoadImage(ctx, dist.ImageTar); err != nil {
		t.Fatal(err)
	}
	if s.spark, err = sparksubmit.Login(ctx, dist, s.Client(), s.RESTConfig(), t.TempDir()); err != nil {
		t.Fatal(err)
	}
	s.share = s.shareOfNode(t)
	s.network = enterNetwork(t, s.Cluster)
	s.scheduler = newSchedulerPages(t, s.Cluster, s.network)
	return s
}

// newSharedDir creates a world-writable directory that contains the test programs. Spark runs as a different user in
// pods.
func newSharedDir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"parts.py", "ask.py", "client.py", "shuffle.py", "faults.py"} {
		program, err := os.ReadFile(filepath.Join("testdata", name))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), program, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	return dir
}

// shareOfNode returns the CPU request with which two pods fit on each node.
func (s *fixture) shareOfNode(t *testing.T) resource.Quantity {
	t.Helper()
	nodes, err := s.Client().CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var least int64
	for _, node := range nodes.Items {
		cpu := node.Status.Allocatable[corev1.ResourceCPU]
		if least == 0 || cpu.MilliValue() < least {
			least = cpu.MilliValue()
		}
	}
	return *resource.NewMilliQuantity(least*45/100, resource.DecimalSI)
}

// scenario is the state of one running subtest.
type scenario struct {
	*testing.T
	*fixture
	ctx context.Context
}

// play runs one scenario and checks that it leaves nothing behind.
func (s *fixture) play(t *testing.T, play func(*scenario)) {
	st := &scenario{t, s, testcluster.Within(t, scenarioTimeout)}
	defer st.clear()
	play(st)
}

// must fails the scenario if err is not nil.
func (s *scenario) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// clear deletes all pods of a scenario and checks that no capacity stays reserved.
func (s *scenario) clear() {
	s.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), time.Minute)
	defer cancel()
	if s.Failed() {
		s.logState(ctx)
	}
	now := int64(0)
	pods := s.Client().CoreV1().Pods(namespace)
	err := pods.DeleteCollection(ctx, metav1.DeleteOptions{GracePeriodSeconds: &now}, metav1.ListOptions{})
	if err != nil {
		s.Error(err)
		return
	}
	err = s.Pods.Await(ctx, "all pods are gone", func([]*corev1.Pod) bool { return len(s.Pods.List(inNamespace)) == 0 })
	if err != nil {
		s.Error(err)
		return
	}
	if err := s.awaitNothingPromised(ctx); err != nil {
		s.Error(err)
	}
}

// logState logs the pods, gangs and pod logs of a failed scenario.
func (s *scenario) logState(ctx context.Context) {
	for _, pod := range s.Pods.List(inNamespace) {
		s.Logf("pod %s (%s) on %q: %s, %s", pod.Name, pod.Labels["spark-role"], pod.Spec.NodeName, pod.Status.Phase, waitingReason(pod))
	}
	if records, err := s.scheduler.gangs(ctx); err == nil {
		for _, r := range records {
			s.Logf("gang %s: %s, %d of %d bound: %s", r.Gang, r.Phase, r.Bound, r.Min, r.Verdict)
		}
	}
	for _, pod := range s.Pods.List(testcluster.And(inNamespace, testcluster.IsDriver)) {
		if lines, err := s.log(ctx, pod.Name); err == nil {
			s.Logf("end of the log of %s:\n%s", pod.Name, tail(lines, 25))
		}
	}
}

// inPods returns the path in pods of a file in the shared directory.
func (s *fixture) inPods(name string) string { return path.Join(sharedMountPath, name) }
