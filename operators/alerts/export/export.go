// Package export publishes the series that relate pods to workloads, the events of workloads, and the thresholds of
// AlertRules. The package workloadmetrics describes these series, and joins them with the series of kubelets.
package export

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// Rule is an accepted AlertRule.
type Rule struct {
	Object *v1alpha1.AlertRule
	*workloadmetrics.Rule
}

// AddToManager makes the leader export the series for the given namespaces, or for all namespaces if the list is empty.
// The function rules is called for each scrape. limit can be nil.
func AddToManager(mgr ctrl.Manager, namespaces []string, rules func() []Rule, store Store, limit *Limit) error {
	objects, err := dynamic.NewForConfig(mgr.GetConfig())
	if err != nil {
		return err
	}
	core, err := kubernetes.NewForConfig(mgr.GetConfig())
	if err != nil {
		return err
	}
	return mgr.Add(manager.RunnableFunc(func(ctx context.Context) error {
		c := &collector{rules: rules, limit: limit}
		w := &watcher{log: mgr.GetLogger().WithName("export"), deleted: c.noteDeleted}
		if !w.start(ctx, core, objects, namespaces) {
			return nil
		}
		c.list = w.list
		go w.replay(ctx, store)
		if limit != nil {
			go wait.UntilWithContext(ctx, func(ctx context.Context) {
				if err := limit.enforce(ctx, core, w.list().pods, time.Now()); err != nil && ctx.Err() == nil {
					w.log.Error(err, "cannot limit the series of namespaces")
				}
			}, limitInterval)
		}
		// The registry cannot unregister a collector that describes no series, so the collector ends with the context.
		c.done = ctx.Done()
		return metrics.Registry.Register(c)
	}))
}

// collector computes the series at each scrape.
type collector struct {
	list  func() view
	rules func() []Rule
	limit *Limit
	done  <-chan struct{}

	mu     sync.Mutex
	events events
}

func describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, labels, nil)
}

func withWorkload(labels ...string) []string {
	return append([]string{"namespace", "kind", "workload", "uid", "schedule"}, labels...)
}

var (
	readyDesc   = describe(workloadmetrics.ExporterSeries, "1 while this operator exports the series of workloads.")
	versionDesc = describe(workloadmetrics.CheckpointSeries, "Resource version up to which workloads were read.", "kind")
	podDesc     = describe(workloadmetrics.PodSeries, "1 for each pod of a workload that is on a node.", withWorkload("pod", "role")...)
	requestDesc = describe(workloadmetrics.RequestSeries, "Request of a pod, in cores, bytes or GPUs.", "namespace", "pod", "resource")
	limitDesc   = describe(workloadmetrics.LimitSeries, "Limit of a pod, in cores, bytes or GPUs.", "namespace", "pod", "resource")
	restartDesc = describe(workloadmetrics.RestartSeries, "Restarts of a pod's containers.", "namespace", "pod")
	earlyDesc   = describe(workloadmetrics.EarlyRestartSeries, "Restarts of a pod that started at most 10 minutes ago.", "namespace", "pod")
	volumeDesc  = describe(workloadmetrics.VolumeSeries, "1 for each volume claim of a pod.", "namespace", "pod", "persistentvolumeclaim")
	backendDesc = describe(workloadmetrics.BackendSeries, "1 for each name of a service in the gateway's series.", withWorkload("backend")...)
	limitedDesc = describe(workloadmetrics.LimitedSeries, "1 for each namespace that has reached its daily limit of series.", "namespace")
	eventDesc   = describe(workloadmetrics.EventSeries, "Unix time since which an event applies to a workload.", withWorkload("event")...)
)

// Describe sends nothing, so that the collector can be registered again after a manager has stopped.
func (*collector) Describe(chan<- *prometheus.Desc) {}

// Collect sends the series.
func (c *collector) Collect(out chan<- prometheus.Metric) {
	select {
	case <-c.done:
	default:
		c.collect(out, time.Now())
	}
}

