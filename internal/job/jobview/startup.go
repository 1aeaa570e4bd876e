package jobview

import (
	"cmp"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/pod/podexit"
)

const (
	// StuckTimeout is how long the container of a notebook or a VM may fail to start, for example because its image cannot be
	// pulled. The workload is then stopped to free its resources.
	StuckTimeout = 5 * time.Minute
	// StartTimeout is the maximum time from the scheduling of such a pod until it is ready. It is long because images are large.
	StartTimeout = time.Hour
)

// Startup is the progress of the single pod of a notebook or a VM that is not ready yet.
type Startup struct {
	// Finding is the obstacle, if one is known.
	Finding
	// IsScheduled reports whether the pod has a node. Waited is the time since then, and Timeout is its limit.
	IsScheduled     bool
	Waited, Timeout time.Duration
}

// StartupOf returns the progress of a pod.
func (k *Kind) StartupOf(pod *corev1.Pod, now time.Time) Startup {
	scheduled := podexit.TrueSince(pod, corev1.PodScheduled)
	s := Startup{Finding: k.Obstacle(now, *pod), IsScheduled: !scheduled.IsZero(), Waited: now.Sub(scheduled), Timeout: StartTimeout}
	if s.Message != "" {
		s.Timeout = StuckTimeout
	}
	return s
}

// Reason returns the reason for the status of the workload.
func (s *Startup) Reason() string { return string(cmp.Or(s.Cause, cause.Starting).QueuedReason()) }

// Failure returns the cause and the message after the timeout. The fallback applies if no obstacle is known.
func (s *Startup) Failure(fallback string) (cause.Code, string) {
	return cmp.Or(s.Cause, cause.StartTimeout), fmt.Sprintf("%s; gave up after %s", cmp.Or(s.Message, fallback), s.Timeout)
}
