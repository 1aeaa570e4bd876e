package alerts

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/metricstore"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const monitoringAccount = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: monitoring, namespace: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: monitoring}
rules: [{nonResourceURLs: [/metrics], verbs: [get]}, {nonResourceURLs: [/alerts], verbs: [post]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: monitoring}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: monitoring}
subjects: [{kind: ServiceAccount, name: monitoring, namespace: default}]
`

// The configurations take the address of the operators, and the fields for their HTTP client.
const (
	scrapeConfig = `global: {scrape_interval: 5s}
scrape_configs:
- {job_name: operators, honor_labels: true, scheme: https, static_configs: [{targets: [%q]}], %s}
- {job_name: kubelet, honor_labels: true, static_configs: [{targets: [%q]}]}
`
	alertmanagerConfig = `route:
  receiver: none
  routes:
  - {receiver: muster, matchers: [alertname=MusterAlertRule], group_by: [namespace, rule], group_wait: 1s, group_interval: 10s}
receivers:
- {name: none}
- {name: muster, webhook_configs: [{url: "https://%s/alerts", http_config: {%s}}]}
`
)

// stack is a rig with the real store, vmalert and Alertmanager. A fake kubelet reports the memory use of all pods.
type stack struct {
	*rig
	store, vmalert, alertmanager *metricstore.Server
	mebibytes                    atomic.Int64
}

func startStack(t *testing.T) *stack {
	t.Helper()
	s, dir := &stack{rig: &rig{T: t}}, t.TempDir()
	var err error
	s.store, err = metricstore.StartStore(t.Context(), dir, "-promscrape.config="+writeFile(t, dir, "scrape.yaml", "{}"))
	s.must(err)
	t.Cleanup(s.store.Stop)
	s.alertmanager, err = metricstore.StartAlertmanager(t.Context(), dir, "{route: {receiver: none}, receivers: [{name: none}]}")
	s.must(err)
	t.Cleanup(s.alertmanager.Stop)
	free, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	s.must(err)
	s.must(free.Close())

	s.rig = start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 1, Shape: "cpu=4,memory=16Gi", Manifest: []byte(monitoringAccount), Timeout: 20 * time.Minute,
	}, s.store.URL, fmt.Sprintf("alertmanagerURL: %q\n  rulesPort: %d", s.alertmanager.URL, free.Addr().(*net.TCPAddr).Port))

	command, err := s.Command(localcluster.OperatorsComponent)
	s.must(err)
	operators := "127.0.0.1:" + regexp.MustCompile(`.*--secure-port=(\d+)`).FindStringSubmatch(strings.Join(command, " "))[1]
	token, err := s.Client().CoreV1().ServiceAccounts(testcluster.Namespace).
		CreateToken(s.ctx, "monitoring", &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	s.must(err)
	credentials := fmt.Sprintf("authorization: {credentials: %q}, tls_config: {insecure_skip_verify: true}", token.Status.Token)
	kubelet := httptest.NewServer(http.HandlerFunc(s.serveMemory))
	t.Cleanup(kubelet.Close)
	writeFile(t, dir, "scrape.yaml", fmt.Sprintf(scrapeConfig, operators, credentials, kubelet.Listener.Addr()))
	writeFile(t, dir, "alertmanager.yaml", fmt.Sprintf(alertmanagerConfig, operators, credentials))
	s.must(s.store.Restart(s.ctx))
	s.must(s.alertmanager.Restart(s.ctx))
	s.vmalert, err = metricstore.StartVMAlert(s.ctx, dir, "http://"+free.Addr().String()+"/rules.yaml", s.store.URL, s.alertmanager.URL)
	s.must(err)
	t.Cleanup(s.vmalert.Stop)
	return s
}

func (s *stack) serveMemory(w http.ResponseWriter, request *http.Request) {
	pods, err := s.Client().CoreV1().Pods(testcluster.Namespace).List(request.Context(), metav1.ListOptions{})
	if err != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	for _, pod := range pods.Items {
		fmt.Fprintf(w, "container_memory_working_set_bytes{namespace=%q,pod=%q,container=\"main\"} %d\n",
			pod.Namespace, pod.Name, s.mebibytes.Load()<<20)
	}
}

// awaitAlertmanager waits until a response of Alertmanager matches a pattern.
func (s *stack) awaitAlertmanager(path, pattern string) {
	s.Helper()
	s.await("Alertmanager reports "+pattern, func() (any, bool) {
		request, err := http.NewRequestWithContext(s.ctx, http.MethodGet, s.alertmanager.URL+path, http.NoBody)
		s.must(err)
		response, err := http.DefaultClient.Do(request)
		s.must(err)
		body, err := io.ReadAll(response.Body)
		s.must(err)
		s.must(response.Body.Close())
		return string(body), regexp.MustCompile(pattern).Match(body)
	})
}

func TestRestartsNeitherLoseNorInventAlerts(t *testing.T) {
	slowtest.Skip(t)
	s := startStack(t)
	const memory = "{target: {kind: service, name: %s}, metric: memory, threshold: %s, for: 10s}"
	shop := &v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Namespace: testcluster.Namespace, Name: "shop"}}
	s.must(yaml.UnmarshalStrict([]byte("{image: 'shop:1', replicas: 2, resources: {limits: {memory: 100Mi}}}"), &shop.Spec))
	s.must(s.objects.Create(s.ctx, shop))
	s.mebibytes.Store(40)
	s.createRule("half", fmt.Sprintf(memory, "shop", "50%"))
	s.createRule("full", fmt.Sprintf(memory, "shop", "90%"))
	s.createRule("typo", fmt.Sprintf(memory, "shpo", "50%"))
	s.createRule("errors", "{metric: errorRate, threshold: 1%}")
	s.awaitStatus("half", v1alpha1.AlertOK, "40%")
	s.awaitStatus("typo", v1alpha1.AlertNoData, "service/shpo does not exist")

	s.mebibytes.Store(60)
	s.awaitMessages("Firing half: service/shop, 2 pods")
	s.awaitAlertmanager("/metrics", `alertmanager_notification_requests_total{integration="webhook"} [1-9]`)
	s.awaitAlertmanager("/metrics", `alertmanager_notification_requests_failed_total{integration="webhook"} 0`)

	for _, restart := range []func() error{
		func() error {
			s.must(s.Kill(localcluster.OperatorsComponent))
			return s.Start(s.ctx, localcluster.OperatorsComponent)
		},
		func() error { return s.store.Restart(s.ctx) },
		func() error { return s.vmalert.Restart(s.ctx) },
		func() error { return s.alertmanager.Restart(s.ctx) },
	} {
		s.must(restart())
		s.awaitStatus("half", v1alpha1.AlertFiring, fmt.Sprint(s.mebibytes.Add(1), "%"))
	}
	s.awaitMessages()

	s.store.Stop()
	s.awaitMessages("Firing alerting-outage: the metrics store is unavailable, 0 pods")
	s.awaitStatus("full", v1alpha1.AlertUnavailable, "the metrics store is unavailable")
	s.must(s.store.Restart(s.ctx))
	s.awaitMessages("Resolved alerting-outage: the metrics store is unavailable, 0 pods")

	// The second alert starts during a silence, and while the operators are down.
	s.patchRule("full", fmt.Sprintf(`{"silencedUntil":%q}`, time.Now().Add(time.Hour).Format(time.RFC3339)))
	s.awaitAlertmanager("/api/v2/silences", "AlertRule default/full is silenced")
	s.must(s.Stop(localcluster.OperatorsComponent))
	s.mebibytes.Store(95)
	s.awaitAlertmanager("/api/v2/alerts?active=false", `"rule":"full"`)
	s.must(s.Start(s.ctx, localcluster.OperatorsComponent))
	s.awaitStatus("full", v1alpha1.AlertFiring, "95%")
	s.awaitMessages()
	s.patchRule("full", `{"silencedUntil":null}`)
	s.awaitMessages("Firing full: service/shop, 2 pods")

	s.mebibytes.Store(60)
	s.awaitMessages("Resolved full: service/shop, 0 pods")
	s.must(s.objects.Delete(s.ctx, shop))
	s.awaitMessages("Resolved half: service/shop, 0 pods")
	s.awaitStatus("half", v1alpha1.AlertNoData, "service/shop does not exist")
	s.awaitStatus("errors", v1alpha1.AlertNoData, "no service matches")
}

func TestAJobThatFailsAndIsDeletedDuringAnOutageIsReported(t *testing.T) {
	slowtest.Skip(t)
	s := startStack(t)
	s.createRule("failures", "{metric: jobFailed}")
	s.awaitStatus("failures", v1alpha1.AlertOK, "")
	s.must(s.Kill(localcluster.OperatorsComponent))

	job, jobs := &batchv1.Job{}, s.Client().BatchV1().Jobs(testcluster.Namespace)
	s.must(yaml.UnmarshalStrict([]byte(`{metadata: {name: train}, spec: {managedBy: example.com/test, template: {
		metadata: {annotations: {`+v1alpha1.GangMembersAnnotation+`: '1'}},
		spec: {restartPolicy: Never, containers: [{name: main, image: train}]}}}}`), job))
	_, err := jobs.Create(s.ctx, job, metav1.CreateOptions{})
	s.must(err)
	failed := fmt.Sprintf(`{"status": {"startTime": %q, "conditions": [{"type": "FailureTarget", "status": "True"},
		{"type": "Failed", "status": "True", "lastTransitionTime": %[1]q}]}}`, time.Now().Format(time.RFC3339))
	_, err = jobs.Patch(s.ctx, job.Name, types.MergePatchType, []byte(failed), metav1.PatchOptions{}, "status")
	s.must(err)
	s.must(jobs.Delete(s.ctx, job.Name, metav1.DeleteOptions{PropagationPolicy: ptr.To(metav1.DeletePropagationBackground)}))

	s.must(s.Start(s.ctx, localcluster.OperatorsComponent))
	s.awaitMessages("Firing failures: job/train, 0 pods")
}
