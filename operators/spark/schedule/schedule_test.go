package schedule

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/request"
)

// created is a Wednesday, 15 November 2023, 00:00:00 UTC.
var created = time.Unix(1700006400, 0).UTC()

// nightly returns a schedule that runs at 02:00 UTC every day.
func nightly(changes ...func(*v1beta2.ScheduledSparkApplication)) *v1beta2.ScheduledSparkApplication {
	app := &v1beta2.ScheduledSparkApplication{
		ObjectMeta: metav1.ObjectMeta{Name: "pi", Namespace: "a", UID: "uid", CreationTimestamp: metav1.NewTime(created), Labels: map[string]string{"team": "x"}},
		Spec:       v1beta2.ScheduledSparkApplicationSpec{Schedule: "0 2 * * *", TimeZone: "UTC"},
	}
	app.Spec.Template.MainClass = new("Pi")
	for _, change := range changes {
		change(app)
	}
	return app
}

func at(hours float64) time.Time { return created.Add(time.Duration(hours * float64(time.Hour))) }

// next sets the time of the next run, in hours.
func next(hours float64) func(*v1beta2.ScheduledSparkApplication) {
	return func(app *v1beta2.ScheduledSparkApplication) { app.Status.NextRun = metav1.NewTime(at(hours)) }
}

func schedule(text string) func(*v1beta2.ScheduledSparkApplication) {
	return func(app *v1beta2.ScheduledSparkApplication) { app.Spec.Schedule = text }
}

func policy(p v1beta2.ConcurrencyPolicy) func(*v1beta2.ScheduledSparkApplication) {
	return func(app *v1beta2.ScheduledSparkApplication) { app.Spec.ConcurrencyPolicy = p }
}

func suspend(app *v1beta2.ScheduledSparkApplication) { app.Spec.Suspend = new(true) }

// run returns a run that started at the given time and is in the given state.
func run(hours float64, state v1beta2.ApplicationStateType) *v1beta2.SparkApplication {
	run := request.SparkRun(nightly(), runName(nightly(), at(hours)))
	run.CreationTimestamp = metav1.NewTime(at(hours).Add(3 * time.Second))
	run.Status.AppState.State = state
	return run
}

func cancelled(hours float64) *v1beta2.SparkApplication {
	run := run(hours, v1beta2.ApplicationStateSuspended)
	run.Spec.Suspend, run.Annotations[v1alpha1.CancelledByAnnotation] = new(true), "ann"
	return run
}

func TestTheStatusKeepsTheSuccessOfADeletedLastRun(t *testing.T) {
	app, last := nightly(next(26)), run(2, v1beta2.ApplicationStateCompleted)
	app.Status.LastRunName = last.Name
	for _, runs := range [][]*v1beta2.SparkApplication{{last}, nil, nil} {
		if app.Status = Next(Seen{App: app, Runs: runs, Now: at(3)}).Status; !slices.Equal(app.Status.PastSuccessfulRunNames, names(last)) {
			t.Fatalf("with the runs %q, got status %+v", names(runs...), app.Status)
		}
	}
}

func names(runs ...*v1beta2.SparkApplication) []string {
	var all []string
	for _, run := range runs {
		if run != nil {
			all = append(all, run.Name)
		}
	}
	return all
}

