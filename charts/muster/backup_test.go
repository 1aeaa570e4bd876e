package chart

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestAllStateIsBackedUpOrDeclaredDisposable(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/backups.md")
	if err != nil {
		t.Fatal(err)
	}
	_, objects := renderWorkloads(t, allComponents...)
	_, definitions := renderWorkloads(t)
	checked := 0
	for _, o := range slices.Concat(objects, definitions) {
		var entry string
		switch o.GetKind() {
		case "Secret":
			entry = "Secret `" + o.GetName() + "`"
		case "PersistentVolumeClaim":
			entry = "claim `" + o.GetName() + "`"
		case "CustomResourceDefinition":
			if entry, _, _ = unstructured.NestedString(o.Object, "spec", "names", "plural"); !slices.Contains(definitions, o) {
				continue // The chart creates the objects of the Gateway API and of MetalLB from its values.
			}
		default:
			continue
		}
		if checked++; !regexp.MustCompile(`(?mi)^\|.*\b` + entry).Match(page) {
			t.Errorf("no table lists %s", entry)
		}
	}
	if checked < 25 {
		t.Errorf("only %d objects were checked", checked)
	}
}
