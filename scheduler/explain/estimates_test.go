package explain_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/explain"
	"muster.sh/muster/scheduler/window"
)

func withEstimates(t *testing.T, w *coretest.World) *explain.API {
	a := caller(w, "")
	a.Estimates = &explain.Estimates{Querier: a.Querier, Now: a.Now, Failed: func(err error) { t.Error(err) }}
	return a
}

func listed(t *testing.T, a *explain.API) []v1.Gang {
	t.Helper()
	list, err := a.Gangs(httptest.NewRequest(http.MethodGet, "/v1/gangs", nil))
	if err != nil {
		t.Fatal(err)
	}
	return list.Items
}

func TestListsHaveLikelyStartsOrNameWhatIsMissing(t *testing.T) {
	w := coretest.Cluster(1, 2)
	for i := range 12 {
		declare(w, "blue", fmt.Sprintf("g%02d", i), "", 2)
	}
	a := withEstimates(t, w)
	for _, g := range listed(t, a)[1:] {
		if g.Start.Likely != nil || !strings.Contains(g.Start.WhyNoEstimate, "after 5 jobs have ended") {
			t.Fatalf("without runtimes, the start of %s is %+v", g.Name, g.Start)
		}
	}
	for i := range 5 {
		w.Send(core.PastRun{Took: time.Duration(50+5*i) * time.Minute})
	}
	last := w.Now
	for _, g := range listed(t, a)[1:] {
		l := g.Start.Likely
		if l == nil || !l.At.After(last) || !l.Earliest.Before(l.At) || !l.Latest.After(l.At) || g.Start.WhyNoEstimate != "" {
			t.Fatalf("the start of %s is %+v with %+v, after a start at %s", g.Name, g.Start, l, last)
		}
		last = l.At
	}
	if list, err := a.Gangs(httptest.NewRequest(http.MethodGet, "/v1/gangs?estimated=true", nil)); err != nil || len(list.Items) != 11 {
		t.Errorf("got %+v and %v, want the 11 waiting gangs", list, err)
	}
}

func TestReadersShareASimulationUntilTheClusterChanges(t *testing.T) {
	w := tenants()
	e, ctx := withEstimates(t, w).Estimates, context.Background()
	first := e.Current(ctx)
	if w.Pass(time.Second); e.Current(ctx) != first {
		t.Error("an unchanged cluster is simulated again")
	}
	for name, change := range map[string]func(){
		"a new gang": func() { declare(w, "red", "sixth", "", 1) },
		"a window":   func() { w.SetWindows(window.Window{Name: "later", Start: w.Now.Add(48 * time.Hour)}) },
		"a budget":   func() { w.SetBudget("red/all", 0) },
	} {
		before := e.Current(ctx)
		if change(); e.Current(ctx) == before {
			t.Errorf("%s is not simulated", name)
		}
	}
}

// Each reading of the clock takes a second, so simulations seem slow.
func TestSimulationsKeepToTheirShareOfTheTime(t *testing.T) {
	w := tenants()
	e := withEstimates(t, w).Estimates
	began, clock := w.Now, w.Now
	e.Now = func() time.Time { clock = clock.Add(time.Second); return clock }
	simulations := map[*explain.Starts]bool{}
	for i := range 60 {
		declare(w, "red", fmt.Sprint("g", i), "", 1)
		simulations[e.Current(context.Background())] = true
	}
	if share := float64(len(simulations)) / clock.Sub(began).Seconds(); share < .2 || share > .3 {
		t.Errorf("%d simulations of a second each ran in %s", len(simulations), clock.Sub(began))
	}
}

// blocked delays all queries until it is released.
type blocked struct {
	explain.Querier
	release chan struct{}
}

func (b blocked) Query(ctx context.Context, f func(*core.Machine)) error {
	<-b.release
	return b.Querier.Query(ctx, f)
}

func TestASlowSimulationDoesNotRepeatAnOldReason(t *testing.T) {
	w := coretest.Cluster(1, 2)
	declare(w, "blue", "first", "", 2)
	declare(w, "blue", "second", "", 2)
	a := withEstimates(t, w)
	listed(t, a)
	release := make(chan struct{})
	defer close(release)
	a.Estimates.Querier, a.Estimates.Patience = blocked{a.Querier, release}, time.Nanosecond
	if got := listed(t, a)[1].Start.WhyNoEstimate; !strings.Contains(got, "not estimated it yet") {
		t.Errorf("got %q", got)
	}
}