func TestSteps(t *testing.T) {
	const (
		running, completed, failed = v1beta2.ApplicationStateRunning, v1beta2.ApplicationStateCompleted, v1beta2.ApplicationStateFailed
		never                      = -1
	)
	nameAt := func(hours float64) []string { return []string{runName(nightly(), at(hours))} }
	for name, tc := range map[string]struct {
		app  *v1beta2.ScheduledSparkApplication
		now  float64
		runs []*v1beta2.SparkApplication

		starts, deletes []string
		next            float64
		last            []string
		event           string
	}{
		"a new one waits for its first time":            {app: nightly(), now: 0, next: 2},
		"before its time nothing happens":               {app: nightly(next(2)), now: 1.9, next: 2},
		"a run begins in time":                          {app: nightly(next(2)), now: 2, starts: nameAt(2), next: 2},
		"a run that has begun is remembered":            {app: nightly(next(2)), now: 2.1, runs: []*v1beta2.SparkApplication{run(2, running)}, next: 26, last: nameAt(2)},
		"a run that is over by then, as well":           {app: nightly(next(2)), now: 3, runs: []*v1beta2.SparkApplication{run(2, completed)}, next: 26, last: nameAt(2)},
		"a missed run is caught up":                     {app: nightly(next(2)), now: 13, starts: nameAt(2), next: 2},
		"several missed runs are caught up by one":      {app: nightly(next(2)), now: 100, runs: []*v1beta2.SparkApplication{run(2, running)}, next: 122, last: nameAt(2)},
		"runs may overlap by default":                   {app: nightly(next(26)), now: 26, runs: []*v1beta2.SparkApplication{run(2, running)}, starts: nameAt(26), next: 26},
		"runs may overlap under Allow":                  {app: nightly(next(26), policy("Allow")), now: 26, runs: []*v1beta2.SparkApplication{run(2, running)}, starts: nameAt(26), next: 26},
		"a run is skipped while the last run is active": {app: nightly(next(26), policy("Forbid")), now: 26, runs: []*v1beta2.SparkApplication{run(2, running)}, next: 50, event: "still runs"},
		"but not once that is over":                     {app: nightly(next(26), policy("Forbid")), now: 26, runs: []*v1beta2.SparkApplication{run(2, failed)}, starts: nameAt(26), next: 26},
		"a cancelled run does not block":                {app: nightly(next(26), policy("Forbid")), now: 26, runs: []*v1beta2.SparkApplication{cancelled(2)}, starts: nameAt(26), next: 26},
		"cancelled runs are deleted like failed runs":   {app: nightly(next(50)), now: 27, runs: []*v1beta2.SparkApplication{cancelled(2), run(26, failed)}, deletes: nameAt(2), next: 50},
		"its own run doesn't stand in its way":          {app: nightly(next(26), policy("Forbid")), now: 26, runs: []*v1beta2.SparkApplication{run(26, running)}, next: 50, last: nameAt(26)},
		"the last run is replaced":                      {app: nightly(next(26), policy("Replace")), now: 26, runs: []*v1beta2.SparkApplication{run(2, running)}, starts: nameAt(26), deletes: nameAt(2), next: 26, event: "is replaced by"},
		"the replacement is not replaced":               {app: nightly(next(26), policy("Replace")), now: 26, runs: []*v1beta2.SparkApplication{run(26, running)}, next: 50, last: nameAt(26)},
		"a finished run is not replaced":                {app: nightly(next(26), policy("Replace")), now: 26, runs: []*v1beta2.SparkApplication{run(2, completed)}, starts: nameAt(26), next: 26},
		"a suspended one has no next run":               {app: nightly(next(2), suspend), now: 1, next: never},
		"nor does it make up for one":                   {app: nightly(next(2), suspend), now: 3, next: never},
		"but it remembers one that has begun":           {app: nightly(next(2), suspend), now: 2, runs: []*v1beta2.SparkApplication{run(2, running)}, next: never, last: nameAt(2)},
		"resumed, it waits for the next time":           {app: nightly(), now: 3, next: 26},
		"an edited schedule counts at once":             {app: nightly(next(26), schedule("0 * * * *")), now: 3.5, next: 4},
		"a later one as well":                           {app: nightly(next(4), schedule("0 9 * * *")), now: 3.5, next: 9},
		"a clock that is behind starts nothing":         {app: nightly(func(app *v1beta2.ScheduledSparkApplication) { app.Status.LastRunName = nameAt(2)[0] }, next(26)), now: 1.9, next: 26, last: nameAt(2)},
		"only the last run of each end is kept": {
			app: nightly(next(100)), now: 99, next: 122,
			runs:    []*v1beta2.SparkApplication{run(2, completed), run(26, failed), run(50, completed), run(74, failed), run(98, running)},
			deletes: slices.Concat(nameAt(2), nameAt(26))},
		"history limits are applied": {
			app: nightly(next(100), func(app *v1beta2.ScheduledSparkApplication) {
				app.Spec.SuccessfulRunHistoryLimit, app.Spec.FailedRunHistoryLimit = ptr.To[int32](0), ptr.To[int32](2)
			}), now: 99, next: 122,
			runs:    []*v1beta2.SparkApplication{run(2, completed), run(26, failed), run(50, completed), run(74, failed)},
			deletes: slices.Concat(nameAt(50), nameAt(2))},
	} {
		t.Run(name, func(t *testing.T) {
			before := tc.app.DeepCopy()
			step := Next(Seen{App: tc.app, Runs: tc.runs, Now: at(tc.now)})
			if diff := cmp.Diff(tc.starts, names(step.Start)); diff != "" {
				t.Errorf("unexpected started runs (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(tc.deletes, names(step.Delete...)); diff != "" {
				t.Errorf("unexpected deleted runs (-want +got):\n%s", diff)
			}
			if want := metav1.NewTime(at(tc.next)); tc.next == never && !step.Status.NextRun.IsZero() || tc.next != never && !step.Status.NextRun.Equal(&want) {
				t.Errorf("the next run is at %v", step.Status.NextRun)
			}
			if got := step.Status.LastRunName; got != strings.Join(tc.last, "") {
				t.Errorf("the last run is %q", got)
			}
			if got := fmt.Sprint(step.Events); !strings.Contains(got, tc.event) || tc.event == "" && len(step.Events) > 0 {
				t.Errorf("got events %s", got)
			}
			if waits := tc.next != never && step.Start == nil; waits && step.After != step.Status.NextRun.Sub(at(tc.now)) || !waits && step.After != 0 {
				t.Errorf("requeued after %s", step.After)
			}
			if step.Status.ScheduleState != v1beta2.ScheduleStateScheduled || step.Status.Reason != "" {
				t.Errorf("it is %s: %s", step.Status.ScheduleState, step.Status.Reason)
			}
			if diff := cmp.Diff(before, tc.app); diff != "" {
				t.Errorf("the input was modified:\n%s", diff)
			}
		})
	}
}

func TestARunIsMadeOfTheTemplate(t *testing.T) {
	app := nightly(next(2))
	run := Next(Seen{App: app, Now: at(2)}).Start
	if *run.Spec.MainClass != "Pi" || run.Namespace != "a" || run.Labels["team"] != "x" || run.Labels[Label] != "pi" || !IsRunOf(run, app) || !metav1.IsControlledBy(run, app) {
		t.Errorf("the run is %+v", run)
	}
	if got := run.Spec.Driver.Annotations["muster.sh/application"]; got != "pi" || len(app.Spec.Template.Driver.Annotations) > 0 {
		t.Errorf("it is a run of %q, and the template has got %v", got, app.Spec.Template.Driver.Annotations)
	}
	app.Spec.Template.Driver.Annotations = map[string]string{"muster.sh/application": "own"}
	if got := Next(Seen{App: app, Now: at(2)}).Start.Spec.Driver.Annotations["muster.sh/application"]; got != "own" {
		t.Errorf("it names %q itself, and is a run of %q", "own", got)
	}
}

func TestStatusListsPastRuns(t *testing.T) {
	step := Next(Seen{App: nightly(next(50)), Now: at(50), Runs: []*v1beta2.SparkApplication{
		run(2, v1beta2.ApplicationStateCompleted), run(26, v1beta2.ApplicationStateFailed), run(50, v1beta2.ApplicationStateRunning),
	}})
	want := v1beta2.ScheduledSparkApplicationStatus{
		LastRun: metav1.NewTime(at(50).Add(3 * time.Second)), LastRunName: "pi-1700186400", NextRun: metav1.NewTime(at(74)),
		PastSuccessfulRunNames: []string{"pi-1700013600"}, PastFailedRunNames: []string{"pi-1700100000"}, ScheduleState: v1beta2.ScheduleStateScheduled,
	}
	if diff := cmp.Diff(want, step.Status); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestTimes(t *testing.T) {
	for name, tc := range map[string]struct {
		schedule, zone string
		want           []string // in UTC
	}{
		"fields":                             {"30 4 * * 1-5", "UTC", []string{"2023-11-15T04:30:00Z", "2023-11-16T04:30:00Z", "2023-11-17T04:30:00Z", "2023-11-20T04:30:00Z"}},
		"names of days":                      {"0 0 * * sun", "UTC", []string{"2023-11-19T00:00:00Z", "2023-11-26T00:00:00Z"}},
		"a descriptor":                       {"@hourly", "UTC", []string{"2023-11-15T01:00:00Z", "2023-11-15T02:00:00Z"}},
		"a time zone":                        {"0 2 * * *", "Asia/Kolkata", []string{"2023-11-15T20:30:00Z", "2023-11-16T20:30:00Z"}},
		"a time zone in the schedule":        {"TZ=Asia/Kolkata 0 2 * * *", "", []string{"2023-11-15T20:30:00Z"}},
		"the other way to write it":          {"CRON_TZ=Asia/Kolkata @daily", "", []string{"2023-11-15T18:30:00Z"}},
		"the time zone in the schedule wins": {"TZ=Asia/Kolkata 0 2 * * *", "UTC", []string{"2023-11-15T20:30:00Z"}},
		"an interval":                        {"@every 90m", "UTC", []string{"2023-11-15T01:30:00Z", "2023-11-15T03:00:00Z", "2023-11-15T04:30:00Z"}},
		"an interval of less than seconds":   {"@every 10ms", "UTC", []string{"2023-11-15T00:00:01Z", "2023-11-15T00:00:02Z"}},
	} {
		t.Run(name, func(t *testing.T) {
			app := nightly(schedule(tc.schedule))
			app.Spec.TimeZone = tc.zone
			when, err := timesOf(app)
			if err != nil {
				t.Fatal(err)
			}
			moment := created
			for _, want := range tc.want {
				if moment = when.Next(moment); moment.UTC().Format(time.RFC3339) != want {
					t.Fatalf("got %s, want %s", moment.UTC().Format(time.RFC3339), want)
				}
			}
		})
	}
}

func TestMistakesNameTheField(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*v1beta2.ScheduledSparkApplication)
		want   string
	}{
		"no schedule":             {schedule(""), "spec.schedule: is not a schedule: "},
		"a field too few":         {schedule("0 2 * *"), "spec.schedule: \"0 2 * *\" is not a schedule: expected exactly 5 fields"},
		"a day that isn't":        {schedule("0 9 * * TUES"), "spec.schedule: \"0 9 * * TUES\" is not a schedule: cannot read TUES. Write"},
		"an hour that isn't":      {schedule("0 25 * * *"), "spec.schedule: \"0 25 * * *\" is not a schedule"},
		"a descriptor that isn't": {schedule("@fortnightly"), "spec.schedule: \"@fortnightly\" is not a schedule"},
		"a day that never comes":  {schedule("0 0 30 2 *"), "spec.schedule: \"0 0 30 2 *\" has no time"},
		"a zone alone":            {schedule("TZ=UTC"), "spec.schedule: \"TZ=UTC\" names a time zone and no times"},
		"a zone in it that isn't": {schedule("TZ=Atlantis/City 0 2 * * *"), "spec.schedule: \"TZ=Atlantis/City 0 2 * * *\" is not a schedule"},
		"a zone that isn't":       {func(app *v1beta2.ScheduledSparkApplication) { app.Spec.TimeZone = "Atlantis/City" }, "spec.timeZone: \"Atlantis/City\" is not a known time zone"},
		"a policy that isn't":     {policy("Maybe"), `spec.concurrencyPolicy: "Maybe" is not supported. Use "Allow", `},
		"fewer runs than none":    {func(app *v1beta2.ScheduledSparkApplication) { app.Spec.FailedRunHistoryLimit = ptr.To[int32](-1) }, "spec.failedRunHistoryLimit: -1 is negative"},
		"a template that can't be read": {func(app *v1beta2.ScheduledSparkApplication) {
			app.Annotations = map[string]string{bookkeeping.Unreadable: "spec.template.driver.template: is not"}
		}, "spec.template.driver.template: is not"},
		"a name that no Service has": {func(app *v1beta2.ScheduledSparkApplication) { app.Name = "daily.load" }, "metadata.name: \"daily.load\" can't begin the name of a run"},
	} {
		t.Run(name, func(t *testing.T) {
			app := nightly(next(2), tc.change)
			step := Next(Seen{App: app, Now: at(2)})
			if step.Status.ScheduleState != v1beta2.ScheduleStateFailedValidation || !strings.HasPrefix(step.Status.Reason, tc.want) || !step.Status.NextRun.IsZero() {
				t.Errorf("it is %s: %s, and runs next at %v", step.Status.ScheduleState, step.Status.Reason, step.Status.NextRun)
			}
			if step.Start != nil || step.After != 0 || len(step.Events) != 1 {
				t.Errorf("the step is %+v", step)
			}
			app.Status = step.Status
			if again := Next(Seen{App: app, Now: at(3)}); len(again.Events) != 0 || again.Status.Reason != step.Status.Reason {
				t.Errorf("the event is repeated: %v", again.Events)
			}
			mended := nightly()
			mended.Status = step.Status
			if again := Next(Seen{App: mended, Now: at(3)}); again.Status.ScheduleState != v1beta2.ScheduleStateScheduled || again.Status.Reason != "" {
				t.Errorf("after the fix, the state is %s", again.Status.ScheduleState)
			}
		})
	}
}

