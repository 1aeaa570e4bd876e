// Package volumeusers finds the Notebooks or LightVMs that use a PersistentVolumeClaim.
package volumeusers

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// claimFields name a claim. The status has the claim of the last start, which can also come from a profile.
var claimFields = [][]string{{"spec", "home", "claimName"}, {"spec", "disk", "claimName"}, {"status", "claimName"}}

// Other returns the name of an object other than owner that uses a claim, or "" if there is none.
// The objects must be of the owner's kind and namespace.
func Other(objects []unstructured.Unstructured, owner, claim string) string {
	for i := range objects {
		object := &objects[i]
		if object.GetName() != owner && object.GetDeletionTimestamp() == nil && slices.ContainsFunc(claimFields, func(path []string) bool {
			name, _, _ := unstructured.NestedString(object.Object, path...)
			return name == claim
		}) {
			return object.GetName()
		}
	}
	return ""
}
