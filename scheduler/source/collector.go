package source

import (
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/lru"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/deviceclaims"
	"muster.sh/muster/internal/kube/flavors"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/queue"
)

// settings holds the collector's fixed configuration.
type settings struct {
	// schedulerNames lists the scheduler names of the pods that this scheduler places.
	schedulerNames []string
	// configMapTimeout is how long a driver's ConfigMap may take to appear.
	configMapTimeout time.Duration
	// minExecutorsFloor is the smallest number of executors that start together with the driver of a Spark application
	// that uses dynamic allocation.
	minExecutorsFloor int
	// addsTolerations is Config.ExtendedResourceToleration, or the result of detectTolerationPlugin.
	addsTolerations *bool
	// settle is how long to wait for another executor before the gang of a client-mode Spark application is considered
	// complete. settleMax limits the total wait.
	settle, settleMax time.Duration
	// emptyGroups is true if this scheduler handles Volcano PodGroups that no pod refers to yet.
	emptyGroups bool
	// bound is true if the scheduler enforces the binding of namespaces to queues.
	bound bool
	// identifiesUsers is true if admission checks the submitters of workloads.
	identifiesUsers bool
	// watchesDevices is true if the objects of dynamic resource allocation are watched.
	watchesDevices bool
	// classes and lending are true if workload classes and lent capacity are enabled.
	classes, lending bool
}

// collector turns object changes into events. It is not safe for concurrent use, does no I/O and reads no clock. The
// caller sets now before each call, and collects the output with take after each call.
type collector struct {
	settings
	now time.Time

	nodes map[string]*v1.Node
	// lenders holds the current ColocationStates by node, and unclassified holds the pods that BoundMembers returns next.
	lenders      map[string]*v1alpha1.ColocationState
	unclassified []*v1.Pod
	// unpublished holds the bound gang members whose queue is not published yet.
	unpublished map[types.UID]*pod
	// doubtful holds the pods whose published queue must be checked once.
	doubtful []*v1.Pod
	// allDoubtful is true after a change of the queues or the namespaces, which can move running gangs to another queue.
	allDoubtful bool
	// zones holds NUMA zone data, indexed by the rank of the source API and by node.
	zones [zoneAPIs]map[string]*zoned
	// These fields hold the HyperNodes by name, their parents, the existing tiers, and each node's domain in each tier.
	hyperNodes map[string]hyperNode
	parents    map[string]string
	tiers      []tier
	at         map[string]map[string]string
	pods       map[types.UID]*pod
	apps       map[gang.ID]*app
	// restarting holds the applications whose driver has ended and will be replaced.
	restarting map[gang.ID]*app
	clients    map[gang.ID]*client
	groups     map[gang.ID]*group
	// guarded holds the disruption budgets and their candidate pods, by namespace. budgetsSeen counts all budgets ever
	// seen, and matched counts how often a budget was matched against a pod.
	guarded     map[string]*guarded
	budgetsSeen uint64
	matched     int
	devices     devices
	volumes     volumes
	// jobs are all Jobs by UID, and jobsOf the Jobs of each gang.
	jobs   map[types.UID]*job
	jobsOf map[gang.ID]map[*job]bool
	// onNotice holds the pods that have a preemption notice. The value is true if their Job was cancelled.
	onNotice map[types.UID]bool
	// gates counts, for each gang, the members that have each scheduling gate.
	gates map[gang.ID]map[string]int
	// nodeGroups holds the node groups that each queue sets itself, without inherited node groups. nodeGroupsByPod maps
	// the UID of a gang member to the *nodeGroups that apply to that pod, and may be read without the source's lock.
	nodeGroups      map[string]*nodeGroups
	nodeGroupsByPod sync.Map
	// queues holds the spec of each Queue object, as last emitted. homes maps namespaces to their queues.
	queues map[string]queue.Spec
	homes  map[string]string
	// withBudget holds the queues that have a budget, and hours the GPU hours of all queues in this month.
	withBudget map[string]*budgeted
	hours      map[string]float64
	submitters *submitters
	// formerHomes holds the gangs that were running when their namespace got another queue.
	formerHomes map[gang.ID]*formerHome
	// flavors holds the Flavor objects, and counted holds the result of countFlavors.
	flavors flavors.Set
	counted map[string][]string
	windows windows
	// priorities maps PriorityClass names to their values.
	priorities map[string]int64
	// noticed holds the objects whose ignored settings have already been reported.
	noticed *lru.Cache
	early   []task
	// orphans holds executors whose owner has not been seen yet, by the owner's UID.
	orphans map[types.UID][]*pod

	// replay holds the pods that exist before the collector starts, so that Spark drivers can be processed before their
	// executors regardless of list order. It is nil after the collector has started.
	replay map[types.UID]*v1.Pod
	// emitting is true once changes are emitted as events. Earlier changes are emitted as part of the initial state.
	emitting bool
	// starting is true while the pods in replay are processed.
	starting bool
	// awaited holds the existing Spark drivers whose gangs must be emitted before the Synced event.
	awaited      map[types.UID]bool
	reservations []reservation
	synced       bool

	events []core.Event
	tasks  []task
	// pass flushes the accumulated output during a long initial load. If it is nil, all output is collected at the end.
	pass func()
}

