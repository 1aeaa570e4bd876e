package install

import (
	"fmt"
	"strings"
)

// placeholder stands in for the images of other projects, which the nodes cannot pull.
const placeholder = "muster.local/pause:1"

// externalCRD is a CRD without a schema, for a kind that another project defines.
const externalCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[3]s.%[1]s}
spec:
  group: %[1]s
  names: {kind: %[2]s, plural: %[3]s}
  scope: Namespaced
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
`

// enableComponents enables one optional component after another with --reuse-values, as the manual does.
// Muster's own components must work. For the others, the API server must accept their objects.
func (u *user) enableComponents(nodes []string) {
	u.t.Helper()
	enable := func(values string, flags ...string) {
		u.t.Helper()
		u.must(append([]string{"upgrade", "muster", today, "--reuse-values", "--set", values}, flags...)...)
	}
	enable("node.enabled=true,node.mockGPUs=2", "--wait")
	u.requireGPUs(nodes)

	enable("node.network=observe", "--wait")
	u.kubectl("rollout", "status", "-n", namespace, "daemonset/muster-network", "--timeout=2m")

	enable("lightVMs.machineImage="+placeholder, "--wait")
	u.kubectl("get", "runtimeclass", "muster-lightvm")

	enable("config.queues.bindNamespaces=true,enforceQueues=true", "--wait")
	u.kubectl("get", "validatingadmissionpolicy", "muster-queues-pods")

	// The cluster has no StorageClass for the history.
	enable("api.enabled=true,api.database.enabled=false", "--wait")
	u.kubectl("rollout", "status", "-n", namespace, "deployment/muster-api", "--timeout=2m")

	enable("api.publicURL=https://muster.example.com,api.notebookOrigins=https://*.notebooks.example.com,api.ingress.enabled=true")
	u.kubectl("get", "-n", namespace, "ingress/muster-api")

	enable("logs.enabled=true,logs.image=" + placeholder)
	u.kubectl("get", "-n", namespace, "deployment/muster-logs", "daemonset/muster-logs-collector")

	enable("mirror.enabled=true")
	u.kubectl("rollout", "status", "-n", namespace, "daemonset/muster-mirror", "--timeout=2m")
	u.kubectl("rollout", "status", "-n", namespace, "deployment/muster-mirror-tracker", "--timeout=2m")

	enable("historyServer.enabled=true,historyServer.logDirectory=s3a://events,historyServer.image=" + placeholder)
	u.kubectl("get", "-n", namespace, "deployment/muster-spark-history")

	for _, kind := range []string{"ServiceMonitor", "PrometheusRule"} {
		plural := strings.ToLower(kind) + "s"
		u.apply(fmt.Sprintf(externalCRD, "monitoring.coreos.com", kind, plural))
		u.kubectl("wait", "--for=condition=Established", "crd/"+plural+".monitoring.coreos.com", "--timeout=1m")
	}
	enable("metrics.serviceMonitor.enabled=true,metrics.rules.enabled=true,metrics.dashboard.enabled=true")
	u.kubectl("get", "-n", namespace, "servicemonitor/muster-monitoring", "prometheusrule/muster-monitoring")
}
