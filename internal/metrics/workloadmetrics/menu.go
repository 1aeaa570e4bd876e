package workloadmetrics

import (
	"fmt"
	"slices"
	"time"
)

// Metric is a metric or an event of workloads.
type Metric struct {
	// Name is the name in the API and in AlertRules, and Title is the name in sentences.
	Name, Title string
	Unit        Unit
	// lasted replaces the Title of a lasting event before a duration.
	lasted string
	// Resource is the value of the label resource in the metric's requests and limits, or empty.
	Resource string

	// Exactly one of perPod, perService and event is set. perPod returns a query with the labels namespace and pod, for
	// the series that match the matchers. Its rates cover the given window.
	perPod func(matchers, window string) string
	// perService returns a query with the workload labels. The function rate sums the rates of a gateway series.
	perService func(rate func(series, matchers, by string) string) string
	event      eventClass
	// capacity returns the amounts that a percentage refers to, for a metric without a Resource. It may be nil.
	capacity func(matchers string) string
}

type eventClass int

const (
	// lasting events have the number of seconds since their start as their value.
	lasting eventClass = iota + 1
	// momentary events have their Unix time as their value.
	momentary
)

// MinWindow is the shortest time range of a rate, and the age at which a sample is ignored. The store must scrape at
// least twice in that time.
const MinWindow = time.Minute

// EventWindow is how long a momentary event is exported. An outage of the alerting components that lasts longer loses it.
const EventWindow = time.Hour

// RestartWindow is the time in which the metric Restarts counts restarts.
const RestartWindow = 10 * time.Minute

// The metrics of pods.
var (
	CPU = &Metric{Name: "cpu", Title: "CPU use", Unit: Cores, Resource: "cpu", perPod: func(m, window string) string {
		return containers("rate", "container_cpu_usage_seconds_total", m, window)
	}}
	CPUThrottling = &Metric{Name: "cpuThrottling", Title: "CPU throttling", Unit: Percent, perPod: func(m, window string) string {
		// No periods elapse in an idle pod, whose value must be 0 so that its alert ends.
		return "100 * " + containers("rate", "container_cpu_cfs_throttled_periods_total", m, window) +
			" / clamp_min(" + containers("rate", "container_cpu_cfs_periods_total", m, window) + ", 0.001)"
	}}
	Memory = &Metric{Name: "memory", Title: "memory use", Unit: Bytes, Resource: "memory", perPod: func(m, _ string) string {
		return containers("last_over_time", "container_memory_working_set_bytes", m, promDuration(MinWindow))
	}}
	NetworkReceive  = &Metric{Name: "networkReceive", Title: "received traffic", Unit: BytesPerSecond, perPod: network("receive")}
	NetworkTransmit = &Metric{Name: "networkTransmit", Title: "sent traffic", Unit: BytesPerSecond, perPod: network("transmit")}
	Disk            = &Metric{Name: "disk", Title: "disk use", Unit: Bytes, perPod: diskUse, capacity: diskSize}
	GPU             = &Metric{Name: "gpu", Title: "GPU utilization", Unit: Percent, perPod: func(m, _ string) string {
		return gpus("avg", "DCGM_FI_DEV_GPU_UTIL", m)
	}}
	GPUMemory = &Metric{
		Name: "gpuMemory", Title: "GPU memory use", Unit: Bytes,
		perPod: func(m, _ string) string { return gpus("sum", "DCGM_FI_DEV_FB_USED", m) + " * 1048576" },
		capacity: func(m string) string {
			return "(" + gpus("sum", "DCGM_FI_DEV_FB_USED", m) + " + " + gpus("sum", "DCGM_FI_DEV_FB_FREE", m) + ") * 1048576"
		},
	}
	Restarts = &Metric{Name: "restarts", Title: "restarts in 10 minutes", Unit: Count, perPod: func(m, _ string) string {
		return fmt.Sprintf("max by (namespace, pod) (%s) or max by (namespace, pod) (%s) - min by (namespace, pod) (min_over_time(%s{%s}[%s]))",
			exported(EarlyRestartSeries, m), exported(RestartSeries, m), RestartSeries, m, promDuration(RestartWindow))
	}}
)

const requestSeries = "traefik_service_requests_total"

// The metrics of services.
var (
	RequestRate = &Metric{Name: "requestRate", Title: "request rate", Unit: PerSecond,
		perService: func(rate func(series, matchers, by string) string) string { return rate(requestSeries, "", "") }}
	ErrorRate = &Metric{Name: "errorRate", Title: "error rate", Unit: Percent,
		perService: func(rate func(series, matchers, by string) string) string {
			all := rate(requestSeries, "", "") // The series for errors does not exist until a request fails.
			return "100 * (" + rate(requestSeries, `code=~"5.."`, "") + " or 0 * " + all + ") / (" + all + " > 0)"
		}}
	Latency = &Metric{Name: "latency", Title: "95th percentile of the latency", Unit: Seconds,
		perService: func(rate func(series, matchers, by string) string) string {
			// The comparison drops NaN, which is the quantile of no requests.
			return "histogram_quantile(0.95, " + rate("traefik_service_request_duration_seconds_bucket", "", ", le") + ") >= 0"
		}}
)

