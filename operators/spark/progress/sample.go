package progress

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/spark/report"
)

// Sample returns the slowest stages of an application. It keeps the finished stages of the last sample, because Spark
// forgets old stages, and their task times are expensive to compute.
func (r *Reader) Sample(ctx context.Context, address, applicationID string, last report.Sample, now time.Time) (report.Sample, error) {
	next := report.Sample{At: now.UTC().Truncate(time.Second)}
	next.Stages = slices.DeleteFunc(slices.Clone(last.Stages), func(s report.SlowStage) bool { return s.Running })
	err := r.get(ctx, address, applicationID, "stages", nil, maxStages, func(body io.Reader) error {
		return eachOf(body, func(s stage) error {
			measured := s.measure(now)
			known := slices.ContainsFunc(next.Stages, func(o report.SlowStage) bool { return o.ID == measured.ID && o.Attempt == measured.Attempt })
			if !known && !s.SubmissionTime.IsZero() {
				next.Stages = append(next.Stages, measured)
				slices.SortStableFunc(next.Stages, func(a, b report.SlowStage) int { return cmp.Compare(b.Seconds, a.Seconds) })
				next.Stages = next.Stages[:min(len(next.Stages), report.MaxStages)]
			}
			return nil
		})
	})
	if err != nil {
		return last, err
	}
	next.Stages = next.Stages[:min(len(next.Stages), report.MaxStages)]
	for i := range next.Stages {
		if s := &next.Stages[i]; s.LongestTaskSeconds == 0 {
			r.measureTasks(ctx, address, applicationID, s, now)
		}
	}
	return next, nil
}

func (s *stage) measure(now time.Time) report.SlowStage {
	began := cmp.Or(s.FirstTaskLaunchedTime, s.SubmissionTime)
	return report.SlowStage{
		ID: int64(s.StageID), Attempt: int64(s.AttemptID), Name: logtail.Printable(s.Name), Running: s.Status == "ACTIVE",
		Seconds: seconds(cmp.Or(s.CompletionTime.Time, now).Sub(began.Time)), Tasks: int64(s.NumTasks), SpilledBytes: s.MemoryBytesSpilled,
		TaskSeconds: float64(s.ExecutorRunTime) / 1000, GCSeconds: float64(s.JVMGCTime) / 1000,
	}
}

func seconds(d time.Duration) float64 { return float64(max(d.Milliseconds(), 0)) / 1000 }

// measureTasks adds the task times of a stage. Spark has none until a task has succeeded.
func (r *Reader) measureTasks(ctx context.Context, address, applicationID string, s *report.SlowStage, now time.Time) {
	of := &Stage{ID: s.ID, Attempt: s.Attempt}
	times, err := r.taskTimes(ctx, address, applicationID, of, "0.5", "1.0")
	if err != nil {
		return
	}
	s.MedianTaskSeconds, s.LongestTaskSeconds = seconds(times[0]), seconds(times[1])
	if s.Running {
		if first, _ := r.oldestTask(ctx, address, applicationID, of); first != nil {
			s.LongestTaskSeconds = max(s.LongestTaskSeconds, seconds(now.Sub(first.LaunchTime.Time)))
		}
	}
}
