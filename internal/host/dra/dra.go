// Package dra advertises a node's devices through dynamic resource allocation (DRA). Pods request the devices with
// claims, and the scheduler selects them by their attributes.
//
// The driver keeps no prepared claims in memory, because devices have stable CDI names. A restart therefore loses
// nothing, and two versions can run side by side.
package dra

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"time"

	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/dynamic-resource-allocation/kubeletplugin"
	"k8s.io/dynamic-resource-allocation/resourceslice"
)

// Device is a device that the driver advertises.
type Device struct {
	resourceapi.Device
	// CDI is the device's CDI name.
	CDI string
	// Problem is the reason why the device is unhealthy. It is empty for a healthy device.
	Problem string
}

// Shares prepares the claims that consume a part of a device's capacity. Prepare and Unprepare must be idempotent.
type Shares interface {
	// Prepare returns the name of an additional CDI device for each share, keyed by the index in results.
	Prepare(claim types.UID, results []resourceapi.DeviceRequestAllocationResult) (map[int]string, error)
	// Unprepare removes the CDI devices of a claim.
	Unprepare(claim types.UID) error
}

// Driver is the DRA driver for one kind of device.
type Driver struct {
	// Name is the driver name that device classes select, and Node is the node's name.
	Name, Node string
	Server     kubernetes.Interface
	Log        *slog.Logger
	// Folder is the kubelet's directory for plugin sockets, and Registry is its plugin registration directory.
	Folder, Registry string
	// Pod is the UID of this process's pod. The UID lets two versions of the driver run on the same node during an
	// update.
	Pod string
	// Shares is nil if the devices cannot be shared.
	Shares Shares

	mu      sync.Mutex
	devices []Device
	changed chan struct{} // closed when the devices change
	failed  func(error)   // ends Serve
	// taintsDropped is true once the API server has removed the taints from a published device. The API server removes
	// device taints by default before Kubernetes 1.36.
	taintsDropped bool
}

// Offer replaces the advertised devices.
func (d *Driver) Offer(devices []Device) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.changed != nil && reflect.DeepEqual(d.devices, devices) {
		return
	}
	if d.changed != nil {
		close(d.changed)
	}
	d.devices, d.changed = devices, make(chan struct{})
}

func (d *Driver) offered() ([]Device, <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.devices, d.changed
}

// publishable returns the devices to list in ResourceSlices. If the cluster does not support device taints, unhealthy
// devices are omitted, because that is the only way to keep them from being allocated.
func (d *Driver) publishable() ([]Device, <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.taintsDropped {
		return d.devices, d.changed
	}
	return slices.DeleteFunc(slices.Clone(d.devices), func(device Device) bool { return len(device.Taints) > 0 }), d.changed
}

// omitTaintedDevices makes Serve publish the devices again, without the tainted devices.
func (d *Driver) omitTaintedDevices() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.taintsDropped {
		return
	}
	d.Log.Info("the feature gate DRADeviceTaints is off: omitting unhealthy devices from ResourceSlices", "driver", d.Name)
	d.taintsDropped = true
	close(d.changed)
	d.changed = make(chan struct{})
}

// Serve serves the kubelet and publishes the devices until ctx is cancelled. Call Offer first.
func (d *Driver) Serve(ctx context.Context) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	d.failed = func(err error) { fail(err) }
	dir := filepath.Join(d.Folder, d.Name)
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return fmt.Errorf("start the DRA driver: %w", err)
	}
	helper, err := kubeletplugin.Start(ctx, d,
		kubeletplugin.DriverName(d.Name), kubeletplugin.NodeName(d.Node), kubeletplugin.KubeClient(d.Server),
		kubeletplugin.PluginDataDirectoryPath(dir), kubeletplugin.RegistrarDirectoryPath(d.Registry),
		kubeletplugin.RollingUpdate(types.UID(d.Pod)))
	if err != nil {
		return fmt.Errorf("start the DRA driver: %w", err)
	}
	defer helper.Stop()
	for {
		devices, changed := d.publishable()
		if err := helper.PublishResources(ctx, d.resources(devices)); err != nil {
			return fmt.Errorf("publish devices: %w", err)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
				return err
			}
			return nil
		}
	}
}

// maxDevices is the maximum number of devices in a ResourceSlice that has taints.
const maxDevices = resourceapi.ResourceSliceMaxDevicesWithAdvancedFeatures

func (d *Driver) resources(devices []Device) resourceslice.DriverResources {
	pool := []resourceslice.Slice{{}}
	for _, device := range devices {
		if len(pool[len(pool)-1].Devices) == maxDevices {
			pool = append(pool, resourceslice.Slice{})
		}
		last := &pool[len(pool)-1]
		last.Devices = append(last.Devices, device.Device)
	}
	return resourceslice.DriverResources{Pools: map[string]resourceslice.Pool{d.Node: {Slices: pool}}}
}

