package plan

import (
	"testing"

	"muster.sh/muster/api/v1alpha1"
)

func TestPodHasTheFlavorsOfItsVM(t *testing.T) {
	vm := &v1alpha1.LightVM{}
	vm.Annotations = map[string]string{v1alpha1.FlavorsAnnotation: "h100"}
	if got := Pod(vm, Options{}).Annotations; got[v1alpha1.FlavorsAnnotation] != "h100" {
		t.Errorf("got annotations %v", got)
	}
}
