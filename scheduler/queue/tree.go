package queue

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
)

// Tree holds all queues, with their usage and their waiting gangs. It is not safe for concurrent use.
type Tree struct {
	root  *node
	nodes map[string]*node
	list  []*node // sorted by name
	// nominal is the capacity of all nodes that queues share. unusable is the part that no gang can use, and total is
	// the rest.
	nominal, unusable, total resource.Vector
	// inMaintenance is the part of unusable that returns when the maintenance windows end.
	inMaintenance []ledger.Reserved
	// reserved is the part of total that is free for some queues only.
	reserved []ledger.Reserved
	// lost holds the usage of each queue on deleted nodes, and allLost is the sum.
	lost    map[string]resource.Vector
	allLost resource.Vector
	// totals changes whenever total is recomputed.
	totals uint64
	// accounts holds the charge of each gang.
	accounts map[gang.ID]account
	// pending holds the resources that gangs wait for, and pendingIn holds their sum by queue.
	pending   map[gang.ID]account
	pendingIn map[string]resource.Vector
	// namedDevices are the devices that some queue lists in Deserved or Guarantee.
	namedDevices map[string]bool
	// dividedAt is the version for which the fair shares were computed.
	dividedAt uint64
	// victims returns the usage of the pods that the preemptions wait for. It may be nil.
	victims func() []Loss
	// supposing counts the calls of suppose that have not been restored.
	supposing int
	// promises marks the accounts that hold capacity promised by a preemption, rather than actual usage.
	promises map[gang.ID]bool
	// waits holds the queue of each waiting gang, and requests holds the resources that the gang needs to start.
	waits    map[gang.ID]*node
	requests map[gang.ID]resource.Vector
	// version changes with anything that can affect the queue order or a quota decision.
	version uint64
	// supposed is the part of version that SupposeWithdrawn has caused.
	supposed uint64
	policy   Policy
	// arrivals changes when a gang starts or stops waiting.
	arrivals uint64
	// parts is a version counter that changes with the limits and the usage of expected and non-preemptible capacity.
	parts uint64
	// homes holds the default queue of each namespace.
	homes map[string]string
	// built counts the rebuilds of the tree.
	built uint64
	// binds is true if each namespace is restricted to its own queues: see Bind.
	binds bool
	// update refreshes the charges of gangs: see KeepCharged.
	update func()

	// hasCaps is true if a queue has MaxRunning or MaxPerUser.
	hasCaps bool
	waiters Waiters
	// holders caches holdersUnder for the versions in holdersIn.
	holders   map[*node][]gang.ID
	holdersIn [2]uint64
	// now is the time of the last Advance. The queues are ordered by their past usage every scoreInterval, which is zero if no
	// queue has a half-life. metered counts the changes of their usage.
	now, scoredAt time.Time
	scoreInterval time.Duration
	metered       uint64
	// spent holds the GPU hours of this month, by queue.
	spent map[string]float64
}

type account struct {
	queue  string
	charge Demand
}

// node is a queue in the tree. An undeclared queue (one without a Queue object) exists as long as it has waiting gangs
// or usage. An undeclared queue is a child of the root and has the lowest weight.
type node struct {
	Spec
	declared bool
	problem  string
	parent   *node
	children []*node // sorted by name
	waiting  *FIFO
	// admissible holds the waiting gangs, except the gangs that MarkInadmissible has excluded.
	admissible *FIFO
	// list is a version counter that changes when a gang of the queue starts waiting, stops waiting or changes.
	list    uint64
	refused *refusedQueue
	// tree is set only at the root.
	tree *Tree

	tally
	// version changes with the queue's limits and usage.
	version uint64
	// idle is the queue's tally when no queue uses any capacity.
	idle tally
	// entitled is the static share, by which the dominant share is measured.
	entitled resource.Vector
	division
	// share caches the dominant share, and is valid while fresh is true.
	share float64
	fresh bool

	users users
	// pendingStarts is the demand of the gangs that wait to start. It is kept only while some queue has a cap.
	pendingStarts resource.Vector
	// past is nil unless the queue has a half-life.
	past *past
	// spent is the number of GPU hours that the queue and its descendants have used in this month.
	spent float64
}

