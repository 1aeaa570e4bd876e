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

func TestEveryDeletedWorkloadOfTheChartIsReported(t *testing.T) {
	example, err := os.ReadFile("../../charts/muster/examples/platform.yaml")
	rendered, renderErr := chartrender.Objects("muster", string(example), "*")
	if err = errors.Join(err, renderErr); err != nil {
		t.Fatal(err)
	}
	var all []runtime.Object
	workloads := map[int]string{-1: "nothing"}
	for _, o := range rendered {
		if kind := o.GetKind(); slices.Contains([]string{"Deployment", "DaemonSet", "Service", "ServiceAccount"}, kind) {
			typed, _ := scheme.Scheme.New(o.GroupVersionKind())
			if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, typed); err != nil {
				t.Fatal(err)
			}
			if kind[0] == 'D' && o.GetName() != "muster-scheduler" { // The check Scheduler reports that.
				workloads[len(all)] = o.GetName()
			}
			all = append(all, typed)
		}
	}
	if len(workloads) < 15 {
		t.Fatalf("the example has only %v", workloads)
	}
	for i, name := range workloads {
		w := &world{kube: slices.Concat(all[:max(i, 0)], all[i+1:])}
		if got := fmt.Sprint(w.examine(t, "Workloads")); i < 0 && got != "[]" || i >= 0 && !strings.Contains(got, "/"+name+" is installed") {
			t.Errorf("%s is deleted: got %s", name, got)
		}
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