// The name of a run must also be valid as a Service name.
func TestRunNamesOfALongScheduleNameAreValid(t *testing.T) {
	app := nightly(next(2), func(app *v1beta2.ScheduledSparkApplication) { app.Name = strings.Repeat("a", 63) })
	first := Next(Seen{App: app, Now: at(2)}).Start
	if first == nil || len(validation.IsDNS1035Label(first.Name)) > 0 {
		t.Fatalf("the run is %+v", first)
	}
	app.Status.NextRun = metav1.NewTime(at(26))
	if second := Next(Seen{App: app, Now: at(26)}).Start; second == nil || second.Name == first.Name {
		t.Errorf("after %s comes %+v", first.Name, second)
	}
}

// Decoding the schedule drops unknown fields before a run is created.
func TestRunReportsUnknownFieldsOfItsSchedule(t *testing.T) {
	app := nightly(next(2), func(app *v1beta2.ScheduledSparkApplication) {
		app.Annotations = map[string]string{bookkeeping.IgnoredFields: "spec.template.driver.template.spec.a has no effect"}
	})
	message := Next(Seen{App: app, Now: at(2)}).Start.Annotations[bookkeeping.IgnoredFields]
	if want := "spec.driver.template.spec.a has no effect"; message != want {
		t.Errorf("the run has %q, want %q", message, want)
	}
	if again := InWordsOf(message + "; write spec.driver.cores"); again != "spec.template.driver.template.spec.a has no effect; write spec.template.driver.cores" {
		t.Errorf("got %q for the schedule", again)
	}
}
