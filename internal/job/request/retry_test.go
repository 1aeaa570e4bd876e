package request

import (
	"maps"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
)

func TestACopyKeepsDependenciesButNoIdentity(t *testing.T) {
	for k, isSuspended := range map[*jobview.Kind]bool{jobview.Spark: false, jobview.BatchJob: true} {
		job := k.Object()
		err := yaml.Unmarshal([]byte(`{metadata: {name: publish, uid: one, labels: {team: x, muster.sh/livy-batch: "7"}, annotations: {
  muster.sh/after: extract, muster.sh/after-state: '{"job":"one","started":true}', muster.sh/submitted-by: ann, muster.sh/cancelled-by: bob}},
  spec: {suspend: true}}`), &job.Object)
		if err != nil {
			t.Fatal(err)
		}
		retry, err := Copy(k, job)
		if err != nil {
			t.Fatal(err)
		}
		keys := func(m map[string]string) []string { return slices.Sorted(maps.Keys(m)) }
		if got := keys(retry.GetLabels()); !slices.Equal(got, []string{bookkeeping.RerunLabel, "team"}) {
			t.Errorf("%s: got labels %q", k.API, got)
		}
		if got := keys(retry.GetAnnotations()); !slices.Equal(got, []string{v1alpha1.AfterAnnotation, bookkeeping.Lineage, v1alpha1.RetryOfAnnotation}) {
			t.Errorf("%s: got annotations %q", k.API, got)
		}
		if got, _, _ := unstructured.NestedBool(retry.Object, "spec", "suspend"); got != isSuspended || !after.Holds(retry) {
			t.Errorf("%s: the retry does not wait for its dependency: %v", k.API, retry.Object)
		}
		if got := after.Names(retry); !slices.Contains(got, "publish") || !slices.Contains(got, "one") {
			t.Errorf("%s: the retry matches only %q", k.API, got)
		}
	}
}
