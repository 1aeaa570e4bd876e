package run

import (
	"regexp"
	"slices"
	"testing"

	"k8s.io/client-go/rest"
)

// Schema names become class names in generated clients, where no Go package qualifies them.
func TestSchemasHaveDescriptiveNames(t *testing.T) {
	s, _, err := assemble(t.Context(), &rest.Config{}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	var (
		generated = regexp.MustCompile(`\d|(Body|Struct|Wish)$|^(Create|Change|Update|Delete|Get|List)(Request|Response)$`)
		oneWord   = regexp.MustCompile(`^[A-Z][a-z]*$`)
		// Only the main resources of the API have one-word names.
		resources = []string{"Artifact", "Gang", "Job", "Kernel", "Microservice", "Node", "Notebook", "Problem", "Queue", "Service", "Verdict"}
	)
	schemas := s.API().Components.Schemas
	if schemas.Map()["JobList"] == nil {
		t.Error("the schema JobList is missing")
	}
	for name := range schemas.Map() {
		if generated.MatchString(name) || oneWord.MatchString(name) && !slices.Contains(resources, name) {
			t.Errorf("the schema of %v has the generic name %s: rename the type, add a nameHint tag, or list it in server/schemanames.go",
				schemas.TypeFromRef("#/components/schemas/"+name), name)
		}
	}
}
