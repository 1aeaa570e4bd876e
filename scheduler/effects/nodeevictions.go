package effects

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/klog/v2"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/scheduler/gang"
)

// nodeGraceSeconds limits how long a pod keeps its resources after its node has asked for the eviction.
const nodeGraceSeconds = 30

// shareGraceSeconds is the grace period of a pod that exceeds its share. It is short, because the memory belongs to other pods.
const shareGraceSeconds = 2

// nodeEvictionInterval is short, because a program can exit as soon as its GPU is lost. The pod must be marked as disrupted
// before the kubelet reports the failure, which takes about a second.
const nodeEvictionInterval = 200 * time.Millisecond

// restartWorkers is the number of concurrent requests for the pods of a gang that has lost a GPU.
const restartWorkers = 16

// evictReportedPods evicts the pods that node daemons report.
func (e *Effects) evictReportedPods(ctx context.Context) {
	handled := map[gang.PodID]bool{}
	for id, reason := range e.cfg.NodeEvictions() {
		switch p := e.cfg.Pod(id); {
		case p == nil || handled[id]:
		case reason.IsShareExceeded():
			e.evictForShare(ctx, p, reason.Describe())
		default:
			dependents := e.cfg.Dependents(id)
			for _, d := range dependents {
				handled[gang.PodID(d.UID)] = true
			}
			e.evictWithDependents(ctx, p, dependents, fmt.Sprintf("node %s reports that %s", p.Spec.NodeName, reason.Describe()))
		}
	}
}

// evictWithDependents evicts a reported pod and its dependents. It marks all pods as disrupted before it deletes any, because
// a program fails when a peer stops. The reported pod is deleted last, so that the report remains until all writes have succeeded.
func (e *Effects) evictWithDependents(ctx context.Context, lost *v1.Pod, dependents []*v1.Pod, reason string) {
	reasonFor := func(p *v1.Pod) string {
		if p == lost {
			return reason
		}
		return fmt.Sprintf("its gang restarts because of pod %s: %s", lost.Name, reason)
	}
	mark := func(p *v1.Pod) error {
		if slices.ContainsFunc(p.Status.Conditions, isDisruption) {
			return nil
		}
		if p != lost || len(dependents) == 0 {
			return e.evictions.markDisrupted(ctx, p, reasonFor(p))
		}
		return e.evictions.markDisrupted(ctx, p, reason, v1.PodCondition{
			Type: nodeeviction.RestartsGangCondition, Status: v1.ConditionTrue, LastTransitionTime: metav1.NewTime(e.cfg.Clock.Now()),
		})
	}
	remove := func(p *v1.Pod) error {
		err := e.cfg.Client.CoreV1().Pods(p.Namespace).Delete(ctx, p.Name, nodeDeleteOptions(p))
		if err == nil {
			e.evictions.recordEviction(ctx, p, reasonFor(p))
		}
		return err
	}
	err := forEachPod(ctx, append([]*v1.Pod{lost}, dependents...), mark)
	if err == nil {
		err = forEachPod(ctx, dependents, func(p *v1.Pod) error { e.untrack(ctx, p); return remove(p) })
	}
	if err == nil {
		err = remove(lost)
	}
	if err != nil {
		e.reportNodeEviction(ctx, lost, reason, err)
	}
}

// untrack keeps a Job from counting the end of a pod, as the Job controller does for the pods that it deletes itself. The
// controller doubles its backoff even for failures that it ignores, so a gang of seven pods would wait for ten minutes.
func (e *Effects) untrack(ctx context.Context, p *v1.Pod) {
	if !slices.Contains(p.Finalizers, batchv1.JobTrackingFinalizer) {
		return
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"$deleteFromPrimitiveList/finalizers":[%q]}}`, p.UID, batchv1.JobTrackingFinalizer)
	_, err := e.cfg.Client.CoreV1().Pods(p.Namespace).Patch(ctx, p.Name, types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status")
	if err != nil && !apierrors.IsNotFound(err) {
		klog.FromContext(ctx).Error(err, "Cannot exclude a pod from its Job's backoff", "pod", klog.KObj(p))
	}
}

func isDisruption(c v1.PodCondition) bool {
	return c.Type == v1.DisruptionTarget && c.Status == v1.ConditionTrue
}

// forEachPod calls write concurrently, and returns the errors for the pods that still exist.
func forEachPod(ctx context.Context, pods []*v1.Pod, write func(*v1.Pod) error) error {
	errs := make([]error, len(pods))
	workqueue.ParallelizeUntil(ctx, restartWorkers, len(pods), func(i int) { errs[i] = write(pods[i]) })
	return errors.Join(slices.DeleteFunc(errs, apierrors.IsNotFound)...)
}

// evictForNode evicts a pod regardless of disruption budgets, and records an event.
func (e *Effects) evictForNode(ctx context.Context, p *v1.Pod, reason string) {
	e.reportNodeEviction(ctx, p, reason, e.evictions.remove(ctx, p, reason, nodeDeleteOptions(p)))
}

func nodeDeleteOptions(p *v1.Pod) metav1.DeleteOptions {
	return metav1.DeleteOptions{
		Preconditions:      metav1.NewUIDPreconditions(string(p.UID)),
		GracePeriodSeconds: new(min(ptr.Deref(p.Spec.TerminationGracePeriodSeconds, nodeGraceSeconds), nodeGraceSeconds)),
	}
}

// evictForShare evicts a pod that exceeds its share of GPU memory. The pod counts as failed, not as disrupted.
func (e *Effects) evictForShare(ctx context.Context, p *v1.Pod, reason string) {
	if p.Status.Phase == v1.PodSucceeded || p.Status.Phase == v1.PodFailed {
		return
	}
	err := e.cfg.setCondition(ctx, p, v1.PodCondition{
		Type: nodeeviction.ShareExceededCondition, Status: v1.ConditionTrue, Message: reason,
		LastTransitionTime: metav1.NewTime(e.cfg.Clock.Now()),
	})
	if err == nil {
		err = e.cfg.Client.CoreV1().Pods(p.Namespace).Delete(ctx, p.Name, metav1.DeleteOptions{
			Preconditions: metav1.NewUIDPreconditions(string(p.UID)), GracePeriodSeconds: ptr.To[int64](shareGraceSeconds),
		})
	}
	e.reportNodeEviction(ctx, p, reason, err)
}

// reportNodeEviction records an event if an eviction succeeded, and otherwise logs the error.
func (e *Effects) reportNodeEviction(ctx context.Context, p *v1.Pod, reason string, err error) {
	if err == nil {
		e.evictions.recordEviction(ctx, p, reason)
	} else if !apierrors.IsNotFound(err) && ctx.Err() == nil {
		klog.FromContext(ctx).Error(err, "Cannot evict a pod for its node", "pod", klog.KObj(p), "reason", reason)
	}
}
