package jobview

import (
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/loose"
)

// Job is one of any kind, as it is shown.
type Job struct {
	Kind   *Kind
	Object client.Object
	Queue  string
	// State is a word of the kind's own, and Reason why it is in it, if there is more to
	// say.
	State, Reason string
	// Progress is how far it has come, if that is known.
	Progress string
	// Ended says that nothing more becomes of it, and Failed that it did not end well.
	Ended, Failed bool
	// Started and Finished are when, as far as that is known.
	Started, Finished time.Time
	// Paused says that it is to be suspended, or is. Controllers may take a moment.
	Paused bool
	// Wanted is how many pods it has when it is complete, of those that are known.
	Wanted int
	// Indexes are those of an array; nil for other jobs.
	Indexes *Indexes
}

// Stored returns the view of a stored object. Fields that cannot be decoded are
// the reason, unless the job has ended for another reason.
func (k *Kind) Stored(stored *unstructured.Unstructured) Job {
	o := k.typed(stored)
	j := k.Of(o)
	if problem := loose.Problem(o); problem != "" && (!j.Ended || j.Reason == "") {
		j.Reason = problem
	}
	return j
}

// Of is what there is to show of an object of the kind's Go type.
func (k *Kind) Of(o client.Object) Job {
	j := k.read(o)
	j.Kind, j.Object = k, o
	j.waitForOthers()
	return j
}

// Name is how users name it where there may be others of other kinds.
func (j *Job) Name() string { return j.Kind.Name + "/" + j.Object.GetName() }

// Age is since when it is there.
func (j *Job) Age() time.Duration { return time.Since(j.Object.GetCreationTimestamp().Time) }

// Runs says whether what it starts with runs.
func (j *Job) Runs() bool { return strings.EqualFold(j.State, "running") }

// Running counts the pods that run.
func Running(pods []corev1.Pod) int {
	n := 0
	for i := range pods {
		if pods[i].Status.Phase == corev1.PodRunning {
			n++
		}
	}
	return n
}

func timeOf(t *metav1.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.Time
}
