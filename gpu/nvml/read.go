//go:build cgo && linux

package nvml

import (
	"errors"
	"fmt"
	"strings"

	"github.com/NVIDIA/go-nvlib/pkg/nvlib/device"
	"github.com/NVIDIA/go-nvml/pkg/nvml"
	cdi "tags.cncf.io/container-device-interface/specs-go"

	"muster.sh/muster/internal/host/gpureport"
)

// Open returns the machine's real GPUs, or mock GPUs if o.Mocked is positive.
func Open(o Options) Machine {
	if o.Mocked > 0 {
		return mocked(o)
	}
	open := func() nvml.Interface { return nvml.New(nvml.WithLibraryPath(find(o.Root))) }
	return &library{root: o.systemRoot(), open: open, describe: o.driver}
}

// find returns the path of the library below a root, or its name if the dynamic linker should search for it.
func find(root string) string {
	if file := gpureport.FindLibrary(root, gpureport.NVMLLibrary); file != "" && root != "/" {
		return file
	}
	return gpureport.NVMLLibrary
}

// describe returns the CDI spec for the GPUs in a report.
type describe func(nvml.Interface, *gpureport.Report) (*cdi.Spec, error)

// library reads GPUs through NVML. It can close and reopen NVML to detect a newly installed or upgraded driver.
type library struct {
	root     string
	open     func() nvml.Interface
	describe describe
	// simulated is true if the GPUs do not exist.
	simulated bool

	parts map[string]gpureport.Part // MIG devices from the last scan, by UUID
	// spec is the cached CDI spec, and described is its cache key.
	spec      *cdi.Spec
	described string
}

func (l *library) Look() *gpureport.Report {
	lib := l.open()
	if ret := lib.Init(); ret != nvml.SUCCESS {
		return gpureport.None(describeInitError(ret))
	}
	defer lib.Shutdown()
	r, _ := l.scan(lib)
	return r
}

// scan reads all responsive GPUs. It returns the report and the device handles by UUID.
func (l *library) scan(lib nvml.Interface) (*gpureport.Report, map[string]nvml.Device) {
	r, devices, err := l.read(lib)
	if err == nil && len(r.GPUs) > 0 {
		r.CDI, err = l.describeOnce(lib, r)
	}
	if err != nil {
		return gpureport.None(err.Error()), nil
	}
	return r, devices
}

// describeOnce returns the CDI spec. Finding the driver's files is slow, so the spec is cached until the driver, the
// GPUs or the device nodes change.
func (l *library) describeOnce(lib nvml.Interface, r *gpureport.Report) (*cdi.Spec, error) {
	key := r.Driver + deviceNodes(l.root)
	for _, gpu := range r.GPUs {
		key += " " + gpu.UUID
		for _, part := range gpu.Parts {
			key += " " + part.UUID
		}
	}
	if l.spec != nil && key == l.described {
		return l.spec, nil
	}
	spec, err := l.describe(lib, r)
	if err != nil {
		return nil, err
	}
	if spec.Version, err = cdi.MinimumRequiredVersion(spec); err != nil {
		return nil, err
	}
	l.spec, l.described = spec, key
	return spec, nil
}

func describeInitError(ret nvml.Return) string {
	switch ret {
	case nvml.ERROR_LIBRARY_NOT_FOUND:
		return gpureport.NVMLLibrary + " is not there: the machine has no NVIDIA driver, or --root is not its root"
	case nvml.ERROR_DRIVER_NOT_LOADED:
		return "the NVIDIA driver is installed, and its kernel module is not loaded"
	}
	return "NVIDIA's library: " + ret.String()
}

// failed converts an NVML return code to an error. It returns nil on success.
func failed(ret nvml.Return, operation string) error {
	if ret == nvml.SUCCESS {
		return nil
	}
	return fmt.Errorf("%s: %s", operation, ret.String())
}

func (l *library) read(lib nvml.Interface) (*gpureport.Report, map[string]nvml.Device, error) {
	driver, ret := lib.SystemGetDriverVersion()
	cuda, _ := lib.SystemGetCudaDriverVersion() // old drivers do not support this query
	count, counted := lib.DeviceGetCount()
	if err := errors.Join(failed(ret, "query the driver version"), failed(counted, "count GPUs")); err != nil {
		return nil, nil, err
	}
	r := &gpureport.Report{Driver: driver, CUDA: fmt.Sprintf("%d.%d", cuda/1000, cuda%1000/10), GPUs: []gpureport.GPU{}}
	devices := map[string]nvml.Device{}
	for i := range count {
		handle, ret := lib.DeviceGetHandleByIndex(i)
		if ret == nvml.ERROR_GPU_IS_LOST {
			r.Lost = append(r.Lost, i)
		}
		if ret != nvml.SUCCESS {
			r.Problem = fmt.Sprintf("GPU %d can't be read: %s", i, ret.String()) // continue with the other GPUs
			continue
		}
		gpu := describeGPU(handle, i)
		if gpu.UUID == "" {
			if _, ret := handle.GetUUID(); ret == nvml.ERROR_GPU_IS_LOST {
				r.Lost = append(r.Lost, i)
			}
			r.Problem = fmt.Sprintf("GPU %d has no UUID: %s", i, gpu.Problem)
			continue
		}
		if err := l.readMIG(lib, &gpu, handle); err != nil {
			r.Problem = err.Error()
		}
		if known, err := device.New(lib).NewDevice(handle); err == nil {
			gpu.Brand, _ = known.GetBrandAsString() // both are optional
			gpu.Architecture, _ = known.GetArchitectureAsString()
		}
		if l.simulated {
			gpu.Mocked, gpu.Address = true, ""
		}
		r.GPUs, devices[gpu.UUID] = append(r.GPUs, gpu), handle
	}
	l.cacheParts(r.GPUs)
	linkAll(r.GPUs, devices)
	return r, devices, nil
}

// describeGPU queries the properties of a GPU. If a query fails, which happens when the GPU has fallen off the bus, it
// sets Problem.
func describeGPU(device nvml.Device, index int) gpureport.GPU {
	gpu := gpureport.GPU{Index: index}
	var ret [4]nvml.Return
	var memory nvml.Memory
	var pci nvml.PciInfo
	gpu.UUID, ret[0] = device.GetUUID()
	gpu.Name, ret[1] = device.GetName()
	memory, ret[2] = device.GetMemoryInfo()
	if ret[2] == nvml.ERROR_NOT_SUPPORTED { // GPUs that share the system's memory, such as GB10
		memory, ret[2] = nvml.Memory{}, nvml.SUCCESS
	}
	pci, ret[3] = device.GetPciInfo()
	gpu.Memory, gpu.Address = memory.Total, address(pci)
	if major, minor, ret := device.GetCudaComputeCapability(); ret == nvml.SUCCESS {
		gpu.Compute = fmt.Sprintf("%d.%d", major, minor)
	}
	for i, operation := range []string{"UUID", "name", "memory", "PCI address"} {
		if err := failed(ret[i], "query the GPU's "+operation); err != nil {
			gpu.Problem = err.Error()
			break
		}
	}
	return gpu
}

// address returns a PCI address in the kernel's format. NVML uses uppercase letters and an eight-digit domain.
func address(pci nvml.PciInfo) string {
	var text strings.Builder
	for _, c := range pci.BusId {
		if c == 0 {
			break
		}
		text.WriteByte(byte(c))
	}
	domain, rest, found := strings.Cut(strings.ToLower(text.String()), ":")
	if !found {
		return ""
	}
	return domain[max(len(domain)-4, 0):] + ":" + rest
}
