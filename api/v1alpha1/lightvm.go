package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// LightVM is a pod that behaves like a virtual machine: it runs systemd as PID 1, accepts SSH logins and has a
// persistent disk. A running LightVM has one pod, which is queued and charged like any other workload.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=lightvms,scope=Namespaced,categories=muster
// +kubebuilder:printcolumn:name="State",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Address",type=string,JSONPath=`.status.address`
// +kubebuilder:printcolumn:name="Node",type=string,JSONPath=`.status.node`
// +kubebuilder:printcolumn:name="Uptime",type=date,JSONPath=`.status.startedAt`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.message`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.matches('^[a-z]([-a-z0-9]{0,50}[a-z0-9])?$')",message="the name of a LightVM is its host name: use at most 52 lowercase letters, digits and dashes, start with a letter, and do not end with a dash"
// +kubebuilder:validation:XValidation:rule="!self.?spec.disk.size.hasValue() || !oldSelf.?status.diskSize.hasValue() || oldSelf.?spec.disk.size.hasValue() && self.spec.disk.size == oldSelf.spec.disk.size || quantity(self.spec.disk.size).compareTo(quantity(oldSelf.status.diskSize)) >= 0",message="a disk can't shrink: set spec.disk.size to at least status.diskSize, or create a VM with a smaller disk"
type LightVM struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state of the VM. Changes to a running VM take effect at its next start, unless the field's
	// description states otherwise.
	//
	// +optional
	Spec LightVMSpec `json:"spec,omitzero"`
	// Status is the observed state of the VM.
	//
	// +optional
	Status LightVMStatus `json:"status,omitzero"`
}

// LightVMSpec is the desired state of a LightVM. Changes to a running VM take effect at its next start, unless the
// field's description states otherwise.
type LightVMSpec struct {
	// Image is the VM's container image. It must contain systemd, and sshd for SSH logins. "make vm-image" builds a
	// suitable image. Defaults to lightVMs.machineImage in the configuration of muster-operators.
	//
	// +optional
	Image string `json:"image,omitempty"`
	// ImagePullSecrets names Secrets in the LightVM's namespace with credentials for private registries.
	// They apply to the VM's image and to Muster's image.
	// Defaults to the image pull secrets of the namespace's default service account.
	//
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`
	// Resources is the size of the VM, such as {limits: {cpu: 2, memory: 2Gi}}. Changes to CPU and memory are applied
	// to the running VM.
	//
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`
	// Disk configures the volume that stores the VM's files.
	//
	// +optional
	Disk LightVMDisk `json:"disk,omitzero"`
	// SSHKeys is the name of a Secret whose values are SSH public keys, one per line. These keys can log in as root.
	// You can change the keys while the VM is running.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	SSHKeys string `json:"sshKeys,omitempty"`
	// FirstStart is a script that runs once as root on a new disk, after the network is up. Until the script succeeds,
	// every boot runs the current value of this field. The result is in status.firstStart.
	//
	// +kubebuilder:validation:MaxLength=65536
	// +optional
	FirstStart string `json:"firstStart,omitempty"`
	// LogJournal makes the VM's systemd journal available as the log source "journal", to all users who may read pod logs
	// in the namespace. Each log source adds 25m CPU and 32Mi of memory to the pod's requests.
	//
	// +optional
	LogJournal bool `json:"logJournal,omitempty"`
	// LogFiles lists files in the VM whose lines are available as log sources.
	//
	// +kubebuilder:validation:MaxItems=8
	// +listType=map
	// +listMapKey=name
	// +optional
	LogFiles []LogFile `json:"logFiles,omitempty"`
	// Expose makes ports of the VM reachable from outside the cluster. Changes are applied to the running VM.
	//
	// +optional
	Expose *LightVMExpose `json:"expose,omitempty"`
	// Address requests a fixed IP address that the LightVM keeps until it is deleted. Without this field, the address
	// can change at each start.
	//
	// +optional
	Address *LightVMAddress `json:"address,omitempty"`
	// Queue is the name of the queue that this VM is charged to. Defaults to the namespace's queue.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Queue string `json:"queue,omitempty"`
	// PriorityClassName is the name of the PriorityClass of the VM's pod.
	//
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// NodeSelector restricts the VM to nodes that have these labels.
	//
	// +optional
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// Tolerations allow the VM to run on nodes with matching taints.
	//
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// DisruptionBudget protects the running VM with a PodDisruptionBudget, so that a node drain waits until you stop
	// the VM. Changes are applied to the running VM.
	//
	// +optional
	DisruptionBudget bool `json:"disruptionBudget,omitempty"`
	// Stopped stops the VM and releases its capacity. The disk is kept. Muster also sets this field when the VM is
	// powered off from inside or cannot start. Set it to false to start the VM again. A VM that could not start also
	// starts again when you change another field of the spec.
	//
	// +optional
	Stopped bool `json:"stopped,omitempty"`
}

