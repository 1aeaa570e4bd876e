package source

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/flavors"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

const podGroupKind = "PodGroup"

// groupAPI describes a PodGroup API that a CRD provides.
type groupAPI struct {
	kind     string // the kind in gang IDs
	resource schema.GroupVersionResource
	// fields lists the PodGroup spec fields that the declare function reads.
	fields []string
	// declare fills in a declaration from a PodGroup's spec.
	declare func(*unstructured.Unstructured, *declaration) error
}

func (a groupAPI) custom() customAPI {
	return customAPI{
		resource: a.resource,
		set:      func(c *collector, u *unstructured.Unstructured) { c.setGroup(a.declaration(u)) },
		gone: func(c *collector, u *unstructured.Unstructured) {
			c.removeGroup(gang.NewID(a.kind, u.GetNamespace(), u.GetName()))
		},
		none: func(c *collector) { c.removeGroups(a.kind) },
	}
}

func (a groupAPI) declaration(u *unstructured.Unstructured) declaration {
	d := declaration{gang: groupOf(a.kind, a.resource.GroupVersion(), u), version: u.GetResourceVersion()}
	d.notes = slices.Concat(settingsIgnored(u.GetAnnotations()), ignoredFields(u, a.fields), ignoredAnnotations(u.GetAnnotations()))
	if d.broken = readAnnotations(u.GetAnnotations(), &d.gang); d.broken == nil {
		d.broken = a.declare(u, &d)
	}
	return d
}

// declaration is the specification of a gang, from a PodGroup of any API or from the gang's members.
type declaration struct {
	gang gang.Gang
	// near is the gang's topology constraint in terms of HyperNode tiers, or nil.
	near *volcano.NetworkTopologySpec
	// subGroups lists the policies that divide members into sub-groups.
	subGroups []subGroups
	// priorityClass is the gang's PriorityClass. If it is empty, the members' priority applies.
	priorityClass string
	// notes describes the settings that have no effect.
	notes []string
	// version is the resource version of the PodGroup, if there is one.
	version string
	// inherited is true if the gang's minimum number of pods comes from an annotation on the controller of the pods.
	inherited bool
	// controller is the PodGroup's owner, which may be waiting for a scheduler to set the PodGroup's phase. taken is
	// true if a scheduler has set a phase. Both fields are set only for Volcano PodGroups.
	controller *metav1.OwnerReference
	taken      bool
	// broken is the reason why the declaration is invalid. The gang's ID, owner and creation time are still set.
	broken error
}

// group combines a gang's declaration, such as a PodGroup, with the pods of this scheduler that refer to the gang. The
// declaration and the pods can be created in either order. Pods wait until their PodGroup exists. A PodGroup without
// pods of this scheduler is assumed to belong to another scheduler and is ignored, unless this scheduler is configured
// to handle empty groups.
type group struct {
	declared *declaration
	// members holds the members that have not ended. roles holds every role in which a member was seen.
	members map[types.UID]*pod
	roles   map[string]bool
	// queue is the name of the queue that the gang is charged to, and is valid once hasQueue is true. It differs from
	// the queue in the declaration if the declaration changed while pods of the gang were bound.
	queue    string
	hasQueue bool
	// deferredQueue is the queue that the declaration names, while the running gang is still charged to its previous
	// queue. Otherwise it is empty.
	deferredQueue string
	// ended holds the members that have ended and still exist.
	ended map[types.UID]ended
	// done counts, by role, the pods that succeeded before package core received its first event about a member of the
	// gang. Package core counts later successes itself.
	done map[string]int
	// flavors and elasticFlavors are the lists of the first member. They apply if a controller's PodGroup has none, because
	// some operators, such as KubeRay, copy no annotations to their PodGroups.
	flavors, elasticFlavors []string
	// emitted is the last event about the gang, or nil.
	emitted core.Event
	// The vacancy field is used after all pods of the gang are gone. The empty field is used before the first pod has
	// arrived.
	vacancy vacancy
	empty   emptiness
}

