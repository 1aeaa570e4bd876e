package server

import (
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// SplitID returns the parts of an ID of the form NAMESPACE.NAME, and whether an object can have them.
func SplitID(id string) (namespace, name string, isValid bool) {
	namespace, name, _ = strings.Cut(id, ".")
	return namespace, name, len(validation.IsDNS1123Label(namespace))+len(validation.IsDNS1123Subdomain(name)) == 0
}
