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

func TestTheRunsOfACronJobGetAChangedTimeLimit(t *testing.T) {
	const key = "muster.sh/time-limit"
	for name, c := range map[string]struct {
		change func(*unstructured.Unstructured) *unstructured.Unstructured
		want   string
	}{
		"clone": {func(o *unstructured.Unstructured) *unstructured.Unstructured { return Clone(jobview.Schedule, o) }, "2h"},
		"edited clone": {func(o *unstructured.Unstructured) *unstructured.Unstructured {
			clone := Clone(jobview.Schedule, o)
			clone.SetAnnotations(map[string]string{key: "3h"})
			return clone
		}, "3h"},
		"option": {func(o *unstructured.Unstructured) *unstructured.Unstructured {
			(&jobview.Options{TimeLimit: "4h"}).Annotate(o)
			return o
		}, "4h"},
	} {
		var schedule unstructured.Unstructured
		if err := yaml.Unmarshal([]byte(`{apiVersion: batch/v1, kind: CronJob, metadata: {name: a, annotations: {muster.sh/time-limit: 1h}},
spec: {jobTemplate: {metadata: {annotations: {muster.sh/time-limit: 2h}}, spec: {}}}}`), &schedule); err != nil {
			t.Fatal(err)
		}
		o := c.change(&schedule)
		if err := jobview.Schedule.Complete(o, "muster"); err != nil {
			t.Fatal(err)
		}
		if got, _, _ := unstructured.NestedString(o.Object, "spec", "jobTemplate", "metadata", "annotations", key); got != c.want {
			t.Errorf("%s: runs have the time limit %q, want %q", name, got, c.want)
		}
	}
}
