package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// NodeWindow takes nodes out of general use for a period: for maintenance, or as an advance reservation for some queues. The
// scheduler keeps the nodes busy until the window begins, and then evicts the preemptible jobs of all other queues.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=nodewindows,scope=Cluster,categories=muster
// +kubebuilder:printcolumn:name="State",type=string,JSONPath=`.status.state`
// +kubebuilder:printcolumn:name="Start",type=string,JSONPath=`.status.start`
// +kubebuilder:printcolumn:name="End",type=string,JSONPath=`.status.end`
// +kubebuilder:printcolumn:name="Nodes",type=integer,JSONPath=`.status.nodes`
// +kubebuilder:printcolumn:name="Workloads",type=integer,JSONPath=`.status.workloads`
// +kubebuilder:printcolumn:name="Conflict",type=string,JSONPath=`.status.conflicts[0]`
type NodeWindow struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec selects the nodes, the times and the queues.
	Spec NodeWindowSpec `json:"spec"`
	// Status describes the current or next occurrence of the window.
	//
	// +optional
	Status NodeWindowStatus `json:"status,omitzero"`
}

// NodeWindowSpec selects the nodes, the times and the queues of a NodeWindow.
//
// +kubebuilder:validation:XValidation:rule="has(self.nodes) != has(self.nodeSelector)",message="set either nodes or nodeSelector"
// +kubebuilder:validation:XValidation:rule="has(self.start) != has(self.schedule)",message="set either start or schedule"
// +kubebuilder:validation:XValidation:rule="!has(self.schedule) || has(self.duration)",message="a schedule needs a duration"
type NodeWindowSpec struct {
	// Nodes lists the names of the nodes.
	//
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=5000
	// +optional
	Nodes []string `json:"nodes,omitempty"`
	// NodeSelector selects the nodes by their labels. An empty selector selects all nodes.
	//
	// +optional
	NodeSelector *metav1.LabelSelector `json:"nodeSelector,omitempty"`
	// Start is the time at which a single window begins, such as 2030-01-31T08:00:00Z.
	//
	// +optional
	Start *metav1.Time `json:"start,omitempty"`
	// Schedule is a cron expression for the starts of a recurring window, such as "0 6 * * SAT".
	//
	// +kubebuilder:validation:MaxLength=256
	// +optional
	Schedule string `json:"schedule,omitempty"`
	// TimeZone is the time zone of the schedule, such as Europe/Paris. Defaults to UTC.
	//
	// +kubebuilder:validation:MaxLength=64
	// +optional
	TimeZone string `json:"timeZone,omitempty"`
	// Duration is the length of the window, such as 4h or 2d. Without it, the window lasts until it is deleted.
	//
	// +kubebuilder:validation:MaxLength=32
	// +optional
	Duration string `json:"duration,omitempty"`
	// Queues lists the queues that may use the nodes during the window, with their descendants. It is empty for maintenance.
	//
	// +kubebuilder:validation:MaxItems=64
	// +optional
	Queues []string `json:"queues,omitempty"`
	// LeadTime is how long before the start the nodes stop taking workloads whose runtime is unknown. Defaults to 24h, or to half
	// of the time since the previous occurrence if that is shorter.
	//
	// +kubebuilder:validation:MaxLength=32
	// +optional
	LeadTime string `json:"leadTime,omitempty"`
}

// NodeWindowStatus describes the current or next occurrence of a NodeWindow.
type NodeWindowStatus struct {
	// State is Upcoming, Active, Ended or Invalid. An invalid window has no effect.
	//
	// +optional
	State string `json:"state,omitempty"`
	// Start is the time at which the occurrence begins.
	//
	// +optional
	Start *metav1.Time `json:"start,omitempty"`
	// End is the time at which the occurrence ends. It is omitted if the window has no duration.
	//
	// +optional
	End *metav1.Time `json:"end,omitempty"`
	// Nodes is the number of selected nodes that exist.
	//
	// +optional
	Nodes int32 `json:"nodes"`
	// Workloads is the number of workloads on the nodes that belong to queues which the window does not list.
	//
	// +optional
	Workloads int32 `json:"workloads"`
	// Conflicts describes the first few problems that need an administrator: invalid settings, workloads that will stay on the
	// nodes, and overlapping windows.
	//
	// +optional
	Conflicts []string `json:"conflicts,omitempty"`
}

// NodeWindowList is a list of NodeWindows.
//
// +kubebuilder:object:root=true
type NodeWindowList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	// Items is the list of NodeWindows.
	Items []NodeWindow `json:"items"`
}
