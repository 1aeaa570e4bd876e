package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/kube/chartlabels"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// installation is the configuration of the operators of one Helm release.
type installation struct {
	*config.OperatorsConfiguration
	namespace string
}

// findInstallations returns the valid configurations of the operators. The checks request the URLs in them, so it skips
// the ConfigMaps that a tenant could have created: the chart binds a ClusterRole in Muster's namespace, and tenants cannot.
func (e *examination) findInstallations(ctx context.Context) ([]installation, error) {
	files, err := e.Kube.CoreV1().ConfigMaps(metav1.NamespaceAll).List(ctx,
		metav1.ListOptions{LabelSelector: chartlabels.Select("operators")})
	if err != nil || len(files.Items) == 0 {
		return nil, err
	}
	bindings, err := e.Kube.RbacV1().ClusterRoleBindings().List(ctx, metav1.ListOptions{LabelSelector: chartlabels.Selector})
	if err != nil {
		return nil, err
	}
	var all []installation
	for i := range files.Items {
		file := &files.Items[i]
		trusted := slices.ContainsFunc(bindings.Items, func(b rbacv1.ClusterRoleBinding) bool {
			return slices.ContainsFunc(b.Subjects, func(s rbacv1.Subject) bool { return s.Namespace == file.Namespace })
		})
		if c, err := config.ParseOperators([]byte(file.Data["operators.yaml"])); trusted && err == nil {
			all = append(all, installation{c, file.Namespace})
		}
	}
	return all, nil
}

// storeCheck is a query that has results if there is a problem. If label is set, its values replace the %s in the problem.
type storeCheck struct {
	query, label string
	Finding
}

const (
	memorySeries = `container_memory_working_set_bytes{container!="",pod!=""}`
	metricsGuide = "See docs/admin/metrics.md."
)

// rarely returns a query that has a result if a series has fewer than some samples in five minutes.
func rarely(series string, samples int) string {
	return fmt.Sprintf("max(count_over_time(%[1]s[5m])) < %[2]d and on () count(%[1]s offset 5m) and on () count(%[1]s)", series, samples)
}

var storeChecks = []storeCheck{
	// The kubelet of a node without pods has no series for containers.
	{`absent(count(last_over_time(` + memorySeries + `[1m])) or count(last_over_time(up{job="kubelet-cadvisor"}[1m]) == 1))`, "", Finding{
		Level: Fault, Problem: "The metrics store has no recent samples from kubelets, so charts and alerts have no CPU or memory data.",
		Fix: "Check that the store scrapes /metrics/cadvisor of the kubelets, and that its volume is not full. " + metricsGuide,
	}},
	{"absent_over_time(" + workloadmetrics.ExporterSeries + "[1m])", "", Finding{
		Level: Fault, Problem: "The metrics store has no recent samples from the operators, so it cannot relate pods to workloads.",
		Fix: "Check that the operators run the alerts controller. With your own Prometheus, set metrics.serviceMonitor.enabled=true and " +
			"the labels that Prometheus selects. " + metricsGuide,
	}},
	{`count by (job) ({__name__=~"` + workloadmetrics.PodSeries + `|DCGM_FI_DEV_GPU_UTIL",exported_pod!=""})`, "job", Finding{
		Level: Fault, Problem: "These scrape jobs rename the labels namespace and pod, so queries do not find their series: %s.",
		Fix: "Set honor_labels in each job, or honorLabels in its ServiceMonitor. " + metricsGuide,
	}},
	// A sample of cAdvisor can be 20 seconds old when it is scraped, and a rate needs two samples from the last minute.
	{rarely(memorySeries, 12) + " or " + rarely(workloadmetrics.ExporterSeries, 8), "", Finding{
		Level: Warning, Problem: "The metrics store has too few samples per minute, so charts have gaps and alerts may not fire.",
		Fix: "Scrape the kubelets and Muster every 15 seconds. " + metricsGuide,
	}},
	{`count by (job) (up{job=~"kubelet|kubelet-cadvisor|muster-.+"} == 0 and max_over_time(up[30s]) == 0 and up offset 30s)`, "job", Finding{
		Level: Warning, Problem: "The metrics store cannot scrape some targets of these jobs: %s.",
		Fix: "Check that these components are running. The store's page /targets shows each error. " + metricsGuide,
	}},
	{workloadmetrics.Current(workloadmetrics.LimitedSeries), "namespace", Finding{
		Level: Warning, Problem: "These namespaces have reached their daily limit of metric series, so their new pods are not measured: %s.",
		Fix: "Contact the teams, or raise the chart value metrics.store.dailySeriesLimit.",
	}},
}

