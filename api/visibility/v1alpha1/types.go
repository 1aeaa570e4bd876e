// Package v1alpha1 defines the objects of the visibility.muster.sh API group, which muster-scheduler serves as an
// aggregated API: gangs, queues, nodes, windows and what-ifs. The objects are not stored. Their status types are defined in
// api/explain/v1.
package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	explainv1 "muster.sh/muster/api/explain/v1"
	musterv1alpha1 "muster.sh/muster/api/v1alpha1"
)

// GroupVersion is the group and the version of the API.
var GroupVersion = schema.GroupVersion{Group: "visibility.muster.sh", Version: "v1alpha1"}

// APIService is the name of the APIService object that registers this API with the Kubernetes API server.
const APIService = "v1alpha1.visibility.muster.sh"

// Cause types that appear in the details of errors.
const (
	// Cure is the cause that suggests a fix. Every error from the scheduler has this cause, and errors from the API
	// server do not.
	Cure metav1.CauseType = "Cure"
	// Choice is the cause that lists one match of an ambiguous gang name, as kind/name.
	Choice metav1.CauseType = "Choice"
	// Code is the cause whose message is the code of the problem, if it has one.
	Code metav1.CauseType = "Code"
)

// Gang is a group of pods that start together. It is named after the object that represents it, such as the driver pod,
// the PodGroup or the Job.
type Gang struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// Status is the state of the gang.
	Status explainv1.Gang `json:"status"`
}

// GangList is a list of the gangs that are visible to the caller.
type GangList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitzero"`

	// Items is the list of Gangs.
	Items []Gang `json:"items"`
	// Others counts the gangs that are hidden from the caller, across all pages.
	Others explainv1.Others `json:"others,omitzero"`
}

// Queue describes the quota and usage of a queue.
type Queue struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// Status is the quota and usage of the queue.
	Status explainv1.Queue `json:"status"`
}

// QueueList is a list of the declared queues and the default queue, sorted by name.
type QueueList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitzero"`

	// Items is the list of Queues.
	Items []Queue `json:"items"`
	// Total is the capacity that all queues share.
	Total explainv1.Amounts `json:"total,omitempty"`
	// Unavailable is the part of Total that is unused on nodes that are cordoned or not ready.
	Unavailable explainv1.Amounts `json:"unavailable,omitempty"`
}

// Node describes the capacity of a node and the gangs that use it.
type Node struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// Status is the capacity and usage of the node.
	Status explainv1.Node `json:"status"`
}

// NodeList is a list of all nodes, sorted by name.
type NodeList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitzero"`

	// Items is the list of Nodes.
	Items []Node `json:"items"`
}

// WhatIf requests a prediction for a hypothetical gang. Creating a WhatIf returns the same object with the prediction
// in its status.
type WhatIf struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// Spec describes the hypothetical gang. Its namespace is taken from the request path.
	Spec explainv1.WhatIf `json:"spec"`
	// Status is the predicted outcome.
	Status *explainv1.Prediction `json:"status,omitempty"`
}

// Window describes a maintenance window or an advance reservation. Creating a Window stores nothing: it returns the status that a
// NodeWindow with its name and spec would have, and requires the permission to list pods in all namespaces.
type Window struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitzero"`

	// Spec describes a hypothetical window. Without a start and a schedule, it begins as soon as it evicts no job whose runtime is known.
	Spec *musterv1alpha1.NodeWindowSpec `json:"spec,omitempty"`
	// Status is the current or next occurrence of the window.
	Status explainv1.Window `json:"status,omitzero"`
}

// WindowList is a list of all windows, sorted by their start.
type WindowList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitzero"`

	// Items is the list of Windows.
	Items []Window `json:"items"`
	// Booked lists the waiting gangs that have a start time.
	Booked []explainv1.Booking `json:"booked,omitempty"`
}
