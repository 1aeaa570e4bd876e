package core

import (
	"cmp"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// member is a pod of a gang.
type member struct {
	Member
	// arrival numbers the members of a gang in the order in which the scheduler saw them.
	arrival int
	// key caches the result of the want method.
	key   string
	state memberState
	node  string // the node that the member is bound to
	// terminating members are never released.
	terminating bool
	// evicted is true if the member terminates because of an eviction. stuck is true if it has outlasted a preemption's timeout.
	evicted, stuck bool
	// stray is true if the member has lost its placement but is still in kube-scheduler, and is not expected to return
	// soon.
	stray bool
	// since is the time at which the member was seen to be bound.
	since   time.Time
	epoch   Epoch
	retries int
	// vainSearches counts the searches for victims that failed when the gang tried to grow by only this member.
	vainSearches int
	// sentTo is the node that the member was last released to, or has chosen since.
	sentTo string
	// roams is true if the member's cycle may choose any node. hasChosen is true once it has chosen one.
	roams, hasChosen bool
	// evicting is true while an eviction is in progress, and deleting is true if that eviction ignores budgets.
	// evictionError is the reason why the eviction has not succeeded.
	evicting, deleting bool
	evictionError      string
	// notice is the notice that this Machine has given or adopted.
	notice Notice
}

// isOut reports whether a member is released to kube-scheduler and not bound yet.
func (mem *member) isOut() bool { return mem.state > held && mem.state < bound }

// runs reports whether a member is bound and not terminating.
func (mem *member) runs() bool { return mem.state == bound && !mem.terminating }

// isPresent reports whether a member can be placed or is running: it is neither terminating nor stuck in kube-scheduler
// without a placement.
func (mem *member) isPresent() bool { return !mem.terminating && !mem.stray }

type memberState int

const (
	held     memberState = iota // held outside kube-scheduler's queue
	released                    // handed to kube-scheduler
	reserved                    // has a node, and waits to bind volumes or claims
	latched                     // waits for the rest of the gang before it is bound
	bound
	numStates
)

// want returns the key of the member's role and shape: see wantKey. The key is computed lazily, because most members
// that are already running at startup never need a key.
func (mem *member) want() string {
	if mem.key == "" {
		mem.key = wantKey(mem.Role, &mem.Shape)
	}
	return mem.key
}

// task returns the role that the user gave the member. The pods of a training job can all have the same role in their
// gang.
func (mem *member) task() string { return cmp.Or(mem.ReplicaType, mem.Role) }

// wantKey returns the key that is shared by all existing and expected members with the same role and shape.
func wantKey(role string, s *gang.Shape) string { return role + "\x00" + s.Signature() }

// roster holds a gang's members, ordered and counted.
type roster struct {
	members map[gang.PodID]*member
	order   []*member // oldest first
	// all counts the members by state. present counts only the members for which isPresent is true.
	all, present [numStates]int
	// waiting counts, by role, the unbound members for which isPresent is true.
	waiting map[string]int
	// running counts the bound members by role.
	running map[string]int
	// withGPUs counts the members that request GPUs, and repelling the members with required anti-affinity.
	withGPUs, repelling int
	arrivals            int
	// newVolumes holds the values for Shape.Volumes that arrived while members were starting.
	newVolumes map[gang.PodID][][]gang.Term
}

func newRoster() roster {
	return roster{members: map[gang.PodID]*member{}, waiting: map[string]int{}, running: map[string]int{}}
}

// join adds a member, and reports whether it is the youngest.
func (r *roster) join(mem *member) bool {
	r.arrivals++
	mem.arrival = r.arrivals
	i, _ := slices.BinarySearchFunc(r.order, mem, byAge)
	r.order = slices.Insert(r.order, i, mem)
	r.members[mem.ID] = mem
	r.count(mem, 1)
	return i == len(r.order)-1
}

// hasOtherTemplate reports whether the Deployment of a member has members of another pod template.
func (r *roster) hasOtherTemplate(mem *member) bool {
	return mem.Deployment != "" &&
		slices.ContainsFunc(r.order, func(o *member) bool { return o.Deployment == mem.Deployment && o.Template != mem.Template })
}

func (r *roster) leave(mem *member) {
	i, _ := slices.BinarySearchFunc(r.order, mem, byAge)
	r.order = slices.Delete(r.order, i, i+1)
	delete(r.members, mem.ID)
	r.count(mem, -1)
}

// set moves a member to a state.
func (r *roster) set(mem *member, s memberState) {
	r.count(mem, -1)
	mem.state = s
	r.count(mem, 1)
}

// change sets a member's role and shape.
func (r *roster) change(mem *member, role string, s gang.Shape) {
	r.count(mem, -1)
	mem.Role, mem.Shape, mem.key = role, s, ""
	r.count(mem, 1)
}

// setTerminating records that a member is being deleted.
func (r *roster) setTerminating(mem *member) {
	r.count(mem, -1)
	mem.terminating = true
	r.count(mem, 1)
}

// setStray records whether a member is stuck in kube-scheduler after losing its placement.
func (r *roster) setStray(mem *member, stray bool) {
	r.count(mem, -1)
	mem.stray = stray
	r.count(mem, 1)
}

func (r *roster) count(mem *member, by int) {
	r.all[mem.state] += by
	if mem.Shape.Request.HasGPUs() {
		r.withGPUs += by
	}
	if len(mem.Shape.Repels) > 0 {
		r.repelling += by
	}
	if mem.state == bound {
		add(r.running, mem.Role, by)
	}
	if !mem.isPresent() {
		return
	}
	r.present[mem.state] += by
	if mem.state != bound {
		add(r.waiting, mem.Role, by)
	}
}

func add(counts map[string]int, role string, by int) {
	if counts[role] += by; counts[role] == 0 {
		delete(counts, role)
	}
}

// runs reports whether at least one member is bound and not terminating.
func (r *roster) runs() bool { return r.present[bound] > 0 }

// inFlight reports whether any member is released to kube-scheduler and not bound yet. It ignores terminating members,
// which need not return, and members that are stuck without a placement (strays).
func (r *roster) inFlight() bool {
	return r.present[released]+r.present[reserved]+r.present[latched] > 0
}

// needsFilters reports whether any member has constraints that the planner does not model.
func (r *roster) needsFilters() bool {
	return slices.ContainsFunc(r.order, func(mem *member) bool { return mem.Shape.NeedsFullCycle })
}

func byAge(a, b *member) int {
	return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
}
