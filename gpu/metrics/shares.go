package metrics

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"muster.sh/muster/gpu"
	"muster.sh/muster/internal/host/gpureport"
)

const mebibyte = 1 << 20

// partialShares returns the pods that have less than the whole GPU.
func partialShares(pods []gpu.SharingPod, memory uint64) []gpu.SharingPod {
	return slices.DeleteFunc(slices.Clone(pods), func(pod gpu.SharingPod) bool { return gpu.Allocated(pod)/mebibyte >= memory/mebibyte })
}

// collectSharedMemory splits the used or the free memory of a GPU, in MiB, into a series for each pod and a series without a
// pod for the remainder. The free memory of a pod is the unused part of its share.
func (u unit) collectSharedMemory(ch chan<- prometheus.Metric, name string, total float64) {
	gauge := func(value float64, h Holder) {
		ch <- prometheus.MustNewConstMetric(measures[name], prometheus.GaugeValue, value, slices.Concat(u.labels, h.labels())...)
	}
	byPod := map[Holder]float64{} // the kubelet can briefly list a pod and its replacement under the same name
	for _, pod := range u.shares {
		value := float64(pod.Used / mebibyte)
		if name == gpureport.MemoryFree {
			value = max(float64(gpu.Allocated(pod)/mebibyte)-value, 0)
		}
		byPod[Holder{Namespace: pod.Namespace, Pod: pod.Name}] += value
		total -= value
	}
	for pod, value := range byPod {
		gauge(value, pod)
	}
	gauge(max(total, 0), Holder{})
}
