package after

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
)

// End is the outcome of a job.
type End int

// The outcomes of a job. Open means that the job has not ended.
const (
	Open End = iota
	Succeeded
	Failed
	Cancelled
	// Deleted means that the job no longer exists and its outcome is unknown.
	Deleted
)

// Act is the action to take on a waiting job.
type Act int

// The actions on a waiting job.
const (
	Wait Act = iota
	Start
	Cancel
	// Supersede cancels a run of a schedule, because a newer run takes its place.
	Supersede
)

// Decision is the next action for a waiting job, with the state to store on the job.
type Decision struct {
	Act
	State
	// Why is the reason for cancelling the job.
	Why string
	// Recheck reports whether the decision can change although no object changes.
	Recheck bool
}

// Decide returns the next action for a waiting job. The function find returns the schedules and the jobs in the same
// namespace that match a reference, including the retries of those jobs.
func (kinds Kinds) Decide(job metav1.Object, kind string, find func(Reference) []Job) Decision {
	last, decided := stored(job)
	d, me := Decision{State: last}, kinds.Describe(job, kind, Open)
	d.Waits, d.Invalid, d.SkipsFailed, d.NotBefore = "", false, false, nil
	var waits, problems []string
	var open []types.UID
	refs, policy, err := kinds.read(job.GetAnnotations())
	if err != nil {
		problems = append(problems, err.Error())
	}
	doneEarlier := lineageOf(job).Done
	for _, r := range refs {
		name := r.String()
		if slices.Contains(d.Done, name) {
			continue
		}
		found := find(r)
		u := me.resolve(r, found, last.NotBefore[name])
		if me.Retry && !decided && (u.End == Failed || u.End == Cancelled) {
			d.FailedBefore = append(d.FailedBefore, u.ID)
		}
		isGone := len(found) == 0 || u.End == Deleted && !u.fromRecord // A record would show a success.
		if u.End == Succeeded || u.End != Open && (policy == Start || last.SkipsFailed) || isGone && slices.Contains(doneEarlier, name) {
			d.Done = append(d.Done, name)
			continue
		}
		d.keepNotBefore(name, u.notBefore)
		switch {
		case u.problem != "":
			problems = append(problems, u.problem)
		case u.absent != "":
			waits, d.Recheck = append(waits, u.absent), d.Recheck || u.due
		case u.End == Open:
			if cycle := findCycle(me.Reference, u.Job, find); cycle != "" {
				problems = append(problems, waitsForItself+": "+cycle)
				continue
			}
			waits, open = append(waits, u.String()), append(open, u.ID)
		case u.End == Deleted:
			waits = append(waits, u.String()+", which was deleted")
		case policy == Wait || slices.Contains(d.FailedBefore, u.ID):
			waits = append(waits, u.String()+", which has not succeeded; retry it")
		default:
			d.Act, d.Why = Cancel, fmt.Sprintf("%s %s", u.Job, map[End]string{Failed: "has failed", Cancelled: "was cancelled"}[u.End])
			return d
		}
	}
	switch {
	case len(problems) > 0:
		d.Waits, d.Invalid = "can't start: "+joinFirst(problems), true
	case len(waits) > 0:
		d.Waits = waitingPrefix + joinFirst(waits)
	case !d.Paused:
		d.Act, d.Started = Start, true
	}
	if d.Act == Wait && !d.Paused && d.Resumed.IsZero() {
		if newer := kinds.successor(job, &me, open, find); newer != nil {
			d.Act, d.Why = Supersede, fmt.Sprintf("it was still waiting for other jobs when the newer run %s was created", newer)
		}
	}
	return d
}

func (s *State) keepNotBefore(name string, at time.Time) {
	if at.IsZero() {
		return
	}
	if s.NotBefore == nil {
		s.NotBefore = map[string]time.Time{}
	}
	s.NotBefore[name] = at.UTC()
}

// policies maps the values of AfterFailureAnnotation to actions.
var policies = map[string]Act{"": Cancel, "cancel": Cancel, "wait": Wait, "start": Start}

// read returns the dependencies of a job, and the action to take if a dependency fails.
func (kinds Kinds) read(annotations map[string]string) ([]Reference, Act, error) {
	text := annotations[v1alpha1.AfterAnnotation]
	if text == "" {
		return nil, Wait, nil
	}
	refs, err := kinds.Parse(text)
	if err != nil {
		return nil, Wait, fmt.Errorf("%s: %w", v1alpha1.AfterAnnotation, err)
	}
	policy, known := policies[annotations[v1alpha1.AfterFailureAnnotation]]
	if !known {
		return nil, Wait, fmt.Errorf("%s must be cancel, wait or start", v1alpha1.AfterFailureAnnotation)
	}
	return refs, policy, nil
}

// Check validates the dependency annotations of a job.
func (kinds Kinds) Check(annotations map[string]string) error {
	_, _, err := kinds.read(annotations)
	return err
}

// joinFirst joins the first few messages, so that the result fits in an event.
func joinFirst(all []string) string {
	const maxShown = 5
	text := strings.Join(all[:min(maxShown, len(all))], "; ")
	if more := len(all) - maxShown; more > 0 {
		text += fmt.Sprintf("; and %d more", more)
	}
	return text
}

// maxLookups limits the number of references that the search for a dependency cycle follows.
const maxLookups = 1000

// findCycle describes the dependency cycle that starts at the job in the parameter "me", passes through the job "next",
// and returns to the first job. It returns "" if it finds no cycle.
func findCycle(me Reference, next Job, find func(Reference) []Job) string {
	before := map[Reference]Reference{next.Reference: me}
	for queue, lookups := []Job{next}, 0; len(queue) > 0; queue = queue[1:] {
		for _, r := range queue[0].After {
			if lookups++; lookups > maxLookups {
				return ""
			}
			further := queue[0].resolve(r, find(r), time.Time{})
			if _, seen := before[further.Reference]; seen || !further.isOpen() {
				continue
			}
			before[further.Reference] = queue[0].Reference
			if further.Reference == me {
				return formatCycle(me, before)
			}
			queue = append(queue, further.Job)
		}
	}
	return ""
}

// formatCycle describes the dependency cycle through the job in the parameter "me". The parameter "before" maps each
// job to its predecessor in the cycle.
func formatCycle(me Reference, before map[Reference]Reference) string {
	path := []string{me.String()}
	for at := before[me]; at != me; at = before[at] {
		path = append(path, at.String())
	}
	slices.Reverse(path)
	return me.String() + " after " + strings.Join(path, " after ")
}
