package core_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/preemption"
)

// passing returns a node on which one gang runs for two hours and another gang waits for the whole node. A third gang,
// whose earlier runs took ten minutes, starts on the node too. If early is set, the third gang starts before the
// waiting gang is submitted.
func passing(o core.Options, early bool) (w *coretest.World, long, first, quick gang.ID) {
	w = coretest.NewWith(o)
	w.Node("n0", 4, 64)
	for range 2 {
		w.Send(core.PastRun{Namespace: "default", Application: "quick", Took: 10 * time.Minute})
	}
	w.Send(core.Synced{})
	long = job(w, "long", 3, lasting(2*time.Hour))
	start := func() { quick = job(w, "quick", 1, func(g *gang.Gang) { g.Application = "quick" }) }
	if early {
		start()
	}
	first = job(w, "first", 4, nil)
	if !early {
		start()
	}
	return w, long, first, quick
}

// The increase of a VM has the shape of a small job.
func TestWhatIfDoesNotBackfillAWorkloadThatNeverEnds(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 4, 0)
	s.Send(core.PastRun{Took: time.Minute})
	s.submit(workload{name: "long", minimum: 1, replicas: 1, shape: cores(3)})
	s.run(time.Hour)
	s.submit(workload{name: "booked", minimum: 1, replicas: 1, shape: cores(4)})
	for _, endless := range []bool{false, true} {
		p := s.Machine.WhatIf(gang.Gang{
			ID: "supposed/default/", Owner: gang.Object{Namespace: "default"}, Created: s.Now, RunsForever: endless,
			Roles: []gang.Role{{Min: 1, Max: 1, Expected: true, Shape: one}},
		}, 0)
		if (p.Verdict.Code == gang.Reserved) == endless {
			t.Errorf("runs forever: %t, got %s", endless, p.Verdict)
		}
	}
}

func TestGangBackfilledOnWrongForecastIsEvicted(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*core.Options)
		early  bool
		// restarts is true if the scheduler restarts in the meantime.
		restarts bool
		evicts   bool
	}{
		"after a while":                {evicts: true},
		"after a restart":              {evicts: true, restarts: true},
		"unless it overtook no gang":   {early: true},
		"unless that is turned off":    {change: func(o *core.Options) { o.ForecastGrace = 0 }},
		"unless reclaim is turned off": {change: func(o *core.Options) { o.Reclaim.MaxPods = 0 }},
	} {
		t.Run(name, func(t *testing.T) {
			o := core.DefaultOptions()
			o.Reclaim = reclaims
			if c.change != nil {
				c.change(&o)
			}
			w, long, first, quick := passing(o, c.early)
			var evicted []string
			onEvict(w, func(e core.Evict) { evicted = append(evicted, e.Reason) })
			r, _ := w.Machine.Record(quick)
			explained := strings.Contains(r.Verdict.String(), "At its start, it was expected to end by 00:10 UTC, from 2 earlier runs. Backfilled before first, and preemptible for it from 00:15 UTC on.")
			if r.Bound != 1 || explained != c.evicts || r.Forecast == nil || r.Forecast.Runs != 2 || r.Forecast.PreemptibleFrom.IsZero() == c.evicts {
				t.Fatalf("%d pods run, with verdict %q and forecast %+v", r.Bound, r.Verdict, r.Forecast)
			}
			w.Pass(6 * time.Minute)
			if c.restarts {
				w.Restart()
			}
			w.Pass(6 * time.Minute)
			for _, pod := range []string{"long-0", "long-1", "long-2"} {
				w.End(pod, core.Succeeded)
			}
			w.Remove(long)
			w.Pass(3 * time.Minute)
			if len(evicted) > 0 {
				t.Fatalf("evicted too early: %q", evicted)
			}
			w.Pass(time.Minute)
			w.Pass(2 * time.Second)
			if got := len(evicted) == 1 && evicted[0] == "it was backfilled before first and has run longer than expected"; got != c.evicts || !got && len(evicted) > 0 {
				t.Fatalf("evicted = %q", evicted)
			}
			w.End("quick-0", core.Succeeded)
			if n := w.BoundOf(first); n != 4 {
				t.Errorf("once it has gone %d of 4 run", n)
			}
		})
	}
}

