// Package usage records and reports the resource usage of users, queues and namespaces: the requests of their pods,
// multiplied by the time for which the pods were bound to a node.
package usage

import (
	"cmp"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"
	podresource "k8s.io/component-helpers/resource"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/deviceclaims"
	"muster.sh/muster/internal/kube/flavors"
	"muster.sh/muster/internal/pod/podcharge"
	"muster.sh/muster/notebooks-api/history"
)

// Owner is the user and the queue of a pod's job.
type Owner struct{ User, Queue string }

// Owners looks up the owner of a pod by the pod's labels.
type Owners func(namespace string, labels map[string]string) (Owner, bool)

// Pods records which pods are bound to a node, with the queue and the user to bill.
type Pods struct {
	recorder *history.Recorder
	owners   Owners

	mu      sync.Mutex
	holding map[string]*holder
	// started is set when recording begins. Until then, the field early collects every pod that was seen.
	started bool
	early   []*holder
	rules   queueRules
	// queuesUnknown is set if Queues cannot be listed. Every queue name is then accepted.
	queuesUnknown bool
	// gangs holds the queue that each PodGroup and each running Spark driver names.
	gangs   map[gangKey]string
	devices *deviceclaims.Inventory
	// creators holds the creator of each notebook, VM and service.
	creators map[serverKey]string
	// flavors and nodeLabels determine the flavor of each node.
	flavors    flavors.Set
	nodeLabels map[string]map[string]string
}

// holder is a pod that is bound to a node. Pods.mu guards it.
type holder struct {
	history.Pod
	name, node string
	// labels and naming are captured when the pod is first seen on a node. Later changes to the pod do not affect
	// billing.
	labels map[string]string
	naming naming
	// attributed is set once Queue is published or inferred. Only the scheduler can still change it.
	attributed bool

	// The pod's GPU count is the sum of requestedGPUs and claimedGPUs. See countClaims for inheritedGPUs.
	requestedGPUs, claimedGPUs, inheritedGPUs float64
	inherited                                 time.Time
	claims                                    *podClaims

	// last is the most recent usage that was passed to the recorder. It is valid only if recorded is true.
	last     amounts
	recorded bool
}

// amounts is the part of a pod's record that can change.
type amounts struct {
	cpu, memory   int64
	gpu           float64
	queue, flavor string
	ended         bool
}

var _ cache.ReflectorStore = (*Pods)(nil)

// NewPods returns an empty store. bindNamespaces is the scheduler's setting queues.bindNamespaces.
func NewPods(recorder *history.Recorder, owners Owners, bindNamespaces bool) *Pods {
	return &Pods{
		recorder: recorder, owners: owners, holding: map[string]*holder{}, gangs: map[gangKey]string{}, devices: deviceclaims.NewInventory(),
		creators: map[serverKey]string{}, flavors: flavors.Set{}, nodeLabels: map[string]map[string]string{},
		rules: queueRules{bound: bindNamespaces, queues: map[string]queueAccess{}, homes: map[string]string{}},
	}
}

// start records the pods that were seen so far, and from now on every change.
func (p *Pods) start() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.started = true
	for _, h := range p.early {
		p.record(h, time.Now())
	}
	p.early = nil
}

// Started reports whether every pod that was seen has been passed to the recorder.
func (p *Pods) Started() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.started
}

// Inventory returns all pods that are bound to a node, for the history recorder.
func (p *Pods) Inventory() []history.TrackedObject {
	p.mu.Lock()
	defer p.mu.Unlock()
	objects := make([]history.TrackedObject, 0, len(p.holding))
	for id, h := range p.holding {
		objects = append(objects, history.TrackedObject{ID: id, Note: p.note(h)})
	}
	return objects
}

// Sums returns the resources that pods currently hold, grouped by the key that groupBy returns.
func (p *Pods) Sums(groupBy func(namespace string, labels map[string]string) string) map[string]history.Pod {
	p.mu.Lock()
	defer p.mu.Unlock()
	sums := map[string]history.Pod{}
	for _, h := range p.holding {
		key := groupBy(h.Namespace, h.labels)
		sum := sums[key]
		sum.CPU, sum.Memory, sum.GPU = sum.CPU+h.CPU, sum.Memory+h.Memory, sum.GPU+h.GPU
		sums[key] = sum
	}
	return sums
}