// LightVMDisk configures the volume that stores a VM's files.
type LightVMDisk struct {
	// Size is the size of the volume, such as 20Gi. You can increase it if the StorageClass allows volume expansion.
	// Defaults to 10Gi.
	//
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9]+([.][0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$')",message="invalid size: use a value such as 500Mi or 10Gi"
	// +optional
	Size string `json:"size,omitempty"`
	// StorageClassName is the StorageClass of the volume. Defaults to the cluster's default class.
	//
	// +optional
	StorageClassName *string `json:"storageClassName,omitempty"`
	// ClaimName is the name of the PersistentVolumeClaim to use. Defaults to "<LightVM name>-disk", which is created if
	// it does not exist.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	ClaimName string `json:"claimName,omitempty"`
	// Ephemeral runs the VM without a persistent volume. Its files are lost when the VM stops.
	//
	// +optional
	Ephemeral bool `json:"ephemeral,omitempty"`
}

// LightVMExpose configures access to a VM's ports from outside the cluster.
type LightVMExpose struct {
	// Type is the type of the Service. NodePort opens a port on every node, and LoadBalancer requests an external
	// address. Defaults to NodePort.
	//
	// +kubebuilder:validation:Enum=NodePort;LoadBalancer
	// +optional
	Type corev1.ServiceType `json:"type,omitempty"`
	// Ports lists the VM's ports to expose.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=100
	// +listType=atomic
	Ports []LightVMPort `json:"ports"`
}

// LightVMPort is an exposed port of a VM.
type LightVMPort struct {
	// Port is the port that the VM listens on, such as 22.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port"`
	// Protocol is TCP or UDP. Defaults to TCP.
	//
	// +kubebuilder:validation:Enum=TCP;UDP
	// +optional
	Protocol corev1.Protocol `json:"protocol,omitempty"`
	// NodePort is the port to open on the nodes. Defaults to a free port.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	// +optional
	NodePort int32 `json:"nodePort,omitempty"`
}

// LightVMAddress requests a fixed IP address for a VM.
type LightVMAddress struct {
	// Pool is the name of the IPPool to allocate the address from.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Pool string `json:"pool"`
	// IP is a specific address to request, such as 10.20.0.7. Defaults to any free address of the pool.
	//
	// +kubebuilder:validation:Format=ipv4
	// +optional
	IP string `json:"ip,omitempty"`
}

// LightVMPhase is the lifecycle phase of a LightVM.
type LightVMPhase string

// The phases of a LightVM.
const (
	// LightVMWaiting means that the VM has no node yet. The status reason and message give the cause.
	LightVMWaiting LightVMPhase = "Waiting"
	// LightVMStarting means that the VM's node is pulling the image or booting the system.
	LightVMStarting LightVMPhase = "Starting"
	// LightVMRunning means that the VM accepts logins.
	LightVMRunning LightVMPhase = "Running"
	// LightVMStopping means that the VM is shutting down.
	LightVMStopping LightVMPhase = "Stopping"
	// LightVMStopped means that the VM has no pod. The reason is PoweredOff, or empty if a user stopped the VM.
	LightVMStopped LightVMPhase = "Stopped"
	// LightVMFailed means that the VM could not start and has no pod.
	LightVMFailed LightVMPhase = "Failed"
)

// LightVMPoweredOff is the status reason of a VM that was shut down from inside.
const LightVMPoweredOff = "PoweredOff"

// LightVMStatus is the observed state of a LightVM.
type LightVMStatus struct {
	// Phase is Waiting, Starting, Running, Stopping, Stopped or Failed.
	//
	// +optional
	Phase LightVMPhase `json:"phase,omitempty"`
	// Reason is a machine-readable code that explains why the VM is waiting or stopped.
	//
	// +optional
	Reason string `json:"reason,omitempty"`
	// Message is a human-readable explanation of why the VM is waiting or stopped, with a suggested fix.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// ObservedGeneration is the generation of the spec that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// PodGeneration is the generation of the spec from which the VM's pod was created.
	//
	// +optional
	PodGeneration int64 `json:"podGeneration,omitempty"`
	// Address is the VM's IP address in the cluster. Without spec.address, it changes after a stop but not after a
	// reboot.
	//
	// +optional
	Address string `json:"address,omitempty"`
	// ReservedAddress is the fixed IP address that is reserved for the VM, even while the VM is stopped.
	//
	// +optional
	ReservedAddress string `json:"reservedAddress,omitempty"`
	// ExternalAddress is the address of the VM's load balancer, if spec.expose has the type LoadBalancer.
	//
	// +optional
	ExternalAddress string `json:"externalAddress,omitempty"`
	// Hostname is the VM's name in the cluster DNS.
	//
	// +optional
	Hostname string `json:"hostname,omitempty"`
	// Node is the name of the node that runs the VM.
	//
	// +optional
	Node string `json:"node,omitempty"`
	// StartedAt is the time when the VM last booted.
	//
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
	// Image is the image that the VM last started with.
	//
	// +optional
	Image string `json:"image,omitempty"`
	// PinnedImage is the image that the VM last ran, with its digest. It is empty if the node reported no digest.
	//
	// +optional
	PinnedImage string `json:"pinnedImage,omitempty"`
	// CPU is the number of CPUs that the running VM has: its limit, or its request if it has no limit. It differs from
	// spec.resources until the node has applied a resize.
	//
	// +optional
	CPU string `json:"cpu,omitempty"`
	// Memory is the amount of memory that the running VM has: its limit, or its request if it has no limit. It differs
	// from spec.resources until the node has applied a resize.
	//
	// +optional
	Memory string `json:"memory,omitempty"`
	// ClaimName is the name of the PersistentVolumeClaim for the VM's disk.
	//
	// +optional
	ClaimName string `json:"claimName,omitempty"`
	// DiskSize is the latest value of spec.disk.size that the VM's PersistentVolumeClaim has accepted.
	//
	// +kubebuilder:validation:MaxLength=32
	// +optional
	DiskSize string `json:"diskSize,omitempty"`
	// DataVolume lists the directories that are stored on the disk of a running VM. It is empty if the disk stores the
	// whole file system.
	//
	// +optional
	DataVolume string `json:"dataVolume,omitempty"`
	// FirstStart is the result of the script in spec.firstStart at the VM's last boot.
	//
	// +optional
	FirstStart LightVMFirstStart `json:"firstStart,omitzero"`
}

// LightVMFirstStart is the result of a VM's first-start script.
type LightVMFirstStart struct {
	// State is Running, Succeeded, Failed, Skipped or Unknown.
	//
	// +optional
	State FirstStartState `json:"state,omitempty"`
	// Message is a human-readable explanation of the state, with a suggested fix.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

// FirstStartState is the state of a VM's first-start script.
type FirstStartState string

// The states of a first-start script.
const (
	// FirstStartRunning means that the script has not ended yet.
	FirstStartRunning FirstStartState = "Running"
	// FirstStartSucceeded means that a script has succeeded on this disk. No script runs on the disk again.
	FirstStartSucceeded FirstStartState = "Succeeded"
	// FirstStartFailed means that the script failed. The next boot runs the script that the spec has at that time.
	FirstStartFailed FirstStartState = "Failed"
	// FirstStartSkipped means that the script does not run, because the disk had its first start without a script.
	FirstStartSkipped FirstStartState = "Skipped"
	// FirstStartUnknown means that the operator cannot read the result from the VM's console output.
	FirstStartUnknown FirstStartState = "Unknown"
)

// LightVMList is a list of LightVMs.
//
// +kubebuilder:object:root=true
type LightVMList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	// Items is the list of LightVMs.
	Items []LightVM `json:"items"`
}
