// Package flavors determines the flavor and the GPU model of a node, and parses the flavors that a job accepts.
package flavors

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation"
)

// Set holds the node labels of each Flavor by name.
type Set map[string]map[string]string

// Matching returns the flavors that a node matches. The node belongs to the first one.
func (s Set) Matching(nodeLabels map[string]string) (names []string) {
	for name, required := range s {
		if labels.ValidatedSetSelector(required).Matches(labels.Set(nodeLabels)) {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(len(s[b])-len(s[a]), cmp.Compare(a, b)) })
	return names
}

// Of returns the flavor of a node, or "".
func (s Set) Of(nodeLabels map[string]string) string { return cmp.Or(s.Matching(nodeLabels)...) }

// GPUModel returns the GPU model of a node, or "" if it has no known label for the model.
func GPUModel(nodeLabels map[string]string) string {
	return cmp.Or(nodeLabels["nvidia.com/gpu.product"], nodeLabels["cloud.google.com/gke-accelerator"],
		nodeLabels["k8s.amazonaws.com/accelerator"])
}

// maxListed is the maximum number of flavors in a list.
const maxListed = 16

// Listed returns the flavors in an annotation, in order and without duplicates.
func Listed(annotations map[string]string, key string) (names []string, err error) {
	for name := range strings.FieldsFuncSeq(strings.ToLower(annotations[key]), func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		if !IsName(name) || len(names) > maxListed {
			return nil, fmt.Errorf("the annotation %s=%.64q is not a list of at most %d flavors; use a value such as h100,a100",
				key, annotations[key], maxListed)
		}
	}
	return names, nil
}

// IsName reports whether a Flavor can have a name.
func IsName(name string) bool { return len(validation.IsDNS1123Subdomain(name)) == 0 }
