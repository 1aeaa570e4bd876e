package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ImagePull requests that the planned nodes of a gang pull its images before its pods are bound. The scheduler writes
// the spec. muster-operators creates the pods that make the kubelets pull, and writes the status.
//
// ImagePulls are internal to Muster. Do not create or edit them, and do not grant tenants permission to write them.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=imagepulls,scope=Namespaced,categories=muster
// +kubebuilder:printcolumn:name="For",type=string,JSONPath=`.metadata.ownerReferences[0].name`
// +kubebuilder:printcolumn:name="Queue",type=string,JSONPath=`.spec.queue`
// +kubebuilder:printcolumn:name="Nodes",type=integer,JSONPath=`.status.nodes`
// +kubebuilder:printcolumn:name="Pulled",type=integer,JSONPath=`.status.pulled`
// +kubebuilder:printcolumn:name="Pulling",type=integer,JSONPath=`.status.pulling`
// +kubebuilder:printcolumn:name="Problem",type=string,JSONPath=`.status.problem`,priority=1
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type ImagePull struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec lists the images and the nodes that need them.
	Spec ImagePullSpec `json:"spec"`
	// Status reports the progress of the pulls.
	//
	// +optional
	Status ImagePullStatus `json:"status,omitzero"`
}

// ImagePullSpec lists the images of a gang and the nodes that need them.
type ImagePullSpec struct {
	// Gang is the scheduler's ID for the gang, in the form kind/namespace/name.
	Gang string `json:"gang"`
	// Queue is the name of the queue whose limit on concurrent pulls applies.
	Queue string `json:"queue"`
	// ExpectedPods is the number of pods that the gang has yet to create. Pre-pull pods leave enough ResourceQuota for them.
	//
	// +optional
	ExpectedPods int32 `json:"expectedPods,omitempty"`
	// Groups has an entry for each combination of images and credentials among the gang's pods. It is empty if the gang
	// needs no further pulls, and the object remains only until the running pulls have finished.
	//
	// +listType=map
	// +listMapKey=name
	// +optional
	Groups []ImagePullGroup `json:"groups,omitempty"`
}

// ImagePullGroup is a set of images that nodes pull with the same credentials.
type ImagePullGroup struct {
	// Name is a digest of the group's images, credentials and tolerations.
	Name string `json:"name"`
	// Images lists the image references.
	Images []string `json:"images"`
	// ImagePullSecrets lists the pull secrets of the gang's pods.
	//
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`
	// ServiceAccountName is the service account of the gang's pods.
	//
	// +optional
	ServiceAccountName string `json:"serviceAccountName,omitempty"`
	// Tolerations lists the tolerations of the gang's pods.
	//
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// Nodes lists the names of the nodes that need the images.
	Nodes []string `json:"nodes"`
}

// ImagePullStatus reports the progress of an ImagePull.
type ImagePullStatus struct {
	// Nodes is the number of nodes that need images.
	//
	// +optional
	Nodes int32 `json:"nodes"`
	// Pulled is the number of nodes that have all the images that they need.
	//
	// +optional
	Pulled int32 `json:"pulled"`
	// Pulling is the number of running pulls, including pulls on nodes that the gang no longer needs.
	//
	// +optional
	Pulling int32 `json:"pulling"`
	// Problem describes the first pull that failed or was skipped.
	//
	// +optional
	Problem string `json:"problem,omitempty"`
	// Pulls has an entry for each group and node for which a pull was considered.
	//
	// +optional
	Pulls []NodePull `json:"pulls,omitempty"`
}

// NodePull is the state of one group of images on one node.
type NodePull struct {
	// Group is the name of the group of images.
	Group string `json:"group"`
	// Node is the name of the node.
	Node string `json:"node"`
	// State is Pulling, Pulled, Skipped or Failed.
	State PullState `json:"state"`
	// Message is the reason why the pull failed or was skipped.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// Attempts is the number of attempts to create a pod for the pull.
	//
	// +optional
	Attempts int32 `json:"attempts,omitempty"`
	// RetryAt is the earliest time of the next attempt, if the pull failed or was skipped.
	//
	// +optional
	RetryAt *metav1.Time `json:"retryAt,omitempty"`
}

// PullState is the state of a NodePull.
type PullState string

// The states of a NodePull.
const (
	PullRunning PullState = "Pulling"
	PullDone    PullState = "Pulled"
	PullSkipped PullState = "Skipped"
	PullFailed  PullState = "Failed"
)

// ImagePullList is a list of ImagePulls.
//
// +kubebuilder:object:root=true
type ImagePullList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	// Items is the list of ImagePulls.
	Items []ImagePull `json:"items"`
}
