package jobview

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
)

func TestASubmittedTrainJobPassesOnItsQueueAndFlavors(t *testing.T) {
	o := manifestOf(t, TrainJob, `metadata: {labels: {muster.sh/queue: old}, annotations: {muster.sh/flavors: h100}},
		spec: {runtimePatches: [{manager: example.com/own}]}`)
	if j := TrainJob.Stored(o); j.Queue != "" || !strings.Contains(j.note, "queue label") || !strings.Contains(j.note, "flavors") {
		t.Errorf("as with kubectl: got the queue %q and the note %q", j.Queue, j.note)
	}
	for _, queue := range []string{"old", "new"} { // The second pass is a retry in another queue.
		o.SetLabels(map[string]string{v1alpha1.QueueLabel: queue})
		if err := TrainJob.Complete(o, "muster"); err != nil {
			t.Fatal(err)
		}
		patches, _, _ := unstructured.NestedSlice(o.Object, "spec", "runtimePatches")
		if j := TrainJob.Stored(o); j.Queue != queue || j.note != "" || len(patches) != 2 {
			t.Errorf("got the queue %q, the note %q and the patches %v", j.Queue, j.note, patches)
		}
	}
}

func TestATrainJobCannotRequestAShare(t *testing.T) {
	o := manifestOf(t, TrainJob, `spec: {trainer: {resourcesPerNode: {limits: {muster.sh/memory-per-gpu: 1Gi}}}}`)
	if err := TrainJob.Complete(o, "muster"); err == nil || !strings.Contains(err.Error(), "resource claim") {
		t.Errorf("got %v", err)
	}
}

func TestAChangeToAnOwnedJobNamesItsOwner(t *testing.T) {
	owned := func(version, kind string) Job {
		return BatchJob.Stored(manifestOf(t, BatchJob,
			`metadata: {name: part, ownerReferences: [{apiVersion: `+version+`, kind: `+kind+`, name: whole, controller: true}]}`))
	}
	for _, k := range All {
		j := owned(k.Version.String(), k.API)
		err := j.CheckOwner()
		if isRefused := err != nil && strings.Contains(err.Error(), k.Name+"/whole"); isRefused != (k.Class == JobClass) || j.OwnerNote() != "" {
			t.Errorf("%s: got %v and the note %q", k.API, err, j.OwnerNote())
		}
	}
	if j := owned("argoproj.io/v1alpha1", "Workflow"); j.CheckOwner() != nil || !strings.Contains(j.OwnerNote(), "Workflow whole") {
		t.Errorf("got %v and the note %q", j.CheckOwner(), j.OwnerNote())
	}
}
