package after

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
)

var epoch = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func minute(n int) time.Time { return epoch.Add(time.Duration(n) * time.Minute) }

// every returns a schedule that was created at the epoch. Its controller has handled all times up to its last run.
func every(period int, runs ...Job) *Schedule {
	s := &Schedule{Runs: runs, Next: func(t time.Time) time.Time { return minute((int(max(0, t.Sub(epoch)).Minutes())/period + 1) * period) }}
	if len(runs) > 0 {
		s.Last = runs[len(runs)-1]
		s.Last.End = Deleted
	}
	s.Due = s.Next(s.Last.Time)
	return s
}

func schedule(name string, s *Schedule) Job {
	return Job{Reference: Reference{"cronjob", name}, ID: types.UID(name), Schedule: s}
}

func run(schedule string, at int, end End, after ...Reference) Job {
	j := job(fmt.Sprint(schedule, "-", at), end, after...)
	j.ID, j.Time, j.Created, j.Run = types.UID(j.Name), minute(at), minute(at), true
	return j
}

// waitingRun returns a run of the CronJob "report" that depends on "etl".
func waitingRun(at time.Time, policy string) *metav1.ObjectMeta {
	o := waiter(fmt.Sprint("report-", int(at.Sub(epoch).Minutes())), "etl", policy)
	o.OwnerReferences = []metav1.OwnerReference{{Kind: "CronJob", Name: "report", UID: "report"}}
	o.Annotations[batchv1.CronJobScheduledTimestampAnnotation] = at.Format(time.RFC3339)
	return o
}

// decide makes a decision and stores the state, as the operator does.
func decide(me *metav1.ObjectMeta, find func(Reference) []Job) Decision {
	d := testKinds.Decide(me, "job", find)
	me.Annotations[v1alpha1.AfterStateAnnotation] = d.Annotation()
	return d
}

func retryOf(before *metav1.ObjectMeta) *metav1.ObjectMeta {
	retry := before.DeepCopy()
	retry.Name, retry.UID, retry.Annotations[bookkeeping.Lineage] = before.Name+"-retry", before.UID+"r", LineageOfRetry(before)
	return retry
}

// fact is everything that has happened at one minute of the upstream schedule, including events that no object shows.
type fact struct {
	// state is "due", "skipped", "scheduled", "pruned" or "manual", or "" if nothing happened.
	state    string
	attempts []End
	// deleted holds the indexes of the deleted attempts. Each is a manual run or a retry.
	deleted []int
}

func (f fact) is(end End) bool { return len(f.attempts) > 0 && f.attempts[len(f.attempts)-1] == end }

// isRerun reports whether an attempt is a manual run or a retry.
func (f fact) isRerun(attempt int) bool { return f.state == "manual" || attempt > 0 }

// isDeleted reports whether the latest attempt was deleted.
func (f fact) isDeleted() bool { return slices.Contains(f.deleted, len(f.attempts)-1) }

// showsSuccess reports whether the run has succeeded, and an object or a record still shows that.
func (f fact) showsSuccess() bool {
	return f.is(Succeeded) && (f.state != "pruned" || f.isRerun(len(f.attempts)-1))
}

// expected is the oracle: it walks back from the minute of the dependent run through the complete history.
func expected(facts []fact, at int) Act {
	later := facts[min(at+1, len(facts)):]
	unless := func(act Act) Act {
		if slices.ContainsFunc(later, fact.showsSuccess) {
			return Start
		}
		return act
	}
	movedOn := slices.ContainsFunc(later, func(f fact) bool { return f.state == "scheduled" || f.state == "pruned" })
	for m := at; m > 0; m-- {
		switch f := facts[m]; {
		case f.state == "due", f.state == "skipped" && movedOn:
			return unless(Wait)
		case f.is(Succeeded):
			return Start
		case f.isDeleted():
			return unless(Wait)
		case f.is(Open):
			return Wait
		case f.is(Failed):
			return unless(Cancel)
		}
	}
	return unless(Wait)
}

