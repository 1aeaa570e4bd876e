package workload

import (
	"strings"

	corev1 "k8s.io/api/core/v1"

	vector "muster.sh/muster/internal/resource"
)

const (
	// GPUResource is the resource name of whole NVIDIA GPUs.
	GPUResource = vector.GPU
	// MIGPrefix is the prefix of the resource names of MIG devices.
	MIGPrefix = "nvidia.com/mig-"
)

// IsGPU reports whether a resource counts GPUs of any vendor, such as amd.com/gpu, or shared or partitioned NVIDIA GPUs.
func IsGPU(resource string) bool {
	return vector.IsGPU(resource) || resource == GPUResource+".shared" || strings.HasPrefix(resource, MIGPrefix)
}

// CountGPUs returns the sum of the GPU resources in a resource list.
func CountGPUs(resources corev1.ResourceList) int {
	sum := 0
	for name, amount := range resources {
		if IsGPU(string(name)) {
			sum += int(amount.Value())
		}
	}
	return sum
}
