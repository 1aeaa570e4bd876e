// Package nvml reads a machine's GPUs through the NVIDIA Management Library (NVML). It is the only package that needs
// cgo. NVML is loaded on first use, so it is not needed to build or start the binary.
package nvml

import (
	"time"

	"muster.sh/muster/internal/host/gpureport"
)

// Machine provides access to a machine's GPUs.
type Machine interface {
	// Look returns a report of the current GPUs. Read errors are included in the report.
	Look() *gpureport.Report
	// Watch sends a report at each interval and immediately after each driver error, until the listener returns an
	// error. It tracks errors to determine the health of each GPU.
	Watch(interval time.Duration, to Listener) error
}

// Listener receives the results of Watch.
type Listener struct {
	Report func(*gpureport.Report) error
	// Usage receives the GPU usage at each interval. If it is nil, usage is not collected.
	Usage func([]gpureport.Usage) error
	// PodMemory adds the memory of each pod to the usage, and updates the memory values every second.
	PodMemory bool
}

// Faults lists the faults that can be injected into mock GPUs.
var Faults = []string{"xid NUMBER", "lost", "reset", "well", "busy PERCENT", "memory MIB POD_UID"}

// Options configures which GPUs are read.
type Options struct {
	// Root is the root of the file system that contains the driver, or a directory with only the driver's files.
	Root string
	// HostRoot is the host path of Root, if Root belongs to a container.
	HostRoot string
	// Hook is the host path of this binary under the name gpureport.HookName, which container runtimes call. If it is
	// empty, the hook of the NVIDIA Container Toolkit is used.
	Hook string
	// Mocked is the number of mock DGX GPUs to report instead of the real GPUs.
	Mocked int
	// Lost is the index of a mock GPU that has fallen off the bus. A negative value selects no GPU.
	Lost int
	// MIG lists the MIG profiles, such as 1g.5gb, into which the first Divided mock GPUs are partitioned.
	MIG     []string
	Divided int
	// Faults is the path of a file that lists faults for mock GPUs, one per line.
	Faults string
	// Name is the machine's name, from which stable UUIDs for mock GPUs are derived.
	Name string
}
