package gpureport

// Usage is a snapshot of the measurements of a GPU or MIG device.
type Usage struct {
	UUID string `json:"uuid"`
	// Values holds the values that the driver reported, keyed by the names in Measures.
	Values map[string]float64 `json:"values"`
	// Pods holds the bytes of a GPU's memory that each pod uses, keyed by UID. It is set only with --pod-memory.
	Pods map[string]uint64 `json:"pods,omitempty"`
}

// Usages is the document in which muster-nvml reports the usage of all GPUs.
type Usages struct {
	Usage []Usage `json:"usage"`
}

// Measure describes one GPU metric.
type Measure struct {
	// Name is the metric name. Metrics that the DCGM exporter also provides have the same name and unit.
	Name, Help string
	// Grows is true for a counter, which accumulates since the GPU or its driver started.
	Grows bool
}

// The metric names.
const (
	Utilization       = "DCGM_FI_DEV_GPU_UTIL"
	MemoryUtilization = "DCGM_FI_DEV_MEM_COPY_UTIL"
	Encoders          = "DCGM_FI_DEV_ENC_UTIL"
	Decoders          = "DCGM_FI_DEV_DEC_UTIL"
	MemoryUsed        = "DCGM_FI_DEV_FB_USED"
	MemoryFree        = "DCGM_FI_DEV_FB_FREE"
	Temperature       = "DCGM_FI_DEV_GPU_TEMP"
	MemoryTemperature = "DCGM_FI_DEV_MEMORY_TEMP"
	Power             = "DCGM_FI_DEV_POWER_USAGE"
	Energy            = "DCGM_FI_DEV_TOTAL_ENERGY_CONSUMPTION"
	Clock             = "DCGM_FI_DEV_SM_CLOCK"
	MemoryClock       = "DCGM_FI_DEV_MEM_CLOCK"
	PCIeRetries       = "DCGM_FI_DEV_PCIE_REPLAY_COUNTER"
	ErrorsCorrected   = "DCGM_FI_DEV_ECC_SBE_VOL_TOTAL"
	ErrorsUncorrected = "DCGM_FI_DEV_ECC_DBE_VOL_TOTAL"
	RowsReplaced      = "DCGM_FI_DEV_UNCORRECTABLE_REMAPPED_ROWS"
	RowsNotReplaced   = "DCGM_FI_DEV_ROW_REMAP_FAILURE"
	SlowedByPower     = "muster_gpu_slowed_by_power_seconds_total"
	SlowedByHeat      = "muster_gpu_slowed_by_heat_seconds_total"
)

// Measures lists all GPU metrics.
var Measures = []Measure{
	{Utilization, "Percentage of the last sample period in which the GPU was computing.", false},
	{MemoryUtilization, "Percentage of the last sample period in which GPU memory was read or written.", false},
	{Encoders, "Video encoder utilization, in percent.", false},
	{Decoders, "Video decoder utilization, in percent.", false},
	{MemoryUsed, "Memory in use, in MiB.", false},
	{MemoryFree, "Memory that is free, in MiB.", false},
	{Temperature, "Temperature in °C.", false},
	{MemoryTemperature, "Temperature of the memory in °C.", false},
	{Power, "Power in watts.", false},
	{Energy, "Energy since the driver was loaded, in millijoules.", true},
	{Clock, "Clock of the multiprocessors in MHz.", false},
	{MemoryClock, "Clock of the memory in MHz.", false},
	{PCIeRetries, "Number of PCIe retransmissions.", true},
	{ErrorsCorrected, "Errors in memory that were corrected since the driver was loaded.", true},
	{ErrorsUncorrected, "Errors in memory that could not be corrected since the driver was loaded.", true},
	{RowsReplaced, "Rows of memory that were replaced because of errors.", true},
	{RowsNotReplaced, "1 if a bad row of memory could not be replaced.", false},
	{SlowedByPower, "Time in which the GPU was slowed because it took too much power.", true},
	{SlowedByHeat, "Time in which the GPU was slowed because it was too hot.", true},
}
