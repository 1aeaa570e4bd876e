package audit

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// DefaultGrace is the default of Options.Grace.
const DefaultGrace = 2 * time.Second

// Options configures the checks.
type Options struct {
	// Grace is the longest pause between the binds of a gang that is not examined. Defaults to DefaultGrace.
	Grace time.Duration
	// Timed counts every longer pause as Stranded. It suits benchmarks, which measure time on an idle machine.
	Timed bool
	// End is when the observation ended. If End is zero, the log counts as complete: a gang that is partially bound at
	// the end of the log is reported even if Grace has not passed. If the log is still being written, set End to the
	// time of reading.
	End time.Time
	// Excused lists the periods in which no pod could be bound, because the caller had stopped the API server or the
	// scheduler. The periods may overlap, and do not count toward Grace.
	Excused []Span
	// Failover reports whether another replica may have taken over at any time, for example after a missed lease renewal.
	Failover bool
}

// StrandedGangs finds the gangs that held capacity without being able to run. It reports the periods in which all of
// these rules hold:
//
//  1. A member holds capacity: it is bound, has not ended, is not being deleted or evicted, and its node is not lost.
//  2. Fewer than Min members have been bound so far. A member that was bound and later failed, or was deleted or
//     evicted, still counts. The gang's policy handles that case, so it is not a placement fault.
//  3. The scheduler can act. A gang that creates its own members must have an unbound member. In any other gang, the
//     missing members must not have been deleted before they were bound.
//  4. No progress was made for longer than Grace: the API server received no bind for a member. If the gang creates its
//     own members, the first waiting member must also have existed for that long. The API server's response time does
//     not count against the scheduler.
//  5. No node was lost since the gang's last bind.
//
// Waiting members that are deleted and created again do not reset the timer of rule 4. A finding lasts from the end of
// Grace until the next bind, or until another rule no longer holds.
//
// A finding is Stranded only if the order of events shows a fault: the gang never reached its minimum, a missing member
// had to wait for capacity, or the scheduler bound newer pods first. Otherwise it is Delayed.
func StrandedGangs(tl *Timeline, gangs []Gang, opts Options) []Finding {
	if opts.Grace == 0 {
		opts.Grace = DefaultGrace
	}
	opts.Excused = slices.Clone(opts.Excused)
	slices.SortFunc(opts.Excused, func(a, b Span) int { return a.From.Compare(b.From) })
	lost, stays := tl.nodeLosses(), tl.stays()
	var findings []Finding
	for _, gang := range gangs {
		findings = append(findings, newGangWatch(tl, stays, gang, opts, lost).run()...)
	}
	return sortFindings(findings)
}

// nodeLosses lists when nodes were lost, in order.
func (tl *Timeline) nodeLosses() []time.Time {
	var losses []time.Time
	for _, node := range tl.Nodes {
		for _, at := range node.Lost {
			losses = append(losses, at.By)
		}
	}
	slices.SortFunc(losses, time.Time.Compare)
	return losses
}

// gangStep is a change in the numbers of a gang's waiting and bound pods.
type gangStep struct {
	at   time.Time
	kind stepKind
}

type stepKind int

// Steps at the same instant are applied in this order.
const (
	memberCreated   stepKind = iota
	memberBound              // a waiting member now holds capacity
	memberReleased           // a member no longer holds capacity
	memberWithdrawn          // a waiting member was deleted
	nodeLost
	logEnds
)

// gangWatch replays the history of one gang.
type gangWatch struct {
	tl    *Timeline
	stays map[string][]stay
	gang  Gang
	opts  Options
	steps []gangStep
	end   time.Time

	waiting, held, ever, withdrawn int

	asked        bool      // a pod of the gang began to wait since the gang's last binding
	lastProgress time.Time // time of the last progress
	excused      bool      // a node was lost since the gang's last binding
	finding      *Finding
	findings     []Finding
}

func newGangWatch(tl *Timeline, stays map[string][]stay, gang Gang, opts Options, losses []time.Time) *gangWatch {
	w := &gangWatch{tl: tl, stays: stays, gang: gang, opts: opts, end: later(tl.End, opts.End)}
	var from time.Time
	for _, pod := range gang.Members {
		w.addLife(tl, pod)
		if at := receivedAt(pod.Bound); !at.IsZero() && (from.IsZero() || at.Before(from)) {
			from = at
		}
	}
	for _, at := range losses {
		if !from.IsZero() && at.After(from) {
			w.steps = append(w.steps, gangStep{at, nodeLost})
		}
	}
	w.steps = append(w.steps, gangStep{w.end, logEnds})
	slices.SortStableFunc(w.steps, func(a, b gangStep) int {
		return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.kind, b.kind))
	})
	return w
}

