package plan

import (
	"slices"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
)

// toReplace returns all failed pods that may be retried, and the subset that is not yet recorded in the job's restarts.
func (p *planner) toReplace() (all, fresh []*corev1.Pod) {
	known := jobview.RestartsOf(p.job).Pods
	for _, r := range p.roles {
		for _, pod := range r.podsIn(failed) {
			if !r.retries(pod) {
				continue
			}
			all = append(all, pod)
			if !slices.Contains(known, pod.UID) {
				fresh = append(fresh, pod)
			}
		}
	}
	return all, fresh
}

// pastBackoffLimit reports whether the job needs more restarts than its backoff limit allows. As in Kubeflow's
// training-operator, the job also ends when the number of container restarts by the kubelet reaches the limit.
func (p *planner) pastBackoffLimit() bool {
	limit := p.job.Spec.RunPolicy.BackoffLimit
	if limit == nil {
		return false
	}
	_, fresh := p.toReplace()
	inPlace := int32(0)
	for _, pod := range p.restartedInPlace() {
		inPlace += restartCount(pod)
	}
	return len(fresh) > 0 && jobview.RestartsOf(p.job).Count+len(fresh) > int(*limit) || inPlace >= max(*limit, 1)
}

// restartedInPlace returns the running pods in which the kubelet has restarted a container.
func (p *planner) restartedInPlace() (pods []*corev1.Pod) {
	for _, r := range p.roles {
		for _, pod := range r.podsIn(running) {
			if r.spec.RestartPolicy != kubeflow.RestartPolicyNever && restartCount(pod) > 0 {
				pods = append(pods, pod)
			}
		}
	}
	return pods
}

func restartCount(pod *corev1.Pod) (n int32) {
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		n += c.RestartCount
	}
	return n
}

// replaceDelay is the minimum age at which an evicted, preempted or rejected pod is replaced. The delay prevents a fast
// loop if a kubelet rejects every new pod.
const replaceDelay = 10 * time.Second

// replace deletes the pods that must be re-created. Pods that the cluster ended, for example by an eviction, do not
// count as restarts.
func (p *planner) replace() {
	all, fresh := p.toReplace()
	for _, r := range p.roles {
		for _, pod := range r.podsIn(lost) {
			if end := pod.CreationTimestamp.Add(replaceDelay); p.seen.Now.Before(end) {
				p.after(end)
				continue
			}
			p.DeletePods = append(p.DeletePods, pod)
		}
	}
	for _, pod := range all {
		if pod.DeletionTimestamp == nil {
			p.DeletePods = append(p.DeletePods, pod)
		}
	}
	if len(all) == 0 {
		return
	}
	message := "restarting: " + p.countOfKinds(all) + " failed"
	p.setCondition(kubeflow.JobRestarting, corev1.ConditionTrue, "Restarting", message)
	if len(fresh) == 0 {
		return
	}
	p.recordRestarts(fresh)
	p.reportExits()
	p.addEvent(corev1.EventTypeWarning, reason("Restarting"), message)
}

// recordRestarts adds pods to the job's record of replaced pods, and drops the pods that no longer exist.
func (p *planner) recordRestarts(fresh []*corev1.Pod) {
	r := jobview.RestartsOf(p.job)
	p.Restarted = len(fresh)
	r.Job, r.Count = p.job.UID, r.Count+p.Restarted
	_, failure := firstFailure(fresh)
	r.NoteFailure(failure, p.seen.Now)
	r.Pods = slices.DeleteFunc(r.Pods, func(uid types.UID) bool {
		return !slices.ContainsFunc(p.seen.Pods, func(pod *corev1.Pod) bool { return pod.UID == uid })
	})
	for _, pod := range fresh {
		r.Pods = append(r.Pods, pod.UID)
	}
	p.annotate(bookkeeping.Restarts, asJSON(r))
}
