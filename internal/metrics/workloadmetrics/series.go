// Package workloadmetrics defines the metrics and events of workloads, and builds their PromQL queries for charts and
// alerts. The queries work with Prometheus and VictoriaMetrics.
//
// The series of kubelets, GPUs and the gateway name only pods and Services. muster-operators exports the series in this
// file, which relate those names to workloads, and the queries join both.
package workloadmetrics

import "fmt"

// The series that muster-operators exports. All but ExporterSeries and CheckpointSeries have the label namespace.
const (
	// ExporterSeries is 1 while an operator exports the other series.
	ExporterSeries = "muster_workload_exporter_ready"
	// CheckpointSeries is the resource version up to which the operator has read the workloads of a kind. It has the label
	// kind. After a restart, the operator replays the changes since that version.
	CheckpointSeries = "muster_workload_exporter_resource_version"
	// PodSeries is 1 for each pod of a workload that is on a node and has not ended. Its labels are pod, role and the
	// workload labels, which are kind, workload, uid and schedule. The label role has no index, such as executor. The label
	// schedule is the name of the schedule that a job is a run of.
	PodSeries = "muster_workload_pod_info"
	// RequestSeries and LimitSeries have the labels pod and resource, which is cpu, memory or gpu.
	RequestSeries = "muster_workload_pod_request"
	LimitSeries   = "muster_workload_pod_limit"
	// RestartSeries counts the restarts of a pod's containers. It has the label pod.
	RestartSeries = "muster_workload_pod_restarts_total"
	// EarlyRestartSeries equals RestartSeries during the first RestartWindow after a pod's start, if the pod has restarted.
	// The increase of RestartSeries lacks the restarts before the first scrape.
	EarlyRestartSeries = "muster_workload_pod_early_restarts"
	// VolumeSeries is 1 for each volume claim of a pod. Its labels are pod and persistentvolumeclaim.
	VolumeSeries = "muster_workload_pod_volume_info"
	// BackendSeries is 1 for each Service of a Microservice. It has the workload labels, and the label backend, which is
	// the Service's name in Traefik's metrics.
	BackendSeries = "muster_workload_backend_info"
	// EventSeries is the Unix time since which an event applies to a workload. It has the workload labels, and the label
	// event, which is the name of a Metric.
	EventSeries = "muster_workload_event_time_seconds"
	// LimitedSeries is 1 for each namespace that has reached its daily limit of series.
	LimitedSeries = "muster_workload_series_limit_reached"
	// ThresholdSeries is the threshold of an AlertRule, for each workload that the rule selects. Its labels are uid, rule,
	// recipients, channels and condition, which is the value of Condition.Key.
	ThresholdSeries = "muster_alert_threshold"
)

// exported returns the query for a series of the operators. While no operator exports series, for example during a
// restart, the query returns the last values, so that the evaluator does not restart the durations of alerts. Those values
// include series that had already ended, so they must never start a notification; see Condition.ValuesQuery.
func exported(series, matchers string) string {
	selector := series + "{" + matchers + "}"
	return "(" + selector + " or last_over_time(" + selector + "[5m]) unless on() " + ExporterSeries + ")"
}

// Current returns a query for the selected series of the operators that are in the latest scrape, provided that this
// scrape is recent. The values are the time of the scrape. A plain selector is not enough, because a store that was down
// when a series ended keeps returning the series for minutes.
//
// The result is also empty after a failed scrape, when the queries use the last values. In VictoriaMetrics, the function
// timestamp ignores that a series is stale, so the query also requires the plain series.
func Current(selector string) string {
	return fmt.Sprintf("(timestamp(%s) >= scalar(max(timestamp(%s) and on () %[2]s) > time() - %.0f))",
		selector, ExporterSeries, MinWindow.Seconds())
}
