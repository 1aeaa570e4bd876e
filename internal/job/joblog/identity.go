package joblog

import (
	"context"
	"errors"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"muster.sh/muster/internal/pause"
)

// A request to a node names no run, only "current" or "previous". The pod's status lags behind the node, so the node can serve
// a later run than the status suggests. This file decides which run a response belongs to.

// errStale means that the node serves another run or file than expected.
var errStale = errors.New("the log changed while it was opened")

// doubt is the evidence that is still needed to know that the node's file belongs to the expected run.
type doubt int

const (
	noDoubt doubt = iota
	// laterRun means that the file certainly belongs to a later run.
	laterRun
	// needsStatus means that a newer status of the pod must agree.
	needsStatus
	// needsPreviousFile means that the node must have no earlier run. The first restart has no delay, so times cannot show it.
	needsPreviousFile
)

// doubtAbout returns the doubt that the first line of a file raises. mayRestart reports whether the container can run again.
func (g *gap) doubtAbout(mayRestart bool) doubt {
	run, first := g.run, g.first
	switch {
	case first == nil:
		return noDoubt
	case !run.finished.IsZero() && first.Time.After(run.finished.Add(statusPrecision)):
		return laterRun
	case run.previous && mayRestart && !first.Time.Before(run.finished):
		return needsStatus
	case !g.exists():
		return noDoubt
	case !g.atStart && g.watched:
		return noDoubt
	case !g.atStart: // The missing lines can be in the previous file.
		return needsStatus
	case run.previous || !mayRestart:
		return noDoubt
	case run.number == 0:
		return needsPreviousFile
	case g.silence() >= time.Second && g.now.Sub(g.end()) < storeLag:
		return needsStatus
	}
	return noDoubt
}

// identify returns errStale unless the node's file belongs to the run of a gap.
func (s *stream) identify(ctx context.Context, pod *corev1.Pod, g *gap) error {
	switch g.doubtAbout(pod.Spec.RestartPolicy != corev1.RestartPolicyNever && !isFinal(pod, s.container)) {
	case laterRun:
		return errStale
	case needsStatus:
		return s.confirmStatus(ctx, g.run)
	case needsPreviousFile:
		return s.confirmFirstRun(ctx, g.first)
	default:
		return nil
	}
}

func (s *stream) confirmStatus(ctx context.Context, expected *run) error {
	if err := pause.For(ctx, 2*pollInterval); err != nil {
		return err
	}
	w, err := s.observer.get(ctx, pollInterval)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(s.runs(w), func(r run) bool { return r.id == expected.id && r.previous == expected.previous }) {
		return errStale
	}
	return nil
}

func (s *stream) confirmFirstRun(ctx context.Context, first *Line) error {
	// While a container waits to restart, its last run is also its previous run.
	before, err := s.firstLine(ctx, true)
	isEarlier := before != nil && before.Time.Before(first.Time)
	if isEarlier || errors.As(err, new(nodeError)) {
		return errStale
	}
	if apierrors.IsBadRequest(err) { // The container has not restarted.
		return nil
	}
	return err
}

// isRemoved reports whether the error of a request shows that the node has removed a run.
func (r *run) isRemoved(err error) bool { return !r.running && errors.As(err, new(nodeError)) }
