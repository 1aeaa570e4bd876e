package after

import (
	"encoding/json"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
)

// State is the waiting state that is stored in an annotation of a job.
type State struct {
	// Job is the UID of the job that the state belongs to. A job that is created from an exported manifest inherits the
	// annotation, and the UID shows that the inherited state does not apply.
	Job types.UID `json:"job"`
	// Waits is a message for users that describes why the job is waiting.
	Waits string `json:"waits,omitempty"`
	// Invalid reports whether the job waits until a person corrects an annotation of this job or another job.
	Invalid bool `json:"invalid,omitempty"`
	// Done lists the dependencies that have succeeded. A job in this list may have been deleted after it succeeded.
	Done []string `json:"done,omitempty"`
	// NotBefore maps each dependency on a schedule to the time of the run that the job is waiting for. If that run is
	// deleted, an earlier run does not take its place.
	NotBefore map[string]time.Time `json:"notBefore,omitempty"`
	// FailedBefore lists the dependencies that had already failed when this job was created as a retry. The job waits for
	// their retries, so that the jobs of a pipeline can be retried in any order.
	FailedBefore []types.UID `json:"failedBefore,omitempty"`
	// Paused reports whether a user suspended the job while it was waiting. A paused job does not start automatically.
	Paused bool `json:"paused,omitempty"`
	// Resumed is when a user last resumed the job.
	Resumed time.Time `json:"resumed,omitzero"`
	// SkipsFailed reports whether the next decision ignores dependencies that have failed or were cancelled. The field
	// is set when a user resumes a job that Muster's operators have cancelled, so that the job runs without those
	// dependencies.
	SkipsFailed bool `json:"skipsFailed,omitempty"`
	// Started reports whether the job has stopped waiting. Later changes to its dependencies have no effect.
	Started bool `json:"started,omitempty"`
}

// StateOf returns the stored state of a job. An invalid annotation counts as an empty state.
func StateOf(job metav1.Object) State {
	s, _ := stored(job)
	return s
}

func stored(job metav1.Object) (s State, found bool) {
	if json.Unmarshal([]byte(job.GetAnnotations()[v1alpha1.AfterStateAnnotation]), &s) != nil || s.Job != job.GetUID() {
		return State{Job: job.GetUID()}, false
	}
	return s, true
}

// Annotation returns the state encoded as an annotation value.
func (s *State) Annotation() string {
	text, err := json.Marshal(s)
	if err != nil {
		panic(fmt.Sprintf("after: cannot encode state: %v", err)) // State has only encodable fields.
	}
	return string(text)
}

// Holds reports whether a job is kept suspended until its dependencies finish. Holds also returns true for a job whose
// dependency annotation was removed, until the operator starts that job.
func Holds(job metav1.Object) bool {
	s, waits := stored(job)
	return !s.Started && (waits || job.GetAnnotations()[v1alpha1.AfterAnnotation] != "")
}

// Suspended returns the State of a job that waits for its dependencies, after a user has suspended or resumed the job.
// If the user had not suspended the job and the job is not cancelled, resuming starts the job immediately.
func Suspended(job metav1.Object, suspend bool, now time.Time) State {
	s, cancelled := StateOf(job), job.GetAnnotations()[v1alpha1.CancelledByAnnotation] != ""
	s.Started, s.SkipsFailed = !suspend && !s.Paused && !cancelled, !suspend && !s.Paused && cancelled
	if s.Paused = suspend; !suspend {
		s.Resumed = now.UTC().Truncate(time.Second)
	}
	return s
}

// Why returns a message for users that describes why a job is waiting.
func Why(job metav1.Object) string {
	if s := StateOf(job); s.Waits != "" {
		return s.Waits
	}
	return waitingPrefix + job.GetAnnotations()[v1alpha1.AfterAnnotation]
}

// waitingPrefix begins the message of a job that can start without user action.
const waitingPrefix = "waiting for other jobs: "