// tally is the usage of a queue and its descendants.
type tally struct {
	// used is the charge of the queue and its descendants, and own is the charge of the queue itself. A queue with
	// children has its own gangs only if they started before it had children.
	used Demand
	own  resource.Vector
	// committed is the part of the parent's capacity that other queues cannot use: the usage plus the unused
	// guarantees. promised is the sum of committed over the queue's children.
	committed, promised resource.Vector
}

// NewTree returns a tree that contains only the root and the default queue.
func NewTree() *Tree {
	t := &Tree{
		update: func() {}, nodes: map[string]*node{}, homes: map[string]string{},
		accounts: map[gang.ID]account{}, promises: map[gang.ID]bool{},
		pending: map[gang.ID]account{}, pendingIn: map[string]resource.Vector{},
		waits: map[gang.ID]*node{}, requests: map[gang.ID]resource.Vector{},
	}
	t.rebuild()
	return t
}

// Bind restricts each namespace to its own queues. A namespace with a default queue can then use another queue only if
// that queue lists the namespace, and an empty list admits no namespace.
func (t *Tree) Bind() { t.binds = true }

// KeepCharged registers the callback update, which the tree calls before each quota decision so that no decision uses
// stale data. The callback must call Charge and SetTotal.
func (t *Tree) KeepCharged(update func()) { t.update = update }

// Set creates or updates a queue.
func (t *Tree) Set(s Spec) {
	n := t.node(s.Name)
	n.Spec, n.declared = s, true
	t.rebuild()
}

// Unset removes the declaration of a queue. Existing charges stay with the queue.
func (t *Tree) Unset(name string) {
	if n := t.nodes[name]; n != nil {
		n.Spec, n.declared = undeclared(name), false
		t.rebuild()
	}
}

// SetTotal sets the capacity for all queues together, usable or not.
func (t *Tree) SetTotal(total resource.Vector) {
	if !t.nominal.Equal(total) {
		t.nominal = total
		t.resize()
		t.entitle(t.root)
	}
}

// SetUnusable sets the part of the total capacity that no gang can use. Static shares include this capacity, and fair
// shares exclude it.
func (t *Tree) SetUnusable(unusable resource.Vector) {
	if !t.unusable.Equal(unusable) {
		t.unusable = unusable
		t.resize()
	}
}

// SetLost records the usage of gangs on deleted nodes. It counts toward capabilities, but takes nothing from the remaining nodes,
// and does not make a queue a borrower.
func (t *Tree) SetLost(used map[gang.ID]resource.Vector) {
	if t.lost = nil; len(used) > 0 {
		t.lost = map[string]resource.Vector{}
	}
	var all resource.Vector
	for id, amount := range used {
		name := t.accounts[id].queue
		t.lost[name] = t.lost[name].Add(amount)
		all = all.Add(amount)
	}
	if !t.allLost.Equal(all) {
		t.allLost = all
		t.resize()
	}
}

// SupposeUnusable is like SetUnusable, but the change is temporary, for a query. restore undoes the change completely.
func (t *Tree) SupposeUnusable(unusable resource.Vector) (restore func()) {
	total := t.total
	t.total, t.dividedAt = t.nominal.Sub(unusable), 0
	return func() { t.total, t.dividedAt = total, 0 }
}

func (t *Tree) resize() {
	t.total = t.nominal.Sub(t.unusable)
	t.totals++
	t.version++
	t.root.version++
	t.parts++
}

// SetHome sets the default queue of a namespace, and allows the namespace to use that queue. An empty queue name
// removes the default.
func (t *Tree) SetHome(namespace, queue string) {
	t.version++
	if queue == "" {
		delete(t.homes, namespace)
		return
	}
	t.homes[namespace] = queue
}

