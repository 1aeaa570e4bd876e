package chart

import (
	_ "embed"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// metrics.yaml is Helm's output for VictoriaMetrics, vmalert and Alertmanager.
//
//go:embed metrics.yaml
var metricsAsRendered string

// The names of the servers that the chart deploys for metrics and alerts. Each name is also the name of the server's
// objects in RenderedNamespace.
const (
	MetricsStoreName = "muster-metrics-store"
	VMAlertName      = "muster-vmalert"
	AlertmanagerName = "muster-alertmanager"
)

// MonitoringServer describes how the chart runs VictoriaMetrics, vmalert or Alertmanager.
type MonitoringServer struct {
	Args []string
	// Files holds the contents of the files in /etc/muster, by name.
	Files map[string]string
	// RBAC lists the service account and its permissions. It is empty if the server has no token.
	RBAC []*unstructured.Unstructured
}

// Monitoring returns the server with the given name.
func Monitoring(name string) MonitoringServer {
	var s MonitoringServer
	for _, o := range objectsOf(metricsAsRendered) {
		if o.GetName() != name {
			continue
		}
		switch o.GetKind() {
		case "ConfigMap":
			s.Files, _, _ = unstructured.NestedStringMap(o.Object, "data")
		case "Secret":
			s.Files, _, _ = unstructured.NestedStringMap(o.Object, "stringData")
		case "Deployment":
			containers, _, _ := unstructured.NestedSlice(o.Object, "spec", "template", "spec", "containers")
			s.Args, _, _ = unstructured.NestedStringSlice(containers[0].(map[string]any), "args")
		case "ServiceAccount", "ClusterRole", "ClusterRoleBinding":
			s.RBAC = append(s.RBAC, o)
		}
	}
	return s
}
