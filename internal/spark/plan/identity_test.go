package plan

import (
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/utils/ptr"
)

func TestSubmissionIdentityDependsOnSpecAndTime(t *testing.T) {
	app := application(t, "")
	app.Status = begun(1, 1700000000)
	same := app.DeepCopy()
	same.Spec.Suspend, same.Spec.TimeToLiveSeconds = new(true), ptr.To[int64](5)
	same.Spec.RestartPolicy.Type = v1beta2.RestartPolicyAlways
	same.Spec.SparkUIOptions = &v1beta2.SparkUIConfiguration{ServicePort: ptr.To[int32](80)}
	if NewSubmission(app) != NewSubmission(same) {
		t.Error("a field that does not affect submission changes the identity")
	}
	later, again, other, edited := app.DeepCopy(), app.DeepCopy(), app.DeepCopy(), app.DeepCopy()
	later.Status, again.Status, other.UID, edited.Spec.Image = begun(1, 1700000001), begun(2, 1700000000), "other", new("new")
	seen := map[string]bool{}
	for _, a := range []*v1beta2.SparkApplication{app, later, again, other, edited} {
		s := NewSubmission(a)
		seen[s.ID], seen[s.AppID], seen[s.UniqueID] = true, true, true
	}
	if len(seen) != 15 {
		t.Errorf("five submissions have %d names, not 15", len(seen))
	}
}

func TestAnEditIsSeen(t *testing.T) {
	app := application(t, "")
	app.Status = begun(1, 1700000000)
	app.Status.SubmissionID = NewSubmission(app).ID
	if Edited(app) {
		t.Error("an unchanged application counts as edited")
	}
	app.Spec.Arguments = []string{"10"}
	if Edited(app) {
		t.Error("an application with an unchanged generation counts as edited")
	}
	app.Generation++
	if !Edited(app) {
		t.Error("an edit is not detected")
	}
	app.Spec.Arguments, app.Spec.TimeToLiveSeconds = nil, ptr.To[int64](5)
	if Edited(app) {
		t.Error("an edit that does not affect submission counts as an edit")
	}
	app.Status.SubmissionID = "0f8fad5b-d9cb-469f-a165-70867728950e"
	if Edited(app) {
		t.Error("another operator's submission counts as edited")
	}
}
