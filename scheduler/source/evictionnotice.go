package source

import (
	"fmt"
	"slices"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/queue"
)

// maxNoticePeriod bounds the time for which a preemptor's capacity stays reserved.
const maxNoticePeriod = time.Hour

// readNoticePeriod reads the notice period of a Queue.
func readNoticePeriod(annotations map[string]string, s *queue.Spec) error {
	text, isSet := annotations[v1alpha1.QueueNoticeAnnotation]
	if !isSet {
		return nil
	}
	period, err := timespan.ParseOrZero(text)
	if err != nil || period > maxNoticePeriod {
		return fmt.Errorf("the annotation %s=%.64q is not a duration of at most 1h; use a value such as 5m", v1alpha1.QueueNoticeAnnotation, text)
	}
	s.Notice = &period
	return nil
}

// evictionNotice returns the notice in a pod's status. Tenants cannot write the status.
func evictionNotice(p *v1.Pod) core.Notice {
	for _, c := range p.Status.Conditions {
		if c.Type == v1alpha1.NoticePodCondition && c.Status == v1.ConditionTrue {
			return core.Notice{
				Given: c.LastTransitionTime.Time, Until: c.LastProbeTime.Time, Whole: c.Reason == v1alpha1.NoticeForGang, Reason: c.Message,
			}
		}
	}
	return core.Notice{}
}

// readEvictionNotice sets the fields of a member that concern preemption with notice.
func readEvictionNotice(p *v1.Pod, m *core.Member) {
	m.Notice = evictionNotice(p)
	m.NoticeHidden = !m.Notice.IsZero() && p.Annotations[v1alpha1.EvictAtAnnotation] == ""
	m.ReportsCheckpoint = p.Annotations[v1alpha1.CheckpointSignalAnnotation] == v1alpha1.CheckpointByReadiness
	m.Checkpointed = m.ReportsCheckpoint && !m.Notice.IsZero() && !ready(p)
	// Spark adds the hook if spark.decommission.enabled is set.
	m.Replaceable = m.Role == RoleExecutor
	m.Drains = m.Replaceable &&
		slices.ContainsFunc(p.Spec.Containers, func(c v1.Container) bool { return c.Lifecycle != nil && c.Lifecycle.PreStop != nil })
}

// trackNotice records whether a member has a notice. The member of a cancelled Job needs no checkpoint.
func (c *collector) trackNotice(p *pod, m *core.Member) {
	switch uid := p.obj.UID; {
	case m.Notice.IsZero():
		delete(c.onNotice, uid)
	case c.onNotice[uid]:
		m.Checkpointed = true
	default:
		c.onNotice[uid] = false
	}
}

// endNotices ends the notices of a cancelled Job. During a notice, the admission policy for grace periods can keep the Job's
// controller from deleting the pods.
func (c *collector) endNotices(job types.UID) {
	for uid := range c.onNotice {
		if by := controller(c.pods[uid].obj); by != nil && by.UID == job {
			c.onNotice[uid] = true
			c.emitPod(c.pods[uid])
		}
	}
}

// checkpointSignalNotes returns a warning about an invalid checkpoint signal.
func checkpointSignalNotes(annotations map[string]string) []string {
	if text, isSet := annotations[v1alpha1.CheckpointSignalAnnotation]; isSet && text != v1alpha1.CheckpointByReadiness {
		return []string{fmt.Sprintf("annotation %s=%.64q has no effect; set it to %s",
			v1alpha1.CheckpointSignalAnnotation, text, v1alpha1.CheckpointByReadiness)}
	}
	return nil
}

// exitedOnNotice is a request for an event about a pod that succeeded after it got a notice.
type exitedOnNotice struct{ notice }

// warnOfEarlyExit reports a pod that exited with code 0 after a notice, because its job may count as complete. The exit
// code of a Spark executor does not complete its application.
func (c *collector) warnOfEarlyExit(p *v1.Pod) {
	if p.Status.Phase == v1.PodSucceeded && !evictionNotice(p).IsZero() && classify(p).role != RoleExecutor {
		c.request(exitedOnNotice{notice{about: workloadOf(p).owner, note: "Pod " + p.Name + " exited with code 0 after a preemption notice, " +
			"so it counts as complete. To run again, a program must keep running until it is evicted."}})
	}
}