// BoundPod is a pod that holds resources on a node.
type BoundPod struct {
	history.Pod
	Name, Node string
	Labels     map[string]string
}

// On returns the pods on the given nodes. Callers must not change the labels.
func (p *Pods) On(nodes map[string]bool) []BoundPod {
	p.mu.Lock()
	defer p.mu.Unlock()
	var pods []BoundPod
	for _, h := range p.holding {
		if nodes[h.node] {
			pods = append(pods, BoundPod{h.Pod, h.name, h.node, h.labels})
		}
	}
	return pods
}

// Idle sums the idle GPUs of pods by namespace, queue and submitter.
func (p *Pods) Idle(byPod map[PodName]float64) []history.Idle {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.started {
		return nil
	}
	sums := map[history.Idle]float64{}
	for _, h := range p.holding {
		if idle := min(byPod[PodName{h.Namespace, h.name}], h.GPU); idle > 0 {
			p.attribute(h, true)
			sums[history.Idle{Namespace: h.Namespace, Queue: h.Queue, Submitter: h.Submitter}] += idle
		}
	}
	idle := []history.Idle{}
	for owner, gpus := range sums {
		owner.GPU = gpus
		idle = append(idle, owner)
	}
	return idle
}

// note returns the history event for a pod. The pod's queue and user are determined only when the event is written,
// because the pod's job may be seen later than the pod. The caller must hold the lock.
func (p *Pods) note(h *holder) history.Note {
	cpu, memory, sized := h.CPU, h.Memory, h.Sized // The pod may be resized again before the event is written.
	return func() []history.Entry {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.attribute(h, true)
		pod := h.Pod
		pod.CPU, pod.Memory, pod.Sized = cpu, memory, sized
		return []history.Entry{&pod}
	}
}

// attribute sets the user of a pod once, and infers its queue if the scheduler has published none. Unless force is true,
// attribute postpones the decision if the pod's job or PodGroup has not been seen yet.
func (p *Pods) attribute(h *holder, force bool) {
	job, isJob := p.owners(h.Namespace, h.labels)
	if h.Submitter == "" { // If the pod's job is seen late, the user is still taken from the job.
		h.Submitter = cmp.Or(job.User, p.creatorOf(h))
	}
	named, gangKnown := p.gangs[h.naming.gang]
	if h.attributed || !force && !isJob && !gangKnown {
		return
	}
	if !gangKnown {
		named = cmp.Or(h.naming.own, job.Queue)
	}
	h.attributed = true
	switch {
	case named == "" && !isJob && !h.naming.member && (h.naming.system || !p.rules.binds(h.Namespace)):
		h.Queue = "" // The scheduler does not charge this standalone pod to any queue.
	case named != "" && p.queuesUnknown:
		h.Queue = named
	default:
		h.Queue = p.rules.charged(named, h.Namespace)
	}
}

// record passes a pod to the recorder if its usage has changed.
func (p *Pods) record(h *holder, now time.Time) {
	if !p.started {
		return
	}
	p.countClaims(h, now)
	p.attribute(h, false)
	if h.Flavor == "" {
		h.Flavor = p.flavorOf(h.node)
	}
	if current := (amounts{h.CPU, h.Memory, h.GPU, h.Queue, h.Flavor, !h.Ended.IsZero()}); !h.recorded || current != h.last {
		h.last, h.recorded = current, true
		p.recorder.Add(p.note(h))
	}
}

// Add records a new pod.
func (p *Pods) Add(object any) error {
	p.observe(object, false)
	return nil
}

// Update records a changed pod.
func (p *Pods) Update(object any) error { return p.Add(object) }

// Delete records that a pod was deleted.
func (p *Pods) Delete(object any) error {
	p.observe(object, true)
	return nil
}