// addLife adds a gangStep for each change in the life of one pod of the gang.
func (w *gangWatch) addLife(tl *Timeline, pod *Pod) {
	if !pod.Created.Known() && !pod.Bound.Known() {
		return
	}
	left := earliest(earliest(pod.Deleting, pod.Gone), pod.Ended)
	created, bound := pod.Created.By, receivedAt(pod.Bound)
	if !bound.IsZero() && (created.IsZero() || created.After(bound)) {
		created = bound
	}
	w.steps = append(w.steps, gangStep{created, memberCreated})
	if !pod.Bound.Known() {
		if left.Known() {
			w.steps = append(w.steps, gangStep{left.By, memberWithdrawn})
		}
		return
	}
	w.steps = append(w.steps, gangStep{bound, memberBound})
	if node := tl.nodes[pod.Node]; node != nil {
		for _, lost := range node.Lost {
			if lost.By.After(pod.Bound.By) {
				left = earliest(left, lost)
			}
		}
	}
	if left.Known() {
		w.steps = append(w.steps, gangStep{later(left.By, pod.Bound.By), memberReleased})
	}
}

// receivedAt returns when a pod's bind request reached the API server, as far as the log shows. It returns zero if the
// pod was never bound.
func receivedAt(bind Moment) time.Time {
	if bind.After.IsZero() {
		return bind.By
	}
	return bind.After
}

// run applies the steps in order. Only the time changes between two steps.
func (w *gangWatch) run() []Finding {
	for i, step := range w.steps {
		if step.kind == logEnds {
			break
		}
		w.apply(step)
		w.judge(step.at, w.steps[i+1].at)
	}
	w.judgeEnd()
	return w.findings
}

func (w *gangWatch) apply(step gangStep) {
	switch step.kind {
	case memberCreated:
		w.waiting++
		if !w.asked && w.gang.Expects {
			w.asked = true
			w.lastProgress = later(w.lastProgress, step.at)
		}
	case memberBound:
		w.waiting--
		w.held++
		w.ever++
		w.close(step.at, "")
		w.lastProgress, w.asked, w.excused = step.at, w.waiting > 0, false
	case memberReleased:
		w.held--
	case memberWithdrawn:
		w.waiting--
		w.withdrawn++
	case nodeLost:
		w.excused = true
	}
}

// isShort reports whether all rules of StrandedGangs hold, except rule 4.
func (w *gangWatch) isShort() bool {
	if w.held == 0 || w.ever >= w.gang.Min || w.excused {
		return false
	}
	if w.gang.Expects {
		return w.waiting > 0
	}
	enough := w.gang.Min - w.ever
	deleted := w.waiting < enough && w.waiting+w.withdrawn >= enough
	return !deleted
}

// judge applies rule 4 of StrandedGangs (no progress for longer than Grace) to an interval in which the gang does not
// change.
func (w *gangWatch) judge(from, until time.Time) {
	if !w.isShort() {
		w.close(from, "")
		return
	}
	at := later(from, w.graceEnds())
	if w.finding == nil && at.Before(until) {
		w.openFinding(at)
	}
}

// judgeEnd completes the finding for a gang that has fewer than Min bound pods when the log ends.
func (w *gangWatch) judgeEnd() {
	if w.isShort() && w.finding == nil && w.opts.End.IsZero() {
		w.openFinding(w.end)
	}
	w.close(w.end, ", and was so when the log ended")
}

func (w *gangWatch) openFinding(at time.Time) {
	w.finding = &Finding{Kind: Stranded, Object: w.gang.String(), At: at}
	w.finding.Detail = fmt.Sprintf("%d of its minimum of %d members were bound, %d held capacity and %d waited, with no bind since %s",
		w.ever, w.gang.Min, w.held, w.waiting, w.lastProgress.UTC().Format(clock))
}

func (w *gangWatch) close(at time.Time, suffix string) {
	if w.finding == nil {
		return
	}
	w.finding.Until = at
	w.finding.Detail += suffix
	if !w.opts.Timed {
		w.classify(w.finding)
	}
	w.findings = append(w.findings, *w.finding)
	w.finding = nil
}

// classify adds the evidence of a fault to a finding, or changes its kind to Delayed.
func (w *gangWatch) classify(f *Finding) {
	p := pause{Span: Span{f.At, f.Until}, tl: w.tl, stays: w.stays, gang: w.gang}
	p.replanned = w.opts.Failover ||
		slices.ContainsFunc(w.opts.Excused, func(s Span) bool { return s.From.Before(f.Until) && s.Until.After(w.lastProgress) })
	if evidence := p.evidence(); evidence != "" {
		f.Detail += ": " + evidence
	} else {
		f.Kind = Delayed
	}
}

// graceEnds returns the time at which Grace has passed since the gang's last progress. The periods in Options.Excused
// do not count.
func (w *gangWatch) graceEnds() time.Time {
	ends, counted := w.lastProgress.Add(w.opts.Grace), w.lastProgress
	for _, span := range w.opts.Excused {
		from := later(span.From, counted)
		if from.Before(ends) && span.Until.After(from) {
			ends = ends.Add(span.Until.Sub(from))
			counted = span.Until
		}
	}
	return ends
}

// clock is the time format in findings.
const clock = "15:04:05.000"
