package v1

import "time"

// WindowList lists the maintenance windows and advance reservations, sorted by their start.
type WindowList struct {
	// Items is the list of windows, without their workloads and the names of their nodes.
	Items []Window `json:"items"`
	// Booked lists the waiting gangs that have a start time.
	Booked []Booking `json:"booked,omitempty"`
}

// Window is the current or next occurrence of a NodeWindow.
type Window struct {
	// Name is the name of the NodeWindow.
	Name string `json:"name"`
	// State is Upcoming, Active, Ended or Invalid.
	State string `json:"state"`
	// Start is the time at which the occurrence begins.
	Start time.Time `json:"start,omitzero"`
	// End is the time at which the occurrence ends. It is omitted if the window lasts until it is deleted.
	End time.Time `json:"end,omitzero"`
	// Schedule is the cron expression of a recurring window, with its time zone.
	Schedule string `json:"schedule,omitempty"`
	// Queues lists the queues that may use the nodes. It is empty for maintenance.
	Queues []string `json:"queues,omitempty"`
	// Nodes is the number of nodes.
	Nodes int `json:"nodes"`
	// NodeNames lists the nodes.
	NodeNames []string `json:"nodeNames,omitempty"`
	// Occupied is the number of gangs of other queues on the nodes.
	Occupied int `json:"occupied"`
	// Staying is the number of those gangs that the window does not evict, and that do not end in time.
	Staying int `json:"staying"`
	// Workloads lists those gangs, if the caller may see them.
	Workloads []Occupant `json:"workloads,omitempty"`
	// PodsWithoutQueue lists the pods on the nodes of a reservation that are charged to no queue, if the caller may see them.
	// Each has the form NAMESPACE/NAME.
	PodsWithoutQueue []string `json:"podsWithoutQueue,omitempty"`
	// EmptyAt is the time by which those gangs will be gone. It is omitted if one of them stays for an unknown time.
	EmptyAt time.Time `json:"emptyAt,omitzero"`
	// Conflicts describes invalid settings, missing nodes and queues, and overlapping windows.
	Conflicts []string `json:"conflicts,omitempty"`
}

// Occupant is a gang on the nodes of a window.
type Occupant struct {
	// Namespace is the namespace of the gang.
	Namespace string `json:"namespace"`
	// Kind is the kind of the object that represents the gang.
	Kind string `json:"kind"`
	// Name is the name of that object.
	Name string `json:"name"`
	// Queue is the queue that the gang is charged to.
	Queue string `json:"queue"`
	// Pods lists the gang's pods on the nodes.
	Pods []string `json:"pods,omitempty"`
	// Fate is Ends, Shrinks, Evicted or Stays.
	Fate string `json:"fate"`
	// DueAt is the time by which the gang must end, so that the window does not affect it.
	DueAt time.Time `json:"dueAt"`
	// EvictedAt is the time of the eviction, for the fates Shrinks and Evicted.
	EvictedAt time.Time `json:"evictedAt,omitzero"`
	// GoneAt is the time by which the gang will be gone, if that is known.
	GoneAt time.Time `json:"goneAt,omitzero"`
	// EarlierWindow names another window that evicts the gang first. EvictedAt and GoneAt then follow that window.
	EarlierWindow string `json:"earlierWindow,omitempty"`
}

// The fates of an Occupant.
const (
	// FateEnds means that the gang is expected to end in time.
	FateEnds = "Ends"
	// FateShrinks means that the gang continues without its pods on the nodes.
	FateShrinks = "Shrinks"
	FateEvicted = "Evicted"
	FateStays   = "Stays"
)

// Booking is a waiting gang that has a start time.
type Booking struct {
	// Namespace is the namespace of the gang. It is omitted, like Kind and Name, if the caller may not see the gang.
	Namespace string `json:"namespace,omitempty"`
	// Kind is the kind of the object that represents the gang.
	Kind string `json:"kind,omitempty"`
	// Name is the name of that object.
	Name string `json:"name,omitempty"`
	// Queue is the queue that the gang is charged to.
	Queue string `json:"queue"`
	// Nodes is the number of booked nodes.
	Nodes int `json:"nodes"`
	// Start is the booked time.
	Start time.Time `json:"start"`
	// Promised is true if the gang starts by that time at the latest.
	Promised bool `json:"promised,omitempty"`
	// End is the expected end. It is omitted if the runtime is unknown.
	End time.Time `json:"end,omitzero"`
}
