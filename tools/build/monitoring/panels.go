package main

import (
	"strings"

	"github.com/grafana/grafana-foundation-sdk/go/units"
)

// row is a headline with panels below it.
type row struct {
	title  string
	panels []panel
}

// panel is one graph, or one number.
type panel struct {
	title, about string
	unit         string
	look         look
	queries      []query
}

// look is the visualization of a panel.
type look int

const (
	lines look = iota
	stacked
	number
)

// query is a PromQL expression with the legend format of its series.
type query struct{ expr, legend string }

// rows defines the dashboard. A standby replica reports no gangs and no queues, so a sum over
// replicas equals the leader's value.
var rows = []row{
	{"Now", []panel{
		{"Running gangs", "Gangs whose minimum is bound.", units.NoUnit, number, []query{
			{`sum(muster_scheduler_gangs{phase="Started"})`, "running"}}},
		{"Waiting gangs", "Gangs that wait for pods, quota, capacity or their turn.", units.NoUnit, number, []query{
			{`sum(muster_scheduler_gangs{phase=~"Collecting|Waiting"})`, "waiting"}}},
		{"Gangs that can't start", "Gangs that cannot start until the job, its queue or the cluster changes. Run muster explain for the reason.", units.NoUnit, number, []query{
			{`sum(muster_scheduler_queue_gangs{verdict=~"Refused|TooBig|Barred|NeverInQueue"})`, "can't start"}}},
		{"Typical wait", "Median wait of the gangs that started in the selected time range.", units.Seconds, number, []query{
			{`histogram_quantile(0.5, sum by (le) (increase(muster_scheduler_gang_wait_seconds_bucket[$__range])))`, "median"}}},
	}},
	{"Queues", []panel{
		{"Share", "A queue's highest ratio of usage to deserved amount, over all resources. Above 100%, the queue is borrowing.", units.PercentUnit, lines, []query{
			{`max by (queue) (muster_scheduler_queue_share{queue=~"$queue"})`, "{{queue}}"}}},
		{"Gangs by verdict", "Number of gangs by the reason for their current state.", units.NoUnit, stacked, []query{
			{`sum by (verdict) (muster_scheduler_queue_gangs{queue=~"$queue"})`, "{{verdict}}"}}},
		{"$resource in use", "Resources charged to each queue, including its child queues.", units.Short, lines, []query{
			{`max by (queue) (muster_scheduler_queue_used{queue=~"$queue",resource="$resource"})`, "{{queue}}"}}},
		{"$resource requested by waiting gangs", "Resources that waiting gangs request.", units.Short, lines, []query{
			{`max by (queue) (muster_scheduler_queue_pending{queue=~"$queue",resource="$resource"})`, "{{queue}}"}}},
	}},
	{"Waits", []panel{
		{"Wait until the start", "Time from the creation of a gang until its minimum number of pods can be bound.", units.Seconds, lines, []query{
			{`histogram_quantile(0.5, sum by (le) (rate(muster_scheduler_gang_wait_seconds_bucket[$__rate_interval])))`, "median"},
			{`histogram_quantile(0.95, sum by (le) (rate(muster_scheduler_gang_wait_seconds_bucket[$__rate_interval])))`, "p95"}}},
		{"Average wait by queue", "Mean wait of the gangs that started.", units.Seconds, lines, []query{
			{`sum by (queue) (rate(muster_scheduler_queue_wait_seconds_sum{queue=~"$queue"}[$__rate_interval])) / sum by (queue) (rate(muster_scheduler_queue_wait_seconds_count{queue=~"$queue"}[$__rate_interval]))`, "{{queue}}"}}},
	}},
	{"Gangs", []panel{
		{"Gangs by phase", "", units.NoUnit, stacked, []query{
			{`sum by (phase) (muster_scheduler_gangs)`, "{{phase}}"}}},
		{"Gangs started per minute", "", units.NoUnit, lines, []query{
			{`60 * sum(rate(muster_scheduler_gang_wait_seconds_count[$__rate_interval]))`, "started"}}},
		{"Capacity reserved for pods that do not exist yet", "A value that stays high means that executors are not being created.", units.Short, lines, []query{
			{`sum by (resource) (muster_scheduler_reserved_unclaimed{resource!="memory"})`, "{{resource}}"}}},
		{"Nodes refused by later checks", "Pods per second that a kube-scheduler plugin rejected on their planned node.", units.NoUnit, lines, []query{
			{`sum by (plugin) (rate(muster_scheduler_vetoes_total[$__rate_interval]))`, "{{plugin}}"}}},
	}},
	{"Reclaim and preemption", []panel{
		{"Borrowed $resource", "Resources that each queue uses above its deserved amount. They can be reclaimed.", units.Short, lines, []query{
			{`max by (queue) (muster_scheduler_queue_borrowed{queue=~"$queue",resource="$resource"})`, "{{queue}}"}}},
		{"Evictions per minute", "By HTTP status code: 201 means evicted, and 429 means blocked by a PodDisruptionBudget.", units.NoUnit, stacked, []query{
			{`60 * sum by (code) (rate(muster_scheduler_api_writes_total{resource="pods/eviction"}[$__rate_interval]))`, "{{code}}"}}},
	}},
	{"GPUs", []panel{
		{"GPUs in use", "GPUs allocated to pods, by namespace. A shared GPU counts once for each pod.", units.NoUnit, stacked, []query{
			{`count by (namespace) (muster_gpu_holders)`, "{{namespace}}"}}},
		{"Utilization of allocated GPUs", "Fraction of the time in which allocated GPUs are computing. A low value means that pods hold idle GPUs.", units.Percent, lines, []query{
			{`avg by (namespace) (DCGM_FI_DEV_GPU_UTIL{pod!=""})`, "{{namespace}}"}}},
		{"Unhealthy GPUs", "GPUs that are not allocated to new pods until they recover.", units.NoUnit, stacked, []query{
			{`sum by (Hostname) (muster_gpu_health{state=~"Unhealthy|Recovering"})`, "{{Hostname}}"}}},
		{"Power", "", units.Watt, stacked, []query{
			{`sum by (Hostname) (DCGM_FI_DEV_POWER_USAGE)`, "{{Hostname}}"}}},
	}},
	{"Scheduler", []panel{
		{"Time for one decision", "99th percentile of the time to process one event, including planning.", units.Seconds, lines, []query{
			{`histogram_quantile(0.99, sum by (le) (rate(muster_scheduler_step_seconds_bucket[$__rate_interval])))`, "p99"}}},
		{"Loop busy", "Fraction of the time in which the scheduling loop is busy. Near 100%, the loop is the bottleneck.", units.PercentUnit, lines, []query{
			{`sum(rate(muster_scheduler_step_seconds_sum[$__rate_interval]))`, "busy"}}},
		{"Writes to the API server per second", "", units.NoUnit, stacked, []query{
			{`sum by (resource) (rate(muster_scheduler_api_writes_total[$__rate_interval]))`, "{{resource}}"}}},
		{"Memory", "Resident memory of each replica.", units.BytesIEC, lines, []query{
			{`process_resident_memory_bytes and on (instance) muster_scheduler_held_pods`, "{{instance}}"}}},
	}},
	{"Spark and TensorFlow", []panel{
		{"Running", "", units.NoUnit, lines, []query{
			{`sum(spark_application_running_count)`, "SparkApplications"},
			{`sum(spark_executor_running_count)`, "executors"}}},
		{"SparkApplications per minute", "", units.NoUnit, lines, []query{
			{`60 * sum(rate(spark_application_submit_count[$__rate_interval]))`, "submitted"},
			{`60 * sum(rate(spark_application_success_count[$__rate_interval]))`, "completed"},
			{`60 * sum(rate(spark_application_failure_count[$__rate_interval]))`, "failed"}}},
		{"Average wait of SparkApplications", "Time until the driver is bound, and time from submission until the executors are running.", units.Seconds, lines, []query{
			{`sum(rate(spark_application_queue_wait_seconds_sum[$__rate_interval])) / sum(rate(spark_application_queue_wait_seconds_count[$__rate_interval]))`, "driver"},
			{`sum(rate(spark_application_first_executor_seconds_sum[$__rate_interval])) / sum(rate(spark_application_first_executor_seconds_count[$__rate_interval]))`, "first executor"},
			{`sum(rate(spark_application_gang_wait_seconds_sum[$__rate_interval])) / sum(rate(spark_application_gang_wait_seconds_count[$__rate_interval]))`, "all executors"}}},
		{"TFJobs per minute", "", units.NoUnit, lines, []query{
			{`60 * sum(rate(training_operator_jobs_created_total{framework="tensorflow"}[$__rate_interval]))`, "created"},
			{`60 * sum(rate(training_operator_jobs_successful_total{framework="tensorflow"}[$__rate_interval]))`, "succeeded"},
			{`60 * sum(rate(training_operator_jobs_failed_total{framework="tensorflow"}[$__rate_interval]))`, "failed"}}},
	}},
	{"Services in $namespace", []panel{
		{"Requests per second", "Requests through Traefik.", units.RequestsPerSecond, lines, workloads("service", "sum", "requestRate")},
		{"Errors", "Percentage of the responses with a 5xx status.", units.Percent, lines, workloads("service", "max", "errorRate")},
		{"Latency", "95th percentile of the response time.", units.Seconds, lines, workloads("service", "max", "latency")},
		{"Restarts", "Container restarts in 10 minutes.", units.NoUnit, lines, workloads("service", "sum", "restarts")},
		{"CPU", "Cores that all pods of a service use.", units.Short, lines, workloads("service", "sum", "cpu")},
		{"Memory", "Working set of all pods of a service.", units.BytesIEC, lines, workloads("service", "sum", "memory")},
	}},
	{"VMs in $namespace", []panel{
		{"CPU", "Cores in use.", units.Short, lines, workloads("vm", "sum", "cpu")},
		{"Memory", "Working set.", units.BytesIEC, lines, workloads("vm", "sum", "memory")},
		{"Disk", "Space in use.", units.BytesIEC, lines, workloads("vm", "sum", "disk")},
		{"Sent traffic", "", units.BytesPerSecondIEC, lines, workloads("vm", "sum", "networkTransmit")},
	}},
	{"Notebooks in $namespace", []panel{
		{"CPU", "Cores in use.", units.Short, lines, workloads("notebook", "sum", "cpu")},
		{"Memory", "Working set.", units.BytesIEC, lines, workloads("notebook", "sum", "memory")},
		{"GPU utilization", "A low value means that a notebook holds idle GPUs.", units.Percent, lines, workloads("notebook", "avg", "gpu")},
		{"GPU memory", "", units.BytesIEC, lines, workloads("notebook", "sum", "gpuMemory")},
	}},
}

// workloads returns a query with one series for each workload of a kind. It aggregates a metric over the workload's pods.
func workloads(kind, aggregation, metric string) []query {
	return []query{{aggregation + " by (workload) (" + strings.ReplaceAll(workloadQueries[metric], "$kind", kind) + ")", "{{workload}}"}}
}