// metrics checks that the metrics store responds, and that it has the series that Muster's queries need.
func (e *examination) metrics(ctx context.Context) ([]Finding, error) {
	all, err := e.installations()
	if len(all) == 0 && err == nil {
		return e.queuesThatNeedAStore(Finding{
			Level:   NotChecked,
			Problem: "Queue %s can release idle GPUs only with a metrics store, and no Helm release configures the operators.",
			Fix:     "Check that the operators run, and that their configuration sets metrics.url. " + metricsGuide,
		}), nil
	}
	var found []Finding
	for _, in := range all {
		if in.Metrics.URL != "" {
			found = append(found, e.checkStore(ctx, in)...)
			found = append(found, e.otherStoreOfAPI(in)...)
		} else {
			found = append(found, e.queuesThatNeedAStore(Finding{
				Level: Warning, Problem: "Queue %s cannot release idle GPUs, because there is no metrics store.", Fix: metricsGuide,
			})...)
		}
		if address := in.Microservices.Prometheus.URL; address != "" && address != in.Metrics.URL {
			if _, err := e.query(ctx, in.namespace, config.Metrics{URL: address}, "vector(1)", ""); err != nil {
				found = append(found, requestFailed("The Prometheus for rollout checks", address, err,
					"Start Prometheus, or correct the chart value microservices.prometheus.url."))
			}
		}
	}
	return found, err
}

// queuesThatNeedAStore returns a finding for each queue that releases idle GPUs. The queue's name replaces the %s in the problem.
func (e *examination) queuesThatNeedAStore(f Finding) (found []Finding) {
	queues, err := e.queueList()
	if err != nil {
		return nil // The check Queues reports the error.
	}
	for _, q := range queues.Items {
		if _, err := timespan.Parse(q.GetAnnotations()[v1alpha1.QueueIdleGPUTimeoutAnnotation]); err == nil {
			found = append(found, Finding{Level: f.Level, Problem: fmt.Sprintf(f.Problem, q.GetName()), Fix: f.Fix})
		}
	}
	return found
}

var storeFlag = regexp.MustCompile(`--prometheus[= ](\S+)`)

// otherStoreOfAPI reports a muster-api whose last --prometheus flag overrides the store of the operators.
func (e *examination) otherStoreOfAPI(in installation) (found []Finding) {
	apis, _ := e.apis() // The check JobAPI reports an error.
	for i := range apis {
		api, store := &apis[i], in.Metrics.URL
		for _, c := range api.Spec.Template.Spec.Containers {
			for _, value := range storeFlag.FindAllStringSubmatch(strings.Join(c.Args, " "), -1) {
				store = value[1]
			}
		}
		if api.Namespace == in.namespace && store != in.Metrics.URL {
			found = append(found, Finding{
				Level: Warning, Fix: "Remove --prometheus from the chart value api.extraArgs.",
				Problem: fmt.Sprintf("Deployment %s reads another metrics store than the operators, so charts can be empty.", api.name()),
			})
		}
	}
	return found
}

func (e *examination) checkStore(ctx context.Context, in installation) []Finding {
	found, err := e.runStoreChecks(ctx, in, storeChecks)
	if errors.Is(err, errRefused) && in.Metrics.TokenFile != "" {
		return append(found, Finding{
			Level: NotChecked, Problem: "The metrics store responds, but its series can be read only with Muster's token.",
			Fix: "To check the store, run muster top NAME for a running workload.",
		})
	} else if err != nil {
		found = append(found, requestFailed("The metrics store", in.Metrics.URL, err,
			"Start the store, or correct the chart values metrics.url, metrics.tokenSecretName and metrics.tenant."))
	}
	return found
}

func (e *examination) runStoreChecks(ctx context.Context, in installation, checks []storeCheck) ([]Finding, error) {
	var found []Finding
	for _, check := range checks {
		values, err := e.query(ctx, in.namespace, in.Metrics, check.query, check.label)
		if err != nil {
			return found, err
		}
		if len(values) > 0 {
			check.Problem = strings.Replace(check.Problem, "%s", list(values), 1)
			found = append(found, check.Finding)
		}
	}
	return found, nil
}

// query returns the sorted values of a label, with one value for each result of a query.
func (e *examination) query(ctx context.Context, namespace string, store config.Metrics, query, label string) ([]string, error) {
	body, err := e.get(ctx, namespace, strings.TrimSuffix(store.URL, "/")+"/api/v1/query?query="+url.QueryEscape(query), store.Tenant)
	if err != nil {
		return nil, err
	}
	var response struct {
		Data struct {
			Result []struct{ Metric map[string]string }
		}
	}
	if err := json.Unmarshal(body, &response); err != nil {
		return nil, fmt.Errorf("the response is not from Prometheus's query API: %w", err)
	}
	var values []string
	for _, result := range response.Data.Result {
		values = append(values, result.Metric[label])
	}
	slices.Sort(values)
	return values, nil
}
