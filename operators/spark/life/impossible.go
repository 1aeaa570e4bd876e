package life

import (
	"slices"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/sparkspec"
	"muster.sh/muster/operators/starttimeout"
)

const (
	// queueGracePeriod leaves time for a queue that is being created or edited.
	queueGracePeriod = 15 * time.Second
	// containerGracePeriod leaves time for the kubelet to try several times, because a registry can fail briefly.
	containerGracePeriod = 2 * time.Minute
)

// gracePeriod returns how long an obstacle may last before it counts as permanent. Zero means no limit.
func (l *life) gracePeriod(code cause.Code) time.Duration {
	switch code {
	case cause.QueueNotAllowed, cause.ExceedsQueueLimit, cause.InvalidSetting:
		return queueGracePeriod
	case cause.ImagePullFailed, cause.ContainerConfigInvalid, cause.ContainerCannotStart:
		return containerGracePeriod
	case cause.NeverFits, cause.ConstraintsCannotBeMet, cause.VolumeUnavailable:
		wait, _ := sparkspec.NodeWait(l.App) // The submission has validated the setting.
		return wait
	default:
		return 0
	}
}

// failImpossibleStart fails an application with a waiting client if its pending driver can never start. It reports
// whether the application has failed. Other applications keep waiting, so that their users can fix the cause.
func (l *life) failImpossibleStart(driver *corev1.Pod) bool {
	code, why := l.permanentObstacle(driver)
	if code != "" {
		l.fail(code, why)
		l.step.Delete = append(l.step.Delete, driver)
	}
	return code != ""
}

// failImpossibleExecutors fails an application with a waiting client if no executor has started, and the containers of
// an executor can never start. An application that has had an executor continues, because its settings have worked.
func (l *life) failImpossibleExecutors(driver *corev1.Pod) {
	for _, state := range l.step.Status.ExecutorState {
		if state != v1beta2.ExecutorStatePending {
			return
		}
	}
	for i := range l.Executors {
		pod := &l.Executors[i]
		if pod.DeletionTimestamp != nil || stuck(pod) == "" {
			continue
		}
		if code, why := l.permanentObstacle(pod); code != "" {
			l.fail(code, "executor "+pod.Name+" cannot start: "+why)
			l.step.Delete = append(l.step.Delete, driver)
			return
		}
	}
}

// permanentObstacle returns the obstacle of a pending pod if a client is waiting and the grace period has ended.
func (l *life) permanentObstacle(pod *corev1.Pod) (code cause.Code, why string) {
	if !sparkspec.HasWaitingClient(l.App) {
		return "", ""
	}
	obstacle, since := jobview.Spark.Inspect(pod), starttimeout.Since(pod)
	isVerdict := func(c corev1.PodCondition) bool { return c.Type == v1alpha1.VerdictPodCondition }
	if i := slices.IndexFunc(pod.Status.Conditions, isVerdict); i >= 0 && pod.Spec.NodeName == "" {
		since = pod.Status.Conditions[i].LastTransitionTime.Time
	}
	grace := l.gracePeriod(obstacle.Cause)
	if grace == 0 || since.IsZero() {
		return "", ""
	}
	if left := since.Add(grace).Sub(l.Now); left > 0 {
		l.requeueAfter(left)
		return "", ""
	}
	return obstacle.Cause, obstacle.Message
}