// Add puts a gang into its queue, or moves it there.
func (t *Tree) Add(e Entry) {
	n := t.ensureQueue(e.Queue)
	if old := t.waits[e.Gang]; old != nil && old != n {
		t.Remove(e.Gang)
	}
	if old, waits := n.waiting.known[e.Gang]; waits && old.User != e.User {
		n.listOfUser(old, false)
	}
	n.listOfUser(e, true)
	e.Turn = n.turnOf(e)
	t.waits[e.Gang] = n
	t.arrivals++
	n.list++
	n.waiting.Add(e)
	n.admissible.Add(e)
	n.noteChanged(e)
}

// SetRequest sets the resources that a waiting gang needs to start. These resources determine whether the gang's queue
// would have to borrow.
func (t *Tree) SetRequest(id gang.ID, more resource.Vector) {
	t.arrivals++
	t.requests[id] = more
}

// Request returns the resources that SetRequest recorded for a gang.
func (t *Tree) Request(id gang.ID) resource.Vector { return t.requests[id] }

// Remove removes a gang from its queue. It does nothing if the gang is not waiting.
func (t *Tree) Remove(id gang.ID) {
	if n := t.waits[id]; n != nil {
		t.arrivals++
		n.list++
		e := n.waiting.known[id]
		n.waiting.Remove(id)
		n.admissible.Remove(id)
		n.listOfUser(e, false)
		n.noteGone(id)
		delete(t.waits, id)
		delete(t.requests, id)
		t.drop(n)
	}
}

// Position returns the position of a gang in its queue, starting at 1, or 0 if the gang is not waiting. See Ahead.
func (t *Tree) Position(id gang.ID) int {
	if n := t.waits[id]; n != nil {
		return t.Ahead(n.waiting.known[id]) + 1
	}
	return 0
}

// Head returns the first entry of the queue in which a gang waits, apart from inadmissible gangs.
func (t *Tree) Head(id gang.ID) (Entry, bool) {
	if n := t.waits[id]; n != nil {
		return n.admissible.After(nil)
	}
	return Entry{}, false
}

// All yields all waiting gangs, queue by queue and in order within each queue.
func (t *Tree) All() iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		for _, n := range t.list {
			for e := range n.waiting.All() {
				if !yield(e) {
					return
				}
			}
		}
	}
}

// Version returns a number that changes whenever the queues, their usage or the total capacity change.
func (t *Tree) Version() uint64 {
	t.update()
	return t.version
}

// Changes is like Version, but ignores the changes that a query has made and undone.
func (t *Tree) Changes() uint64 { return t.Version() - t.supposed }

// LimitsVersion identifies the state on which Refusal.Never depends, apart from the demand and the specs of the queues.
type LimitsVersion struct {
	total uint64
	// promised is true while a preemption has promised capacity: see guaranteeMayFallIdle.
	promised bool
}

// LimitsVersion returns the current LimitsVersion.
func (t *Tree) LimitsVersion() LimitsVersion {
	t.update()
	return LimitsVersion{t.totals, len(t.promises) > 0}
}

// HasWaiting reports whether any gang waits in a queue to start.
func (t *Tree) HasWaiting(queue string) bool {
	n := t.nodes[queue]
	return n != nil && n.waiting.Len() > 0
}

// Len returns the number of waiting gangs.
func (t *Tree) Len() int { return len(t.waits) }

// undeclared returns the Spec of an undeclared queue, with the defaults of Volcano's API.
func undeclared(name string) Spec { return Spec{Name: name, Weight: 1, Backfill: name != Root} }

// node returns the queue with the given name, and creates it if necessary. A new queue is not linked into the tree.
func (t *Tree) node(name string) *node {
	n := t.nodes[name]
	if n == nil {
		n = &node{Spec: undeclared(name), waiting: NewFIFO(), admissible: NewFIFO()}
		t.nodes[name] = n
	}
	return n
}

// ensureQueue returns the queue with the given name. It creates a missing queue below the root.
func (t *Tree) ensureQueue(name string) *node {
	n := t.nodes[name]
	if n == nil {
		n = t.node(name)
		n.parent = t.root
		t.list, t.root.children = with(t.list, n), with(t.root.children, n)
		t.version++
	}
	return n
}

