//go:build cgo && linux

package nvml

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/NVIDIA/go-nvml/pkg/nvml"
	"github.com/NVIDIA/go-nvml/pkg/nvml/mock"
	"github.com/NVIDIA/go-nvml/pkg/nvml/mock/server"
	"github.com/fsnotify/fsnotify"

	"muster.sh/muster/internal/host/gpuhealth"
)

// faultInjector injects the faults that are listed in a file into mock GPUs.
type faultInjector struct {
	file string

	mu      sync.Mutex
	read    int64                    // bytes of the file already read
	devices map[string]*faultyDevice // keyed by index and by UUID
	pending []nvml.EventData         // events not yet delivered
	wake    chan struct{}
}

type faultyDevice struct {
	*server.Device
	lost  bool
	needs nvml.DeviceGpuRecoveryAction
	// utilization is in percent.
	utilization uint32
	// podMemory holds the simulated memory usage in bytes, by pod UID.
	podMemory map[string]uint64
}

func newFaultInjector(file string) *faultInjector {
	return &faultInjector{file: file, devices: map[string]*faultyDevice{}, wake: make(chan struct{}, 1)}
}

// register makes a mock GPU report its injected faults.
func (w *faultInjector) register(fake *server.Device) {
	p := &faultyDevice{Device: fake, podMemory: map[string]uint64{}}
	w.simulateMemory(p)
	w.devices[fmt.Sprint(fake.Index)], w.devices[fake.UUID] = p, p
	fake.GetUUIDFunc = func() (string, nvml.Return) {
		w.mu.Lock()
		defer w.mu.Unlock()
		if p.lost {
			return "", nvml.ERROR_GPU_IS_LOST
		}
		return fake.UUID, nvml.SUCCESS
	}
	fake.GetUtilizationRatesFunc = func() (nvml.Utilization, nvml.Return) {
		w.mu.Lock()
		defer w.mu.Unlock()
		return nvml.Utilization{Gpu: p.utilization}, nvml.SUCCESS
	}
	fake.GetFieldValuesFunc = func(values []nvml.FieldValue) nvml.Return {
		w.mu.Lock()
		defer w.mu.Unlock()
		for i := range values {
			if values[i].NvmlReturn = uint32(nvml.ERROR_NOT_SUPPORTED); values[i].FieldId == nvml.FI_DEV_GET_GPU_RECOVERY_ACTION {
				values[i].NvmlReturn = uint32(nvml.SUCCESS)
				binary.NativeEndian.PutUint32(values[i].Value[:4], uint32(p.needs))
			}
		}
		return nvml.SUCCESS
	}
	fake.GetSupportedEventTypesFunc = func() (uint64, nvml.Return) { return watchedEvents, nvml.SUCCESS }
	fake.RegisterEventsFunc = func(uint64, nvml.EventSet) nvml.Return { return nvml.SUCCESS }
}

// applyLine applies one line of the fault file. It ignores faults that are not listed in Faults.
func (w *faultInjector) applyLine(line string) {
	var name, fault, pod string
	var number uint64
	fields, _ := fmt.Sscan(line, &name, &fault, &number, &pod)
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.devices[name]
	if p == nil || fields < 2 {
		return
	}
	event := nvml.EventData{Device: p, EventType: nvml.EventTypeGpuRecoveryAction, GpuInstanceId: noInstance, ComputeInstanceId: noInstance}
	switch fault {
	case "xid":
		event.EventType, event.EventData = nvml.EventTypeXidCriticalError, number
		if _, harmless := gpuhealth.Explain(number); !harmless { // the fault lasts until the fault file has the line "well"
			p.needs = nvml.GPU_RECOVERY_ACTION_NODE_REBOOT
		}
	case "memory":
		p.podMemory[pod] = number * mib
		return // the driver sends no event for an allocation
	case "busy":
		p.utilization = uint32(min(number, 100))
		return
	case "lost":
		p.lost = true
	case "reset":
		p.needs = nvml.GPU_RECOVERY_ACTION_GPU_RESET
	case "well":
		p.lost, p.needs = false, nvml.GPU_RECOVERY_ACTION_NONE
	}
	w.pending = append(w.pending, event)
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// noInstance is the instance ID of an event that applies to a whole GPU.
const noInstance = 0xFFFFFFFF

// open applies the lines of the fault file, and then follows the file for new lines. Register all GPUs first, because
// each line is read only once.
func (w *faultInjector) open() {
	if w.file != "" {
		w.readNewLines()
		go w.follow()
	}
}

func (w *faultInjector) follow() {
	files, err := fsnotify.NewWatcher()
	if err != nil || files.Add(filepath.Dir(w.file)) != nil {
		return // the file cannot be watched
	}
	for w.readNewLines(); ; w.readNewLines() {
		for event := range files.Events {
			if event.Name == w.file {
				break
			}
		}
	}
}

func (w *faultInjector) readNewLines() {
	file, err := os.Open(w.file)
	if err != nil {
		return
	}
	defer file.Close()
	data, err := io.ReadAll(io.NewSectionReader(file, w.read, 1<<20))
	end := strings.LastIndexByte(string(data), '\n') + 1
	if err != nil || end == 0 {
		return
	}
	w.read += int64(end)
	for line := range strings.Lines(string(data[:end])) {
		w.applyLine(line)
	}
}

// events returns an event set that delivers the injected faults as driver events.
func (w *faultInjector) events() (nvml.EventSet, nvml.Return) {
	next := func() (nvml.EventData, bool) {
		w.mu.Lock()
		defer w.mu.Unlock()
		if len(w.pending) == 0 {
			return nvml.EventData{}, false
		}
		event := w.pending[0]
		w.pending = w.pending[1:]
		return event, true
	}
	return &mock.EventSet{
		FreeFunc: func() nvml.Return { return nvml.SUCCESS },
		WaitFunc: func(milliseconds uint32) (nvml.EventData, nvml.Return) {
			for timeout := time.After(time.Duration(milliseconds) * time.Millisecond); ; {
				if event, is := next(); is {
					return event, nvml.SUCCESS
				}
				select {
				case <-w.wake:
				case <-timeout:
					return nvml.EventData{}, nvml.ERROR_TIMEOUT
				}
			}
		},
	}, nvml.SUCCESS
}
