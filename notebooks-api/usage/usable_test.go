package usage

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"pgregory.net/rapid"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/queue"
)

func TestUsableQueuesAreTheQueuesThatTheSchedulerAccepts(t *testing.T) {
	names := []string{"a", "b", "c", "d", "default"}
	rapid.Check(t, func(t *rapid.T) {
		tree, bound := queue.NewTree(), rapid.Bool().Draw(t, "bound")
		if bound {
			tree.Bind()
		}
		var objects []unstructured.Unstructured
		parents := []string{"", "root"} // A parent is declared before its children, so that every queue is valid.
		for _, name := range rapid.SliceOfDistinct(rapid.SampledFrom(names), rapid.ID).Draw(t, "queues") {
			spec := queue.Spec{
				Name: name, Weight: 1, Parent: rapid.SampledFrom(parents).Draw(t, "parent"),
				Listed: rapid.Bool().Draw(t, "listed"), Closed: rapid.IntRange(0, 5).Draw(t, "closed") == 5,
			}
			o := unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"parent": spec.Parent}}}
			o.SetName(name)
			if spec.Listed {
				spec.Namespaces = rapid.SliceOfDistinct(rapid.SampledFrom([]string{"x", "y"}), rapid.ID).Draw(t, "namespaces")
				o.SetAnnotations(map[string]string{v1alpha1.QueueNamespacesAnnotation: strings.Join(spec.Namespaces, ",")})
			}
			if spec.Closed {
				o.Object["status"] = map[string]any{"state": "Closed"}
			}
			tree.Set(spec)
			objects, parents = append(objects, o), append(parents, name)
		}
		home := rapid.SampledFrom(append([]string{"", "missing", "root.a"}, names...)).Draw(t, "home")
		tree.SetHome("x", home)
		got, fallback := UsableQueues(objects, &metav1.ObjectMeta{Name: "x", Labels: map[string]string{v1alpha1.QueueLabel: home}}, bound)
		want := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return tree.DeniedReason(name, "x") != "" })
		if !slices.Equal(got, want) || fallback != tree.Of("", "x") {
			t.Fatalf("got %q with the default %q, but the scheduler accepts %q with the default %q", got, fallback, want, tree.Of("", "x"))
		}
	})
}
