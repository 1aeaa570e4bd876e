//go:build cgo && linux

package nvml

import (
	"fmt"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
	"github.com/NVIDIA/go-nvml/pkg/nvml/mock/dgxa100"
	"github.com/NVIDIA/go-nvml/pkg/nvml/mock/gpus"
	"github.com/NVIDIA/go-nvml/pkg/nvml/mock/server"
	"github.com/google/uuid"
	cdi "tags.cncf.io/container-device-interface/specs-go"

	"muster.sh/muster/internal/host/gpureport"
)

// mockedLinks is the number of NVLinks of each GPU in a DGX A100. They all connect to NVSwitches.
const mockedLinks = 12

// The mock reports recovery actions, so its driver version must be R565 or newer.
const (
	mockedDriver = "570.124.06"
	mockedCUDA   = 12080
)

// mocked returns a machine with mock GPUs. Their UUIDs are stable across restarts, because the kubelet stores
// allocations by UUID.
func mocked(o Options) Machine {
	dgx := dgxa100.NewWithGPUs(gpus.Multiple(o.Mocked, gpus.A100_SXM4_40GB)...)
	dgx.DriverVersion, dgx.CudaDriverVersion = mockedDriver, mockedCUDA
	faults := newFaultInjector(o.Faults)
	for i, device := range dgx.Devices {
		fake := device.(*server.Device)
		fake.UUID = "GPU-" + stableUUID(o.Name, i)
		complete(fake)
		faults.register(fake)
		if i == o.Lost {
			faults.applyLine(fmt.Sprint(i, " lost"))
		}
		if len(o.MIG) > 0 && (o.Divided == 0 || i < o.Divided) {
			partition(dgx, fake, o)
		}
	}
	faults.open()
	dgx.EventSetCreateFunc = faults.events
	l := &library{root: o.systemRoot(), open: func() nvml.Interface { return dgx }, describe: o.driver}
	if o.Root == "/" { // with any other root, the caller provides a fake driver
		l.simulated, l.describe = true, func(_ nvml.Interface, r *gpureport.Report) (*cdi.Spec, error) { return mockSpec(r), nil }
	}
	return l
}

// stableUUID returns a UUID that depends only on its arguments.
func stableUUID(parts ...any) string {
	return uuid.NewSHA1(uuid.NameSpaceOID, []byte(fmt.Sprint(parts...))).String()
}

// complete adds the functions that NVIDIA's mock lacks.
func complete(fake *server.Device) {
	fake.GetNvLinkStateFunc = func(link int) (nvml.EnableState, nvml.Return) {
		if link >= mockedLinks {
			return 0, nvml.ERROR_INVALID_ARGUMENT
		}
		return nvml.FEATURE_ENABLED, nvml.SUCCESS
	}
	fake.GetMaxMigDeviceCountFunc = func() (int, nvml.Return) { return 0, nvml.SUCCESS }
	fake.IsMigDeviceHandleFunc = func() (bool, nvml.Return) { return false, nvml.SUCCESS }
	fake.GetNvLinkRemoteDeviceTypeFunc = func(int) (nvml.IntNvLinkDeviceType, nvml.Return) {
		return nvml.NVLINK_DEVICE_TYPE_SWITCH, nvml.SUCCESS
	}
	idle(fake)
}

// idle makes a mock GPU report idle usage values. Values that cannot be simulated are reported as unsupported.
func idle(fake *server.Device) {
	fake.MemoryInfo.Free = fake.MemoryInfo.Total
	fake.GetUtilizationRatesFunc = func() (nvml.Utilization, nvml.Return) { return nvml.Utilization{}, nvml.SUCCESS }
	fake.GetTemperatureFunc = func(nvml.TemperatureSensors) (uint32, nvml.Return) { return 30, nvml.SUCCESS }
	fake.GetPowerUsageFunc = func() (uint32, nvml.Return) { return 50_000, nvml.SUCCESS }
	none := func() (uint32, uint32, nvml.Return) { return 0, 0, nvml.ERROR_NOT_SUPPORTED }
	fake.GetEncoderUtilizationFunc, fake.GetDecoderUtilizationFunc = none, none
	fake.GetTotalEnergyConsumptionFunc = func() (uint64, nvml.Return) { return 0, nvml.ERROR_NOT_SUPPORTED }
	fake.GetClockInfoFunc = func(nvml.ClockType) (uint32, nvml.Return) { return 0, nvml.ERROR_NOT_SUPPORTED }
	fake.GetPcieReplayCounterFunc = func() (int, nvml.Return) { return 0, nvml.ERROR_NOT_SUPPORTED }
	fake.GetTotalEccErrorsFunc = func(nvml.MemoryErrorType, nvml.EccCounterType) (uint64, nvml.Return) { return 0, nvml.SUCCESS }
	fake.GetRemappedRowsFunc = func() (int, int, bool, bool, nvml.Return) { return 0, 0, false, false, nvml.SUCCESS }
	fake.GetViolationStatusFunc = func(nvml.PerfPolicyType) (nvml.ViolationTime, nvml.Return) {
		return nvml.ViolationTime{}, nvml.ERROR_NOT_SUPPORTED
	}
}

// mockSpec returns the CDI spec for mock GPUs, which maps each device node to /dev/null.
func mockSpec(r *gpureport.Report) *cdi.Spec {
	spec := &cdi.Spec{Kind: gpureport.Kind}
	for _, gpu := range r.GPUs {
		names := []string{gpu.UUID}
		for _, part := range gpu.Parts {
			names = append(names, part.UUID)
		}
		for _, name := range names {
			spec.Devices = append(spec.Devices, cdi.Device{Name: name, ContainerEdits: cdi.ContainerEdits{
				Env:         []string{fmt.Sprintf("MOCKED_GPU_%d=%s", gpu.Index, name)},
				DeviceNodes: []*cdi.DeviceNode{{Path: fmt.Sprintf("/dev/nvidia%d", gpu.Index), HostPath: "/dev/null"}},
			}})
		}
	}
	return spec
}
