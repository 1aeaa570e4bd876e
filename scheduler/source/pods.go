package source

import (
	"cmp"
	"slices"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// replicaTypeLabel is the label in which Kubeflow's training jobs name the role of a pod.
const replicaTypeLabel = "training.kubeflow.org/replica-type"

// podSet returns the PodSet event for a pod that has not ended. If id is empty, the pod belongs to no gang, and the
// event only records the capacity that the pod uses.
func podSet(p *v1.Pod, s gang.Shape, id gang.ID, role string) core.PodSet {
	e := core.PodSet{
		Pod: cluster.Pod{
			ID: podID(p), Namespace: p.Namespace, Name: p.Name, Node: p.Spec.NodeName,
			Request: s.Request, HostPorts: s.HostPorts, Gang: id,
			GPUs: s.GPUs, Aligned: s.Aligned, Started: s.Aligned != nil && started(p),
		},
		Terminating: p.DeletionTimestamp != nil,
	}
	if id != "" {
		e.Member = &core.Member{
			ID: podID(p), Namespace: p.Namespace, Name: p.Name, Gang: id, Role: role,
			Shape: s, Labels: p.Labels, Created: p.CreationTimestamp.Time, Priority: int64(ptr.Deref(p.Spec.Priority, 0)),
			NeverPreempts: ptr.Deref(p.Spec.PreemptionPolicy, v1.PreemptLowerPriority) == v1.PreemptNever,
			Starting:      role == RoleDriver && !ready(p),
			ReplicaType:   p.Labels[replicaTypeLabel],
		}
		if by := controller(p); by != nil && kindOf(id) == kindPod {
			e.Member.Controller = string(by.UID)
		} else if hash := p.Labels[podTemplateHash]; by != nil && by.Kind == "ReplicaSet" && hash != "" {
			e.Member.Deployment, e.Member.Template = cmp.Or(deploymentOf(p, by.Name), by.Name), hash
		}
		e.Member.RestartsGang = e.Terminating && !changedAt(p, nodeeviction.RestartsGangCondition, v1.ConditionTrue).IsZero()
		e.Member.AwaitsResize = !changedAt(p, v1.PodResizePending, v1.ConditionTrue).IsZero()
		if e.Terminating {
			e.Member.Deleted = p.DeletionTimestamp.Add(-time.Duration(ptr.Deref(p.DeletionGracePeriodSeconds, 0)) * time.Second)
		}
		readEvictionNotice(p, e.Member)
		e.Member.Saved, _ = lastCheckpoint(p.Annotations)
		if text := p.Annotations[bookkeeping.IdleDeadline]; text != "" {
			e.Member.IdleDeadline, _ = time.Parse(time.RFC3339, text)
		}
		if p.Spec.NodeName != "" {
			e.Member.Bound = changedAt(p, v1.PodScheduled, v1.ConditionTrue)
		}
	} else {
		e.Labels, e.Repels = p.Labels, s.Repels
	}
	return e
}

func ready(p *v1.Pod) bool {
	return slices.ContainsFunc(p.Status.Conditions, func(c v1.PodCondition) bool {
		return c.Type == v1.PodReady && c.Status == v1.ConditionTrue
	})
}

func podID(p *v1.Pod) gang.PodID { return gang.PodID(p.UID) }

// owner returns a reference to a pod as the owner of a gang.
func owner(p *v1.Pod) gang.Object {
	return gang.Object{APIVersion: "v1", Kind: "Pod", Namespace: p.Namespace, Name: p.Name, UID: string(p.UID)}
}

// HasEnded reports whether a pod has ended and no longer uses capacity.
func HasEnded(p *v1.Pod) bool {
	return p.Status.Phase == v1.PodSucceeded || p.Status.Phase == v1.PodFailed
}

// gated reports whether a pod cannot start because of its gates. Its gang treats the pod as missing.
func gated(p *v1.Pod) bool { return len(gatesOfPod(p)) > 0 }

// gatesOfPod returns the scheduling gates of an unbound pod or, if it has none, a gate for each resource claim that has not been
// created yet.
func gatesOfPod(p *v1.Pod) (gates []v1.PodSchedulingGate) {
	if p.Spec.NodeName != "" {
		return nil
	}
	if len(p.Spec.SchedulingGates) > 0 {
		return p.Spec.SchedulingGates
	}
	for _, c := range p.Spec.ResourceClaims {
		created := slices.ContainsFunc(p.Status.ResourceClaimStatuses, func(s v1.PodResourceClaimStatus) bool { return s.Name == c.Name })
		if c.ResourceClaimTemplateName != nil && !created {
			gates = append(gates, v1.PodSchedulingGate{Name: gang.ClaimGate + *c.ResourceClaimTemplateName})
		}
	}
	return gates
}

// end returns how a pod ended. deletion is true if the pod was marked for deletion before it ended. In that case the
// pod's phase only shows that the containers were killed. A pod that was evicted, or deleted with its node, counts as
// failed, because its owner did not remove it on purpose.
func end(p *v1.Pod, deletion bool) core.End {
	switch {
	case slices.ContainsFunc(p.Status.Conditions, disrupted):
		return core.Failed
	case deletion:
		return core.Deleted
	case p.Status.Phase == v1.PodFailed:
		return core.Failed
	case p.Status.Phase == v1.PodSucceeded:
		return core.Succeeded
	}
	return core.Deleted
}

func disrupted(c v1.PodCondition) bool {
	return c.Type == v1.DisruptionTarget && c.Status == v1.ConditionTrue
}
