// Package gang models workloads whose pods start together or not at all, such as a Spark driver with its executors, the
// workers of a training job, or a single pod. All types are plain values.
package gang

import (
	"strings"
	"time"

	"muster.sh/muster/internal/resource"
)

// ID identifies a gang for its lifetime, in the form "<kind>/<namespace>/<name>". It always includes the namespace, so
// that a tenant cannot affect another tenant's gang.
type ID string

// PodID is the UID of a pod.
type PodID string

// NewID builds the ID of a gang.
func NewID(kind, namespace, name string) ID {
	return ID(kind + "/" + namespace + "/" + name)
}

// Split returns the arguments that were passed to NewID. The name may contain slashes.
func (id ID) Split() (kind, namespace, name string) {
	kind, rest, _ := strings.Cut(string(id), "/")
	namespace, name, _ = strings.Cut(rest, "/")
	return kind, namespace, name
}

// Object refers to the Kubernetes object that represents a gang. That object receives the gang's events and owns the
// objects that are created for the gang.
type Object struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace"`
	Name       string `json:"name"`
	UID        string `json:"uid"`
}

// Gang describes a group of pods that start together. It holds the information that is available before any of the pods
// is placed.
type Gang struct {
	ID ID `json:"id"`
	// Owner is the driver pod of a Spark application, the PodGroup, or the Job or other object that the members belong
	// to.
	Owner Object `json:"owner"`
	// Queue is the name of the queue whose quota the gang uses.
	Queue string `json:"queue,omitempty"`
	// User identifies the submitter of a gang whose members name none, such as a hypothetical gang.
	User string `json:"user,omitempty"`
	// NeverPreempts stands for the preemptionPolicy Never in a gang without members, such as a hypothetical gang.
	NeverPreempts bool `json:"neverPreempts,omitempty"`
	// AddsTo is the running gang whose growth a hypothetical gang stands for.
	AddsTo ID `json:"addsTo,omitempty"`
	// Created is the creation time of the gang's owner. Gangs are served in the order of this time, so a restart of the
	// scheduler does not change their order.
	Created time.Time `json:"created"`
	// Roles lists the gang's roles in display order.
	Roles []Role `json:"roles"`
	// MinMember is the number of pods, of any role, that must start together. MinMember applies only if it exceeds the
	// sum of the Min values of all roles.
	MinMember int `json:"minMember,omitempty"`
	// MaxNeeded is the number of pods that the gang's owners still need to run at the same time, for example the last
	// few pods of a Job. The gang never requires more pods than this number. Nil means no limit.
	MaxNeeded *int `json:"maxNeeded,omitempty"`
	// Refills is true if the gang's owners replace pods that succeed, as a Job with more completions than parallelism
	// does. A replacement pod counts toward the gang's minimum number of pods once that pod runs.
	Refills bool `json:"refills,omitempty"`
	// Gates are the sorted names of the scheduling gates that block pods of the gang.
	Gates []string `json:"gates,omitempty"`
	// MinResources is the capacity that must be free across the cluster before the gang starts. The amount includes the
	// requests of the pods that must start together. MinResources is usually empty.
	MinResources resource.Vector `json:"minResources,omitzero"`
	// Priority is the priority of the whole gang, if the object that defines the gang sets a priority.
	Priority *int64 `json:"priority,omitempty"`
	// BelowMinimum configures what happens when the running gang has fewer pods than its required minimum. Unset fields
	// use the scheduler's defaults.
	BelowMinimum BelowMinimum `json:"belowMinimum,omitzero"`
	// Topology is the network topology constraint for all members together.
	Topology Topology `json:"topology,omitzero"`
	// Flavors lists the flavors that the gang accepts, in order of preference. An empty list accepts all nodes.
	// ElasticFlavors replaces that list for the members beyond the gang's minimum.
	Flavors        []string `json:"flavors,omitempty"`
	ElasticFlavors []string `json:"elasticFlavors,omitempty"`
	// Movable specifies which members may be moved so that other gangs can start.
	Movable Movable `json:"moves,omitempty"`
	// SinglePod is true if the gang is a standalone pod. The pod's own scheduling cycle chooses its node from the nodes
	// with free capacity.
	SinglePod bool `json:"alone,omitempty"`
	// OwnerIsPeer is true if the owner is a member that stands in for a gang without an object. It controls no other member.
	OwnerIsPeer bool `json:"ownerIsPeer,omitempty"`
	// RunsForever is true for a service: a gang that never finishes, because its pods are restarted whenever they end.
	RunsForever bool `json:"endless,omitempty"`
	// TimeLimit is the time after which the gang's controller ends it, or zero. Only windows use it, because it is often generous.
	TimeLimit time.Duration `json:"timeLimit,omitempty"`
	// IsVM is true for the pod of a LightVM.
	IsVM bool `json:"vm,omitempty"`
	// Runtime is the maximum run time that the owner declares, or zero if none is declared.
	Runtime time.Duration `json:"runtime,omitempty"`
	// Saved is the time of the last checkpoint that the owner reported, or zero if none was reported.
	Saved time.Time `json:"saved,omitzero"`
	// NonPreemptible is true if the gang requests that its required pods (the gang's minimum) are never preempted. The
	// gang's queue decides whether to grant the request.
	NonPreemptible bool `json:"nonPreemptible,omitempty"`
	// Application identifies repeated runs of the same workload within the namespace. It is empty if no other runs can
	// be identified.
	Application string `json:"application,omitempty"`
}