func (p *Pods) observe(object any, deleted bool) {
	pod, ok := object.(*corev1.Pod)
	if !ok || pod.Spec.NodeName == "" {
		return
	}
	// During a resize, the larger of the requested and the granted amount counts, as in the scheduler.
	now, requests := time.Now(), podresource.PodRequests(pod, podresource.PodResourcesOptions{UseStatusResources: true})
	p.mu.Lock()
	defer p.mu.Unlock()
	h := p.holding[string(pod.UID)]
	if h == nil {
		h = p.hold(pod)
	}
	if published := podcharge.Of(pod); published != "" {
		h.Queue, h.Published, h.attributed = published, true, true
	}
	if cpu, memory := requests.Cpu().MilliValue(), requests.Memory().Value(); h.Sized.IsZero() || cpu != h.CPU || memory != h.Memory {
		h.CPU, h.Memory, h.Sized = cpu, memory, now
	}
	lentCPU, lentMemory := requests[v1alpha1.ResourceLentMilliCPU], requests[v1alpha1.ResourceLentMemory]
	h.LentCPU, h.LentMemory = lentCPU.Value(), lentMemory.Value()
	h.requestedGPUs, h.claims = 0, claimsOf(pod, requests)
	for name, quantity := range requests {
		if isGPU(string(name)) {
			h.requestedGPUs += float64(quantity.Value())
		}
	}
	switch {
	case pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed:
		p.release(h, endOf(pod, now))
	case deleted:
		p.release(h, now)
	default:
		p.record(h, now)
	}
}

// hold starts to track a pod that is seen on a node for the first time.
func (p *Pods) hold(pod *corev1.Pod) *holder {
	h := &holder{
		Pod:  history.Pod{ID: string(pod.UID), Namespace: pod.Namespace, Started: startOf(pod)},
		name: pod.Name, node: pod.Spec.NodeName, labels: pod.Labels, naming: namingOf(pod),
	}
	p.holding[h.ID] = h
	if _, known := p.gangs[h.naming.gang]; h.naming.driver && !known {
		p.gangs[h.naming.gang] = h.naming.own
	}
	if !p.started {
		p.early = append(p.early, h)
	}
	return h
}

// release records that a pod has left its node.
func (p *Pods) release(h *holder, ended time.Time) {
	h.Ended = ended
	p.record(h, ended)
	delete(p.holding, h.ID)
	if h.naming.driver {
		delete(p.gangs, h.naming.gang)
	}
}

// Replace records all existing pods, and ends the pods that are missing.
func (p *Pods) Replace(objects []any, _ string) error {
	live := map[string]bool{}
	for _, object := range objects {
		if pod, ok := object.(*corev1.Pod); ok {
			live[string(pod.UID)] = true
		}
		p.observe(object, false)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, h := range p.holding {
		if !live[id] {
			p.release(h, time.Now())
		}
	}
	return nil
}

// Resync does nothing.
func (p *Pods) Resync() error { return nil }

// startOf returns the time at which a pod was bound to its node.
func startOf(pod *corev1.Pod) time.Time {
	for i := range pod.Status.Conditions {
		if c := &pod.Status.Conditions[i]; c.Type == corev1.PodScheduled && c.Status == corev1.ConditionTrue && !c.LastTransitionTime.IsZero() {
			return c.LastTransitionTime.Time
		}
	}
	return pod.CreationTimestamp.Time
}

// endOf returns the time at which a pod's last container ended or, if none has run, the time of its last condition
// change.
func endOf(pod *corev1.Pod, now time.Time) time.Time {
	var last time.Time
	later := func(t metav1.Time) {
		if t.After(last) {
			last = t.Time
		}
	}
	for _, statuses := range [][]corev1.ContainerStatus{pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses} {
		for i := range statuses {
			if exit := statuses[i].State.Terminated; exit != nil {
				later(exit.FinishedAt)
			}
		}
	}
	if last.IsZero() {
		for i := range pod.Status.Conditions {
			later(pod.Status.Conditions[i].LastTransitionTime)
		}
	}
	if last.IsZero() || last.After(now) {
		return now
	}
	return last
}
