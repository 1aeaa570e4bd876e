package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// WorkloadClass determines how a node divides CPU time, memory and disk bandwidth between a pod and its neighbors.
type WorkloadClass string

const (
	// ClassBatch pods get only the CPU time that other pods leave, and are throttled when a service is under pressure.
	ClassBatch WorkloadClass = "batch"
	// ClassStandard pods keep the kubelet's settings.
	ClassStandard WorkloadClass = "standard"
	// ClassLatencySensitive pods are protected from batch pods, and lend the capacity that they do not use.
	ClassLatencySensitive WorkloadClass = "latency-sensitive"
)

// The resources that a pod on lent capacity requests instead of CPU and memory. Kubernetes allows only whole numbers for
// extended resources, so the CPU is in thousandths of a core.
const (
	ResourceLentMilliCPU corev1.ResourceName = "muster.sh/lent-millicpu"
	ResourceLentMemory   corev1.ResourceName = "muster.sh/lent-memory"
)

// ColocationState reports the workload classes and the lent capacity of the node with the same name. muster-node writes
// the object, and it is deleted with the node.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=colocationstates,scope=Cluster,categories=muster
// +kubebuilder:printcolumn:name="Lent mCPU",type=integer,JSONPath=`.lentMilliCPU`
// +kubebuilder:printcolumn:name="Lent MiB",type=integer,JSONPath=`.lentMemoryMiB`
// +kubebuilder:printcolumn:name="Throttled",type=string,JSONPath=`.throttled`
// +kubebuilder:printcolumn:name="Expires",type=string,JSONPath=`.expiresAt`
type ColocationState struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// ExpiresAt is the time after which this report has no effect. A running agent renews the report before that time.
	ExpiresAt metav1.Time `json:"expiresAt"`
	// LentMilliCPU is the CPU that the node lends, in thousandths of a core. It includes the part that pods already use.
	//
	// +kubebuilder:validation:Minimum=0
	LentMilliCPU int32 `json:"lentMilliCPU"`
	// LentMemoryMiB is the memory that the node lends, in MiB. It includes the part that pods already use.
	//
	// +kubebuilder:validation:Minimum=0
	LentMemoryMiB int32 `json:"lentMemoryMiB"`
	// Pods is the number of running pods in each workload class.
	//
	// +optional
	Pods map[WorkloadClass]int32 `json:"pods,omitempty"`
	// Throttled lists the resources for which batch pods are throttled now: cpu, memory or both.
	//
	// +listType=set
	// +optional
	Throttled []corev1.ResourceName `json:"throttled,omitempty"`
	// Evictions lists the pods on lent capacity that the node asks the scheduler to evict.
	//
	// +listType=atomic
	// +optional
	Evictions []LentEviction `json:"evictions,omitempty"`
	// Problems lists the settings that have no effect or only a partial effect on this node.
	//
	// +listType=atomic
	// +optional
	Problems []ColocationProblem `json:"problems,omitempty"`
}

// LentEviction is a request to evict a pod from lent capacity.
type LentEviction struct {
	// UID identifies the pod.
	UID types.UID `json:"uid"`
	// Resource is the resource that the node's services need: cpu or memory.
	//
	// +kubebuilder:validation:Enum=cpu;memory
	Resource corev1.ResourceName `json:"resource"`
}

// ColocationProblem is a setting that a node cannot apply.
type ColocationProblem struct {
	// Setting is the name of a cgroup file, such as memory.low, or one of nri, psi and diskQuota.
	Setting string `json:"setting"`
	// Message gives the cause and the fix.
	Message string `json:"message"`
}

// ColocationStateList is a list of ColocationStates.
//
// +kubebuilder:object:root=true
type ColocationStateList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	// Items is the list of ColocationStates.
	Items []ColocationState `json:"items"`
}
