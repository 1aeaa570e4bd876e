package doctor

import (
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/klog/v2"

	"muster.sh/muster/internal/dev/chartrender"
)

// The chart's tests generate the inventory from a render with all components. One check covers all DaemonSets.
func TestEveryDeploymentOfTheChartIsChecked(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/inventory.md")
	rows := regexp.MustCompile("(?m)^\\| `(.+?)` \\| Deployment ").FindAllStringSubmatch(string(page), -1)
	if len(rows) < 12 {
		t.Fatalf("the inventory has %d Deployments (%v)", len(rows), err)
	}
	w := healthy()
	for _, row := range rows {
		d := &appsv1.Deployment{ObjectMeta: chartMeta(row[1])}
		d.Name, d.Spec.Selector = "stopped-"+row[1], &metav1.LabelSelector{MatchLabels: d.Labels}
		d.Spec.Template.Spec.Containers = make([]corev1.Container, 1)
		w.kube = append(w.kube, d)
	}
	findings := w.examine(t)
	for _, row := range rows {
		if !slices.ContainsFunc(findings, func(f string) bool {
			return strings.HasPrefix(f, "Fault") && strings.Contains(f, "/stopped-"+row[1]+" ")
		}) {
			t.Errorf("no check reports that %s is down", row[1])
		}
	}
}

func TestEveryDeletedWorkloadAndRouteOfTheChartIsReported(t *testing.T) {
	example, err := os.ReadFile("../../charts/muster/examples/platform.yaml")
	values := strings.Replace(string(example), "  channels:\n", "  channels:\n    - {name: chat, slack: {urlSecret: {name: hook, key: url}}}\n", 1)
	rendered, renderErr := chartrender.Objects("muster", values, "*")
	if err = errors.Join(err, renderErr); err != nil {
		t.Fatal(err)
	}
	// A setup Job applies the routes.
	w, want := &world{}, []string{"HTTPRoute muster/muster-api", "HTTPRoute muster/muster-gateway", "HTTPRoute muster/muster-gateway-registry"}
	want = append(want, "Secret muster/hook")
	for _, o := range rendered {
		if o.GetKind() == "Secret" { // The pods do not start without the chart's own Secrets.
			continue
		}
		if _, listed := inventoryKinds[o.GetKind()]; listed && o.GetKind()+o.GetName() != "Deploymentmuster-scheduler" {
			want = append(want, fmt.Sprint(o.GetKind(), " ", klog.KObj(o)))
		} else if listed || o.GetKind() == "ConfigMap" {
			typed, _ := scheme.Scheme.New(o.GroupVersionKind())
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, typed); err != nil {
				t.Fatal(err)
			}
			w.kube = append(w.kube, typed)
		}
	}
	w.objects = append(w.objects, parse(`{apiVersion: v1, kind: Service, metadata: {namespace: muster, name: muster-logs}}`))
	got := w.examine(t, "Workloads")
	for _, name := range want {
		if strings.Contains(fmt.Sprint(got), name+" is missing") == (name == "Service muster/muster-logs") {
			t.Errorf("wrong result for %s", name)
		}
	}
	if len(want) < 25 || len(got) != len(want)-1 {
		t.Errorf("got %q for %q", got, want)
	}
}

func TestCertificates(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Now()
	for _, c := range []struct {
		age, left  time.Duration
		host, want string
	}{
		{60 * day, 30 * day, "a.example.com", ""},
		{day, day, "*.example.com", ""},
		{80 * day, 10 * day, "a.example.com", "Warning .* expires at"},
		{90 * day, -day, "a.example.com", "Fault .* expired at"},
		{-day, 90 * day, "a.example.com", "Fault .* not valid before"},
		{day, 90 * day, "example.com", "Fault .* not valid for example.com"},
	} {
		certificate := &x509.Certificate{NotBefore: now.Add(-c.age), NotAfter: now.Add(c.left), DNSNames: []string{"*.example.com"}}
		got := checkCertificate(certificate, "muster/tls", []string{c.host}, now)
		if (len(got) == 0) != (c.want == "") || !regexp.MustCompile(c.want).MatchString(fmt.Sprint(got)) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