// groupEvent returns the event that creates or updates a group's gang, or that reports the gang as invalid. A role that
// appears on pods but not in the declaration has no minimum number of pods.
func (c *collector) groupEvent(g *group) core.Event {
	d, tiers := g.declared, c.tiers
	if d.broken != nil {
		return core.GangRefused{
			ID: d.gang.ID, Owner: d.gang.Owner, Created: d.gang.Created,
			Verdict: gang.Verdict{Code: gang.Refused, Detail: d.broken.Error()},
		}
	}
	e := d.gang
	e.Queue, e.TimeLimit = g.queue, cmp.Or(c.timeLimitOfJobs(e.ID, g), e.TimeLimit)
	if len(e.Flavors)+len(e.ElasticFlavors) == 0 && d.controller != nil {
		e.Flavors, e.ElasticFlavors = g.flavors, g.elasticFlavors
	}
	if d.near != nil && len(e.Topology.Levels) == 0 {
		e.Topology = nearByTiers(d.near, tiers)
	}
	if priority, known := c.priorities[d.priorityClass]; known {
		e.Priority = &priority
	}
	e.Roles = slices.Clone(e.Roles)
	for i := range d.subGroups {
		e.Roles = append(e.Roles, d.subGroups[i].roles(g.roles, tiers)...)
	}
	for name := range g.roles {
		if _, named := e.Role(name); !named {
			e.Roles = append(e.Roles, gang.Role{Name: name, Max: -1})
		}
	}
	slices.SortFunc(e.Roles, func(a, b gang.Role) int { return cmp.Compare(a.Name, b.Name) })
	e.MinResources, e.Gates = c.devices.canonicalVector(e.MinResources), c.gatesOf(e.ID)
	c.capMinimum(&e, len(g.members))
	if !e.Refills { // If Refills is set, capMinimum has already accounted for the succeeded pods.
		g.leaveOutDone(&e)
	}
	return core.GangSet{Gang: e}
}

func (c *collector) group(id gang.ID) *group {
	g := c.groups[id]
	if g == nil {
		g = &group{members: map[types.UID]*pod{}, roles: map[string]bool{}, ended: map[types.UID]ended{}}
		c.groups[id] = g
	}
	return g
}

func (c *collector) joinGroup(p *pod, of membership) {
	id := gang.NewID(of.kind, p.obj.Namespace, of.name)
	p.gang, p.role = id, of.role
	g := c.group(id)
	if g.declared != nil {
		p.role = g.declared.roleOf(p.obj, of.role)
	}
	changed := len(g.members) == 0 || !g.roles[p.role]
	if len(g.members) == 0 {
		g.countDone()
		g.hasQueue = false
		g.flavors, _ = flavors.Listed(p.obj.Annotations, v1alpha1.FlavorsAnnotation) // An invalid list has no effect.
		g.elasticFlavors, _ = flavors.Listed(p.obj.Annotations, v1alpha1.ElasticFlavorsAnnotation)
	}
	if kept := keptQueue(p.obj); kept != "" && p.isBound() {
		changed = true
		c.setGroupQueue(g, kept)
	}
	g.members[p.obj.UID] = p
	c.joinJob(p)
	g.vacancy.join(p.obj)
	g.roles[p.role] = true
	switch {
	case of.kind == kindPod:
		g.mergeDeclaration(singleDeclaration(p.obj))
	case declaredByMembers(of.kind):
		g.mergeDeclaration(memberDeclaration(p.obj))
	}
	if changed || declaredByMembers(of.kind) || c.jobsOf[id] != nil { // in all other cases, an additional pod does not change the gang's event
		c.declareGroup(id, g)
	}
}

// redeclare applies an edit of the settings on a waiting pod to its gang.
func (c *collector) redeclare(p *pod, before *v1.Pod) {
	g, d := c.groups[p.gang], memberDeclaration(p.obj)
	if g != nil && d.gang.ID == p.gang && !reflect.DeepEqual(d, memberDeclaration(before)) {
		g.mergeDeclaration(d)
		c.declareGroup(p.gang, g)
	}
}

