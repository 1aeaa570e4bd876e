package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Flavor names a set of nodes, such as the nodes with one GPU model or the spot nodes. Queues can have quotas for each
// flavor, and jobs can list the flavors that they accept.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=flavors,scope=Cluster,categories=muster
// +kubebuilder:printcolumn:name="Node labels",type=string,JSONPath=`.spec.nodeLabels`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type Flavor struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec selects the nodes of the flavor.
	//
	// +optional
	Spec FlavorSpec `json:"spec,omitzero"`
}

// FlavorSpec selects the nodes of a Flavor.
type FlavorSpec struct {
	// NodeLabels holds the labels that a node must have. A node that matches several flavors belongs to the flavor with the
	// most labels, and then to the first name in alphabetical order. A flavor without labels has all remaining nodes.
	//
	// +kubebuilder:validation:MaxProperties=16
	// +optional
	NodeLabels map[string]string `json:"nodeLabels,omitempty"`
}

// FlavorList is a list of Flavors.
//
// +kubebuilder:object:root=true
type FlavorList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	// Items is the list of Flavors.
	Items []Flavor `json:"items"`
}
