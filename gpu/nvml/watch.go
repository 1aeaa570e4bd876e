//go:build cgo && linux

package nvml

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/NVIDIA/go-nvml/pkg/nvml"

	"muster.sh/muster/internal/host/gpuhealth"
	"muster.sh/muster/internal/host/gpureport"
)

// watcher tracks the health of GPUs over time.
type watcher struct {
	*library
	Listener
	interval time.Duration
	// records holds the health history by the UUID of the GPU or MIG device.
	records map[string]*gpuhealth.Record
	last    *gpureport.Report
	usage   []gpureport.Usage // from the last scan
}

const (
	// batchWindow is the time for which errors are collected before they are reported, because one application can
	// cause thousands.
	batchWindow = 100 * time.Millisecond
	// reopenInterval is the interval at which NVML is reopened to find a GPU that has stopped responding.
	reopenInterval = time.Minute
	// podMemoryInterval is the interval at which the memory of pods is measured.
	podMemoryInterval = time.Second
)

// Watch keeps NVML open, because the driver reports errors only to active subscribers. While a GPU needs a reset, Watch
// closes NVML between scans, because an open handle blocks the reset. Errors that occur while NVML is closed are lost,
// but the next scan still sees the recovery action that the driver requests.
func (l *library) Watch(interval time.Duration, to Listener) error {
	w := &watcher{library: l, Listener: to, interval: interval, records: map[string]*gpuhealth.Record{}, last: gpureport.None("")}
	for {
		pause, err := w.session()
		if err != nil {
			return err
		}
		if pause {
			time.Sleep(w.interval)
		}
	}
}

// session watches the GPUs until NVML must be closed. It reports whether to pause before the next session.
func (w *watcher) session() (pause bool, err error) {
	lib := w.open()
	if ret := lib.Init(); ret != nvml.SUCCESS {
		return true, w.publish(w.addMissing(gpureport.None(describeInitError(ret))))
	}
	defer lib.Shutdown()
	began, served := time.Now(), boundGPUs(w.root)
	events, listens := listen(lib)
	if listens {
		defer events.Free()
	}
	for {
		found, devices := w.scan(lib)
		next := w.examine(found, devices)
		err := w.publish(next)
		if err == nil && w.Usage != nil {
			w.usage = usages(next, devices)
			err = w.publishUsage(devices)
		}
		switch {
		case err != nil:
			return false, err
		case len(devices) == 0, needsReset(devices):
			return true, nil
		case len(devices) < len(next.GPUs) && time.Since(began) > reopenInterval, !slices.Equal(served, boundGPUs(w.root)):
			return false, nil
		}
		if broken, err := w.awaitScan(events, listens, devices); broken || err != nil {
			return true, err
		}
	}
}

// awaitScan reports errors and the memory of pods until the next scan is due. The health checks keep their own interval,
// because the number of checks determines when a GPU has recovered.
func (w *watcher) awaitScan(events nvml.EventSet, listens bool, devices map[string]nvml.Device) (broken bool, err error) {
	steps := time.Duration(1)
	if w.PodMemory && w.Usage != nil {
		steps = max(w.interval/podMemoryInterval, 1)
	}
	for step := range steps {
		if step > 0 {
			if err := w.publishUsage(devices); err != nil {
				return false, err
			}
		}
		if !listens {
			time.Sleep(w.interval / steps)
		} else if rescan, broken, err := w.processEvents(events, w.interval/steps); rescan || broken || err != nil {
			return broken, err
		}
	}
	return false, nil
}

// publishUsage sends the usage from the last scan. With PodMemory, it first measures the memory again.
func (w *watcher) publishUsage(devices map[string]nvml.Device) error {
	for i, u := range w.usage {
		if device := devices[u.UUID]; w.PodMemory && device != nil {
			maps.Copy(u.Values, usage(u.UUID, device, queryMemory).Values)
			w.usage[i].Pods = memoryByPod(device, podOfProcess)
		}
	}
	return w.Usage(w.usage)
}

// boundGPUs returns the sysfs paths of the devices that are bound to the driver. NVML sees only the GPUs that were
// bound when it was opened.
func boundGPUs(root string) []string {
	found, _ := filepath.Glob(filepath.Join(root, "sys/bus/pci/drivers/nvidia/*:*"))
	return found
}

// listen subscribes to the error events of all GPUs. It returns false if no GPU supports events, as with old models.
func listen(lib nvml.Interface) (nvml.EventSet, bool) {
	set, ret := lib.EventSetCreate()
	if ret != nvml.SUCCESS {
		return nil, false
	}
	listens := false
	count, _ := lib.DeviceGetCount()
	for i := range count {
		device, ret := lib.DeviceGetHandleByIndex(i)
		if ret != nvml.SUCCESS {
			continue
		}
		if supported, ret := device.GetSupportedEventTypes(); ret == nvml.SUCCESS {
			listens = device.RegisterEvents(supported&watchedEvents, set) == nvml.SUCCESS || listens
		}
	}
	if !listens {
		set.Free()
	}
	return set, listens
}