// updateRuntime applies an edit of the runtime on a bound pod to a gang that its members declare.
func (c *collector) updateRuntime(p *pod, before *v1.Pod) {
	g, d := c.groups[p.gang], memberDeclaration(p.obj)
	if g != nil && g.declared != nil && d.gang.ID == p.gang && d.broken == nil && d.gang.Runtime != memberDeclaration(before).gang.Runtime {
		g.declared.gang.Runtime = d.gang.Runtime
		c.declareGroup(p.gang, g)
	}
}

// leaveGroup removes a member that has ended. A gang that is defined only by its pods ends when its last pod ends, so
// later pods must again start together.
func (c *collector) leaveGroup(p *pod, g *group) {
	id := p.gang
	delete(g.members, p.obj.UID)
	c.leaveJob(p)
	c.checkVacancy(id, g)
	if len(g.members) == 0 && declaredByMembers(kindOf(id)) {
		clear(g.roles)
		c.undeclareGroup(id, g)
	} else if g.declared != nil && (c.jobsOf[id] != nil || g.queue != g.declared.gang.Queue) {
		c.declareGroup(id, g)
	}
	c.dropGroupIfUnused(id, g)
}

func (c *collector) dropGroupIfUnused(id gang.ID, g *group) {
	if len(g.members) == 0 && len(g.ended) == 0 && g.declared == nil {
		delete(c.groups, id)
	}
}

// countEnded records an ended pod of a group. A pod that is being deleted no longer counts, because its work may be
// repeated.
func (c *collector) countEnded(p *v1.Pod) {
	of := classify(p)
	switch {
	case !of.inGroup() || !c.ours(p):
	case p.DeletionTimestamp != nil:
		c.forgetEnded(p)
	default:
		c.group(gang.NewID(of.kind, p.Namespace, of.name)).ended[p.UID] = ended{p.Status.Phase, of.role}
	}
}

// forgetEnded removes a deleted pod from the count.
func (c *collector) forgetEnded(p *v1.Pod) {
	id, _, _ := GangOf(p)
	if g := c.groups[id]; g != nil {
		delete(g.ended, p.UID)
		c.dropGroupIfUnused(id, g)
	}
}

// ended counts the members of a group that have ended.
func (c *collector) ended(id gang.ID) (succeeded, failed int) {
	g := c.groups[id]
	if g == nil {
		return 0, 0
	}
	succeeded = total(g.succeeded())
	return succeeded, len(g.ended) - succeeded
}

// setGroup handles the declaration of a new or changed PodGroup.
func (c *collector) setGroup(d declaration) {
	g := c.group(d.gang.ID)
	divided := len(d.subGroups) > 0 || g.declared != nil && len(g.declared.subGroups) > 0
	g.declared = &d
	if divided {
		c.regroup(g)
	}
	c.declareGroup(d.gang.ID, g)
}

// removeGroup handles a deleted PodGroup. The pods of the group wait until the PodGroup is created again.
func (c *collector) removeGroup(id gang.ID) {
	if g := c.groups[id]; g != nil {
		c.undeclareGroup(id, g)
		c.dropGroupIfUnused(id, g)
	}
}

// removeGroups removes all groups of a PodGroup API that is no longer served.
func (c *collector) removeGroups(kind string) {
	for _, id := range ordered.Keys(c.groups) {
		if kindOf(id) == kind {
			c.removeGroup(id)
		}
	}
}

// declareGroup emits an event with the gang's specification, or with the reason why the gang is invalid, if that event
// differs from the previous event.
func (c *collector) declareGroup(id gang.ID, g *group) {
	if !c.emitting || g.declared == nil {
		return
	}
	if len(g.roles) == 0 && !g.empty.named && !c.takesEmpty(id) {
		c.checkEmptyGroup(id, g)
		return
	}
	c.followQueue(g)
	if e := c.groupEvent(g); !reflect.DeepEqual(g.emitted, e) {
		g.emitted = e
		c.emit(e)
	}
	d := g.declared
	notes := slices.Concat(d.notes, unknownTiers(d, c.tiers))
	if _, known := c.priorities[d.priorityClass]; !known && d.priorityClass != "" {
		notes = append(notes, fmt.Sprintf(
			"spec.priorityClassName: PriorityClass %.64q does not exist, so the priority of the pods applies", d.priorityClass))
	}
	c.notice(d.gang.Owner, d.version, notes)
}

