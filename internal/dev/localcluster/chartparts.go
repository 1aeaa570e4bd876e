package localcluster

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/dev/chartrender"
)

// MusterNamespace is the namespace of the chart's pods.
const MusterNamespace = "muster"

// The names of the chart's workloads. Their Services, Secrets and service accounts have the same names.
const (
	ColocationName   = "muster-colocation"
	GatewayName      = "muster-gateway"
	MirrorName       = "muster-mirror"
	RegistryName     = "muster-registry"
	metricsStoreName = "muster-metrics-store"
	vmAlertName      = "muster-vmalert"
	alertmanagerName = "muster-alertmanager"
)

// The images and addresses of the Gateway.
const (
	TraefikImage           = "muster.local/traefik:local"
	MetalLBControllerImage = "muster.local/metallb-controller:local"
	MetalLBSpeakerImage    = "muster.local/metallb-speaker:local"

	// GatewayAddress is the first address of the load balancer, in the subnet of the nodes.
	GatewayAddress = "192.168.88.211"
	gatewaySecret  = GatewayName + "-tls"
)

// gatewayValues ends within the key gateway, so that more of its fields can follow.
const gatewayValues = `
loadBalancer:
  addresses: [` + GatewayAddress + `-192.168.88.223]
  controllerImage: ` + MetalLBControllerImage + `
  speakerImage: ` + MetalLBSpeakerImage + `
gateway:
  enabled: true
  image: ` + TraefikImage + `
  tls: {secretName: ` + gatewaySecret + `}
  service: {annotations: {metallb.io/loadBalancerIPs: ` + GatewayAddress + `}}
`

// mirrorDisk has the mirror's limits for development machines, whose disks are often nearly full.
const mirrorDisk = "cacheSize: 5Gi, minFreePercent: 1"

// renderGateway returns Traefik and MetalLB, with their CRDs.
func renderGateway() ([]*unstructured.Unstructured, error) {
	objects, err := chartrender.Objects(MusterNamespace, gatewayValues+"  replicas: 1", "gateway", "load-balancer")
	if err != nil {
		return nil, err
	}
	return chartrender.ReplaceSetup(objects)
}

func renderLogCollector(store string) ([]*unstructured.Unstructured, error) {
	return chartrender.Objects(MusterNamespace, fmt.Sprintf("{api: {enabled: true}, logs: {enabled: true, url: %q}}", store), "logs")
}

func renderMirror() ([]*unstructured.Unstructured, error) {
	return chartrender.Objects(MusterNamespace, "mirror: {enabled: true, secretName: "+MirrorName+", "+mirrorDisk+"}", "mirror")
}

// renderRegistry returns an image registry that serves plain HTTP at host. ca is the entry ca.crt of its Secret.
func renderRegistry(host string, ca []byte) ([]*unstructured.Unstructured, error) {
	values := fmt.Sprintf("registry: {enabled: true, plainHTTP: true, host: %q, secretName: %s, caBundle: %q}", host, RegistryName, ca)
	return chartrender.Objects(MusterNamespace, values, "registry*")
}

// renderColocation returns the agent and the policies for workload classes and lent capacity, with short delays.
func renderColocation() ([]*unstructured.Unstructured, error) {
	return chartrender.Objects(MusterNamespace, `colocation:
  enabled: true
  allowedSysctls: [net.core.somaxconn, net.ipv4.tcp_tw_reuse]
  lending: {enabled: true, halfLife: 10s, evictAfter: 10s}`, "colocation*")
}

func renderMonitoring() ([]*unstructured.Unstructured, error) {
	return chartrender.Objects(MusterNamespace, "{metrics: {store: {enabled: true}}, alerts: {enabled: true}}", "metrics-store", "alerts")
}

// withNamespace returns MusterNamespace, followed by the given objects.
func withNamespace(objects ...*unstructured.Unstructured) []*unstructured.Unstructured {
	namespace := map[string]any{"apiVersion": "v1", "kind": "Namespace", "metadata": map[string]any{"name": MusterNamespace}}
	return append([]*unstructured.Unstructured{{Object: namespace}}, objects...)
}
