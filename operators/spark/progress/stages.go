package progress

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Stage is a stage of a Spark application.
type Stage struct {
	ID, Attempt int64
	Name        string
	// Status is the stage's status in Spark: ACTIVE, COMPLETE, PENDING, FAILED or SKIPPED.
	Status string
	Tasks  Count
	// Began and Ended are zero until the stage has started and ended.
	Began, Ended time.Time
}

// Slow is a task that has run much longer than the other tasks of its stage.
type Slow struct {
	Stage, Task int64
	// Executor is the executor that runs the task. Runs is the task's run time so far, and Median is the median run
	// time of the stage's tasks.
	Executor     string
	Runs, Median time.Duration
}

const (
	// maxStages limits the size of a stage list in bytes: Spark retains 1000 stages, each with a call stack. Only the
	// last keptStages stages are returned.
	maxStages  = 16 << 20
	keptStages = 200
	maxTasks   = 4 << 20
	// A task is slow if it has run for at least slowFactor times the median, and for at least minSlowDuration.
	slowFactor      = 4
	minSlowDuration = 10 * time.Second
)

// stage holds the relevant fields of Spark's StageData.
type stage struct {
	Status              string    `json:"status"`
	StageID             int32     `json:"stageId"`
	AttemptID           int32     `json:"attemptId"`
	NumTasks            int32     `json:"numTasks"`
	NumCompletedIndices int32     `json:"numCompletedIndices"`
	NumFailedTasks      int32     `json:"numFailedTasks"`
	Name                string    `json:"name"`
	SubmissionTime      sparkTime `json:"submissionTime"`
	CompletionTime      sparkTime `json:"completionTime"`

	FirstTaskLaunchedTime sparkTime `json:"firstTaskLaunchedTime"`
	ExecutorRunTime       int64     `json:"executorRunTime"`
	JVMGCTime             int64     `json:"jvmGcTime"`
	MemoryBytesSpilled    int64     `json:"memoryBytesSpilled"`
}

// sparkTime is a time in Spark's format, such as 2030-01-01T12:00:00.123GMT.
type sparkTime struct{ time.Time }

// UnmarshalJSON parses a time in Spark's format.
func (t *sparkTime) UnmarshalJSON(text []byte) (err error) {
	var value string
	if err = json.Unmarshal(text, &value); err != nil || value == "" {
		return err
	}
	t.Time, err = time.Parse("2006-01-02T15:04:05.000", strings.TrimSuffix(value, "GMT"))
	return err
}

// Stages returns the stages of an application from the driver at address, sorted by ID and attempt.
func (r *Reader) Stages(ctx context.Context, address, applicationID string) ([]Stage, error) {
	var all []Stage
	err := r.get(ctx, address, applicationID, "stages", nil, maxStages, func(body io.Reader) error {
		return eachOf(body, func(s stage) error {
			converted := Stage{
				ID: int64(s.StageID), Attempt: int64(s.AttemptID), Name: s.Name, Status: s.Status,
				Began: s.SubmissionTime.Time, Ended: s.CompletionTime.Time,
			}
			all = append(all, converted)
			return all[len(all)-1].Tasks.add(int64(s.NumCompletedIndices), int64(s.NumTasks), int64(s.NumFailedTasks))
		})
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b Stage) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Attempt, b.Attempt)) })
	return all[max(0, len(all)-keptStages):], nil
}

// task holds the relevant fields of Spark's TaskData.
type task struct {
	Index      int64     `json:"index"`
	LaunchTime sparkTime `json:"launchTime"`
	ExecutorID string    `json:"executorId"`
}

// Slowest returns the longest-running task of a stage if it is much slower than the median, and nil otherwise.
func (r *Reader) Slowest(ctx context.Context, address, applicationID string, s *Stage, now time.Time) (*Slow, error) {
	times, err := r.taskTimes(ctx, address, applicationID, s, "0.5")
	if err != nil {
		return nil, err
	}
	first, err := r.oldestTask(ctx, address, applicationID, s)
	if err != nil || first == nil {
		return nil, err
	}
	runs, median := now.Sub(first.LaunchTime.Time), times[0]
	if runs < minSlowDuration || runs < slowFactor*median {
		return nil, nil
	}
	return &Slow{Stage: s.ID, Task: first.Index, Executor: first.ExecutorID, Runs: runs, Median: median}, nil
}

func (s *Stage) path(resource string) string {
	return fmt.Sprintf("stages/%d/%d/%s", s.ID, s.Attempt, resource)
}

// taskTimes returns quantiles of the run times of a stage's successful tasks.
func (r *Reader) taskTimes(ctx context.Context, address, applicationID string, s *Stage, quantiles ...string) ([]time.Duration, error) {
	var summary struct {
		// Spark's quantiles of "duration" sort failed tasks too, but do not count them, and so miss the longest tasks.
		Duration []float64 `json:"executorRunTime"`
	}
	query := url.Values{"quantiles": {strings.Join(quantiles, ",")}}
	if err := r.get(ctx, address, applicationID, s.path("taskSummary"), query, maxTasks, func(body io.Reader) error {
		return json.NewDecoder(body).Decode(&summary)
	}); err != nil {
		return nil, err
	}
	if len(summary.Duration) != len(quantiles) || slices.Min(summary.Duration) < 0 {
		return nil, errors.New("the driver reported no task times")
	}
	times := make([]time.Duration, len(quantiles))
	for i, milliseconds := range summary.Duration {
		times[i] = time.Duration(milliseconds) * time.Millisecond
	}
	return times, nil
}

// oldestTask returns the running task of a stage that was launched first, or nil.
func (r *Reader) oldestTask(ctx context.Context, address, applicationID string, s *Stage) (first *task, err error) {
	query := url.Values{"status": {"running"}, "length": {"1000"}}
	err = r.get(ctx, address, applicationID, s.path("taskList"), query, maxTasks, func(body io.Reader) error {
		return eachOf(body, func(t task) error {
			if first == nil || t.LaunchTime.Before(first.LaunchTime.Time) {
				first = &t
			}
			return nil
		})
	})
	return first, err
}
