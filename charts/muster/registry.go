package chart

import (
	_ "embed"
	"encoding/base64"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

//go:embed registry.yaml
var registryAsRendered string

const (
	// RegistryName is the name of the image registry's Deployment and Service, and of the Secret that the objects of
	// Registry need.
	RegistryName = "muster-registry"
	// RegistryAPIName is the name of the Service of the registry's aggregated API.
	RegistryAPIName = RegistryName + "-api"

	// The placeholders in registry.yaml.
	registryHost = "registry.muster.local"
	registryCA   = "certificate authority"
)

// Registry returns the objects that Helm creates for an image registry that serves plain HTTP at host. ca is the entry
// ca.crt of the registry's Secret.
func Registry(host string, ca []byte) []*unstructured.Unstructured {
	encode := base64.StdEncoding.EncodeToString
	return objectsOf(strings.NewReplacer(registryHost, host, encode([]byte(registryCA)), encode(ca)).Replace(registryAsRendered))
}