// Movable specifies which pods of a gang may be evicted when other nodes have capacity for those pods.
type Movable string

// The values of Movable.
const (
	// MovableElastic allows moving only the pods that a gang has in addition to its required minimum.
	MovableElastic Movable = ""
	// MovableWhole also allows moving the whole gang at once.
	MovableWhole Movable = "Whole"
	// MovableNone forbids moving any pod of the gang.
	MovableNone Movable = "Nothing"
)

// Role is a kind of member, such as driver, executor or worker.
type Role struct {
	Name string `json:"name"`
	// Min is the number of pods of this role that must start together. Additional pods are optional ("elastic").
	Min int `json:"min"`
	// MaxNeeded is an upper limit for Min: the number of pods of this role that still need to run at the same time. See
	// Gang.MaxNeeded.
	MaxNeeded *int `json:"maxNeeded,omitempty"`
	// Max is the maximum number of running members. A negative value means no limit.
	Max int `json:"max"`
	// Expected is true if the gang may start before the pods of this role exist. Until the pods are created, the
	// scheduler reserves the capacity that Shape describes for each pod.
	Expected bool `json:"expected,omitempty"`
	// Shape holds the resource requests and placement constraints of a pod of this role that does not exist yet.
	Shape Shape `json:"shape,omitzero"`
	// ScalesDown is true if a member that is deleted without having failed is not replaced. For example, Spark's
	// dynamic allocation deletes idle executors.
	ScalesDown bool `json:"shrinks,omitempty"`
	// Topology is the network topology constraint for the pods of this role. The constraint applies inside the topology
	// domain of the whole gang.
	Topology Topology `json:"topology,omitzero"`
}

// Role returns the role with the given name.
func (g *Gang) Role(name string) (Role, bool) {
	for _, r := range g.Roles {
		if r.Name == name {
			return r, true
		}
	}
	return Role{}, false
}

// Expects reports whether the gang needs capacity reserved for pods that do not exist yet.
func (g *Gang) Expects() bool {
	for _, r := range g.Roles {
		if r.Expected && r.Min > 0 {
			return true
		}
	}
	return false
}

// Min returns the number of pods that must start together.
func (g *Gang) Min() int {
	sum := 0
	for _, r := range g.Roles {
		sum += r.Min
	}
	return max(sum, g.MinMember)
}
