package chart

import (
	"slices"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// allComponents enables every component that has pods.
var allComponents = append([]string{
	`crds.enabled=false`, `api.enabled=true`, `logs.enabled=true`, `node={"enabled":true,"network":"observe","addresses":true}`,
	`gateway={"enabled":true,"tls":{"secretName":"tls"}}`, `loadBalancer.addresses=["192.0.2.1"]`, ownStore, withAlerts, `mirror.enabled=true`,
	withRegistry,
}, historyServer...)

func TestEveryPodGetsTheImagePullSecrets(t *testing.T) {
	out, err := helm(t, append(slices.Clone(allComponents), image, `imagePullSecrets=[{"name":"registry"}]`)...)
	if err != nil {
		t.Fatal(err)
	}
	var workloads []string
	for _, object := range objectsOf(string(out)) {
		if pod, found, _ := unstructured.NestedMap(object.Object, "spec", "template", "spec"); found {
			workloads = append(workloads, object.GetName())
			if secrets, _, _ := unstructured.NestedSlice(pod, "imagePullSecrets"); len(secrets) != 1 {
				t.Errorf("%s has the pull secrets %v", object.GetName(), secrets)
			}
		}
	}
	if len(workloads) < 20 {
		t.Errorf("only these workloads were rendered: %v", workloads)
	}
}

func TestServiceAccountsGetTheirAnnotations(t *testing.T) {
	for part, value := range map[string]string{
		"scheduler": "serviceAccount", "operators": "operators.serviceAccount", "api": "api.serviceAccount",
		"log-collector": "logs.collectorServiceAccount", "spark-history": "historyServer.serviceAccount", "node": "node.serviceAccount",
		"registry": "registry.serviceAccount",
	} {
		r := renderPart(t, part, append(slices.Clone(allComponents), value+`.annotations={"example.com/role":"reader"}`)...)
		used := r.deployment.Spec.Template.Spec.ServiceAccountName + r.daemons.Spec.Template.Spec.ServiceAccountName
		if r.account.Annotations["example.com/role"] != "reader" || used != r.account.Name {
			t.Errorf("the pods of %s run as %q, and the chart creates %+v", part, used, r.account.ObjectMeta)
		}
	}
}

func TestSELinuxLetsTheLogCollectorReadTheNodesLogs(t *testing.T) {
	options := renderPart(t, "log-collector", allComponents...).daemons.Spec.Template.Spec.SecurityContext.SELinuxOptions
	if options == nil || options.Type != "spc_t" {
		t.Errorf("the collector's SELinux options are %+v", options)
	}
}
