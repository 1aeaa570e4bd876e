package explain

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"
	"sync"
	"time"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/estimate"
	"muster.sh/muster/scheduler/gang"
)

const (
	// estimatesShare is the inverse of the share of the time that simulations may take, for readers and again for what-if queries.
	estimatesShare = 40
	// quietShare replaces it for readers while the queues change at most quietChanges times per second. The scheduler is then mostly
	// idle, so simulations cost no throughput.
	quietShare, quietChanges = 4, 100
	// estimatesLife is the age at which a simulation is repeated although only the time has changed.
	estimatesLife = 30 * time.Second
	// scoringInterval is the interval between simulations without readers, whose estimates serve only the calibration.
	scoringInterval = time.Minute
)

// Estimates caches one simulation of the starts of the waiting gangs for all readers. Simulations run outside the decision loop.
type Estimates struct {
	Querier
	Now func() time.Time
	// Patience is how long a reader waits for a new simulation before it gets the previous one. Zero means no limit.
	Patience time.Duration
	// Failed receives a panic of a simulation, which must not stop the scheduler.
	Failed func(error)

	mu          sync.Mutex
	calibration estimate.Calibration
	latest      *Starts
	// renewed is closed when the running simulation ends. It is nil if none runs.
	renewed   chan struct{}
	allowance allowance
	// changes is the number of the queues' changes at the last refill of the allowance.
	changes uint64

	// supposing serializes the simulations of what-if queries, and guards their allowance.
	supposing     sync.Mutex
	whatIfAllowed allowance
}

// Starts is the result of one simulation. It is never modified.
type Starts struct {
	of      map[gang.ID]estimate.Estimate
	at      time.Time
	version uint64
	// isOutdated is true if the next simulation is under way. The reasons for missing estimates may no longer hold.
	isOutdated bool
}

// has reports whether the simulation covers a gang.
func (s *Starts) has(id gang.ID) bool { return s != nil && s.of[id] != estimate.Estimate{} }

// Run renews the estimates periodically until the context ends.
func (e *Estimates) Run(ctx context.Context) {
	ticker := time.NewTicker(scoringInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			e.Current(ctx)
		}
	}
}

// Current returns the latest estimates. It renews them first if the cluster has changed and simulations have time left.
func (e *Estimates) Current(ctx context.Context) *Starts {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	if e.renewed == nil {
		e.renewed = make(chan struct{})
		go e.renew(context.WithoutCancel(ctx), e.latest)
	}
	renewed := e.renewed
	e.mu.Unlock()
	if e.Patience > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, e.Patience)
		defer cancel()
	}
	select {
	case <-renewed:
	case <-ctx.Done():
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.latest != nil && e.renewed == renewed {
		return &Starts{of: e.latest.of, at: e.latest.at, isOutdated: true}
	}
	return cmp.Or(e.latest, &Starts{})
}

// renew runs in at most one goroutine at a time.
func (e *Estimates) renew(ctx context.Context, old *Starts) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	defer func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		close(e.renewed)
		e.renewed = nil
	}()
	next, keepsOld := &Starts{at: e.Now()}, false
	simulation, err := e.simulate(ctx, &e.allowance, func(m *core.Machine) *estimate.Snapshot {
		var changes uint64
		next.version, changes = core.EstimateInputVersion(m)
		isCurrent := old != nil && old.version == next.version && next.at.Sub(old.at) < estimatesLife
		if keepsOld = !e.refill(next.at, changes) || isCurrent; keepsOld {
			return nil
		}
		return core.EstimateInput(m, next.at)
	})
	if err != nil || keepsOld {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.latest, next.of = next, e.calibration.Apply(simulation)
	e.calibration.Retain(simulation)
	e.calibration.Remember(simulation, next.of)
}

// refill adds to the readers' allowance, and reports whether time is left. changes counts the changes of the queues.
func (e *Estimates) refill(now time.Time, changes uint64) bool {
	share := time.Duration(estimatesShare)
	if float64(changes-e.changes) <= quietChanges*now.Sub(e.allowance.at).Seconds() {
		share = quietShare
	}
	e.changes = changes
	return e.allowance.refill(now, share)
}

