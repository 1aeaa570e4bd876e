package after

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/internal/job/bookkeeping"
)

// Rerun is the record of a manual run, a retry, or a CronJob's run that did not succeed. A schedule's status does not
// describe these runs, so the schedule keeps their records in an annotation. Otherwise an earlier run would take the
// place of a deleted run. For the same reason, a job keeps the record of its latest retry.
type Rerun struct {
	Name string    `json:"name"`
	ID   types.UID `json:"id"`
	// Time and Created are the Unix times of Job.Time and Job.Created.
	Time      int64 `json:"time"`
	Created   int64 `json:"created"`
	Retry     bool  `json:"retry,omitempty"`
	Succeeded bool  `json:"succeeded,omitempty"`
}

// rerunLog is the content of the annotation bookkeeping.Reruns.
type rerunLog struct {
	// Schedule is the UID of the schedule or the job that has the annotation, so that a copy does not inherit the records.
	Schedule types.UID `json:"schedule"`
	// Runs holds the latest attempt of each run, oldest first.
	Runs []Rerun `json:"runs"`
}

// maxReruns limits the number of records of a schedule.
const maxReruns = 20

// Rerun returns the record of a run.
func (j *Job) Rerun() Rerun {
	return Rerun{Name: j.Name, ID: j.ID, Time: j.Time.Unix(), Created: j.Created.Unix(), Retry: j.Retry, Succeeded: j.End == Succeeded}
}

// job describes the run after its deletion.
func (r Rerun) job(kind string) Job {
	j := Job{
		Reference: Reference{kind, r.Name}, ID: r.ID, End: Deleted, Time: time.Unix(r.Time, 0), Created: time.Unix(r.Created, 0),
		Retry: r.Retry, Run: true, fromRecord: true,
	}
	if r.Succeeded {
		j.End = Succeeded
	}
	return j
}

func storedReruns(schedule metav1.Object) []Rerun {
	var log rerunLog
	if json.Unmarshal([]byte(schedule.GetAnnotations()[bookkeeping.Reruns]), &log) != nil || log.Schedule != schedule.GetUID() {
		return nil
	}
	return slices.DeleteFunc(newestReruns(log.Runs), func(r Rerun) bool { return len(r.Name) > validation.DNS1123SubdomainMaxLength })
}

func newestReruns(runs []Rerun) []Rerun { return runs[max(0, len(runs)-maxReruns):] }

// RerunsOf returns the recorded runs of a schedule, or the recorded retry of a job. They have the given kind.
func RerunsOf(schedule metav1.Object, kind string) (runs []Job) {
	for _, r := range storedReruns(schedule) {
		runs = append(runs, r.job(kind))
	}
	return runs
}

// WithRerun returns the value of the annotation bookkeeping.Reruns of a schedule after a record is added. The order in
// which records are added does not matter.
func WithRerun(schedule metav1.Object, r Rerun) string {
	runs := storedReruns(schedule)
	switch i := slices.IndexFunc(runs, func(other Rerun) bool { return other.Time == r.Time }); {
	case i < 0:
		runs = append(runs, r)
	case runs[i].ID == r.ID:
		runs[i].Succeeded = runs[i].Succeeded || r.Succeeded
	case latestAttempt([]Job{runs[i].job(""), r.job("")}).ID == r.ID:
		runs[i] = r
	}
	slices.SortFunc(runs, func(a, b Rerun) int { return cmp.Compare(a.Time, b.Time) })
	text, _ := json.Marshal(rerunLog{schedule.GetUID(), newestReruns(runs)}) // All fields can be encoded.
	return string(text)
}

// HasRunAfter reports whether the schedule's status or records show a run with a later time than t.
func (s *Schedule) HasRunAfter(t time.Time) bool {
	return s.Last.Time.After(t) || slices.ContainsFunc(s.Reruns, func(run Job) bool { return run.Time.After(t) })
}