// visible returns the part of a history that the objects in the cluster show.
func visible(facts []fact, period int) *Schedule {
	s, object := every(period), &metav1.ObjectMeta{UID: "etl", Annotations: map[string]string{}}
	s.Due = s.Next(minute(len(facts) - 1))
	for m, f := range slices.Backward(facts) {
		if f.state == "due" {
			s.Due = minute(m)
		}
		if s.Last.Time.IsZero() && (f.state == "scheduled" || f.state == "pruned") {
			s.Last = run("etl", m, Deleted)
		}
		for i, end := range f.attempts {
			attempt := run("etl", m, end)
			attempt.Name, attempt.Retry = attempt.Name+strings.Repeat("-retry", i), i > 0
			attempt.ID = types.UID(attempt.Name)
			if f.isRerun(i) {
				object.Annotations[bookkeeping.Reruns] = WithRerun(object, attempt.Rerun())
			}
			if f.state != "pruned" && !slices.Contains(f.deleted, i) {
				s.Runs = append(s.Runs, attempt)
			}
		}
	}
	s.Reruns = RerunsOf(object, "job")
	return s
}

// The upstream controller lags, skips runs and prunes its history, and users start, retry and delete runs. The dependent
// run is decided at arbitrary moments from the visible objects and its own annotation only, as after a restart of the
// operator.
func TestADependentRunFollowsTheLatestUpstreamRun(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		period, at := rapid.SampledFrom([]int{1, 2, 3, 10}).Draw(t, "period"), rapid.IntRange(1, 7).Draw(t, "time")
		zone := time.FixedZone("", rapid.IntRange(-24, 28).Draw(t, "zone")*1800)
		me, facts := waitingRun(minute(at).In(zone), ""), []fact{{}}
		events := []string{"tick", "manual", "create", "create", "skip", "end", "end", "retry", "prune", "delete", "delete"}
		// The first decision can be late, as for a retry, so that the upstream runs have time to end and to be deleted.
		first := 20 * rapid.IntRange(0, 3).Draw(t, "first decision")
		for step := range 80 {
			f := &facts[rapid.IntRange(0, len(facts)-1).Draw(t, "minute")]
			due := slices.IndexFunc(facts, func(f fact) bool { return f.state == "due" })
			switch event := rapid.SampledFrom(events).Draw(t, "event"); {
			case (event == "tick" || event == "manual") && len(facts)%period == 0:
				facts = append(facts, fact{state: "due"})
			case event == "tick":
				facts = append(facts, fact{})
			case event == "manual":
				facts = append(facts, fact{state: "manual", attempts: []End{Open}})
			case event == "create" && due >= 0:
				facts[due] = fact{state: "scheduled", attempts: []End{Open}}
			case event == "skip" && due >= 0:
				facts[due].state = "skipped"
			case event == "end" && f.is(Open) && !f.isDeleted():
				f.attempts[len(f.attempts)-1] = rapid.SampledFrom([]End{Succeeded, Failed}).Draw(t, "end")
			case event == "retry" && f.is(Failed):
				f.attempts = append(f.attempts, Open)
			case event == "delete" && len(f.attempts) > 0 && f.isRerun(len(f.attempts)-1):
				f.deleted = append(f.deleted, len(f.attempts)-1)
			case event == "prune": // The history limit removes the oldest of several successful runs.
				kept := func(f fact) bool { return f.is(Succeeded) && f.state != "pruned" }
				if i := slices.IndexFunc(facts, kept); i >= 0 && facts[i].state == "scheduled" && slices.ContainsFunc(facts[i+1:], kept) {
					facts[i].state = "pruned"
				}
			}
			if len(facts) > maxReruns { // A longer history could lose records.
				return
			}
			if step < first || len(facts) <= at || rapid.Bool().Draw(t, "operator is down") {
				continue
			}
			d := decide(me, finder(schedule("etl", visible(facts, period))))
			if want := expected(facts, at); d.Act != want || d.Act == Wait && d.Waits == "" {
				t.Fatalf("got %+v, want action %d at minute %d of %v", d, want, at, facts)
			}
			if d.Act != Wait {
				return
			}
		}
	})
}

