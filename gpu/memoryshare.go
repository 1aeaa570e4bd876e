package gpu

import (
	"fmt"
	"strconv"
	"strings"

	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	cdi "tags.cncf.io/container-device-interface/specs-go"

	"muster.sh/muster/internal/host/deviceplugin"
	"muster.sh/muster/internal/host/dra"
)

// ShareVariable is the environment variable that contains a container's share of GPU memory, in MiB.
const ShareVariable = "MUSTER_GPU_MEMORY_MIB"

const mebibyte = 1 << 20

// AllowShares lets several claims consume the memory of each whole GPU. As with NVIDIA's DRA driver, a claim without a
// memory request gets the whole GPU, and a request is rounded up to a multiple of 1 MiB.
func AllowShares(offered []dra.Device) {
	step := resource.NewQuantity(mebibyte, resource.BinarySI)
	for i, device := range offered {
		memory := device.Capacity["memory"].Value
		steps := memory.Value() / mebibyte
		// The API server requires two steps. A GPU that does not respond might report no memory.
		if ptr.Deref(device.Attributes["type"].StringValue, "") != "gpu" || steps < 2 {
			continue
		}
		whole := resource.NewQuantity(steps*mebibyte, resource.BinarySI)
		offered[i].AllowMultipleAllocations = new(true)
		device.Capacity["memory"] = resourceapi.DeviceCapacity{Value: *whole, RequestPolicy: &resourceapi.CapacityRequestPolicy{
			Default: whole, ValidRange: &resourceapi.CapacityRequestPolicyRange{Min: step, Max: whole, Step: step},
		}}
	}
}

// ShareSpecs writes a CDI spec for each claim that has shares of GPU memory. The spec has one CDI device per share,
// which sets ShareVariable. The name of that device includes the size of the share. The kubelet stores and reports the
// name, so the daemon needs no state of its own.
type ShareSpecs struct {
	// Dir is the directory from which the container runtime reads CDI specs.
	Dir string
}

// shareKindPrefix and a claim's UID form the CDI kind of the claim's shares.
const shareKindPrefix = "muster.sh/gpu-share-"

// Prepare implements dra.Shares.
func (s ShareSpecs) Prepare(claim types.UID, results []resourceapi.DeviceRequestAllocationResult) (map[int]string, error) {
	spec := cdi.Spec{Kind: shareKindPrefix + string(claim)}
	names := map[int]string{}
	for i, result := range results {
		memory, shared := result.ConsumedCapacity["memory"]
		if result.Driver != Driver || !shared || ptr.Deref(result.AdminAccess, false) {
			continue
		}
		size := memory.Value() / mebibyte
		name := fmt.Sprintf("share-%d_%d", i, size)
		names[i] = spec.Kind + "=" + name
		spec.Devices = append(spec.Devices, cdi.Device{
			Name: name, ContainerEdits: cdi.ContainerEdits{Env: []string{fmt.Sprintf("%s=%d", ShareVariable, size)}},
		})
	}
	return names, deviceplugin.Describe(&spec, s.Dir)
}

// Unprepare implements dra.Shares.
func (s ShareSpecs) Unprepare(claim types.UID) error {
	return deviceplugin.RemoveSpec(shareKindPrefix+string(claim), s.Dir)
}

// ShareSize returns the size in bytes of the share that a CDI device represents, and whether the device is a share.
func ShareSize(cdiName string) (uint64, bool) {
	_, digits, _ := strings.Cut(cdiName, "_")
	size, err := strconv.ParseUint(digits, 10, 32)
	return size * mebibyte, err == nil && strings.HasPrefix(cdiName, shareKindPrefix)
}
