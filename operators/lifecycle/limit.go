package lifecycle

import (
	"encoding/json"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/jobview"
	"muster.sh/muster/internal/timespan"
)

// Kubernetes counts a deadline from when a job is taken up, so that it would run out while the job
// waits in its queue. A time limit counts from the first pod: the deadline is set when that runs, and
// is longer by what the job has waited. Then the job's own controller ends it, and nobody has to be
// awake here.

// limitState is what a job remembers of the deadline that was set for its time limit.
type limitState struct {
	Job types.UID `json:"job"`
	// Since is from when the deadline counts, in seconds since 1970: each resumption begins anew.
	Since int64 `json:"since"`
	// Waited is how many seconds later the first pod ran.
	Waited int64 `json:"waited"`
	// Deadline is the one that was set.
	Deadline int64 `json:"deadline"`
}

func limitStateOf(job metav1.Object) *limitState {
	var s limitState
	if json.Unmarshal([]byte(job.GetAnnotations()[v1alpha1.TimeLimitStateAnnotation]), &s) != nil || s.Job != job.GetUID() {
		return nil
	}
	return &s
}

// limitStep is what comes next for the deadline of a job.
type limitStep struct {
	// change says that the deadline is to be that of the state, or none if that is nil.
	change bool
	state  *limitState
	// problem is why the time limit has no effect.
	problem string
}

// nextLimit decides that. Began finds out when the first pod began to run, if one has since the job was
// taken up.
func nextLimit(job metav1.Object, now jobview.Run, began func() (time.Time, error)) (limitStep, error) {
	text, last := job.GetAnnotations()[v1alpha1.TimeLimitAnnotation], limitStateOf(job)
	ours := last != nil && now.Deadline != nil && *now.Deadline == last.Deadline
	if now.Deadline != nil && !ours {
		return limitStep{}, nil // It is the user's own, which says more.
	}
	remove := limitStep{change: last != nil}
	if text == "" {
		return remove, nil
	}
	limit, err := timespan.Parse(text)
	if err != nil {
		remove.problem = fmt.Sprintf("%s has no effect: %v", v1alpha1.TimeLimitAnnotation, err)
		return remove, nil
	}
	if now.Suspended || !now.Begun || now.Since.IsZero() {
		return remove, nil
	}
	next := limitState{Job: job.GetUID(), Since: now.Since.Unix()}
	if last != nil && last.Since == next.Since {
		next.Waited = last.Waited
	} else {
		first, err := began()
		if err != nil || first.IsZero() {
			return remove, err
		}
		next.Waited = max(0, first.Unix()-next.Since)
	}
	next.Deadline = next.Waited + timespan.Seconds(limit)
	return limitStep{change: last == nil || *last != next, state: &next}, nil
}
