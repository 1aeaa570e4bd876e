// Package badnodes tests node quarantine and the loss of a mock GPU on real nodes.
package badnodes

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const (
	image           = "muster.local/job:test"
	operatorsConfig = `apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
quarantine: {enabled: true, minNamespaces: 2, probe: {image: "` + image + `", command: [/program], limits: {nvidia.com/gpu: 1}}}
`
)

type fixture struct {
	*testcluster.Cluster
	ctx context.Context
}

func TestBadNodes(t *testing.T) {
	slowtest.Skip(t)
	ctx, program := testcluster.Within(t, 10*time.Minute), filepath.Join(t.TempDir(), "job")
	if out, err := exec.CommandContext(ctx, "go", "build", "-o", program, "./testdata/job").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	f := fixture{testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 2, GPUs: 2, Operators: true, OperatorsConfig: operatorsConfig}), ctx}
	must(t, f.LoadProgram(ctx, image, program))
	t.Run("a node is quarantined, probed and released", f.quarantine)
	t.Run("the operators may change only the quarantine of a node", f.policy)
	t.Run("a gang that loses a GPU restarts without using a retry", f.lostGPU)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (f fixture) apply(t *testing.T, manifest string) {
	t.Helper()
	objects, err := testcluster.Objects(manifest, "Namespace", "Job")
	must(t, err)
	must(t, f.Apply(f.ctx, objects...))
}

func (f fixture) awaitNode(t *testing.T, name, what string, holds func(*corev1.Node) bool) (n *corev1.Node) {
	t.Helper()
	must(t, f.AwaitGlobal(f.ctx, corev1.SchemeGroupVersion.WithResource("nodes"), name, what, func(u *unstructured.Unstructured) bool {
		n = &corev1.Node{}
		return runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, n) == nil && holds(n)
	}))
	return n
}

// requireOutput runs the CLI, and checks that its output or its error contains want.
func (f fixture) requireOutput(t *testing.T, want string, args ...string) {
	t.Helper()
	var out strings.Builder
	root := cli.NewRoot("muster")
	root.SetArgs(append([]string{"--kubeconfig", f.Kubeconfig()}, args...))
	root.SetOut(&out)
	if err := root.ExecuteContext(f.ctx); err != nil {
		out.WriteString(err.Error())
	}
	if t.Logf("muster %v:\n%s", args, &out); !strings.Contains(out.String(), want) {
		t.Errorf("the output lacks %q", want)
	}
}
