package run

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/component-base/metrics/legacyregistry"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/estimate"
)

const namespace = "muster_scheduler"

// The scheduler's metrics. They are served from kube-scheduler's registry, together with kube-scheduler's own metrics.
var (
	gangWait = prometheus.NewHistogram(prometheus.HistogramOpts{
		Namespace: namespace, Name: "gang_wait_seconds",
		Help:    "Time from the creation of a gang until its whole minimum is ready to bind.",
		Buckets: prometheus.ExponentialBuckets(0.05, 2, 20),
	})
	queueWait = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Namespace: namespace, Name: "queue_wait_seconds",
		Help:    "Time from the creation of a gang to its start, by queue.",
		Buckets: prometheus.ExponentialBuckets(1, 4, 9),
	}, []string{"queue"})
	estimateOutcomes = prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: namespace, Name: "start_estimates_total",
		Help: "Gangs that started before (early), inside (within) or after (late) the range of their first start estimate.",
	}, []string{"outcome"})
	estimateError = prometheus.NewHistogram(prometheus.HistogramOpts{
		Namespace: namespace, Name: "start_estimate_error_seconds",
		Help:    "Time between the first likely start of a gang and its actual start.",
		Buckets: prometheus.ExponentialBuckets(1, 2, 20),
	})
	stepTime = prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Namespace: namespace, Name: "step_seconds",
		Help:    "Time to process one event, including planning.",
		Buckets: prometheus.ExponentialBuckets(0.000_01, 4, 10),
	}, []string{"event"})
	vetoes = prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: namespace, Name: "vetoes_total",
		Help: "Number of times that a kube-scheduler plugin rejected a pod on its planned node.",
	}, []string{"plugin"})
	apiWrites = prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: namespace, Name: "api_writes_total",
		Help: "Write requests to the API server, by verb, resource and response code.",
	}, []string{"verb", "resource", "code"})

	gangsDesc = prometheus.NewDesc(namespace+"_gangs",
		"Gangs by phase.", []string{"phase"}, nil)
	unclaimedDesc = prometheus.NewDesc(namespace+"_reserved_unclaimed",
		"Capacity that is reserved for pods which don't exist yet, CPU in cores and memory in bytes.", []string{"resource"}, nil)
	heldDesc = prometheus.NewDesc(namespace+"_held_pods",
		"Gang pods that are held outside kube-scheduler's queue until their gang can start.", nil, nil)
	latchedDesc = prometheus.NewDesc(namespace+"_latched_pods",
		"Pods that have a node and are waiting for the rest of their gang.", nil, nil)
)

// metrics records the metrics of one engine.
type metrics struct {
	engine  *engine
	machine *core.Machine
}

// current is the engine that provides the gauges. A collector can be registered only once, but a process may run
// several engines in sequence.
var current atomic.Pointer[metrics]

// collectors returns all of the scheduler's collectors.
func collectors() []prometheus.Collector {
	return []prometheus.Collector{gangWait, queueWait, estimateOutcomes, estimateError, stepTime, vetoes, apiWrites, gauges{}}
}

var register = sync.OnceFunc(func() {
	for _, c := range collectors() {
		legacyregistry.RawMustRegister(c)
	}
	for _, outcome := range []estimate.Outcome{estimate.Early, estimate.Within, estimate.Late} {
		estimateOutcomes.WithLabelValues(string(outcome)) // PromQL's increase misses the first value of a new series.
	}
})

func newMetrics(e *engine, m *core.Machine) *metrics {
	register()
	out := &metrics{engine: e, machine: m}
	current.Store(out)
	return out
}

func (*metrics) vetoed(plugin string) { vetoes.WithLabelValues(plugin).Inc() }

// step records the metrics for one step of the decision loop. It runs in the loop's goroutine, so it may read the
// scheduler's state machine.
func (m *metrics) step(event core.Stamped, decisions []core.Decision, took time.Duration) {
	stepTime.WithLabelValues(core.NameOf(event.Event)).Observe(took.Seconds())
	for _, d := range decisions {
		open, ok := d.(core.OpenLatch)
		if !ok {
			continue
		}
		// Skip a gang that already has bound pods, because a previous leader started that gang and recorded its
		// metrics.
		if r, ok := m.machine.Record(open.Gang); ok && r.Bound == 0 {
			waited := event.At.Sub(r.Created).Seconds()
			gangWait.Observe(waited)
			// The number of label values is bounded, because gangs start only in the default queue and in queues that
			// have a Queue object.
			queueWait.WithLabelValues(r.Queue).Observe(waited)
		}
		if e, isEstimated := m.engine.estimates.Score(open.Gang, event.At); isEstimated {
			estimateOutcomes.WithLabelValues(string(e.Outcome(event.At))).Inc()
			estimateError.Observe(event.At.Sub(e.At).Abs().Seconds())
		}
	}
}

// gauges is a collector that computes its values on each scrape.
type gauges struct{}

// Describe implements prometheus.Collector.
func (gauges) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range append([]*prometheus.Desc{gangsDesc, unclaimedDesc, heldDesc, latchedDesc}, queueDescs()...) {
		ch <- d
	}
}

// Collect reports the gauges of the current engine. A replica that is not the leader reports no gangs.
func (gauges) Collect(ch chan<- prometheus.Metric) {
	m := current.Load()
	if m == nil {
		return
	}
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	gauge(heldDesc, float64(m.engine.queue.Len()))
	gauge(latchedDesc, float64(m.engine.latch.Waiting()))
	if !isClosed(m.engine.recovered) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	var f core.Figures
	var q queueFigures
	err := m.engine.loop.Query(ctx, func(m *core.Machine) {
		f, q = m.Figures(), queueFigures{records: m.QueueRecords(), pending: m.Pending()}
	})
	if err != nil {
		return
	}
	for _, phase := range []core.Phase{core.Collecting, core.Waiting, core.Storing, core.Starting, core.Started, core.Leaving} {
		gauge(gangsDesc, float64(f.Gangs[phase]), string(phase))
	}
	f.Unclaimed.Each(func(name string, value int64) { gauge(unclaimedDesc, amount(name, value), name) })
	q.collect(gauge)
}

// amount converts a resource value to its base unit, such as cores or bytes.
func amount(name string, value int64) float64 {
	return float64(value) / float64(resource.Unit(name))
}
