package chart_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

// allComponents enables every component that has pods.
var allComponents = append([]string{
	`crds.enabled=false`, `api.enabled=true`, `logs.enabled=true`, `node={"enabled":true,"network":"observe","addresses":true}`,
	`gateway={"enabled":true,"tls":{"secretName":"tls"}}`, `loadBalancer.addresses=["192.0.2.1"]`, ownStore, withAlerts, `mirror.enabled=true`,
	withRegistry, `colocation.enabled=true`, `image.checkBeforeUpgrade=true`,
}, historyServer...)

// workload is a rendered object that creates pods.
type workload struct {
	*unstructured.Unstructured
	pod corev1.PodSpec
}

func renderWorkloads(t *testing.T, set ...string) (workloads []workload, others []*unstructured.Unstructured) {
	t.Helper()
	out, err := helmAs(t, "muster", "muster", append([]string{image}, set...)...)
	if err != nil {
		t.Fatal(err)
	}
	for _, object := range objectsOf(t, out) {
		w := workload{Unstructured: object}
		if pod, found, _ := unstructured.NestedMap(object.Object, "spec", "template", "spec"); !found {
			others = append(others, object)
		} else if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(pod, &w.pod, true); err != nil {
			t.Fatalf("%s: %v", object.GetName(), err)
		} else {
			workloads = append(workloads, w)
		}
	}
	return workloads, others
}

var constraints = []string{`nodeSelector={"pool":"system"}`, `tolerations=[{"key":"system"}]`, `affinity={"podAntiAffinity":{}}`}

func TestEveryWorkloadHasTheSharedSettings(t *testing.T) {
	workloads, _ := renderWorkloads(t, slices.Concat(allComponents, constraints, []string{
		`constrainAllPods=true`, `imagePullSecrets=[{"name":"registry"}]`, `global={"imageRegistry":"site.test/copies","replaceRegistries":true}`,
		`caConfigMapName="roots"`, `registry.caConfigMapName="more"`, `proxy.url="http://proxy.test"`,
		`extraEnv=[{"name":"SITE","value":"all"},{"name":"TOKEN","valueFrom":{"secretKeyRef":{"name":"site","key":"token"}}}]`,
		`mirror.env=[{"name":"SITE","value":"own"}]`, `extraVolumes=[{"name":"site","emptyDir":{}}]`, `extraVolumeMounts=[{"name":"site","mountPath":"/site"}]`,
	})...)
	if len(workloads) < 21 {
		t.Fatalf("only %d workloads were rendered", len(workloads))
	}
	for _, w := range workloads {
		pod, name, isDaemon := &w.pod, w.GetName(), w.GetKind() == "DaemonSet"
		require := func(has bool, what string) {
			if !has {
				t.Errorf("%s lacks %s", name, what)
			}
		}
		require(strings.HasPrefix(pod.PriorityClassName, "system-"), "a priority above tenants")
		require(len(pod.ImagePullSecrets) == 1, "the pull secret")
		require(!isDaemon || strings.Contains(pod.Affinity.String(), "fargate"), "an affinity that excludes Fargate")
		require(isDaemon || name == "muster-gateway" || len(pod.NodeSelector) == 1 && len(pod.Tolerations) == 1 && pod.Affinity != nil, "a constraint")
		for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
			require(strings.HasPrefix(c.Image, "site.test/copies/"), "the site's registry in "+c.Image)
			require(!c.Resources.Requests.Cpu().IsZero() && !c.Resources.Requests.Memory().IsZero(), "requests")
			require(w.GetKind() != "Deployment" || c.ReadinessProbe != nil, "a readiness probe")
			env := map[string]string{}
			for _, v := range c.Env {
				env[v.Name] = v.Value
			}
			require(len(env) == len(c.Env), "unique variables")
			require(env["HTTPS_PROXY"] != "" && env["NO_PROXY"] != "", "the proxy")
			require(env["SITE"] != "" && (env["SITE"] == "own") == (name == "muster-mirror"), "the extra variable")
			_, readsSecret := env["TOKEN"]
			require(readsSecret == (w.GetNamespace() == "muster"), "the right variables from Secrets")
			if w.GetNamespace() != "muster" { // Volumes cannot refer to another namespace.
				continue
			}
			require(strings.Contains(env["SSL_CERT_DIR"], "/etc/muster-ca"), "the CA")
			for _, volume := range []string{"site", "muster-ca"} {
				require(slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == volume }) &&
					slices.ContainsFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == volume }), "the volume "+volume)
			}
		}
	}
}

// Their volumes can be bound to other nodes.
func TestAnUpgradeMovesNoStore(t *testing.T) {
	workloads, _ := renderWorkloads(t, slices.Concat(allComponents, constraints)...)
	for _, w := range workloads {
		if labels, is := map[string]int{"muster-logs": 0, "muster-spark-history": 0, "muster-registry": 1}[w.GetName()]; is {
			if w.pod.Affinity != nil || len(w.pod.NodeSelector) != labels {
				t.Errorf("%s has the selector %v and the affinity %v", w.GetName(), w.pod.NodeSelector, w.pod.Affinity)
			}
		}
	}
}

func TestAQuotaCoversEverySystemPriorityClass(t *testing.T) {
	for _, set := range []string{`colocation.enabled=true`, `node.enabled=true`, `mirror.enabled=true`, `loadBalancer.addresses=["192.0.2.1"]`} {
		workloads, others := renderWorkloads(t, `crds.enabled=false`, set)
		for _, w := range workloads {
			if !slices.ContainsFunc(others, func(o *unstructured.Unstructured) bool {
				return o.GetKind() == "ResourceQuota" && o.GetNamespace() == w.GetNamespace() && strings.Contains(fmt.Sprint(o.Object["spec"]), w.pod.PriorityClassName)
			}) {
				t.Errorf("%s: no quota admits %s with the class %s", set, w.GetName(), w.pod.PriorityClassName)
			}
		}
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
