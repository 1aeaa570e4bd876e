package after

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"muster.sh/muster/api/v1alpha1"
)

var testKinds = Kinds{"spark": "spark", "sparkapplication": "spark", "tf": "tf", "tfjob": "tf", "job": "job", "cronjob": "cronjob"}

func waiter(name, after, policy string) *metav1.ObjectMeta {
	o := &metav1.ObjectMeta{Name: name, UID: "1", Annotations: map[string]string{v1alpha1.AfterAnnotation: after}}
	if policy != "" {
		o.Annotations[v1alpha1.AfterFailureAnnotation] = policy
	}
	return o
}

// finder returns a function that looks up references among the given jobs.
func finder(jobs ...Job) func(Reference) []Job {
	return func(r Reference) []Job {
		var found []Job
		for _, j := range jobs {
			if j.Name == r.Name && (r.Kind == "" || r.Kind == j.Kind) {
				found = append(found, j)
			}
		}
		return found
	}
}

func job(name string, end End, after ...Reference) Job {
	return Job{Reference: Reference{"job", name}, End: end, After: after}
}

func TestDecide(t *testing.T) {
	self := Reference{"job", "me"}
	for name, tc := range map[string]struct {
		after, policy string
		jobs          []Job
		act           Act
		says          string
	}{
		"all have succeeded":                    {"a, job/b", "", []Job{job("a", Succeeded), job("b", Succeeded)}, Start, ""},
		"one runs":                              {"a,b", "", []Job{job("a", Succeeded), job("b", Open)}, Wait, "waiting for other jobs: job/b"},
		"one doesn't exist":                     {"a", "", nil, Wait, "waiting for other jobs: a, which doesn't exist"},
		"one of another kind doesn't count":     {"spark/a", "", []Job{job("a", Succeeded)}, Wait, "spark/a, which doesn't exist"},
		"one has failed":                        {"a,b", "", []Job{job("a", Failed), job("b", Open)}, Cancel, "job/a has failed"},
		"one was cancelled":                     {"a", "cancel", []Job{job("a", Cancelled)}, Cancel, "job/a was cancelled"},
		"one was deleted":                       {"a", "", []Job{job("a", Deleted)}, Wait, "job/a, which was deleted"},
		"one has failed, and may come again":    {"a", "wait", []Job{job("a", Failed)}, Wait, "job/a, which has not succeeded"},
		"one has failed, which doesn't matter":  {"a", "start", []Job{job("a", Failed)}, Start, ""},
		"one was deleted, which doesn't matter": {"a", "start", []Job{job("a", Deleted)}, Start, ""},
		"one runs, and its end doesn't matter":  {"a", "start", []Job{job("a", Open)}, Wait, "job/a"},
		"an ambiguous name":                     {"a", "", []Job{job("a", Open), {Reference: Reference{"spark", "a"}}}, Wait, "can't start: the name matches both job/a and spark/a; use one of them"},
		"itself":                                {"me", "", []Job{job("me", Open)}, Wait, "can't start: it waits for itself"},
		"itself by its kind":                    {"job/me", "", []Job{job("me", Open)}, Wait, "can't start: it waits for itself"},
		"another job with the same name":        {"me", "", []Job{job("me", Open), {Reference: Reference{"spark", "me"}, End: Succeeded}}, Start, ""},
		"a cycle": {"a", "", []Job{job("me", Open), job("a", Open, Reference{"", "b"}), job("b", Open, self)}, Wait,
			"can't start: it waits for itself: job/me after job/a after job/b after job/me"},
		"dependencies that form a cycle": {"a", "", []Job{job("me", Open), job("a", Open, Reference{"", "b"}), job("b", Open, Reference{"", "a"})}, Wait, "waiting for other jobs: job/a"},
		"an unknown kind":                {"pod/a", "", nil, Wait, `can't start: muster.sh/after: unknown job kind in "pod/a": use cronjob/NAME, job/NAME, spark/NAME`},
		"an invalid name":                {"a b", "", nil, Wait, `can't start: muster.sh/after: invalid job name "a b"`},
		"nothing":                        {" , ", "", nil, Wait, "names no job"},
		"annotation removed":             {"", "", nil, Start, ""},
		"an unknown policy":              {"a", "ignore", nil, Wait, "must be cancel, wait or start"},
	} {
		t.Run(name, func(t *testing.T) {
			d := testKinds.Decide(waiter("me", tc.after, tc.policy), "job", finder(tc.jobs...))
			if d.Act != tc.act || !strings.Contains(d.Waits+d.Why, tc.says) || (d.Act == Start) != d.Started ||
				d.Invalid != strings.HasPrefix(d.Waits, "can't start") {
				t.Errorf("got decision %+v", d)
			}
		})
	}
}

