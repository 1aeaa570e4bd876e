package lightvm

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/lightvm/plan"
)

// Scheduler is the part of the scheduler's visibility API that resizes need.
type Scheduler interface {
	Gang(ctx context.Context, namespace, kind, name string) (*explainv1.Gang, error)
	Queue(ctx context.Context, name string) (*explainv1.Queue, error)
	WhatIf(ctx context.Context, namespace string, question explainv1.WhatIf) (*explainv1.Prediction, error)
}

// Quota checks the queue's quota before the resource requests of a running pod are increased, because such a resize
// bypasses the scheduler. It asks the scheduler whether the pod's queue would admit a new pod that requests only the
// increase, on the same node.
type Quota struct {
	Scheduler Scheduler
	// mu serializes resizes, so that two resizes cannot both use the same free quota.
	mu sync.Mutex
}

// schedulerTimeout limits the requests to the scheduler before a resize. It also limits the wait, after the resize, for
// the queue's usage to include the increase.
const schedulerTimeout = 5 * time.Second

// Admit calls resize if the scheduler would admit the additional resources in growth. Otherwise it returns why the resize must wait.
func (q *Quota) Admit(ctx context.Context, pod *corev1.Pod, growth corev1.ResourceList, resize func() error) (*plan.Wait, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	queue, waits, err := q.check(ctx, pod, growth)
	if err != nil {
		waits = &plan.Wait{Reason: jobview.WaitingForQuota, Message: fmt.Sprintf(
			"cannot check the quota for the new size: %v; to apply the size without this check, stop and start the VM", err)}
	}
	if waits != nil {
		return waits, nil
	}
	if err := resize(); err != nil {
		return nil, err
	}
	// Wait until the queue's usage includes this resize, so that the next quota check sees it. If other pods of the
	// queue end meanwhile, the usage never reaches the expected value, and the timeout ends the wait.
	_ = wait.PollUntilContextTimeout(ctx, 20*time.Millisecond, schedulerTimeout, true, func(ctx context.Context) (bool, error) {
		now, err := q.Scheduler.Queue(ctx, queue.Name)
		return err == nil && hasGrown(queue.Used, now.Used, growth), nil
	})
	return nil, nil
}

// check returns a pod's queue, or why the resize must wait.
func (q *Quota) check(ctx context.Context, pod *corev1.Pod, growth corev1.ResourceList) (*explainv1.Queue, *plan.Wait, error) {
	ctx, cancel := context.WithTimeout(ctx, schedulerTimeout)
	defer cancel()
	request := explainv1.WhatIf{
		Queue: pod.Labels[v1alpha1.QueueLabel], Priority: ptr.Deref(pod.Spec.Priority, 0), RunsForever: true,
		Members: []explainv1.Members{{Count: 1, Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{
			Containers: []corev1.Container{{Name: "growth", Resources: corev1.ResourceRequirements{Requests: growth}}},
			// The node determines the flavor that is charged.
			Tolerations: pod.Spec.Tolerations,
			Affinity: &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{
				NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchFields: []corev1.NodeSelectorRequirement{
					{Key: "metadata.name", Operator: corev1.NodeSelectorOpIn, Values: []string{pod.Spec.NodeName}},
				}}},
			}}},
		}}}},
	}
	var problem *explainv1.Problem
	switch gang, err := q.Scheduler.Gang(ctx, pod.Namespace, kind.Name, pod.Labels[kind.Label]); {
	case err == nil:
		request.Queue = gang.Queue // The pod's label may have changed since the pod was admitted.
		request.AddsTo = &explainv1.Named{Kind: gang.Kind, Name: gang.Name}
	case !errors.As(err, &problem) || problem.Status != http.StatusNotFound:
		return nil, nil, err
	}
	forecast, err := q.Scheduler.WhatIf(ctx, pod.Namespace, request)
	if err != nil {
		return nil, nil, err
	}
	if waits := plan.WaitOf(forecast, pod.Spec.NodeName, growth); waits != nil {
		return nil, waits, nil
	}
	queue, err := q.Scheduler.Queue(ctx, forecast.Queue)
	return queue, nil, err
}

// hasGrown reports whether the usage of a queue has grown by at least the given amounts.
func hasGrown(before, after explainv1.Amounts, growth corev1.ResourceList) bool {
	for name, amount := range growth {
		// A missing amount is zero.
		expected, _ := resource.ParseQuantity(before[string(name)])
		used, _ := resource.ParseQuantity(after[string(name)])
		if expected.Add(amount); used.Cmp(expected) < 0 {
			return false
		}
	}
	return true
}