// pod is the collector's state for a pod that has not ended.
type pod struct {
	obj *v1.Pod
	// gang is the ID of the pod's gang and never changes once it is set. It is empty for a pod outside any gang. role
	// changes only when the sub-groups of the PodGroup change.
	gang gang.ID
	role string
	// counts summarizes the disruption budgets that apply to the pod, if it uses this scheduler.
	counts counts
	// emitted is the last event about the pod, or nil.
	emitted *core.PodSet
	// deletion is true if the pod was marked for deletion before it ended.
	deletion bool
	// awaits is the workload whose submitter is not known yet.
	awaits workloadKey
	// keptIn is the queue in the pod condition that storeQueue has last requested or found.
	keptIn string
	// These fields record the Job, claims, gates and node groups under which the pod is tracked, so that the pod's
	// entries can be removed later.
	job        types.UID
	claims     []string
	gates      []v1.PodSchedulingGate
	nodeGroups *nodeGroups
}

func (p *pod) isBound() bool { return p.obj.Spec.NodeName != "" }

// task is work that the collector requests from its caller, because it cannot do I/O itself.
type task interface{ isTask() }

// wake is a task that asks the Source to call collector.woken at a given time.
type wake struct {
	client gang.ID
	at     time.Time
}

// complaint requests a report about an invalid object.
type complaint struct {
	kind, object string
	err          error
}

func (wake) isTask()      {}
func (complaint) isTask() {}

func newCollector(s settings) *collector {
	return &collector{
		settings: s, lenders: map[string]*v1alpha1.ColocationState{},
		nodes: map[string]*v1.Node{}, zones: [zoneAPIs]map[string]*zoned{{}, {}},
		hyperNodes: map[string]hyperNode{}, at: map[string]map[string]string{},
		jobs: map[types.UID]*job{}, jobsOf: map[gang.ID]map[*job]bool{}, onNotice: map[types.UID]bool{},
		gates: map[gang.ID]map[string]int{}, nodeGroups: map[string]*nodeGroups{},
		devices: newDevices(), volumes: newVolumes(), queues: map[string]queue.Spec{}, homes: map[string]string{},
		withBudget: map[string]*budgeted{}, formerHomes: map[gang.ID]*formerHome{}, unpublished: map[types.UID]*pod{},
		pods: map[types.UID]*pod{}, guarded: map[string]*guarded{},
		apps:       map[gang.ID]*app{},
		restarting: map[gang.ID]*app{}, clients: map[gang.ID]*client{}, groups: map[gang.ID]*group{},
		priorities: map[string]int64{}, noticed: lru.New(maxNoticed), flavors: flavors.Set{},
		windows: windows{objects: map[string]*v1alpha1.NodeWindow{}},
		orphans: map[types.UID][]*pod{}, replay: map[types.UID]*v1.Pod{}, awaited: map[types.UID]bool{},
	}
}

func (c *collector) emit(e core.Event) {
	if c.emitting {
		c.events = append(c.events, e)
	}
}

func (c *collector) request(e task) { c.tasks = append(c.tasks, e) }

// take returns and clears the events and tasks that have accumulated since the last call.
func (c *collector) take() ([]core.Event, []task) {
	events, tasks := c.events, c.tasks
	c.events, c.tasks = nil, nil
	return events, tasks
}

func (c *collector) setNode(n *v1.Node) {
	old := c.nodes[n.Name]
	c.nodes[n.Name] = n
	c.recountCPUs(old, n)
	if len(c.hyperNodes) > 0 && c.replay == nil && (old == nil || !maps.Equal(old.Labels, n.Labels)) {
		c.at[n.Name] = c.tiersAt(c.leafOf(n))
	}
	c.emitNode(n)
	if z := c.zonesOf(n.Name); z != nil && old == nil {
		c.emit(core.ZonesReported{Node: n.Name, Report: z.report}) // the report arrived before the node
	}
}

func (c *collector) emitNode(n *v1.Node) { c.emit(core.NodeSet{Node: c.combinedNode(n)}) }

func (c *collector) emitNodes() { c.emitTogether(ordered.Keys(c.nodes)) }

