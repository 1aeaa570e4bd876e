package api

import (
	"path/filepath"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// This test has its own cluster, because it needs GPUs, and start times depend on all jobs.
func TestPeopleSeeWhyTheirJobsWaitInABrowser(t *testing.T) {
	slowtest.Skip(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 5, Shape: "cpu=16,memory=64Gi,nvidia.com/gpu=4", Operators: true,
	})
	s := &fixture{T: t, Cluster: c, ctx: ctx, tokens: map[string]string{}, database: filepath.Join(t.TempDir(), "history.db"), files: t.TempDir()}
	s.tenant("a", "edit")
	s.tenant("b", "edit")
	s.tenant("visitor", "view")
	_, err := c.Client().RbacV1().RoleBindings("a").Create(ctx, &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "visitor"}, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "view"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: "visitor", Name: "user"}},
	}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	cordon := []byte(`{"metadata": {"labels": {"model": "a100"}}, "spec": {"unschedulable": true}}`)
	if _, err := c.Client().CoreV1().Nodes().Patch(ctx, "sim-00004", types.MergePatchType, cordon, metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	for name, spec := range map[string]map[string]any{
		"team": {"capability": map[string]any{"nvidia.com/gpu": "12"}}, "vision": {"parent": "team"}, "speech": {"parent": "team"},
		"foreign": {"capability": map[string]any{"nvidia.com/gpu@h100": "0"}},
	} {
		queue := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "Queue", "spec": spec}}
		if queue.SetName(name); name == "foreign" {
			queue.SetAnnotations(map[string]string{v1alpha1.QueueNamespacesAnnotation: "b"})
		}
		if err := c.Apply(ctx, queue); err != nil {
			t.Fatal(err)
		}
	}
	for name, labels := range map[string]map[string]any{"a100": {"model": "a100"}, "h100": {}} {
		if err := c.Apply(ctx, &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "muster.sh/v1alpha1", "kind": "Flavor", "metadata": map[string]any{"name": name}, "spec": map[string]any{"nodeLabels": labels},
		}}); err != nil {
			t.Fatal(err)
		}
	}
	s.serve()
	testcluster.Browse(ctx, t, "waiting.spec.ts", s.replicas[0], s.tokens["a"],
		"MUSTER_TOKEN_OTHER="+s.tokens["b"], "MUSTER_TOKEN_VIEWER="+s.tokens["visitor"])
}