// drop removes an undeclared queue that has no gangs, charges or children.
func (t *Tree) drop(n *node) {
	if !n.declared && n.Name != Default && n != t.root && n.waiting.Len() == 0 && n.used.All.IsZero() && len(n.children) == 0 {
		delete(t.nodes, n.Name)
		t.list, t.root.children = without(t.list, n), without(t.root.children, n)
		t.version++
	}
}

// with returns a copy of a sorted list with n added, and the function without returns a copy with n removed. These
// functions add and remove undeclared queues, which affect no other queue and so need no rebuild of the tree. A tenant
// that invents many queue names therefore cannot slow down other tenants. The original list stays unchanged for callers
// that iterate over it.
func with(list []*node, n *node) []*node {
	at, _ := find(list, n)
	return slices.Insert(slices.Clip(list), at, n)
}

func without(list []*node, n *node) []*node {
	at, found := find(list, n)
	if !found {
		return list
	}
	return slices.Concat(list[:at], list[at+1:])
}

func find(list []*node, n *node) (int, bool) {
	return slices.BinarySearchFunc(list, n.Name, func(a *node, name string) int { return strings.Compare(a.Name, name) })
}

// rebuild relinks all queues and recomputes the derived state. The cost is acceptable because queue specs rarely
// change.
func (t *Tree) rebuild() {
	t.version++
	t.parts++
	t.built++
	t.root = t.node(Root)
	t.root.tree = t
	t.node(Default)
	t.list = slices.SortedFunc(maps.Values(t.nodes), func(a, b *node) int { return strings.Compare(a.Name, b.Name) })
	for _, n := range t.list {
		n.parent, n.children, n.problem = nil, nil, ""
		n.tally = tally{}
		n.version++
	}
	t.link()
	t.check()
	t.namedDevices = t.findNamed(resource.IsDevice)
	divided := t.findNamed(resource.HasFlavor)
	for _, n := range t.list {
		n.divided = divided
	}
	t.promise(t.root)
	for _, a := range t.accounts {
		t.nodes[a.queue].add(a.charge)
	}
	t.entitle(t.root)
	t.countUsers()
	t.restartMeters()
	t.sumSpent(t.root)
}

// link sets the parent of each queue. A queue without a path to the root is placed directly below the root, and Problem
// reports the reason.
func (t *Tree) link() {
	for _, n := range t.list {
		if n != t.root {
			n.parent = t.root
			if p := t.nodes[n.Parent]; p != nil && p.declared && t.leadsUp(n) {
				n.parent = p
			}
			n.parent.children = append(n.parent.children, n)
		}
	}
}

// leadsUp reports whether the chain of a queue's parents has no cycle.
func (t *Tree) leadsUp(n *node) bool { return t.cycle(n) == nil }

// cycle returns the chain of a queue's parents up to the first repeated queue, or nil if there is no cycle.
func (t *Tree) cycle(n *node) []string {
	var path []string
	for at := n; at != nil && at != t.root; at = t.nodes[at.Parent] {
		again := slices.Contains(path, at.Name)
		if path = append(path, at.Name); again {
			return path
		}
	}
	return nil
}

// promise computes how much capacity each queue keeps from other queues because of guarantees alone.
func (t *Tree) promise(n *node) {
	for _, c := range n.children {
		t.promise(c)
		n.promised = n.promised.Add(c.committed)
	}
	n.committed = n.promised.Max(n.guarantee())
	n.idle = n.tally
}

// guarantee returns a queue's guarantee, or zero while the queue's spec is invalid. The root has no guarantee, because
// it has no siblings.
func (n *node) guarantee() resource.Vector {
	if n.problem != "" || n.parent == nil {
		return resource.Vector{}
	}
	return n.Guarantee
}

// path returns a queue's name, preceded by the names of its ancestors except the root.
func (n *node) path() string {
	if n.parent == nil || n.parent.parent == nil {
		return n.Name
	}
	return n.parent.path() + " > " + n.Name
}

// bySeniority orders queues by creation time, then by name.
func bySeniority(a, b *node) int {
	return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name))
}