// emitTogether emits the named nodes in one event.
func (c *collector) emitTogether(names []string) {
	if !c.emitting || len(names) == 0 {
		return
	}
	var e core.NodesSet
	for _, name := range names {
		e.Nodes = append(e.Nodes, c.combinedNode(c.nodes[name]))
	}
	c.emit(e)
}

// combinedNode returns a node, combined with data from other objects.
func (c *collector) combinedNode(obj *v1.Node) cluster.Node {
	n := node(obj)
	if n.Allocatable.Get(resource.GPU) == 0 {
		n.GPUMemory = c.devices.GPUMemory(obj.Name)
		n.Unhealthy = n.Unhealthy.Add(c.devices.UnhealthyGPUs(obj.Name))
	}
	n.Allocatable = c.devices.addTo(obj.Name, n.Allocatable).Add(c.lentBy(obj.Name))
	if z := c.zonesOf(obj.Name); z != nil {
		n.NUMA = z.topology
	}
	n.Tiers = c.at[obj.Name]
	c.addFlavor(&n)
	return n
}

func (c *collector) removeNode(name string) {
	delete(c.nodes, name)
	delete(c.at, name)
	c.emit(core.NodeGone{Name: name})
}

// setPod handles a new or changed pod, of any scheduler and in any phase.
func (c *collector) setPod(p *v1.Pod) {
	if c.replay != nil {
		c.replay[p.UID] = p
		return
	}
	known := c.pods[p.UID]
	switch {
	case HasEnded(p):
		if known != nil {
			c.endPod(known, p)
		}
		c.countEnded(p)
	case known == nil:
		known = &pod{obj: p, deletion: p.DeletionTimestamp != nil}
		c.pods[p.UID] = known
		c.detectTolerationPlugin(p)
		c.countPod(known)
		c.join(known)
		c.checkNewPod(known)
		c.update(known)
		c.adoptOrphans(p)
	default:
		before := known.obj
		known.obj = p
		known.deletion = known.deletion || p.DeletionTimestamp != nil
		c.countPod(known)
		c.reconsider(known, before)
		c.noteClass(known, before)
		if c.noteRestart(known); !known.deletion || !c.keepsTurn(known) {
			c.update(known)
		}
	}
}

// removePod handles a deleted pod. p is its last observed state.
func (c *collector) removePod(p *v1.Pod) {
	if c.replay != nil {
		delete(c.replay, p.UID)
		return
	}
	if known := c.pods[p.UID]; known != nil {
		c.endPod(known, p)
	}
	c.forgetEnded(p)
}

func (c *collector) ours(p *v1.Pod) bool {
	return slices.Contains(c.schedulerNames, p.Spec.SchedulerName)
}

// join determines the gang of a new pod.
func (c *collector) join(p *pod) {
	if _, charged := p.obj.Annotations[chargedAnnotation]; charged && createdOnNode(p.obj) {
		// No scheduler placed this pod. The pod is charged to a queue as a gang of one, because the gang that the pod
		// names may never be created.
		c.joinGroup(p, membership{kindPod, p.obj.Name, roleDefault})
		return
	}
	if !c.ours(p.obj) {
		return
	}
	c.noticePod(p.obj)
	switch of := classify(p.obj); {
	case of.inGroup():
		c.joinGroup(p, of)
	case of.role == RoleDriver:
		c.joinDriver(p, of)
	case of.role == RoleExecutor:
		c.joinExecutor(p, of)
	}
}

// reconsider handles changes to a pod's labels or annotations. A pod outside any gang may become a member. An unbound
// standalone pod may move to another queue, or to none. Other members keep their gang.
func (c *collector) reconsider(p *pod, before *v1.Pod) {
	if maps.Equal(before.Labels, p.obj.Labels) && maps.Equal(before.Annotations, p.obj.Annotations) {
		return
	}
	switch was, is := classify(before), classify(p.obj); {
	case p.gang == "":
		if was.kind == "" {
			c.join(p)
		}
	case p.isBound():
		c.keepCharge(p, before)
		c.updateRuntime(p, before)
	case kindOf(p.gang) != kindPod:
		if was == is && declaredByMembers(is.kind) {
			c.redeclare(p, before)
		} else {
			c.noticePodFlavors(p, before)
		}
	case is.kind == kindPod:
		g := c.groups[p.gang]
		g.mergeDeclaration(singleDeclaration(p.obj))
		c.declareGroup(p.gang, g)
	default:
		if p.emitted != nil {
			c.emit(core.PodGone{ID: podID(p.obj), End: core.Deleted})
		}
		c.leave(p)
		p.gang, p.role, p.emitted = "", "", nil
		c.join(p)
	}
}

