// Package metrics exports Prometheus metrics for the usage, health and pod assignment of GPUs.
package metrics

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"muster.sh/muster/gpu"
	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpuhealth"
	"muster.sh/muster/internal/host/gpureport"
)

// Holder is a container that is allocated a GPU, a share of a GPU or a MIG device.
type Holder struct{ Namespace, Pod, Container string }

// View is a snapshot of a node's GPUs at scrape time.
type View struct {
	GPUs    []devices.GPU
	Usage   []gpureport.Usage
	Holders map[string][]Holder         // keyed by the UUID of the GPU or MIG device
	Shares  map[string][]gpu.SharingPod // keyed by the UUID of the GPU
}

// Collector collects the metrics of a node's GPUs.
type Collector struct {
	Node string
	Look func() View
}

// The label names match the DCGM exporter, so that its dashboards and alerts work.
var (
	gpuLabels       = []string{"gpu", "UUID", "device", "modelName", "Hostname", "GPU_I_ID", "GPU_I_PROFILE"}
	containerLabels = []string{"namespace", "pod", "container"}
)

func desc(name, help string, labels ...[]string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, slices.Concat(labels...), nil)
}

var (
	measures = func() map[string]*prometheus.Desc {
		all := map[string]*prometheus.Desc{}
		for _, m := range gpureport.Measures {
			all[m.Name] = desc(m.Name, m.Help, gpuLabels, containerLabels)
		}
		return all
	}()
	lastError = desc("DCGM_FI_DEV_XID_ERRORS",
		"The last XID error that the driver reported, or 0 if there was none.", gpuLabels, containerLabels)
	errors = desc("muster_gpu_errors_total", "XID errors that the driver reported since muster-nvml started.", gpuLabels, []string{"xid"})
	state  = desc("muster_gpu_health",
		"1 for the GPU's current health state. New pods can use GPUs that are Healthy or Suspect.", gpuLabels, []string{"state"})
	holds = desc("muster_gpu_holders",
		"1 for each container that is allocated the GPU, including containers that share it.", gpuLabels, containerLabels)
)

// Describe implements prometheus.Collector.
func (c *Collector) Describe(ch chan<- *prometheus.Desc) {
	for _, m := range gpureport.Measures {
		ch <- measures[m.Name]
	}
	for _, d := range []*prometheus.Desc{lastError, errors, state, holds} {
		ch <- d
	}
}

// unit is a GPU or a MIG device.
type unit struct {
	labels []string
	health gpuhealth.Health
	shares []gpu.SharingPod
}

// Collect implements prometheus.Collector.
func (c *Collector) Collect(ch chan<- prometheus.Metric) {
	v := c.Look()
	units := map[string]unit{}
	for _, g := range v.GPUs {
		base := []string{strconv.Itoa(g.Index), g.UUID, fmt.Sprint("nvidia", g.Index), g.Name, c.Node}
		units[g.UUID] = unit{slices.Concat(base, []string{"", ""}), g.Health, partialShares(v.Shares[g.UUID], g.Memory)}
		for _, part := range g.Parts {
			units[part.UUID] = unit{slices.Concat(base, []string{strconv.Itoa(part.GPUInstance), part.Profile}), part.Health, nil}
		}
	}
	for id, u := range units {
		u.collect(ch, v.Holders[id])
	}
	for _, usage := range v.Usage {
		u, found := units[usage.UUID]
		if !found {
			continue // the device was just removed
		}
		labels := slices.Concat(u.labels, exclusiveHolderLabels(v.Holders[usage.UUID]))
		for _, m := range gpureport.Measures {
			switch value, ok := usage.Values[m.Name]; {
			case !ok:
			case len(u.shares) > 0 && (m.Name == gpureport.MemoryUsed || m.Name == gpureport.MemoryFree):
				u.collectSharedMemory(ch, m.Name, value)
			default:
				ch <- prometheus.MustNewConstMetric(measures[m.Name], typeOf(m), value, labels...)
			}
		}
	}
}

func typeOf(m gpureport.Measure) prometheus.ValueType {
	if m.Grows {
		return prometheus.CounterValue
	}
	return prometheus.GaugeValue
}

// exclusiveHolderLabels returns the labels of the GPU's only container. The labels are empty for a shared GPU, because
// its usage cannot be attributed to one container.
func exclusiveHolderLabels(holders []Holder) []string {
	if len(holders) != 1 {
		return []string{"", "", ""}
	}
	return holders[0].labels()
}

func (h Holder) labels() []string { return []string{h.Namespace, h.Pod, h.Container} }

func (u unit) collect(ch chan<- prometheus.Metric, holders []Holder) {
	gauge := func(d *prometheus.Desc, value float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, slices.Concat(u.labels, labels)...)
	}
	gauge(lastError, float64(u.health.XID), exclusiveHolderLabels(holders)...)
	for xid, n := range u.health.Errors {
		ch <- prometheus.MustNewConstMetric(errors, prometheus.CounterValue, float64(n),
			append(slices.Clone(u.labels), strconv.FormatUint(xid, 10))...)
	}
	for _, s := range gpuhealth.States {
		gauge(state, map[bool]float64{true: 1}[s == cmp.Or(u.health.State, gpuhealth.Healthy)], string(s))
	}
	for _, h := range holders {
		gauge(holds, 1, h.labels()...)
	}
}