// processEvents reports errors for a duration, or until an event requires an immediate scan. broken is true if the
// driver has stopped delivering events.
func (w *watcher) processEvents(events nvml.EventSet, duration time.Duration) (rescan, broken bool, err error) {
	for until := time.Now().Add(duration); time.Now().Before(until); {
		event, ret := events.Wait(milliseconds(until))
		if ret == nvml.ERROR_TIMEOUT {
			return false, false, nil
		}
		if ret != nvml.SUCCESS {
			return false, true, nil
		}
		for end := time.Now().Add(batchWindow); ret == nvml.SUCCESS; event, ret = events.Wait(milliseconds(end)) {
			rescan = !w.recordEvent(event) || rescan
			if time.Now().After(end) {
				break
			}
		}
		if rescan {
			return true, false, nil
		}
		if err := w.publish(w.withHealth(w.last)); err != nil {
			return false, false, err
		}
	}
	return false, false, nil
}

func milliseconds(until time.Time) uint32 { return uint32(max(time.Until(until).Milliseconds(), 1)) }

// recordEvent records an event. It returns false if the event requires a full scan.
func (w *watcher) recordEvent(event nvml.EventData) bool {
	uuid, ret := event.Device.GetUUID()
	if ret != nvml.SUCCESS || event.EventType != nvml.EventTypeXidCriticalError {
		return false
	}
	for _, id := range w.affectedDevices(uuid, event) {
		w.record(id).Fail(event.EventData)
	}
	if c := check(event.Device, ""); !c.Passed() {
		w.record(uuid).RecordCheck(c)
	}
	return true
}

// affectedDevices returns the UUID of the MIG device that an error refers to, or otherwise the UUID of the GPU.
func (w *watcher) affectedDevices(uuid string, event nvml.EventData) []string {
	for _, gpu := range w.last.GPUs {
		for _, part := range gpu.Parts {
			if gpu.UUID == uuid && uint32(part.GPUInstance) == event.GpuInstanceId && uint32(part.ComputeInstance) == event.ComputeInstanceId {
				return []string{part.UUID}
			}
		}
	}
	return []string{uuid}
}

func (w *watcher) record(id string) *gpuhealth.Record {
	if w.records[id] == nil {
		w.records[id] = gpuhealth.NewRecord()
	}
	return w.records[id]
}

// examine checks the health of all current GPUs and of GPUs that have disappeared.
func (w *watcher) examine(found *gpureport.Report, devices map[string]nvml.Device) *gpureport.Report {
	for _, gpu := range found.GPUs {
		c := check(devices[gpu.UUID], gpu.Problem)
		w.record(gpu.UUID).RecordCheck(c)
		for _, part := range gpu.Parts {
			w.record(part.UUID).RecordCheck(c)
		}
	}
	return w.addMissing(found)
}

// addMissing adds previously seen GPUs that no longer respond, because pods might still hold them. It skips GPUs that
// were removed from the machine.
func (w *watcher) addMissing(found *gpureport.Report) *gpureport.Report {
	problem := "it doesn't answer"
	if len(found.GPUs) == 0 && found.Problem != "" {
		problem = found.Problem
	}
	for _, gpu := range w.last.GPUs {
		if slices.ContainsFunc(found.GPUs, func(g gpureport.GPU) bool { return g.UUID == gpu.UUID }) {
			continue
		}
		if gpu.Address != "" && !exists(filepath.Join(w.root, "sys/bus/pci/devices", gpu.Address)) {
			continue
		}
		w.record(gpu.UUID).RecordCheck(gpuhealth.Check{Problem: problem, Lost: slices.Contains(found.Lost, gpu.Index)})
		found.GPUs = append(found.GPUs, gpu)
	}
	if found.CDI == nil {
		found.CDI = w.last.CDI
	}
	slices.SortStableFunc(found.GPUs, func(a, b gpureport.GPU) int { return cmp.Compare(a.Index, b.Index) })
	return w.withHealth(found)
}

func exists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}

// withHealth returns a copy of a report with the current health of each GPU.
func (w *watcher) withHealth(r *gpureport.Report) *gpureport.Report {
	next := *r
	next.GPUs = slices.Clone(r.GPUs)
	for i := range next.GPUs {
		gpu := &next.GPUs[i]
		gpu.Health, gpu.Problem = w.record(gpu.UUID).Health, ""
		if !gpu.Health.Usable() {
			gpu.Problem = gpu.Health.Reason
		}
		gpu.Parts = slices.Clone(gpu.Parts)
		for p := range gpu.Parts {
			gpu.Parts[p].Health = w.record(gpu.Parts[p].UUID).Health
		}
	}
	return &next
}

func (w *watcher) publish(r *gpureport.Report) error {
	w.last = r
	return w.Report(r)
}

// needsReset reports whether a GPU waits for a reset, which fails while any process has the GPU open.
// An A100 also needs a reset to change its MIG mode.
func needsReset(devices map[string]nvml.Device) bool {
	for _, device := range devices {
		if current, pending, ret := device.GetMigMode(); ret == nvml.SUCCESS && current != pending {
			return true
		}
		switch action, _ := recovery(device); action {
		case nvml.GPU_RECOVERY_ACTION_GPU_RESET, nvml.GPU_RECOVERY_ACTION_DRAIN_AND_RESET, nvml.GPU_RECOVERY_ACTION_BUS_RESET:
			return true
		}
	}
	return false
}
