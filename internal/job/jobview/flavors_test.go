package jobview

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
)

func TestFlavorsOfAnObjectApplyOrCauseANote(t *testing.T) {
	list := map[string]string{v1alpha1.FlavorsAnnotation: "h100"}
	set := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"replicatedJobs": []any{map[string]any{"name": "a"}}}}}
	service := &v1alpha1.Microservice{}
	set.SetAnnotations(list)
	service.SetAnnotations(list)
	if JobSet.Of(set).note == "" || Microservice.Of(service).note == "" {
		t.Error("ignored flavors cause no note")
	}
	service.Spec.PodAnnotations = list
	if err := JobSet.Complete(set, "muster"); err != nil {
		t.Fatal(err)
	}
	if note := JobSet.Of(set).note + Microservice.Of(service).note; note != "" {
		t.Errorf("got the note %q, although the pods have flavors", note)
	}
}
