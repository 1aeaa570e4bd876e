package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
)

// count sets the replica counts of each role in the status.
func (p *planner) count() {
	p.Status.ReplicaStatuses = map[kubeflow.ReplicaType]*kubeflow.ReplicaStatus{}
	for _, r := range p.roles {
		p.Status.ReplicaStatuses[r.kind] = &kubeflow.ReplicaStatus{
			Active: int32(r.in(running)), Succeeded: int32(r.in(succeeded)), Failed: int32(r.in(failed)),
		}
	}
}

// end finishes the job if it has succeeded or failed, and reports whether it did. Success takes precedence, because a
// parameter server may fail when its chief exits.
func (p *planner) end() bool {
	if p.hasSucceeded() {
		p.finish(kubeflow.JobSucceeded, fmt.Sprintf("TFJob %s/%s successfully completed.", p.job.Namespace, p.job.Name), "")
		return true
	}
	code, why, fix := p.whyFailed()
	if why == "" {
		return false
	}
	p.recordCause(code, why)
	p.finish(kubeflow.JobFailed, why, fix)
	return true
}

func (p *planner) hasSucceeded() bool {
	r := lead(p.roles)
	if r == nil {
		return false
	}
	if r.in(succeeded) == len(r.pods) {
		return true
	}
	return r.kind == kubeflow.TFJobReplicaTypeWorker && *p.job.Spec.SuccessPolicy == kubeflow.SuccessPolicyDefault &&
		r.states[0] == succeeded
}

// whyFailed returns the cause, the message and a possible fix if the job has failed, and empty values otherwise.
func (p *planner) whyFailed() (code cause.Code, why, fix string) {
	var fatal []*corev1.Pod
	var counts []string
	for _, r := range p.roles {
		if final := slices.DeleteFunc(r.podsIn(failed), r.retries); len(final) > 0 && !p.canDoWithout(r, len(final)) {
			fatal, counts = append(fatal, final...), append(counts, countOfKind(len(final), r.kind))
		}
	}
	if len(fatal) > 0 {
		pod, failure := firstFailure(fatal)
		if p.cleanPodPolicy() != kubeflow.CleanPodPolicyAll {
			fix = fmt.Sprintf("See muster logs tf/%s --role %s -n %s", p.job.Name, strings.TrimPrefix(pod.Name, p.job.Name+"-"), p.job.Namespace)
		}
		if len(fatal) > 1 {
			failure.Message = fmt.Sprintf("%s failed. First, %s", strings.Join(counts, " and "), failure.Message)
		}
		return failure.Cause, "failed: " + failure.Message, fix
	}
	if why := podloss.TooMany(p.job); why != "" {
		return cause.Evicted, "failed: " + why, "Raise " + v1alpha1.InfrastructureRetriesAnnotation + ", or see why nodes are lost."
	}
	if p.pastBackoffLimit() {
		_, pods := p.toReplace()
		if len(pods) == 0 {
			pods = p.restartedInPlace()
		}
		_, failure := firstFailure(pods)
		why = "failed: " + usedUp(*p.job.Spec.RunPolicy.BackoffLimit) + ": " + failure.Message
		return failure.Cause, why, "Raise backoffLimit, or see why pods fail."
	}
	if p.pastDeadline() {
		if limit := p.job.Annotations[v1alpha1.TimeLimitAnnotation]; limit != "" && p.job.Annotations[v1alpha1.TimeLimitStateAnnotation] != "" {
			return cause.DeadlineExceeded, "failed: it ran longer than " + limit, "Raise " + v1alpha1.TimeLimitAnnotation + "."
		}
		return cause.DeadlineExceeded, "failed: it ran longer than " + timespan.Format(p.deadline()), "Raise activeDeadlineSeconds."
	}
	return "", "", ""
}

// firstFailure returns the pod that failed first, and why it failed. The other pods often fail as a consequence.
// There must be at least one pod.
func firstFailure(pods []*corev1.Pod) (*corev1.Pod, jobview.Finding) {
	pod := slices.MinFunc(pods, func(a, b *corev1.Pod) int { return podloss.At(a).Compare(podloss.At(b)) }).DeepCopy()
	// For a restarted container, use the exit before the restart.
	for _, statuses := range [][]corev1.ContainerStatus{pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses} {
		for i := range statuses {
			statuses[i].State.Running = nil
		}
	}
	return pod, jobview.TensorFlow.FailureOf(pod)
}

// canDoWithout reports whether the job can continue after n replicas of a role have failed. A job with dynamic workers
// continues as long as it has other workers.
func (p *planner) canDoWithout(r role, n int) bool {
	return p.job.Spec.EnableDynamicWorker && r.kind == kubeflow.TFJobReplicaTypeWorker &&
		r.spec.RestartPolicy != kubeflow.RestartPolicyExitCode &&
		(n < len(r.pods) || lead(p.roles).kind != kubeflow.TFJobReplicaTypeWorker)
}

// deadline returns how long the job may run. Zero means no limit.
func (p *planner) deadline() time.Duration {
	return time.Duration(ptr.Deref(p.job.Spec.RunPolicy.ActiveDeadlineSeconds, 0)) * time.Second
}

func (p *planner) pastDeadline() bool {
	if p.deadline() == 0 {
		return false
	}
	end := p.Status.StartTime.Add(p.deadline())
	if !p.seen.Now.Before(end) {
		return true
	}
	p.after(end)
	return false
}

// finish sets the final condition of the job. The pods are cleaned up only by a later plan, after the status is stored,
// because deleted pods could not be counted again.
func (p *planner) finish(result kubeflow.JobConditionType, message, fix string) {
	p.Again = 0
	p.Status.CompletionTime = &metav1.Time{Time: p.seen.Now}
	kind := corev1.EventTypeNormal
	if result == kubeflow.JobFailed {
		kind = corev1.EventTypeWarning
	}
	p.reportExits()
	p.setCondition(result, corev1.ConditionTrue, string(result), message)
	if fix != "" {
		message += ". " + fix
	}
	p.addEvent(kind, reason(string(result)), message)
}