// takesEmpty reports whether this scheduler handles a PodGroup before any pod refers to it. Only the owners of Volcano
// PodGroups wait for a status before they create pods.
func (c *collector) takesEmpty(id gang.ID) bool { return c.emptyGroups && kindOf(id) == kindPodGroup }

func (c *collector) undeclareGroup(id gang.ID, g *group) {
	if g.emitted != nil {
		c.emit(core.GangGone{ID: id})
	}
	g.declared, g.emitted, g.empty = nil, nil, emptiness{}
}

func kindOf(id gang.ID) string {
	kind, _, _ := strings.Cut(string(id), "/")
	return kind
}

// groupOf returns a gang with the fields that are common to the PodGroups of all APIs.
func groupOf(kind string, version schema.GroupVersion, pg metav1.Object) gang.Gang {
	return gang.Gang{
		ID: gang.NewID(kind, pg.GetNamespace(), pg.GetName()),
		Owner: gang.Object{
			APIVersion: version.String(), Kind: podGroupKind,
			Namespace: pg.GetNamespace(), Name: pg.GetName(), UID: string(pg.GetUID()),
		},
		Queue:   queueNamed(pg),
		Created: pg.GetCreationTimestamp().Time,
	}
}

// setMinimum sets a gang's minimum number of pods and minimum resources, which both Volcano and coscheduling PodGroups
// specify. A group with a minimum of zero pods starts as soon as its first pod can start.
func setMinimum(d *declaration, members int32, resources v1.ResourceList) error {
	if members < 0 {
		return fmt.Errorf("spec.minMember=%d is negative; set it to the number of pods that start together", members)
	}
	for _, name := range ordered.Keys(resources) {
		if q := resources[name]; q.Sign() < 0 {
			return fmt.Errorf("spec.minResources[%s]=%s is negative; set it to the group's total request, or leave it out", name, q.String())
		}
	}
	requests, notes := requestsIn(resources)
	d.gang.MinMember, d.gang.MinResources = max(int(members), 1), vector(requests)
	d.notes = append(d.notes, notes...)
	return nil
}

// requestsIn returns the node resources in minResources, and a note for each invalid name. Volcano's job controller
// also writes ResourceQuota-style names into minResources. Of those names, requests.X counts as X unless X is also set,
// and limits and object counts are dropped.
func requestsIn(resources v1.ResourceList) (requests v1.ResourceList, notes []string) {
	requests = v1.ResourceList{}
	for _, key := range ordered.Keys(resources) {
		name := v1.ResourceName(strings.TrimPrefix(string(key), v1.DefaultResourceRequestsPrefix))
		switch _, set := resources[name]; {
		case strings.HasPrefix(string(key), "count/"), strings.HasPrefix(string(key), "limits."):
		case !isStandard(name) && !counted(name):
			notes = append(notes, fmt.Sprintf("spec.minResources[%.64s] is ignored: use a resource name such as cpu, memory or nvidia.com/gpu", key))
		case key == name || !set:
			requests[name] = resources[key]
		}
	}
	return requests, notes
}

// unreadable returns the error for a PodGroup whose spec cannot be decoded.
func unreadable(err error) error {
	return fmt.Errorf("the PodGroup can't be read: %w", err)
}

// setPriority records a PriorityClass, whose value is immutable, and updates the PodGroups that already refer to it.
func (c *collector) setPriority(class string, value int64) {
	c.priorities[class] = value
	for _, id := range ordered.Keys(c.groups) {
		if g := c.groups[id]; g.declared != nil && g.declared.priorityClass == class {
			c.declareGroup(id, g)
		}
	}
}
