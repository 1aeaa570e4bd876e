package chart_test

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/sets"

	"muster.sh/muster/internal/dev/metricsdoc"
	"muster.sh/muster/internal/version"
)

const inventory = "../../docs/reference/inventory.md"

func (w workload) component() string {
	name, _, _ := unstructured.NestedString(w.Object, "spec", "template", "metadata", "labels", "app.kubernetes.io/component")
	return name
}

// withoutMetrics lists the components that the metrics store cannot scrape. The operators export the readiness of all components.
var withoutMetrics = map[string]string{
	"cni":                   "it only copies a file, and opens no port",
	"spark-history":         "Spark's history server has no Prometheus endpoint",
	"load-balancer":         "the chart closes the metrics port of MetalLB",
	"load-balancer-speaker": "the chart closes the metrics port of MetalLB",
}

func TestEveryComponentIsMonitored(t *testing.T) {
	workloads, others := renderWorkloads(t, allComponents...)
	var scrapes, watched string
	for _, o := range others {
		if text, found, _ := unstructured.NestedString(o.Object, "data", "scrape.yaml"); found {
			scrapes = text
		}
	}
	for _, w := range workloads {
		if m := regexp.MustCompile(`--component-namespaces=(\S+)`).FindStringSubmatch(strings.Join(w.pod.Containers[0].Args, " ")); m != nil {
			watched = m[1]
		}
	}
	for _, w := range slices.DeleteFunc(workloads, func(w workload) bool { return w.GetKind() == "Job" }) {
		c := w.pod.Containers[0]
		if w.GetLabels()["app.kubernetes.io/name"] != "muster" || !slices.Contains(strings.Split(watched, ","), w.GetNamespace()) {
			t.Errorf("neither MusterComponentDown nor muster doctor covers %s", w.GetName())
		}
		if (c.ReadinessProbe == nil || c.LivenessProbe == nil) && w.component() != "cni" {
			t.Errorf("%s lacks a probe", w.GetName())
		}
		if c.LivenessProbe != nil && c.LivenessProbe.TimeoutSeconds < 5 {
			t.Errorf("a busy node would restart %s, because its liveness probe times out too soon", w.GetName())
		}
		job := regexp.MustCompile(`component=` + w.component() + `\n.*\n.*Running;(\w+)`).FindStringSubmatch(scrapes)
		scraped := job != nil && slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool { return p.Name == job[1] })
		if scraped == (withoutMetrics[w.component()] != "") {
			t.Errorf("%s: scraped is %t", w.GetName(), scraped)
		}
	}
}

func TestTheChartIsKeptAtTheNextVersion(t *testing.T) {
	text, err := os.ReadFile("Chart.yaml")
	if err != nil {
		t.Fatal(err)
	}
	requireFile(t, "Chart.yaml", regexp.MustCompile(`(?m)^(version: |appVersion: ")[0-9.]+`).ReplaceAllString(string(text), "${1}"+version.Next))
}

func TestTheChartIsKeptInTheInventory(t *testing.T) {
	workloads, others := renderWorkloads(t, slices.Concat(allComponents, []string{
		`prePull.enabled=true`, `quarantine.enabled=true`, `node.dra="all"`, `node.gpuShares=true`, `node.network="enforce"`,
		`api.oidc.impersonateGroups=["GROUP"]`, `teams=[{"name":"team","resourceQuota":{"count/jobs.batch":1}}]`, `api.kernels=null`,
	})...)
	slices.SortStableFunc(workloads, func(a, b workload) int { return strings.Compare(a.component(), b.component()) })
	ports := "| Component | Workload | Network | Ports |\n|---|---|---|---|\n"
	permissions := "| Service account | Scope | Verbs | Resources |\n|---|---|---|---|\n"
	images := sets.New[string]()
	for _, w := range workloads {
		if c := w.pod.Containers[0]; w.GetKind() != "Job" {
			network := map[bool]string{true: "Host", false: "Pod"}[w.pod.HostNetwork]
			ports += fmt.Sprintf("| `%s` | %s `%s` | %s | %s |\n", w.component(), w.GetKind(), w.GetName(), network, portsOf(&w, others))
			if w.component() != "spark-history" && !strings.HasSuffix(c.Image, ":"+version.Next) {
				images.Insert(c.Image + "\n")
			}
		}
		permissions += permissionsOf(t, w.pod.ServiceAccountName, others)
	}
	metricsdoc.RequireTable(t, inventory, "ports", ports)
	metricsdoc.RequireTable(t, inventory, "permissions", permissions)
	requireFile(t, "images.txt", strings.Join(sets.List(images), ""))
}

