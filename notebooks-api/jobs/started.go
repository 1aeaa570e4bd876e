package jobs

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/history"
)

// The start time in a job's object precedes the wait in the queue, so Job.Started comes from the job's pods. Pods can be
// deleted before their job. The index therefore remembers the time, and restores it from the history after a restart.

// isEarlierStart reports whether noteStart takes the start time of a pod. A pod that is older than the job belongs to an
// earlier job, and a terminating pod can be left over from before the job was resumed.
func (j *Job) isEarlierStart(p *jobview.PodStatus) bool {
	return !p.Started().IsZero() && !p.Created().Before(j.Created) && (p.Phase != jobview.Terminating || j.State.isStopped()) &&
		(j.Started.IsZero() || p.Started().Before(j.Started))
}

// noteStart remembers when the first pod started.
func (j *Job) noteStart(pods []jobview.PodStatus) {
	for i := range pods {
		if p := &pods[i]; j.isEarlierStart(p) {
			j.Started = p.Started().UTC()
		}
	}
}

// noteRequeue adds up the time for which a job is queued after its first start, and the attempts that an eviction has ended. It counts
// an attempt when the next one begins, because the operators store an eviction with a delay.
func (j *Job) noteRequeue(now, evictedAt time.Time, pods []jobview.PodStatus) {
	switch waitsAgain := j.State == Queued && !j.Started.IsZero(); {
	case waitsAgain && j.requeuedAt.IsZero():
		j.requeuedAt = now
	case !waitsAgain && !j.requeuedAt.IsZero():
		began := cmp.Or(j.restartedAt, j.Started)
		hasResults := slices.ContainsFunc(pods, func(p jobview.PodStatus) bool { return p.Phase == corev1.PodSucceeded })
		if !evictedAt.Before(began) && !hasResults && !j.State.isStopped() {
			j.EvictedSeconds += int(j.requeuedAt.Sub(began).Seconds())
		}
		j.RequeuedSeconds += int(now.Sub(j.requeuedAt).Seconds())
		j.requeuedAt, j.restartedAt = time.Time{}, now.Truncate(time.Second)
	}
}

// noteRelease remembers when a job was last allowed to enter its queue.
func (j *Job) noteRelease(now time.Time) {
	isHeld := j.State == Suspended || j.Cause == string(cause.WaitingForDependencies)
	if j.isHeld && !isHeld && !j.State.isTerminal() {
		j.Eligible = now.UTC().Truncate(time.Second)
	}
	j.isHeld = isHeld
}

// isStopped reports whether a job in this state neither runs nor waits to run.
func (s State) isStopped() bool { return s == Suspended || s.isTerminal() }

// inherit copies the facts about deleted pods from an earlier version of the job. A resumed job waits in its queue again,
// so it gets a new start time.
func (j *Job) inherit(earlier *Job) {
	j.OOMKilled, j.PeakRequests, j.Eligible, j.isHeld = earlier.OOMKilled, earlier.PeakRequests, earlier.Eligible, earlier.isHeld
	if resumed := earlier.State.isStopped() && !j.State.isStopped(); !resumed {
		j.Started, j.RequeuedSeconds, j.requeuedAt = earlier.Started, earlier.RequeuedSeconds, earlier.requeuedAt
		j.EvictedSeconds, j.restartedAt = earlier.EvictedSeconds, earlier.restartedAt
	}
}

// restoreTimeout limits how long the history can delay the start of the watches.
const restoreTimeout = 2 * time.Second

// RestoreFrom makes Run read the start times of stopped jobs from the history.
func (w *Watcher) RestoreFrom(past *history.Store) { w.past = past }

// restoreStarts loads the start times of stopped jobs, whose pods may no longer exist.
func (x *Index) restoreStarts(ctx context.Context, past *history.Store) error {
	starts, err := past.JobStarts(ctx, []string{string(Suspended), string(Succeeded), string(Failed), string(Cancelled)})
	x.mu.Lock()
	defer x.mu.Unlock()
	x.restoredStarts = starts
	return err
}

// restoreStart sets the start time of a job that is new to the index.
func (x *Index) restoreStart(j *Job) {
	if j.State.isStopped() {
		j.Started = x.restoredStarts[j.ID]
	}
	delete(x.restoredStarts, j.ID)
}