// PrepareResourceClaims returns the CDI devices for each claim.
func (d *Driver) PrepareResourceClaims(
	_ context.Context, claims []*resourceapi.ResourceClaim,
) (map[types.UID]kubeletplugin.PrepareResult, error) {
	results := map[types.UID]kubeletplugin.PrepareResult{}
	for _, claim := range claims {
		devices, err := d.prepare(claim)
		results[claim.UID] = kubeletplugin.PrepareResult{Devices: devices, Err: err}
	}
	return results, nil
}

func (d *Driver) prepare(claim *resourceapi.ResourceClaim) ([]kubeletplugin.Device, error) {
	allocated := claim.Status.Allocation.Devices
	for _, c := range allocated.Config {
		if c.Opaque != nil && c.Opaque.Driver == d.Name {
			return nil, fmt.Errorf("the claim or its device class has a configuration for %s, which Muster does not support: remove the "+
				"configuration", d.Name)
		}
	}
	offered, _ := d.offered()
	known := map[string]string{}
	for _, device := range offered {
		known[device.Name] = device.CDI
	}
	var shares map[int]string
	if d.Shares != nil {
		var err error
		if shares, err = d.Shares.Prepare(claim.UID, allocated.Results); err != nil {
			return nil, err
		}
	}
	var devices []kubeletplugin.Device
	for i, r := range allocated.Results {
		if r.Driver != d.Name {
			continue
		}
		name := known[r.Device]
		if name == "" || r.Pool != d.Node {
			return nil, fmt.Errorf("%s of %s is no longer there", r.Device, r.Pool)
		}
		names := []string{name}
		if share, shared := shares[i]; shared {
			names = append(names, share)
		}
		devices = append(devices, kubeletplugin.Device{
			Requests: []string{r.Request}, PoolName: r.Pool, DeviceName: r.Device, CDIDeviceIDs: names, ShareID: r.ShareID,
		})
	}
	return devices, nil
}

// UnprepareResourceClaims removes the CDI devices of the claims' shares.
func (d *Driver) UnprepareResourceClaims(_ context.Context, claims []kubeletplugin.NamespacedObject) (map[types.UID]error, error) {
	results := map[types.UID]error{}
	for _, claim := range claims {
		results[claim.UID] = nil
		if d.Shares != nil {
			results[claim.UID] = d.Shares.Unprepare(claim.UID)
		}
	}
	return results, nil
}

// handleDisabledFeatures reacts to disabled feature gates of the API server, and reports whether it recognized any.
func (d *Driver) handleDisabledFeatures(gates []string) bool {
	taints, shares := slices.Contains(gates, "DRADeviceTaints"), slices.Contains(gates, "DRAConsumableCapacity")
	if taints {
		d.omitTaintedDevices()
	}
	if shares {
		d.Log.Error("devices cannot be shared, because the feature gate DRAConsumableCapacity is off: each claim gets a whole device; "+
			"enable the gate or upgrade to Kubernetes 1.36, and then restart muster-node", "driver", d.Name)
	}
	return taints || shares
}

// HandleError logs an error, and stops Serve if the error is not recoverable.
func (d *Driver) HandleError(_ context.Context, err error, msg string) {
	var dropped *resourceslice.DroppedFieldsError
	if errors.As(err, &dropped) && d.handleDisabledFeatures(dropped.DisabledFeatures()) {
		return
	}
	d.Log.Error(msg, "driver", d.Name, "error", err)
	if !errors.Is(err, kubeletplugin.ErrRecoverable) {
		d.failed(fmt.Errorf("%s: %w", msg, err))
	}
}

const (
	// healthTimeout is the time for which the kubelet trusts a health report, and healthInterval is the interval
	// between reports.
	healthTimeout  = 2 * time.Minute
	healthInterval = time.Minute
)

// WatchHealthStatus streams device health to the kubelet, which copies it to the status of pods.
func (d *Driver) WatchHealthStatus(ctx context.Context, reports chan<- kubeletplugin.DeviceHealthReport) error {
	d.Log.Info("the kubelet has registered the DRA driver", "registered", d.Name) // muster-local waits for this attribute.
	for {
		devices, changed := d.offered()
		select {
		case reports <- d.health(devices):
		case <-ctx.Done():
			return nil
		}
		select {
		case <-changed:
		case <-time.After(healthInterval):
		case <-ctx.Done():
			return nil
		}
	}
}

func (d *Driver) health(devices []Device) kubeletplugin.DeviceHealthReport {
	var report kubeletplugin.DeviceHealthReport
	for _, device := range devices {
		status := kubeletplugin.DeviceHealth{
			PoolName: d.Node, DeviceName: device.Name, Health: kubeletplugin.HealthStatusHealthy, LastUpdated: time.Now(),
			HealthCheckTimeout: healthTimeout,
		}
		if device.Problem != "" {
			status.Health, status.Message = kubeletplugin.HealthStatusUnhealthy, device.Problem
		}
		report.Devices = append(report.Devices, status)
	}
	return report
}