func requireFile(t *testing.T, file, want string) {
	t.Helper()
	if got, _ := os.ReadFile(file); string(got) == want {
		return
	} else if !*update {
		t.Errorf("%s is outdated: run make generate", file)
	} else if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
		t.Error(err)
	}
}

// portsOf returns the ports that a workload declares, names in a flag, probes, or has in its Service.
func portsOf(w *workload, objects []*unstructured.Unstructured) string {
	names, c := map[int32]string{}, w.pod.Containers[0]
	if probe := c.ReadinessProbe; probe != nil && probe.HTTPGet != nil {
		names[probe.HTTPGet.Port.IntVal] = "health"
	}
	for _, m := range regexp.MustCompile(`--(?:(\w+)-)?port=(\d+)`).FindAllStringSubmatch(strings.Join(c.Args, " "), -1) {
		names[intstr.Parse(m[2]).IntVal] = cmp.Or(m[1], "loopback")
	}
	for _, o := range objects {
		var service corev1.Service
		if o.GetKind() == "Service" && o.GetName() == w.GetName() && runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &service) == nil {
			for _, p := range service.Spec.Ports {
				if p.TargetPort.StrVal == "" {
					names[cmp.Or(p.TargetPort.IntVal, p.Port)] = p.Name
				}
			}
		}
	}
	for _, p := range c.Ports {
		names[p.ContainerPort] = strings.Replace(p.Name, "-udp", ", also UDP", 1)
	}
	delete(names, 0)
	var all []string
	for _, number := range slices.Sorted(maps.Keys(names)) {
		all = append(all, fmt.Sprintf("%d (%s)", number, names[number]))
	}
	return cmp.Or(strings.Join(all, ", "), "None")
}

// permissionsOf returns a table row for each scope and set of verbs of a service account.
func permissionsOf(t *testing.T, account string, objects []*unstructured.Unstructured) (rows string) {
	resources := map[string][]string{}
	for _, o := range objects {
		var binding rbacv1.RoleBinding
		if !strings.HasSuffix(o.GetKind(), "RoleBinding") || runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &binding) != nil ||
			!slices.ContainsFunc(binding.Subjects, func(s rbacv1.Subject) bool { return s.Name == account }) {
			continue
		}
		role := rbacv1.Role{Rules: []rbacv1.PolicyRule{{Verbs: []string{"Built-in role"}, Resources: []string{binding.RoleRef.Name}}}}
		if i := slices.IndexFunc(objects, func(r *unstructured.Unstructured) bool {
			return r.GetKind() == binding.RoleRef.Kind && r.GetName() == binding.RoleRef.Name && cmp.Or(r.GetNamespace(), o.GetNamespace()) == o.GetNamespace()
		}); i >= 0 {
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(objects[i].Object, &role); err != nil {
				t.Fatal(err)
			}
		}
		for _, rule := range role.Rules {
			key := cmp.Or(o.GetNamespace(), "Cluster") + " | " + strings.Join(slices.Sorted(slices.Values(rule.Verbs)), ", ")
			for _, name := range slices.Concat(rule.Resources, rule.NonResourceURLs) {
				resources[key] = append(resources[key], "`"+strings.TrimSpace(name+" "+strings.Join(rule.ResourceNames, ","))+"`")
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(resources)) {
		rows += fmt.Sprintf("| `%s` | %s | %s |\n", account, key, strings.Join(sets.List(sets.New(resources[key]...)), ", "))
	}
	return rows
}
