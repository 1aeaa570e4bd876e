package effects

import (
	"context"
	"fmt"
	"sync"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// Colocation holds the inputs for workload classes and lent capacity.
type Colocation struct {
	// Bound returns the gang members that were bound or relabeled since the last call, or all bound members.
	Bound func(all bool) []*v1.Pod
	// Evictions returns the pods that must leave lent capacity.
	Evictions func() map[gang.PodID]v1.ResourceName
}

// classDelay is shorter than the start of a container. A full pass applies changed queues, and retries failed writes.
const classDelay, classResync = 50 * time.Millisecond, 10 * time.Second

func (e *Effects) runColocation(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { wait.Until(func() { e.recordClasses(ctx, false) }, classDelay, ctx.Done()) })
	running.Go(func() { wait.Until(func() { e.recordClasses(ctx, true) }, classResync, ctx.Done()) })
	wait.UntilWithContext(ctx, e.returnLentCapacity, time.Second)
	running.Wait()
}

func (e *Effects) recordClasses(ctx context.Context, all bool) {
	e.cfg.recordGrants(ctx, e.cfg.Colocation.Bound(all), "Cannot record the class of a pod", e.cfg.recordClass)
}

// recordClass stores a pod's class in its status, unless the pod has always had the default class.
func (c *Config) recordClass(ctx context.Context, p *v1.Pod, grant core.ClassGrant) error {
	granted := v1alpha1.ClassStandard
	if grant.Class != "" {
		granted = v1alpha1.WorkloadClass(grant.Class)
	}
	class, label := podclass.Within(granted, p), p.Labels[v1alpha1.ClassLabel]
	isRefused := label != "" && label != string(class)
	old := podclass.Condition(p)
	if grant.Queue == "" || old == nil && class == v1alpha1.ClassStandard && !isRefused {
		return nil
	}
	message := fmt.Sprintf("The class of queue %s is %s.", grant.Queue, granted)
	if isRefused {
		message += fmt.Sprintf(" The label %s=%s has no effect, because it can only lower the class.", v1alpha1.ClassLabel, label)
	}
	if old != nil && old.Reason == string(class) && old.Message == message {
		return nil
	}
	now := c.Clock.Now()
	err := c.setCondition(ctx, p, v1.PodCondition{
		Type: v1alpha1.ClassPodCondition, Status: v1.ConditionTrue, Reason: string(class), Message: message,
		LastTransitionTime: metav1.NewTime(now),
	})
	if err != nil || !isRefused {
		return err
	}
	about := v1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: p.Namespace, Name: p.Name, UID: p.UID}
	return c.sendEvent(ctx, objectEvent{about, v1.EventTypeWarning, "SettingIgnored", message, now})
}

// returnLentCapacity evicts the pods that nodes name. Disruption budgets do not apply, because the capacity belongs to services.
func (e *Effects) returnLentCapacity(ctx context.Context) {
	for id, lacking := range e.cfg.Colocation.Evictions() {
		p := e.cfg.Pod(id)
		if p == nil {
			continue
		}
		reason := fmt.Sprintf("node %s has taken back lent capacity, because its other pods need the %s",
			p.Spec.NodeName, resource.Nouns(string(lacking)))
		e.evictForNode(ctx, p, reason)
	}
}
