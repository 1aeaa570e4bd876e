// Package vmpod defines the contract between a LightVM's pod and its clients: names, paths and exit codes.
//
// It imports no Kubernetes libraries, to keep the binary in the pod small.
package vmpod

const (
	// Container is the name of the VM's container.
	Container = "machine"
	// Program is the name of the Muster binary in the pod.
	Program = "muster-vm"
	// SSHPort is the port of the VM's SSH server.
	SSHPort = 22
)

// Directories in the container that are not visible inside the VM.
const (
	// ProgramDir contains the Muster binary.
	ProgramDir = "/muster"
	// DiskDir is the mount point of the volume with the VM's files.
	DiskDir = "/muster-disk"
	// KeysDir contains the authorized public keys.
	KeysDir = "/muster-keys"
	// LimitsDir contains the VM's resource limits.
	LimitsDir = "/muster-limits"
)

// Inside is the directory of the Muster binary inside the VM. Keys and Limits are its subdirectories.
const (
	Inside = "/run/muster"
	Keys   = Inside + "/keys"
	Limits = Inside + "/limits"
)

// The names of the files with the limits, in millicores and in bytes.
const (
	LimitOfCPU    = "cpu"
	LimitOfMemory = "memory"
)

// Granted is the name prefix of the files with the resource limits that the kubelet has applied. During a resize, these
// limits differ from the limits in the pod's spec. The files are empty until the operator has annotated the pod.
const Granted = "granted-"

// Unlimited is the content of a Granted file if the kubelet has applied no limit.
const Unlimited = "unlimited"

// Files is the directory on the disk that holds the VM's files, under their paths in the VM.
const Files = "files"

// DataVolume is the flag of the "start" command for a VM without a user namespace.
const DataVolume = "data-volume"

// FirstStart is the environment variable that holds the first-start script.
const FirstStart = "MUSTER_FIRST_START"

// LogSources is the environment variable that lists the VM's log sources, separated by spaces: Journal, or NAME=PATH for
// a file.
const LogSources = "MUSTER_LOG_SOURCES"

// LogPipes is the directory with one named pipe for each log source. The VM writes to the pipes, and sidecars print them.
const LogPipes = ProgramDir + "/logs"

// Journal is the name of the log source with the VM's journal.
const Journal = "journal"

// The exit codes of a container's first process after it calls reboot(2) to restart or power off. The kernel reports
// these as the signals SIGHUP and SIGINT.
const (
	ExitReboot   = 129
	ExitPowerOff = 130
)

// FailedSpecAnnotation marks a LightVM that the operator has stopped because the VM could not start. The value is a hash
// of the spec. While the annotation exists, a change to the spec starts the VM again.
const FailedSpecAnnotation = "lightvm.muster.sh/failed-spec"

// Name returns the name of a LightVM's pod. The name is fixed, so that two pods never write to the same disk.
func Name(vm string) string { return vm + "-vm" }

// DefaultDiskSize is the size of a new disk for a LightVM whose spec has no disk size.
const DefaultDiskSize = "10Gi"

// DefaultClaim returns the name of the PersistentVolumeClaim for a LightVM whose spec has no claim name.
func DefaultClaim(vm string) string { return vm + "-disk" }
