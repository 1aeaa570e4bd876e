package request

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/job/jobview"
)

func TestACloneOfARunKeepsOnlyItsConfiguration(t *testing.T) {
	var run, want unstructured.Unstructured
	for text, into := range map[string]*unstructured.Unstructured{`
apiVersion: batch/v1
kind: Job
metadata:
  name: nightly-29000000
  namespace: a
  uid: run
  labels: {team: nlp, muster.sh/rerun: "true", job-name: nightly-29000000}
  annotations: {muster.sh/time-limit: 2h, muster.sh/cancelled-by: ann}
  ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: nightly, uid: schedule, controller: true}]
spec: {suspend: true, selector: {}, template: {spec: {nodeSelector: {disk: ssd}}}}
status: {failed: 1}`: &run, `
apiVersion: batch/v1
kind: Job
metadata: {generateName: nightly-, namespace: a, labels: {team: nlp}, annotations: {muster.sh/time-limit: 2h}}
spec: {template: {spec: {nodeSelector: {disk: ssd}}}}`: &want} {
		if err := yaml.Unmarshal([]byte(text), into); err != nil {
			t.Fatal(err)
		}
	}
	if diff := cmp.Diff(want.Object, Clone(jobview.BatchJob, &run).Object); diff != "" {
		t.Error(diff)
	}
}