// The events.
var (
	JobFailed   = &Metric{Name: "jobFailed", Title: "the job has failed", event: momentary}
	JobWaiting  = &Metric{Name: "jobWaiting", Title: "the job is waiting", lasted: "the job has waited", Unit: Seconds, event: lasting}
	VMDown      = &Metric{Name: "vmDown", Title: "the VM is down", lasted: "the VM has been down", Unit: Seconds, event: lasting}
	ServiceDown = &Metric{
		Name: "serviceDown", Title: "the service has no ready pod", lasted: "the service has had no ready pod", Unit: Seconds, event: lasting,
	}
	RolloutAborted = &Metric{Name: "rolloutAborted", Title: "the rollout has failed or was aborted", event: momentary}
)

// Menu lists the metrics that can be charted.
var Menu = []*Metric{
	CPU, CPUThrottling, Memory, NetworkReceive, NetworkTransmit, Disk, GPU, GPUMemory, Restarts, RequestRate, ErrorRate, Latency,
}

// All lists the metrics and events that an AlertRule can watch.
var All = slices.Concat(Menu, []*Metric{JobFailed, JobWaiting, VMDown, ServiceDown, RolloutAborted})

// Named returns the metric or event with a name, or nil.
func Named(name string) *Metric {
	if i := slices.IndexFunc(All, func(m *Metric) bool { return m.Name == name }); i >= 0 {
		return All[i]
	}
	return nil
}

// IsPerPod reports whether the metric has a value for each pod.
func (m *Metric) IsPerPod() bool { return m.perPod != nil }

// IsEvent reports whether m is an event, and not a metric of the Menu.
func (m *Metric) IsEvent() bool { return m.event != 0 }

// IsMomentary reports whether m is an event that does not end, such as a job failure. Its alert is never resolved.
func (m *Metric) IsMomentary() bool { return m.event == momentary }

// containers sums a function of a cAdvisor series over the containers of each pod. After a restart, the series of the
// old and the new container overlap, so only the higher one counts.
func containers(function, series, matchers, window string) string {
	selector := series + `{container!="",container!="POD",` + matchers + "}"
	return sumOfParts("container", function, selector, window)
}

// sumOfParts sums a function of a series over the values of the label part in each pod. A series counts only while it
// has current samples: the next pod can have the same name, and VictoriaMetrics computes a rate of zero in a gap.
func sumOfParts(part, function, selector, window string) string {
	return fmt.Sprintf("sum by (namespace, pod) (max by (namespace, pod, %s) (%s(%s[%s]) and %[3]s))", part, function, selector, window)
}

func network(direction string) func(matchers, window string) string {
	return func(matchers, window string) string {
		return sumOfParts("interface", "rate", "container_network_"+direction+"_bytes_total{"+matchers+"}", window)
	}
}

func gpus(aggregation, series, matchers string) string {
	return fmt.Sprintf(`%s by (namespace, pod) (max by (namespace, pod, UUID, GPU_I_ID) (last_over_time(%s{pod!="",%s}[%s])))`,
		aggregation, series, matchers, promDuration(MinWindow))
}

// diskUse prefers the kubelet's figures for a pod's volume claims. Only some volume drivers report them, so it falls back
// to the monitoring agent of a light VM, and then to the containers' writable layers.
func diskUse(m, _ string) string {
	return volumes("kubelet_volume_stats_used_bytes", m) +
		" or " + rootFilesystem("node_filesystem_size_bytes", m) + " - " + rootFilesystem("node_filesystem_free_bytes", m) +
		" or " + containers("last_over_time", "container_fs_usage_bytes", m, promDuration(MinWindow))
}

func diskSize(m string) string {
	return volumes("kubelet_volume_stats_capacity_bytes", m) + " or " + rootFilesystem("node_filesystem_size_bytes", m)
}

func volumes(series, matchers string) string {
	const claim = "namespace, persistentvolumeclaim"
	return fmt.Sprintf("sum by (namespace, pod) (max by (pod, %[1]s) (%[2]s) * on (%[1]s) group_left max by (%[1]s) (%[3]s{%[4]s}))",
		claim, exported(VolumeSeries, matchers), series, matchers)
}

func rootFilesystem(series, matchers string) string {
	return fmt.Sprintf(`max by (namespace, pod) (%s{mountpoint="/",%s})`, series, matchers)
}
