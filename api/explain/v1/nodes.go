package v1

// NodeList is the response to GET /v1/nodes, sorted by name.
type NodeList struct {
	// Items lists the nodes on this page.
	Items []Node `json:"items"`
	// Continue is the token for the next page. It is empty on the last page.
	Continue string `json:"continue,omitempty"`
}

// The states of nodes.
const (
	NodeReady    = "Ready"
	NodeNotReady = "NotReady"
	// NodeCordoned means that the node accepts no new pods.
	NodeCordoned = "Cordoned"
	// NodeQuarantined means that the node accepts no new pods, because jobs failed on it.
	NodeQuarantined = "Quarantined"
)

// Node describes the capacity of a node and the gangs that use it.
type Node struct {
	// Name is the node's name.
	Name string `json:"name"`
	// State is Ready, NotReady, Cordoned or Quarantined.
	State string `json:"state"`
	// Flavor is the flavor that pods on the node are charged to, if any.
	Flavor string `json:"flavor,omitempty"`
	// Window is the name of a maintenance window or a reservation that is active on the node.
	Window string `json:"window,omitempty"`
	// InMaintenance is true if an active window has no queues.
	InMaintenance bool `json:"inMaintenance,omitempty"`
	// Quarantine describes why the node is quarantined. It names no tenants.
	Quarantine string `json:"quarantine,omitempty"`
	// GPU is the node's GPU model, taken from a node label.
	GPU string `json:"gpu,omitempty"`
	// Allocatable is the capacity that the node provides for pods.
	Allocatable Amounts `json:"allocatable"`
	// Free is the unused part of Allocatable.
	Free Amounts `json:"free,omitempty"`
	// Holders lists the gangs on the node that are visible to the caller.
	Holders []Holder `json:"holders,omitempty"`
	// Others is the combined capacity of the gangs that are hidden from the caller.
	Others *Held `json:"others,omitempty"`
	// System is the capacity that is used by pods that belong to no gang.
	System Amounts `json:"system,omitempty"`
	// Zones lists the node's NUMA zones, if the node reports them.
	Zones []Zone `json:"zones,omitempty"`
}

// Held is the capacity that a set of pods holds, including pods that are not created yet.
type Held struct {
	// Pods is the number of pods.
	Pods int `json:"pods"`
	// Request is the total resource request of the pods.
	Request Amounts `json:"request"`
}

// Holder is a gang that holds capacity on a node. It is identified by the gang's owner object.
type Holder struct {
	// Namespace is the gang's namespace.
	Namespace string `json:"namespace"`
	// Kind is the kind of the gang's owner.
	Kind string `json:"kind"`
	// Name is the name of the gang's owner.
	Name string `json:"name"`
	Held
}

// Zone is a NUMA zone.
type Zone struct {
	// ID is the number of the NUMA node.
	ID int `json:"id"`
	// Allocatable is the capacity that the zone provides for pods.
	Allocatable Amounts `json:"allocatable"`
	// Free is the zone's unused capacity. It is unset if only the kubelet has that information.
	Free *Amounts `json:"free,omitempty"`
	// Ill is the number of unhealthy devices of each resource.
	Ill Amounts `json:"ill,omitempty"`
}