// A gang with pods that are newer than the previous leader's backfill record might have started in the meantime and be
// waiting again.
func TestStaleBackfillRecordIsIgnored(t *testing.T) {
	o := core.DefaultOptions()
	o.Reclaim = reclaims
	w, _, _, quick := passing(o, false)
	w.Pass(time.Minute)
	w.Members["first-0"].Created = w.Now.Add(time.Second)
	w.Restart()
	if r, _ := w.Machine.Record(quick); r.Bound != 1 || r.Forecast == nil || !r.Forecast.PreemptibleFrom.IsZero() {
		t.Errorf("%d pods run, with forecast %+v", r.Bound, r.Forecast)
	}
}

// TestHistoriesOfForecasts backfills gangs without a declared runtime ahead of a gang that needs all nodes, because
// similar gangs had short runtimes. Some of them run longer.
func TestHistoriesOfForecasts(t *testing.T) {
	forecasted, gaveWay := 0, 0
	staged{
		limits: func(h *history) {
			h.Options.Backfill, h.Options.ForecastGrace = 100, time.Duration(h.number("grace", 1, 20))*time.Second
			h.Options.Consolidation.MaxPods = 0
			h.Options.Reclaim = preemption.Limits{MaxPods: 8, MaxTries: 100, After: time.Second, Cooldown: 20 * time.Second, Timeout: time.Minute, AtOnce: 2}
		},
		scene: (*history).stageForecasts, soonest: 1, latest: 100, steps: 80,
	}.run(t, func(h *history) { forecasted, gaveWay = forecasted+h.forecasted, gaveWay+h.gaveWay })
	t.Logf("%d gangs were backfilled on a forecast, and %d of them were evicted", forecasted, gaveWay)
	if enough() && min(forecasted, gaveWay) == 0 {
		t.Error("not all kinds have occurred")
	}
}

// stageForecasts submits a gang that waits for all nodes, followed by small gangs whose earlier runs are known.
func (h *history) stageForecasts() {
	for range h.number("earlier runs", 2, 4) {
		h.Step(core.PastRun{Namespace: "default", Application: "known", Took: time.Duration(h.number("seconds", 10, 60)) * time.Second})
	}
	declare := func(kind string, pods int, cores int64, change func(*gang.Gang)) gang.ID {
		g := gangtest.Group(h.name(kind), pods)
		g.Created = h.Now
		change(&g)
		h.Declare(g)
		for range pods {
			h.Pod(g.ID, "", h.name("pod"), gangtest.Shape(cores, 1))
		}
		h.arrive()
		h.Now = h.Now.Add(2 * time.Second)
		h.Step(core.Tick{})
		return g.ID
	}
	long := declare("long", 3, 3, lasting(time.Duration(h.number("minutes", 0, 3))*time.Minute))
	great := declare("great", 3, 4, func(*gang.Gang) {})
	for range h.number("behind it", 1, 3) {
		declare("small", 1, 1, func(g *gang.Gang) {
			if g.Application = "known"; h.chance("declares", 3) {
				g.Runtime = time.Duration(h.number("seconds", 10, 60)) * time.Second
			}
		})
	}
	if h.chance("another waits", 3) {
		h.Remove(great)
		declare("other", 3, 4, func(*gang.Gang) {})
	}
	h.Now = h.Now.Add(time.Duration(h.number("seconds", 1, 100)) * time.Second)
	h.Remove(long)
	for _, id := range slices.Sorted(maps.Keys(h.Members)) {
		if h.Members[id].Gang == long {
			h.End(string(id), core.Succeeded)
		}
	}
	h.arrive()
}

// A gang that exceeds its forecast is not evicted for a gang that it did not overtake.
func TestBackfilledGangYieldsOnlyToGangItOvertook(t *testing.T) {
	o := core.DefaultOptions()
	o.Reclaim = reclaims
	w, long, first, quick := passing(o, false)
	w.Remove(first)
	for _, pod := range []string{"first-0", "first-1", "first-2", "first-3"} {
		w.End(pod, core.Deleted)
	}
	other := job(w, "other", 4, nil)
	w.Pass(time.Minute)
	for _, pod := range []string{"long-0", "long-1", "long-2"} {
		w.End(pod, core.Succeeded)
	}
	w.Remove(long)
	for range 5 {
		w.Pass(10 * time.Minute)
	}
	if w.BoundOf(quick) != 1 || len(w.Dying) > 0 || w.BoundOf(other) != 0 {
		t.Errorf("%d pods run, and %v are evicted", w.BoundOf(quick), w.Dying)
	}
}
