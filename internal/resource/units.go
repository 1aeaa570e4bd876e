package resource

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
)

// GPU is the resource of NVIDIA GPUs. Pods can share these GPUs, so amounts are in thousandths, as for CPU.
const GPU = "nvidia.com/gpu"

// GPUMemory is the resource that counts the claimed memory of shared GPUs, in bytes.
const GPUMemory = "memory.deviceclass/gpu.nvidia.com"

// WholeGPU is the amount of one GPU.
const WholeGPU = 1000

// Unit returns the amount that stands for the Kubernetes quantity 1 of a resource.
func Unit(name string) int64 {
	if name = plainName(name); name == CPU || name == GPU {
		return 1000
	}
	return 1
}

// MaxWhole is the largest number of GPUs that an amount can hold without the risk that sums overflow.
const MaxWhole = 1 << 36

// FromWhole returns the amount for a whole Kubernetes quantity.
func FromWhole(name string, count int64) int64 {
	if unit := Unit(name); unit > 1 {
		return min(max(count, -MaxWhole), MaxWhole) * unit
	}
	return count
}

// RoundGPUs rounds an amount down to whole GPUs. It does not change amounts of other resources.
func RoundGPUs(name string, value int64) int64 {
	if plainName(name) == GPU {
		return value - value%WholeGPU
	}
	return value
}

// IsDeviceMemory reports whether a resource counts the memory of shared devices.
func IsDeviceMemory(name string) bool { return strings.HasPrefix(name, "memory.deviceclass/") }

// HasDeviceMemory reports whether v includes memory of shared devices.
func (v Vector) HasDeviceMemory() bool {
	return slices.ContainsFunc(v.Extra, func(a Amount) bool { return IsDeviceMemory(a.Name) })
}

// storedAmount is the JSON form of an Amount. Journals store GPUs as a number of devices, such as 2 or 0.25.
type storedAmount[T any] struct {
	Name  string `json:"name"`
	Value T      `json:"value"`
}

// MarshalJSON implements json.Marshaler.
func (a Amount) MarshalJSON() ([]byte, error) {
	if plainName(a.Name) == GPU {
		return json.Marshal(storedAmount[float64]{a.Name, float64(a.Value) / WholeGPU})
	}
	return json.Marshal(storedAmount[int64](a))
}

// UnmarshalJSON implements json.Unmarshaler.
func (a *Amount) UnmarshalJSON(data []byte) (err error) {
	var stored storedAmount[json.Number]
	if err := json.Unmarshal(data, &stored); err != nil {
		return err
	}
	if a.Name = stored.Name; plainName(a.Name) != GPU {
		a.Value, err = stored.Value.Int64()
		return err
	}
	gpus, err := stored.Value.Float64()
	a.Value = int64(math.Round(min(gpus, MaxWhole) * WholeGPU))
	return err
}
