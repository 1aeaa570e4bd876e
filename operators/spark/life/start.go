package life

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/utils/ptr"
	scheduling "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/starttimeout"
)

// pendingReason returns why a driver does not start, or "" if there is nothing to report.
func (l *life) pendingReason(driver *corev1.Pod) string {
	if why := stuck(driver); why != "" {
		return "driver can't start: " + why
	}
	if condition := scheduled(driver); condition != nil {
		if condition.Status == corev1.ConditionFalse {
			return cmp.Or(condition.Message, condition.Reason)
		}
		return ""
	}
	return l.missingScheduler(driver)
}

// scheduled returns the PodScheduled condition of a pod, or nil.
func scheduled(pod *corev1.Pod) *corev1.PodCondition {
	i := slices.IndexFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == corev1.PodScheduled })
	if i < 0 {
		return nil
	}
	return &pod.Status.Conditions[i]
}

// schedulerTimeout is how long a running scheduler may take to set a condition on a new pod.
const schedulerTimeout = time.Minute

// missingScheduler returns a message if a pod waits for a scheduler that is not running. No other component reports
// this problem. Members of a pod group are skipped, because their scheduler may set the PodScheduled condition on
// another member.
func (l *life) missingScheduler(pod *corev1.Pod) string {
	if pod.Spec.NodeName != "" || scheduled(pod) != nil || pod.Annotations[scheduling.KubeGroupNameAnnotationKey] != "" {
		return ""
	}
	if left := pod.CreationTimestamp.Add(schedulerTimeout).Sub(l.Now); left > 0 {
		l.requeueAfter(left)
		return ""
	}
	return fmt.Sprintf("can't start yet: scheduler %q is not responding. Run it, or remove schedulerName", pod.Spec.SchedulerName)
}

// stuck returns why a container of a pod cannot start on its node, for example because its image cannot be pulled, or
// "".
func stuck(pod *corev1.Pod) string {
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if waiting := status.State.Waiting; waiting != nil && waiting.Message != "" {
			return fmt.Sprintf("container %s: %s: %s", status.Name, waiting.Reason, waiting.Message)
		}
	}
	return ""
}

// stuckExecutor returns a message about the first executor that cannot start on its node, or that waits for a scheduler
// that is not running and is not the driver's. It ignores executors that wait for capacity, because an application
// continues without them. The cause code is empty if the pod's own status shows the cause.
func (l *life) stuckExecutor(driver *corev1.Pod) (code cause.Code, why string) {
	first := ""
	for i := range l.Executors {
		pod := &l.Executors[i]
		if pod.DeletionTimestamp != nil || first != "" && first < pod.Name {
			continue
		}
		if problem := stuck(pod); problem != "" {
			first, code, why = pod.Name, "", fmt.Sprintf("executor %s can't start: %s", pod.Name, problem)
		} else if problem := unavailableVolume(pod); problem != "" {
			first, code, why = pod.Name, cause.VolumeUnavailable, fmt.Sprintf("executor %s can't start: %s", pod.Name, problem)
		} else if pod.Spec.SchedulerName != driver.Spec.SchedulerName && l.missingScheduler(pod) != "" {
			first, code, why = pod.Name, cause.SchedulerUnknown, fmt.Sprintf("executor %s %s", pod.Name, l.missingScheduler(pod))
		}
	}
	return code, why
}

// unavailableVolume returns the scheduler's message if a pod waits for a volume, or "".
func unavailableVolume(pod *corev1.Pod) string {
	if pod.Spec.NodeName == "" {
		if s := jobview.Spark.InspectAll([]corev1.Pod{*pod})[0]; s.Cause == cause.VolumeUnavailable {
			return s.Message
		}
	}
	return ""
}

// defaultStartTimeout is long enough to pull the largest image.
const defaultStartTimeout = time.Hour

// startTimeout returns how long a driver may take to start on its node. Zero means no limit.
func (l *life) startTimeout() time.Duration {
	limit, err := timespan.ParseOrZero(l.App.Annotations[v1alpha1.StartTimeoutAnnotation])
	if err != nil {
		return ptr.Deref(l.QueueStartTimeout, defaultStartTimeout) // The annotation is unset, or it is invalid and the submission was refused.
	}
	return limit
}

// limitStart fails a driver that does not start on its node in time, for example because its image never becomes
// available.
func (l *life) limitStart(driver *corev1.Pod) {
	limit, since := l.startTimeout(), starttimeout.Since(driver)
	if limit <= 0 || since.IsZero() {
		return
	}
	if left := since.Add(limit).Sub(l.Now); left > 0 {
		l.requeueAfter(left)
		return
	}
	why := stuck(driver)
	if why == "" && l.StartObstacle != nil {
		why = l.StartObstacle()
	}
	l.fail(cause.StartTimeout, fmt.Sprintf("driver didn't start on its node within %s: %s", duration.HumanDuration(limit),
		cmp.Or(why, "kubectl describe pod "+driver.Name+" -n "+driver.Namespace+" may show the reason")))
	l.step.Delete = append(l.step.Delete, driver) // Otherwise the driver could still start while the application waits for its next run.
}
