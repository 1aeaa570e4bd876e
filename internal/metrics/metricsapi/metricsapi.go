// Package metricsapi defines the requests and responses of the HTTP API for charts, peak use, sizing advice and alert
// previews. The server and the muster command share these types.
package metricsapi

import "time"

// The codes of error responses.
const (
	CodeNotConfigured = "MetricsNotConfigured"
	CodeUnavailable   = "MetricsUnavailable"
	CodeQueryFailed   = "MetricsQueryFailed"
	CodeBusy          = "MetricsBusy"
)

// The codes of MissingData.
const (
	NoPods           = "NoPods"
	JustStarted      = "JustStarted"
	TooShort         = "TooShort"
	NoGPUs           = "NoGPUs"
	NoCPULimit       = "NoCPULimit"
	NotBehindGateway = "NotBehindGateway"
	NoRequests       = "NoRequests"
	SeriesLimit      = "SeriesLimit"
	NotCollected     = "NotCollected"
)

// MissingData explains why a metric has no values.
type MissingData struct {
	Code    string `json:"code" example:"NoGPUs" doc:"NoPods, JustStarted, TooShort, NoGPUs, NoCPULimit, NotBehindGateway, NoRequests, SeriesLimit or NotCollected. Later releases can add codes."`
	Message string `json:"message"`
}

// WorkloadMetrics holds the series of a workload. Each list of values has one entry for each time.
type WorkloadMetrics struct {
	Times   []int64       `json:"times" doc:"The Unix times of the values, in seconds."`
	Step    int64         `json:"step" doc:"The number of seconds between two times."`
	Metrics []MetricChart `json:"metrics"`
	Omitted int           `json:"omitted,omitempty" doc:"The number of pods or runs that count in the totals, but have no series of their own."`
}

// MetricChart holds the series of one metric.
type MetricChart struct {
	Name    string         `json:"name" example:"memory"`
	Title   string         `json:"title" example:"memory use"`
	Unit    string         `json:"unit" enum:"cores,bytes,bytesPerSecond,percent,seconds,perSecond,count"`
	Total   *MetricSeries  `json:"total,omitempty" doc:"The sum of all pods, or their average if the unit is percent."`
	Series  []MetricSeries `json:"series,omitempty" doc:"The series of each pod, or of each run of a schedule."`
	Missing *MissingData   `json:"missing,omitempty" doc:"Set if the metric has no values."`
}

// MetricSeries holds the values of a pod, a run or a whole workload.
type MetricSeries struct {
	Name    string     `json:"name,omitempty" doc:"The name of the pod or the run."`
	Role    string     `json:"role,omitempty" example:"executor"`
	Values  []*float64 `json:"values" doc:"A value is null if there is no data for its time."`
	Request []*float64 `json:"request,omitempty"`
	Limit   []*float64 `json:"limit,omitempty" doc:"The limit, or the size of the disks or of the GPU memory."`
}

// WorkloadTop is the current and peak use of a workload.
type WorkloadTop struct {
	Workload string         `json:"workload" example:"spark/etl" doc:"The workload that the pods belong to. For a schedule, it is the latest run."`
	Finished bool           `json:"finished,omitempty" doc:"True if that workload has finished or was deleted."`
	Since    time.Time      `json:"since" doc:"The start of the time that the peaks cover."`
	Pods     []PodUse       `json:"pods" doc:"Up to 500 pods, running pods first. A running server lists only its current pods."`
	Omitted  int            `json:"omitted,omitempty" doc:"The number of pods that are not listed. They count in roles."`
	Roles    []RoleUse      `json:"roles" doc:"The highest values among the pods of each role."`
	Advice   []SizingAdvice `json:"advice,omitempty" doc:"Recommendations from the last runs of a recurring job. They are never applied automatically."`
	Missing  *MissingData   `json:"missing,omitempty" doc:"Set if no pod has values."`
}

// PodUse is the resource use of a pod.
type PodUse struct {
	Name    string `json:"name"`
	Role    string `json:"role" example:"executor"`
	Running bool   `json:"running"`
	ResourceUses
}

// RoleUse is the resource use of the pods with one role.
type RoleUse struct {
	Role      string `json:"role" example:"executor"`
	Pods      int    `json:"pods"`
	OOMKilled bool   `json:"oomKilled,omitempty" doc:"True if a process of the role was killed because it ran out of memory."`
	TooShort  bool   `json:"tooShort,omitempty" doc:"True if no pod was measured for a minute, so that the peaks can be far too low."`
	ResourceUses
}

// ResourceUses holds the use of each resource.
type ResourceUses struct {
	CPU       ResourceUse `json:"cpu,omitzero" required:"false" doc:"In cores. The values are averages over one minute."`
	Memory    ResourceUse `json:"memory,omitzero" required:"false" doc:"The working set in bytes."`
	GPU       ResourceUse `json:"gpu,omitzero" required:"false" doc:"The average utilization of the pod's GPUs in percent. The request is the number of GPUs."`
	GPUMemory ResourceUse `json:"gpuMemory,omitzero" required:"false" doc:"In bytes."`
}

// ResourceUse is the use of one resource. Unknown values are omitted.
type ResourceUse struct {
	Current *float64 `json:"current,omitempty"`
	Peak    *float64 `json:"peak,omitempty"`
	Request *float64 `json:"request,omitempty"`
	Limit   *float64 `json:"limit,omitempty"`
}

// The actions of SizingAdvice.
const (
	Decrease = "Decrease"
	Increase = "Increase"
	Keep     = "Keep"
	Unknown  = "Unknown"
)

// SizingAdvice is a recommendation for one resource of one role.
type SizingAdvice struct {
	Role        string  `json:"role,omitempty" example:"executor" doc:"Omitted if no run was measured."`
	Resource    string  `json:"resource" enum:"memory,cpu"`
	Action      string  `json:"action" enum:"Decrease,Increase,Keep,Unknown"`
	Runs        int     `json:"runs" doc:"The number of runs that were measured."`
	Peak        float64 `json:"peak,omitempty" doc:"The highest use of a pod in those runs, in bytes or cores."`
	Request     float64 `json:"request,omitempty" doc:"The request of a pod in the latest run."`
	Recommended float64 `json:"recommended,omitempty" doc:"The recommended request, if the action is Decrease or Increase."`
	Setting     string  `json:"setting,omitempty" example:"spec.executor.memory" doc:"The setting to change, for Spark."`
	Message     string  `json:"message"`
}
