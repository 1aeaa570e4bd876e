package source

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	"pgregory.net/rapid"
)

// The oracle is kube-scheduler's own evaluation of the term.
func TestRepulsionsSelectTheSamePodsAsKubeScheduler(t *testing.T) {
	word := rapid.SampledFrom([]string{"a", "b"})
	labels := rapid.MapOf(word, word)
	rapid.Check(t, func(t *rapid.T) {
		term := v1.PodAffinityTerm{Namespaces: rapid.SliceOfN(word, 0, 2).Draw(t, "namespaces")}
		if rapid.Bool().Draw(t, "has a selector") {
			e := metav1.LabelSelectorRequirement{Key: word.Draw(t, "key")}
			e.Operator = rapid.SampledFrom([]metav1.LabelSelectorOperator{"In", "NotIn", "Exists", "DoesNotExist"}).Draw(t, "operator")
			if e.Operator == "In" || e.Operator == "NotIn" {
				e.Values = []string{word.Draw(t, "value")}
			}
			term.LabelSelector = &metav1.LabelSelector{MatchLabels: labels.Draw(t, "match"), MatchExpressions: []metav1.LabelSelectorRequirement{e}}
		}
		if rapid.Bool().Draw(t, "all namespaces") {
			term.NamespaceSelector = &metav1.LabelSelector{}
		}
		owner := &v1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a"}}
		owner.Spec.Affinity = &v1.Affinity{
			PodAntiAffinity: &v1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []v1.PodAffinityTerm{term}},
		}
		other := &v1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: word.Draw(t, "namespace"), Labels: labels.Draw(t, "labels")}}
		info, err := framework.NewPodInfo(owner)
		if err != nil {
			t.Fatal(err)
		}
		repels, want := ShapeOf(owner).Repels, info.RequiredAntiAffinityTerms[0].Matches(other, nil)
		if got := len(repels) > 0 && repels[0].Selects(other.Namespace, other.Labels); got != want {
			t.Fatalf("got %t, want %t", got, want)
		}
	})
}