// simulate takes a snapshot in the decision loop, simulates it, and charges both to an allowance. A nil snapshot has no gangs.
func (e *Estimates) simulate(ctx context.Context, a *allowance, take func(*core.Machine) *estimate.Snapshot) (
	result *estimate.Simulation, err error,
) {
	var snapshot *estimate.Snapshot
	var began time.Time
	if err := e.Query(ctx, func(m *core.Machine) { began = e.Now(); snapshot = take(m) }); err != nil {
		return nil, err
	}
	if snapshot == nil {
		return &estimate.Simulation{}, nil
	}
	defer func() {
		a.left -= e.Now().Sub(began)
		if cause := recover(); cause != nil {
			err = fmt.Errorf("simulate starts: %v\n%s", cause, debug.Stack())
			e.Failed(err)
		}
	}()
	return estimate.Simulate(snapshot), nil
}

// Score records the start of a gang, and returns the gang's first estimate if it had one.
func (e *Estimates) Score(id gang.ID, start time.Time) (estimate.Estimate, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.calibration.Score(id, start)
}

// suppose adds the estimate of a hypothetical gang to a prediction, if simulations have time left.
func (e *Estimates) suppose(ctx context.Context, id gang.ID, snapshot func(*core.Machine) *estimate.Snapshot, p *v1.Prediction) {
	if e == nil {
		return
	}
	e.supposing.Lock() // The allowance limits the wait.
	defer e.supposing.Unlock()
	if !e.whatIfAllowed.refill(e.Now(), estimatesShare) {
		if p.Estimate == nil {
			p.WhyNoEstimate = "what-if queries have used up their time for estimates; ask again in a minute"
		}
		return
	}
	simulation, err := e.simulate(ctx, &e.whatIfAllowed, snapshot)
	if err != nil {
		return
	}
	e.mu.Lock()
	found, isSimulated := e.calibration.Apply(simulation)[id]
	e.mu.Unlock()
	switch {
	case !isSimulated:
		p.WhyNoEstimate = whyMissing[estimate.TooFarBack]
	case found.Missing == "" && p.Estimate == nil:
		p.Estimate, p.WhyNoEstimate = &v1.Start{Likely: likelyOf(found, e.Now(), time.Time{})}, ""
	case found.Missing == "":
		p.Estimate.Likely = likelyOf(found, e.Now(), time.Time{})
	case p.Estimate == nil && (found.Missing != estimate.NoEnd || p.WhyNoEstimate == ""):
		p.WhyNoEstimate = whyMissing[found.Missing]
	}
}

const notEstimatedYet = v1.NotEstimatedYet + "; ask again in a moment"

var whyMissing = map[estimate.Missing]string{
	estimate.NoEnd:      "it waits for services, notebooks, VMs or windows that have no end",
	estimate.NoRuntimes: fmt.Sprintf("Muster predicts undeclared runtimes only after %d jobs have ended", booking.MinBasis),
	estimate.OutOfWork:  "the simulation of the jobs ahead of it has reached its limit on work",
	estimate.TooFarBack: fmt.Sprintf("Muster estimates the starts of at most the first %d waiting jobs", estimate.MaxWaiters),
}

// addTo adds the estimate of a waiting gang to its start.
func (s *Starts) addTo(start *v1.Start, r *core.Record, now time.Time) {
	if s == nil || start == nil || !core.AwaitsTurn(r.Verdict.Code) || r.Verdict.Unplaceable {
		return
	}
	switch found, isSimulated := s.of[r.Gang]; {
	case found.Missing == estimate.NoEnd && r.Verdict.Code == gang.InWindow: // The verdict is more exact.
	case found.Missing == estimate.NoRuntimes && s.isOutdated:
		start.WhyNoEstimate = notEstimatedYet
	case found.Missing != "":
		start.WhyNoEstimate = whyMissing[found.Missing]
	case isSimulated && !found.Latest.Before(now.Add(-estimatesLife)): // An older estimate can belong to an earlier wait.
		start.Likely = likelyOf(found, now, start.At)
	case !isSimulated && (r.Position > estimate.MaxWaiters || len(s.of) == estimate.MaxWaiters && r.Created.Before(s.at)):
		start.WhyNoEstimate = whyMissing[estimate.TooFarBack]
	case isSimulated || r.Since.After(s.at) || r.Created.After(s.at):
		start.WhyNoEstimate = notEstimatedYet
	}
}

// likelyOf limits an estimate to the time from now to a promised start, which can be zero.
func likelyOf(e estimate.Estimate, now, promised time.Time) *v1.Likely {
	limit := func(at time.Time) time.Time {
		if !promised.IsZero() && at.After(promised) {
			at = promised
		}
		if at.Before(now) {
			at = now
		}
		return at.Truncate(time.Second)
	}
	return &v1.Likely{At: limit(e.At), Earliest: limit(e.Earliest), Latest: limit(e.Latest)}
}
