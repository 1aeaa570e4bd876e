package doctor

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
)

func (w *world) dialPod(ctx context.Context, _, pod string, port int32) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", w.pods[fmt.Sprint(pod, ":", port)])
}

// useServers adds settings to the operators' configuration, and the binding that makes the checks trust it.
func (w *world) useServers(settings string) {
	w.configure("operators", settings)
	w.kube = append(w.kube, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "r", Labels: chartMeta("operators").Labels}, Subjects: []rbacv1.Subject{{Namespace: "muster"}},
	})
}

// addServer adds the Service store.muster with port 80. Its pod returns a result for the queries of the failing checks.
func (w *world) addServer(t *testing.T, ready bool, failing ...storeCheck) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Scope-OrgID") == "private" {
			out.WriteHeader(http.StatusUnauthorized)
		}
		result := ""
		if slices.ContainsFunc(failing, func(c storeCheck) bool { return c.query == r.FormValue("query") }) {
			result = `{"metric": {"job": "own"}}`
		}
		fmt.Fprintf(out, `{"data": {"result": [%s]}}`, result)
	}))
	t.Cleanup(server.Close)
	w.pods = map[string]string{"store-0:8428": strings.TrimPrefix(server.URL, "http://")}
	meta := metav1.ObjectMeta{Namespace: "muster", Name: "store", Labels: map[string]string{discoveryv1.LabelServiceName: "store"}}
	w.kube = append(w.kube,
		&corev1.Service{ObjectMeta: meta, Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Name: "http", Port: 80}}}},
		&discoveryv1.EndpointSlice{
			ObjectMeta: meta, Ports: []discoveryv1.EndpointPort{{Name: new("other"), Port: ptr.To[int32](1)}, {Name: new("http"), Port: ptr.To[int32](8428)}},
			Endpoints: []discoveryv1.Endpoint{{TargetRef: &corev1.ObjectReference{Name: "store-0"}, Conditions: discoveryv1.EndpointConditions{Ready: &ready}}},
		})
}

func TestMetricsAndAlerts(t *testing.T) {
	const store = "metrics: {url: 'http://user:secret@store.muster.svc'}\n"
	const alerts = "alerts: {alertmanagerURL: 'http://store', channels: [{name: a, slack: {urlFile: /a}}]}\n"
	rule := func(w *world, status string) {
		// The threshold does not fit the Go type, which must not hide the status.
		w.objects = append(w.objects, parse(`{apiVersion: muster.sh/v1alpha1, kind: AlertRule, metadata: {namespace: a, name: r},
			spec: {threshold: 9000000000}, status: `+status+`}`))
	}
	idleTimeout := func(w *world, value string) {
		w.objects = append(w.objects, parse(`{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue,
			metadata: {name: lab, annotations: {muster.sh/idle-gpu-timeout: `+value+`}}}`))
	}
	for name, c := range (scenarios{
		"an idle timeout without a store": {func(w *world) { w.useServers(""); idleTimeout(w, "2h") },
			[]string{"Warning Metrics: Queue lab cannot release idle GPUs"}},
		"an idle timeout without the chart": {func(w *world) { idleTimeout(w, "2h") },
			[]string{"NotChecked Metrics: Queue lab can release idle GPUs only with a metrics store"}},
		"an idle timeout that is off": {func(w *world) { idleTimeout(w, "0s") }, nil},
		"no store":                    {func(*world) {}, nil},
		"healthy":                     {func(w *world) { w.useServers(store + alerts); w.addServer(t, true) }, nil},
		"an API with another store": {func(w *world) {
			w.useServers(store)
			w.addServer(t, true)
			api := &appsv1.Deployment{ObjectMeta: chartMeta("api"), Status: appsv1.DeploymentStatus{Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1}}
			api.Spec.Template.Spec.Containers = []corev1.Container{{Args: []string{"--prometheus=http://store", "--prometheus", "http://old"}}}
			w.kube = append(w.kube, api)
		}, []string{"Warning Metrics: Deployment muster/r-api reads another metrics store"}},
		"no ready pod": {func(w *world) { w.useServers(store + alerts); w.addServer(t, false) }, []string{
			"Fault Metrics: The metrics store at http://user:xxxxx@store.muster.svc is unreachable: no ready pod serves port 80 of Service muster/store",
			"Fault Alerts: Alertmanager at http://store is unreachable",
		}},
		"a store that needs Muster's token": {func(w *world) {
			w.useServers("metrics: {url: 'http://store', tenant: private, tokenFile: /token}")
			w.addServer(t, true)
		}, []string{"NotChecked Metrics: The metrics store responds"}},
		"a missing token": {func(w *world) { w.useServers("metrics: {url: 'http://store', tenant: private}"); w.addServer(t, true) },
			[]string{"Fault Metrics: The metrics store at http://store is unreachable: the request was refused, with the status 401"}},
		"a typo in the Prometheus for rollouts": {func(w *world) { w.useServers("microservices: {prometheus: {url: 'http://prom.muster:9090'}}") },
			[]string{`Fault Metrics: The Prometheus for rollout checks at http://prom.muster:9090 is unreachable: services "prom" not found`}},
		"a ConfigMap that a tenant could have created": {func(w *world) { w.configure("operators", store) }, nil},
		"renamed labels, and stale rules": {func(w *world) { w.useServers(store + alerts); w.addServer(t, true, storeChecks[2], alertChecks[0]) },
			[]string{
				"Fault Metrics: These scrape jobs rename the labels namespace and pod, so queries do not find their series: own.",
				"Fault Alerts: vmalert cannot fetch the rules",
			}},
		"no channel": {func(w *world) {
			w.useServers(store + "alerts: {alertmanagerURL: 'http://store'}")
			w.addServer(t, true)
		},
			[]string{"Warning Alerts: Alerts are enabled, but there is no channel"}},
		"a rule without a store": {func(w *world) { rule(w, `{state: Unavailable}`) },
			[]string{"Fault Alerts: These AlertRules are not evaluated: a/r."}},
		"a failed delivery": {func(w *world) { rule(w, `{notifications: [{deliveries: [{result: Pending, message: refused}]}]}`) },
			[]string{"Warning Alerts: The last notification of these AlertRules has not reached every receiver: a/r."}},
	}) {
		t.Run(name, func(t *testing.T) {
			w := healthy()
			c.change(w)
			w.expect(t, c.want, "Metrics", "Alerts")
		})
	}
}
