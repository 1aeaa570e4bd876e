package life

import (
	"slices"
	"time"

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
	if !sparkspec.HasWaitingClient(l.App) {
		return false
	}
	obstacle, since := jobview.Spark.Inspect(driver), starttimeout.Since(driver)
	isVerdict := func(c corev1.PodCondition) bool { return c.Type == v1alpha1.VerdictPodCondition }
	if i := slices.IndexFunc(driver.Status.Conditions, isVerdict); i >= 0 && driver.Spec.NodeName == "" {
		since = driver.Status.Conditions[i].LastTransitionTime.Time
	}
	grace := l.gracePeriod(obstacle.Cause)
	if grace == 0 || since.IsZero() {
		return false
	}
	if left := since.Add(grace).Sub(l.Now); left > 0 {
		l.requeueAfter(left)
		return false
	}
	l.fail(obstacle.Cause, obstacle.Message)
	l.step.Delete = append(l.step.Delete, driver)
	return true
}