// Dependencies end, appear and disappear in any order. A waiting job starts once, and only after all of its
// dependencies have succeeded. A dependency that has succeeded still counts after it is deleted.
func TestNoJobStartsBeforeItsDependencies(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		names := []string{"a", "b", "c"}
		me := waiter("me", strings.Join(names, ","), rapid.SampledFrom([]string{"", "cancel", "wait"}).Draw(t, "policy"))
		now, succeeded := map[string]End{}, map[string]bool{}
		for range rapid.IntRange(1, 20).Draw(t, "steps") {
			name := rapid.SampledFrom(names).Draw(t, "job")
			if rapid.Bool().Draw(t, "goes") {
				delete(now, name)
			} else if now[name] == Open {
				now[name] = rapid.SampledFrom([]End{Open, Succeeded, Failed}).Draw(t, "end")
			}
			var jobs []Job
			for name, end := range now {
				jobs = append(jobs, job(name, end))
				succeeded[name] = succeeded[name] || end == Succeeded
			}
			d := testKinds.Decide(me, "job", finder(jobs...))
			all := !slices.ContainsFunc(names, func(n string) bool { return !succeeded[n] })
			failed := slices.ContainsFunc(names, func(n string) bool { return !succeeded[n] && now[n] == Failed })
			switch {
			case d.Act == Start != all:
				t.Fatalf("with jobs %v and earlier successes %v, got decision %+v", now, succeeded, d)
			case d.Act == Cancel && !failed:
				t.Fatalf("cancelled without a failed dependency: %v, %+v", now, d)
			case d.Act == Wait && d.Waits == "":
				t.Fatalf("the job waits without a message: %+v", d)
			case d.Act != Wait:
				return
			}
			me.Annotations[v1alpha1.AfterStateAnnotation] = d.Annotation()
		}
	})
}

func TestSuspendedWaitingJobKeepsWaiting(t *testing.T) {
	me := waiter("me", "a", "")
	keep := func(s State) { me.Annotations[v1alpha1.AfterStateAnnotation] = s.Annotation() }
	keep(Suspended(me, true, time.Now()))
	if d := testKinds.Decide(me, "job", finder(job("a", Succeeded))); d.Act != Wait || !Holds(me) {
		t.Errorf("a suspended job starts: %+v", d)
	}
	keep(Suspended(me, false, time.Now()))
	if d := testKinds.Decide(me, "job", finder(job("a", Open))); d.Act != Wait || !Holds(me) {
		t.Errorf("the job does not wait after it is resumed: %+v", d)
	}
	keep(Suspended(me, false, time.Now()))
	if Holds(me) {
		t.Error("resuming a job that only waits for dependencies does not start it")
	}
	me.UID = "2"
	if !Holds(me) {
		t.Error("a copy of the job doesn't wait")
	}
}

func TestCycleSearchIsBounded(t *testing.T) {
	var jobs []Job
	for i := range 2 * maxLookups {
		jobs = append(jobs, job(fmt.Sprint("j", i), Open, Reference{"job", fmt.Sprint("j", i+1)}))
	}
	asked, find := 0, finder(jobs...)
	testKinds.Decide(waiter("me", "j0", ""), "job", func(r Reference) []Job { asked++; return find(r) })
	if asked > maxLookups+1 {
		t.Errorf("%d jobs were looked up", asked)
	}
}

func TestACancelledJobThatIsResumedWaitsForUnfinishedJobs(t *testing.T) {
	resume := func() metav1.Object {
		me := waiter("me", "a, b", "")
		me.Annotations[v1alpha1.CancelledByAnnotation] = "muster-operators"
		state := Suspended(me, false, time.Now())
		me.Annotations[v1alpha1.AfterStateAnnotation] = state.Annotation()
		delete(me.Annotations, v1alpha1.CancelledByAnnotation)
		return me
	}
	if d := testKinds.Decide(resume(), "job", finder(job("a", Failed), job("b", Succeeded))); d.Act != Start {
		t.Errorf("the job does not run without its failed dependency: %+v", d)
	}
	me := resume()
	d := testKinds.Decide(me, "job", finder(job("a", Failed), job("b", Open)))
	if !Holds(me) || d.Act != Wait {
		t.Errorf("the job does not wait for its running dependency: %+v", d)
	}
	me.GetAnnotations()[v1alpha1.AfterStateAnnotation] = d.Annotation()
	if d := testKinds.Decide(me, "job", finder(job("a", Failed), job("b", Failed))); d.Act != Cancel {
		t.Errorf("a new failure does not cancel the job: %+v", d)
	}
}
