package simulation

import (
	"time"

	"muster.sh/muster/scheduler/core"
)

// work runs a job from its last checkpoint until it ends or its next checkpoint is due.
func (s *Simulation) work(j *Job) {
	if j.Forever {
		return
	}
	j.workingSince = s.Now
	if left := j.Runs - j.done; j.Saves == 0 || j.Saves >= left {
		s.unlessInterrupted(j, left, func() { s.end(j) })
	} else {
		s.unlessInterrupted(j, j.Saves, func() { s.save(j, &s.PeriodicSaves) })
	}
}

// save writes a checkpoint, adds its GPU time to cost, and reports the checkpoint to the scheduler.
func (s *Simulation) save(j *Job, cost *time.Duration) {
	progress := s.Now.Sub(j.workingSince)
	j.workingSince = time.Time{}
	s.unlessInterrupted(j, j.SaveTime, func() {
		*cost += time.Duration(j.Pods*j.GPUs) * j.SaveTime
		j.done, j.savedAt = j.done+progress, s.Now
		s.work(j)
		m := s.members[j.members[0]]
		m.Saved = s.Now
		s.Tell(s.podSet(m, s.placed[m.ID].node, false))
	})
}

// saveOnNotice starts a checkpoint, unless one is in progress. A withdrawal does not stop the checkpoint.
func (s *Simulation) saveOnNotice(d core.SetNotice) {
	if j := s.jobs[d.Gang]; !d.Notice.IsZero() && j.running && !j.workingSince.IsZero() {
		s.save(j, &s.NoticeSaves)
	}
}

// unlessInterrupted calls do after a delay, unless the job is evicted, restarts or starts a checkpoint first.
func (s *Simulation) unlessInterrupted(j *Job, delay time.Duration, do func()) {
	attempt, since := j.Attempt, j.workingSince
	s.At(s.Now.Add(delay), func() {
		if j.Attempt == attempt && !j.evicted && j.workingSince.Equal(since) {
			do()
		}
	})
}