func TestAnEarlierRunDoesNotReplaceAMissingRun(t *testing.T) {
	suspended, pruned := every(10, run("etl", 10, Succeeded)), every(10, run("etl", 10, Succeeded))
	suspended.Suspended, suspended.Due = true, time.Time{}
	pruned.Last, pruned.Due = run("etl", 20, Deleted), minute(30)
	resumed, withManualRun := every(10, run("etl", 10, Succeeded)), every(10, run("etl", 10, Succeeded), run("etl", 15, Open))
	resumed.Due, withManualRun.Due, withManualRun.Last = minute(30), minute(30), resumed.Last
	for name, tc := range map[string]struct {
		first, then *Schedule
		says        string
	}{
		"suspended, then resumed":  {suspended, resumed, "which is suspended and has missed its run for 2030-01-01T00:20:00Z"},
		"deleted":                  {pruned, pruned, "job/etl-20, which was deleted"},
		"a manual run was deleted": {withManualRun, resumed, "job/etl-15"},
	} {
		me := waitingRun(minute(20), "")
		if d := decide(me, finder(schedule("etl", tc.first))); d.Act != Wait || !strings.Contains(d.Waits, tc.says) {
			t.Errorf("%s: got %+v", name, d)
		}
		if d := decide(me, finder(schedule("etl", tc.then))); d.Act != Wait {
			t.Errorf("%s: the run does not keep waiting: %+v", name, d)
		}
		next := *tc.then
		next.Runs = append(slices.Clone(next.Runs), run("etl", 25, Succeeded))
		if d := decide(me, finder(schedule("etl", &next))); d.Act != Start {
			t.Errorf("%s: the run does not start after a later run: %+v", name, d)
		}
	}
}

func TestADeletedManualRunOrRetryDecidesByItsRecord(t *testing.T) {
	// The earlier attempt of this run has started after the first run of etl.
	first := waitingRun(minute(5), "")
	decide(first, finder(schedule("etl", every(10, run("etl", 1, Succeeded)))))
	for end, want := range map[End]Act{Open: Wait, Failed: Wait, Cancelled: Wait, Succeeded: Start} {
		for _, facts := range [][]fact{
			{{}, {state: "manual", attempts: []End{Succeeded}}, {state: "manual", attempts: []End{end}, deleted: []int{0}}},
			{{}, {state: "manual", attempts: []End{Succeeded, end}, deleted: []int{1}}},
			{{}, {state: "manual", attempts: []End{Failed, end}, deleted: []int{1}}},
		} {
			for _, me := range []*metav1.ObjectMeta{waitingRun(minute(5), ""), retryOf(first)} {
				if d := decide(me, finder(schedule("etl", visible(facts, 10)))); d.Act != want {
					t.Errorf("%s after %v: got %+v, want action %d", me.Name, facts, d, want)
				}
			}
		}
	}
}

func TestWaitingRunsDoNotPileUp(t *testing.T) {
	etl := Reference{Name: "etl"}
	report := schedule("report", every(10, run("report", 10, Open, etl), run("report", 20, Open, etl)))
	skipping := every(10, run("etl", 10, Open))
	skipping.Due = minute(30)
	for name, tc := range map[string]struct {
		upstream []Job
		want     Act
	}{
		"the upstream schedule does not exist": {nil, Supersede},
		"both wait for the same run":           {[]Job{schedule("etl", skipping)}, Supersede},
		"the upstream run has failed":          {[]Job{schedule("etl", every(10, run("etl", 10, Failed), run("etl", 20, Open)))}, Supersede},
		"each has its own upstream run":        {[]Job{schedule("etl", every(10, run("etl", 10, Open), run("etl", 20, Open)))}, Wait},
		"the upstream run has succeeded":       {[]Job{schedule("etl", every(10, run("etl", 10, Succeeded), run("etl", 20, Open)))}, Start},
	} {
		find := finder(append(tc.upstream, report)...)
		if d := decide(waitingRun(minute(10), "wait"), find); d.Act != tc.want {
			t.Errorf("%s: got %+v, want action %d", name, d, tc.want)
		}
		for _, kept := range []*metav1.ObjectMeta{waitingRun(minute(20), "wait"), retryOf(waitingRun(minute(10), "wait"))} {
			if d := decide(kept, find); d.Act == Supersede {
				t.Errorf("%s: %s is superseded: %+v", name, kept.Name, d)
			}
		}
	}
}