// update records the scheduling gates and the claims of a new or changed pod, and posts the pod.
func (c *collector) update(p *pod) {
	if len(p.obj.Spec.ResourceClaims) > 0 {
		c.trackClaims(p, deviceclaims.ClaimNames(p.obj))
	}
	if g := c.groups[p.gang]; g != nil && g.deferredQueue != "" {
		c.storeQueue(p)
	}
	c.emitPod(p)
	c.trackPublication(p)
	c.trackGates(p, gatesOfPod(p.obj))
}

// emitPod emits an event for a pod that uses capacity or is a waiting gang member, if the event differs from the pod's
// previous event. Most pod updates do not change the event.
func (c *collector) emitPod(p *pod) {
	if !p.isBound() && !c.ours(p.obj) {
		c.emitNominee(p)
		return
	}
	if !p.isBound() && (p.gang == "" || gated(p.obj) || c.awaitsClaims(p.obj)) {
		return
	}
	home := c.trackHome(p)
	claimed := c.claimed(p)
	e := podSet(p.obj, c.withDevices(ShapeOf(c.constrain(p)), claimed), p.gang, p.role)
	e.Pod.OnGPUs = claimed.OnGPUs()
	if e.Member != nil {
		e.Member.Budgets, e.Member.Shape.Volumes, e.Member.FormerHome = c.budgetsOf(p), c.volumes.of(p.obj), home
		e.Member.UnverifiedHome = home != "" && c.formerHomes[p.gang].unverified
		e.Member.User = c.userOf(p)
		e.Member.ClaimProblem, e.Member.AwaitsProvisioner = c.volumes.claimProblem(p)
		c.trackNotice(p, e.Member)
		c.volumes.track(p)
	}
	if p.emitted != nil && reflect.DeepEqual(*p.emitted, e) {
		return
	}
	p.emitted = &e
	c.emit(e)
}

// emitNominee counts an unbound pod of another scheduler on its nominated node. Otherwise waiting gangs would take the
// capacity of its victims, and that scheduler would preempt forever.
func (c *collector) emitNominee(p *pod) {
	if node := p.obj.Status.NominatedNodeName; node != "" && !p.deletion {
		e := podSet(p.obj, ShapeOf(p.obj), "", "")
		if e.Pod.Node, e.Pod.Aligned = node, nil; p.emitted == nil || !reflect.DeepEqual(*p.emitted, e) {
			p.emitted = &e
			c.emit(e)
		}
	} else if p.emitted != nil {
		p.emitted = nil
		c.emit(core.PodGone{ID: podID(p.obj), End: core.Deleted})
	}
}

// endPod handles a pod that no longer uses capacity. Later changes to the object are ignored.
func (c *collector) endPod(p *pod, last *v1.Pod) {
	delete(c.pods, p.obj.UID)
	delete(c.unpublished, p.obj.UID)
	delete(c.volumes.waiting, p.obj.UID)
	c.uncountPod(p)
	c.trackClaims(p, nil)
	c.recordNodeGroups(p, nil)
	c.warnOfEarlyExit(last)
	how := end(last, p.deletion)
	if c.isRestarting(p.gang) {
		how = core.Failed // The gang keeps the slot of a failed member.
	}
	if p.emitted != nil && c.keepsTurn(p) {
		c.apps[p.gang].standIn = podID(p.obj)
	} else if p.emitted != nil {
		c.emit(core.PodGone{ID: podID(p.obj), End: how})
	}
	if g := c.groups[p.gang]; g != nil && how != core.Succeeded {
		g.vacancy.lost = true
	}
	c.leave(p)
	delete(c.onNotice, p.obj.UID)
}

// leave removes an ended pod from its gang.
func (c *collector) leave(p *pod) {
	delete(c.awaited, p.obj.UID)
	c.submitters.forget(p)
	c.trackGates(p, nil)
	if app := c.apps[p.gang]; app != nil && app.driver.UID == string(p.obj.UID) {
		c.endApp(app)
	}
	c.leaveRestart(p)
	c.leaveHome(p)
	if client := c.clients[p.gang]; client != nil {
		c.leaveClient(client, p)
	}
	if group := c.groups[p.gang]; group != nil {
		c.leaveGroup(p, group)
	}
	c.dropOrphan(p)
	c.syncIfReady()
}

// alive returns the pod with the given UID in a namespace, if it has not ended.
func (c *collector) alive(uid types.UID, namespace string) (*v1.Pod, bool) {
	p := c.pods[uid]
	if p == nil || p.obj.Namespace != namespace {
		return nil, false
	}
	return p.obj, true
}

// controller returns a pod's controller reference. Other owners are ignored, because some operators add themselves as
// owners next to the driver.
func controller(p *v1.Pod) *metav1.OwnerReference { return metav1.GetControllerOfNoCopy(p) }
