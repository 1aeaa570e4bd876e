package chart

import (
	"embed"
	"io/fs"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// gateway.yaml is Helm's output for Traefik and MetalLB in a local cluster.
//
//go:embed gateway.yaml
var gatewayAsRendered string

// hack/copy-crds writes these files.
//
//go:embed files/gateway-api files/metallb
var gatewayCRDs embed.FS

// The images, addresses and names in the objects that Gateway returns.
const (
	TraefikImage           = "muster.local/traefik:local"
	MetalLBControllerImage = "muster.local/metallb-controller:local"
	MetalLBSpeakerImage    = "muster.local/metallb-speaker:local"

	// GatewayAddress is the first address of LoadBalancerAddresses, which are in the subnet of a local cluster's nodes.
	GatewayAddress        = "192.168.88.211"
	LoadBalancerAddresses = GatewayAddress + "-192.168.88.223"

	// GatewayName is the name of the Gateway, and of its Service and Deployment, in RenderedNamespace.
	GatewayName = "muster-gateway"
	// GatewaySecret is the name of the Secret with the Gateway's certificate. Gateway does not return the Secret.
	GatewaySecret = "muster-gateway-tls"
)

// Gateway returns the CRDs and objects that Helm creates for Traefik and MetalLB. In place of the chart's setup Jobs,
// it returns the objects that the Jobs apply.
func Gateway() []*unstructured.Unstructured {
	var objects []*unstructured.Unstructured
	files, _ := fs.Glob(gatewayCRDs, "files/*/*.yaml") // The pattern is valid.
	for _, file := range files {
		data, _ := gatewayCRDs.ReadFile(file) // The file is embedded.
		objects = append(objects, objectsOf(string(data))...)
	}
	rendered := objectsOf(gatewayAsRendered)
	objects = append(objects, slices.DeleteFunc(slices.Clone(rendered), isSetup)...)
	return append(objects, appliedByJobs(rendered)...)
}

func isSetup(o *unstructured.Unstructured) bool {
	return o.GetLabels()["app.kubernetes.io/component"] == "setup"
}

// appliedByJobs returns the objects in the arguments of the setup Jobs.
func appliedByJobs(rendered []*unstructured.Unstructured) []*unstructured.Unstructured {
	type argument struct {
		Owner     string
		Resources []struct {
			Group, Version, Resource, Namespace string
			Objects                             []*unstructured.Unstructured
		}
	}
	var objects []*unstructured.Unstructured
	for _, o := range rendered {
		if isSetup(o) && o.GetKind() == "Job" {
			containers, _, _ := unstructured.NestedSlice(o.Object, "spec", "template", "spec", "containers")
			args, _, _ := unstructured.NestedStringSlice(containers[0].(map[string]any), "args")
			for _, resource := range parse[argument]([]byte(args[0])).Resources {
				objects = append(objects, resource.Objects...)
			}
		}
	}
	return objects
}