func TestAScheduleAndAJobWithTheSameName(t *testing.T) {
	find := finder(job("etl", Succeeded), schedule("etl", every(10, run("etl", 10, Open))))
	if d := decide(waitingRun(minute(10), ""), find); d.Act != Wait {
		t.Errorf("a run does not wait for the schedule: %+v", d)
	}
	if d := decide(waiter("me", "etl", ""), find); d.Act != Start {
		t.Errorf("a single job does not follow the job: %+v", d)
	}
}

func TestSchedulesThatWaitForEachOther(t *testing.T) {
	find := finder(schedule("etl", every(10, run("etl", 10, Open, Reference{Name: "report"}))),
		schedule("report", every(10, run("report", 10, Open, Reference{Name: "etl"}))))
	if d := decide(waitingRun(minute(10), ""), find); !d.Invalid || !strings.Contains(d.Waits, "job/report-10 after job/etl-10 after job/report-10") {
		t.Errorf("got %+v", d)
	}
}

func TestRetries(t *testing.T) {
	attempts := func(ends ...End) func(Reference) []Job {
		var all []Job
		for i, end := range ends {
			j := job("a"+strings.Repeat("-retry", i), end)
			j.ID, j.Retry = types.UID(j.Name), i > 0
			all = append(all, j)
		}
		return func(Reference) []Job { return slices.Clone(all) }
	}
	type step struct {
		ends []End
		want Act
	}
	started := waiter("me", "a", "")
	decide(started, attempts(Succeeded))
	for name, tc := range map[string]struct {
		me    *metav1.ObjectMeta
		steps []step
	}{
		"retried before its dependency": {retryOf(waiter("me", "a", "")), []step{
			{[]End{Failed}, Wait}, {[]End{Failed}, Wait}, {[]End{Failed, Open}, Wait}, {[]End{Failed, Succeeded}, Start},
		}},
		"the dependency fails again":      {retryOf(waiter("me", "a", "")), []step{{[]End{Cancelled, Open}, Wait}, {[]End{Cancelled, Failed}, Cancel}}},
		"waits for the name":              {waiter("me", "a", "wait"), []step{{[]End{Failed}, Wait}, {[]End{Failed, Succeeded}, Start}}},
		"the dependency runs again":       {retryOf(started), []step{{[]End{Succeeded, Open}, Wait}}},
		"the dependency no longer exists": {retryOf(retryOf(started)), []step{{nil, Start}}},
	} {
		for i, s := range tc.steps {
			if d := decide(tc.me, attempts(s.ends...)); d.Act != s.want {
				t.Errorf("%s, step %d: got %+v, want action %d", name, i, d, s.want)
			}
		}
	}
	me := waiter("me", "a", "")
	me.CreationTimestamp.Time = minute(1)
	if d := decide(me, func(Reference) []Job { return attempts(Failed, Succeeded)(Reference{})[1:] }); d.Act != Wait {
		t.Errorf("the old retry of a deleted job satisfies a new job: %+v", d)
	}
}

func TestARetryKeepsTheNameAndTimeOfTheFirstAttempt(t *testing.T) {
	first := waitingRun(minute(10), "")
	last := first
	for range maxEarlier {
		last = retryOf(last)
		delete(last.Annotations, batchv1.CronJobScheduledTimestampAnnotation)
	}
	if names := Names(last); len(names) != maxEarlier+2 || names[0] != first.Name || names[1] != string(first.UID) || !TimeOf(last).Equal(minute(10)) {
		t.Errorf("got the time %s and the names %q", TimeOf(last), names)
	}
}