func (c *collector) noteDeleted(w *workload) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.events.noteMomentary(w, time.Now())
}

// sink sends series.
type sink chan<- prometheus.Metric

// gauge sends a series, unless a label is not valid UTF-8.
func (s sink) gauge(desc *prometheus.Desc, value float64, labels ...string) {
	if m, err := prometheus.NewConstMetric(desc, prometheus.GaugeValue, value, labels...); err == nil {
		s <- m
	}
}

func (c *collector) collect(out sink, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	cached := c.list()
	workloads, podsOf := cached.workloads, assign(cached.workloads, cached.pods)
	var measured []*workload
	exported := map[*pod]bool{}
	for _, w := range workloads {
		placed := slices.DeleteFunc(slices.Clone(podsOf[w]), func(p *pod) bool { return !p.onNode })
		if len(placed) > 0 || w.Kind == jobview.Microservice { // The gateway also counts the requests that reach no pod.
			measured = append(measured, w)
		}
		for _, p := range placed {
			out.gauge(podDesc, 1, w.labels(p.Name, p.roles[w.Kind])...)
			if !exported[p] {
				exported[p] = true
				out.pod(p, now)
			}
		}
	}
	out.backends(workloads)
	current := c.events.update(workloads, podsOf, cached.stale, now)
	for _, e := range current {
		out.gauge(eventDesc, float64(e.since.Unix()), e.of.labels(e.metric.Name)...)
	}
	out.thresholds(c.rules(), measured, current)
	for kind, version := range cached.checkpoints {
		out.gauge(versionDesc, float64(version), kind.Name)
	}
	for _, namespace := range c.limit.namespaces() {
		out.gauge(limitedDesc, 1, namespace)
	}
	out.gauge(readyDesc, 1)
}

// assign returns the pods of each workload.
func assign(workloads []*workload, pods []*pod) map[*workload][]*pod {
	byGroup := map[jobview.PodGroup][]*pod{}
	for _, p := range pods {
		for _, g := range p.groups {
			byGroup[g] = append(byGroup[g], p)
		}
	}
	podsOf := map[*workload][]*pod{}
	for _, w := range workloads {
		for i, g := range w.groups {
			for _, p := range byGroup[g] {
				// An older pod belongs to a deleted workload that had the same name.
				if !p.CreationTimestamp.Before(&w.CreationTimestamp) && (i == 0 || !slices.Contains(p.groups, w.groups[0])) {
					podsOf[w] = append(podsOf[w], p)
				}
			}
		}
	}
	return podsOf
}

func (s sink) pod(p *pod, now time.Time) {
	for desc, amounts := range map[*prometheus.Desc]map[corev1.ResourceName]float64{requestDesc: p.requests, limitDesc: p.limits} {
		for name, amount := range amounts {
			s.gauge(desc, amount, p.Namespace, p.Name, string(name))
		}
	}
	s <- prometheus.MustNewConstMetric(restartDesc, prometheus.CounterValue, float64(p.restarts), p.Namespace, p.Name)
	if p.restarts > 0 && now.Sub(p.started) < workloadmetrics.RestartWindow {
		s.gauge(earlyDesc, float64(p.restarts), p.Namespace, p.Name)
	}
	for _, claim := range p.claims {
		s.gauge(volumeDesc, 1, p.Namespace, p.Name, claim)
	}
}

// backends sends the names that services have in the gateway's series. Services can share a name, such as a-b-c for the
// service b-c in the namespace a. The name then belongs to the service with a route. If several have a route, the name is
// omitted, so that no tenant sees the traffic of another.
func (s sink) backends(workloads []*workload) {
	owners := map[string][]*workload{}
	for _, w := range workloads {
		for _, backend := range w.backends {
			owners[backend] = append(owners[backend], w)
		}
	}
	for backend, of := range owners {
		if len(of) > 1 {
			of = slices.DeleteFunc(of, func(w *workload) bool { return !w.routed })
		}
		if len(of) == 1 {
			s.gauge(backendDesc, 1, of[0].labels(backend)...)
		}
	}
}
