package source

import (
	"bytes"
	"fmt"
	"slices"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podcharge"
	"muster.sh/muster/scheduler/ordered"
)

// bypass requests a Warning event on a pod or a gang that evades the quota of a queue, or tries to.
type bypass notice

func (bypass) isTask() {}

func (c *collector) reportBypass(p *v1.Pod, format string, args ...any) {
	c.request(bypass{about: owner(p), note: fmt.Sprintf(format, args...), version: p.ResourceVersion})
}

// checkNewPod reports a new pod that bypassed the quota check of its queue. When the scheduler starts, it skips the pods
// that an earlier leader has seen, or may have seen.
func (c *collector) checkNewPod(p *pod) {
	_, charged := p.obj.Annotations[chargedAnnotation]
	switch by, wasSeen := controller(p.obj), c.starting && podcharge.Of(p.obj) != ""; {
	case p.gang != "" && createdOnNode(p.obj) && !wasSeen:
		c.reportBypass(p.obj, "the pod was created with spec.nodeName, so no quota was checked. It is charged anyway, and can put its queue "+
			"over quota. Use a node selector instead")
	case c.starting:
	case p.gang != "" && charged && by != nil && by.Kind == "DaemonSet":
		c.reportBypass(p.obj, "the pod names DaemonSet %.64q as its controller, but no DaemonSet with that UID selects it. "+
			"It is charged like any other pod", by.Name)
	case p.gang == "" && c.bound && c.homes[p.obj.Namespace] != "" && c.ours(p.obj) && hasSystemPriority(p.obj):
		c.reportBypass(p.obj, "the pod has the priority class %s, so it is not charged to queue %s. Use that class only for cluster components",
			p.obj.Spec.PriorityClassName, c.homes[p.obj.Namespace])
	}
}

// keepCharge handles a change to the labels or annotations of a gang member that is bound to a node. The pod stays in
// its current gang and queue.
func (c *collector) keepCharge(p *pod, before *v1.Pod) {
	if keptQueue(p.obj) == "" && (queueNamed(before) != queueNamed(p.obj) || namedGang(before) != namedGang(p.obj)) {
		c.storeQueue(p)
		c.reportBypass(p.obj, "the queue or gang of a running pod cannot change, so the pod stays charged as before. Create a new pod instead")
	}
	if kindOf(p.gang) == kindPod {
		g, d := c.groups[p.gang], singleDeclaration(p.obj)
		d.gang.Queue = g.declared.gang.Queue
		g.mergeDeclaration(d)
		c.declareGroup(p.gang, g)
	}
}

// deferQueue handles a running gang whose spec now names a different queue. It stores the current queue in the status
// of the gang's bound pods, and reports the change once.
func (c *collector) deferQueue(g *group) {
	d := g.declared
	namespace := d.gang.Owner.Namespace
	current, declared := c.resolveQueue(c.queueOfGang(d.gang.ID), namespace), c.resolveQueue(d.gang.Queue, namespace)
	if declared == current {
		g.deferredQueue = ""
		return
	}
	if declared == g.deferredQueue {
		return
	}
	g.deferredQueue = declared
	for _, uid := range ordered.Keys(g.members) {
		c.storeQueue(g.members[uid])
	}
	if !c.starting {
		c.request(bypass{about: d.gang.Owner, version: d.version, note: fmt.Sprintf(
			"the queue of a running gang cannot change, so the gang stays charged to queue %.64q. "+
				"Queue %.64q applies when none of its pods is bound",
			current, declared)})
	}
}

// storeQueue requests a pod condition that records the queue of a bound gang member, unless it exists or was already requested.
// It replaces a stored former home if the gang has moved.
func (c *collector) storeQueue(p *pod) {
	if stored := storedQueue(p.obj); stored != nil && p.keptIn == "" {
		p.keptIn = stored.Message
	}
	switch home := c.formerHomes[p.gang]; {
	case !p.isBound() || keptQueue(p.obj) != "":
	case home != nil && !home.unverified && p.keptIn != home.queue:
		p.keptIn = home.queue
		c.request(keepQueue{p.obj, p.keptIn, namespaceChanged})
	case p.keptIn == "":
		p.keptIn = c.queueOf(p)
		c.request(keepQueue{p.obj, p.keptIn, quotaBypass})
	}
}

// quotaBypass is the reason of a pod condition that stores the queue from before a tenant's change.
const quotaBypass = "QuotaBypass"

// keepQueue is a request to store a pod's queue in the pod status, which tenants cannot write. Without the stored
// queue, the next leader would have to trust the pod's labels or the PodGroup.
type keepQueue struct {
	pod           *v1.Pod
	queue, reason string
}

func (keepQueue) isTask() {}

// storedQueue returns the condition that stores the queue of a pod, or nil.
func storedQueue(p *v1.Pod) *v1.PodCondition {
	for i := range p.Status.Conditions {
		if c := &p.Status.Conditions[i]; c.Type == v1alpha1.QueuePodCondition {
			return c
		}
	}
	return nil
}

// keptQueue returns the stored queue that replaces the one that a pod names, or "".
func keptQueue(p *v1.Pod) string {
	if c := storedQueue(p); c != nil && c.Reason != namespaceChanged {
		return c.Message
	}
	return ""
}

// namedGang returns the gang that a pod's own labels and annotations name, without the role.
func namedGang(p *v1.Pod) membership {
	of := classify(p)
	if key, _ := membersWanted(p); of.kind == kindPod || declaredByMembers(of.kind) && key == inheritedAnnotation {
		return membership{}
	}
	return membership{kind: of.kind, name: of.name}
}

// nodeNameEntry replaces the managedFields of a cached pod that was created with spec.nodeName, so that the trimmed pod
// still shows how it was created. All such pods share this slice, so the slice must not be modified.
var nodeNameEntry = []metav1.ManagedFieldsEntry{{
	Operation: metav1.ManagedFieldsOperationUpdate, FieldsV1: metav1.NewFieldsV1(`{"f:spec":{"f:nodeName":{}}}`),
}}

// createdOnNode reports whether a pod was created with spec.nodeName already set. A pod that a scheduler binds gets the
// PodScheduled condition, and has no field manager for spec.nodeName. A pod that was created with spec.nodeName gets
// the condition later from the kubelet, but keeps the field manager.
func createdOnNode(p *v1.Pod) bool {
	if p.Spec.NodeName == "" {
		return false
	}
	isScheduled := func(c v1.PodCondition) bool { return c.Type == v1.PodScheduled }
	if p.Status.Phase == v1.PodPending && !slices.ContainsFunc(p.Status.Conditions, isScheduled) {
		return true
	}
	return slices.ContainsFunc(p.ManagedFields, func(m metav1.ManagedFieldsEntry) bool {
		if m.FieldsV1 == nil || m.Manager == "before-first-apply" { // the API server assigns every field without a manager to this manager
			return false
		}
		_, spec, _ := bytes.Cut(m.FieldsV1.GetRawBytes(), []byte(`"f:spec":`))
		return bytes.Contains(spec, []byte(`"f:nodeName":`))
	})
}
