package microservice

import (
	"fmt"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/servicespec"
)

// inPhase returns a world whose service has just reached a phase. It has an earlier version that has served.
func inPhase(t *testing.T, phase v1alpha1.RolloutPhase) *world {
	w := newWorld(t)
	w.deploy("good:1")
	w.run(14, true)
	switch phase {
	case servicespec.NoRollout: // An aborted version can be retried.
		w.deploy("good:2")
		w.run(1, true)
		_, err := w.user.Abort(t.Context(), w.service())
		w.must(err)
		w.run(4, true)
	case v1alpha1.RolloutFailed:
		w.deploy("bad:2")
		w.run(14, true)
	default:
		w.deploy("good:2")
	}
	for servicespec.PhaseOf(w.service().Status.Rollout) != phase {
		w.reconcile()
		if servicespec.PhaseOf(w.service().Status.Rollout) != phase {
			w.runPods(true)
			w.runGateway()
			w.now = w.now.Add(servicespec.Interval(w.service().Spec.Rollout) / 2)
		}
	}
	return w
}

func (w *world) command(c servicespec.Trigger) (err error) {
	switch ctx, ms := w.Context(), w.service(); c {
	case servicespec.Deploy:
		w.deploy("good:3")
	case servicespec.Promote:
		err = w.user.Promote(ctx, ms)
	case servicespec.PromoteStep:
		err = w.user.PromoteStep(ctx, ms)
	case servicespec.Abort:
		_, err = w.user.Abort(ctx, ms)
	case servicespec.Retry:
		_, err = w.user.Retry(ctx, ms)
	case servicespec.Rollback:
		_, err = w.user.Rollback(ctx, ms, 0)
	default:
		err = w.user.Change(ctx, ms, &servicespec.Options{Replicas: new(int32)})
	}
	return err
}

// The operator and the commands follow the table of transitions, also from a status that an earlier release has stored.
func TestEachCommandInEachPhase(t *testing.T) {
	t.Parallel()
	// finalImages holds the image that gets the requests in the end, in the order of the phases. "-" is a refusal.
	phases := []v1alpha1.RolloutPhase{
		servicespec.NoRollout, v1alpha1.RolloutStarting, v1alpha1.RolloutTesting, v1alpha1.RolloutPassed, v1alpha1.RolloutFailed,
	}
	for command, finalImages := range map[servicespec.Trigger][]string{
		servicespec.Deploy:      {"good:3", "good:3", "good:3", "good:3", "good:3"},
		servicespec.Promote:     {"-", "good:2", "good:2", "good:2", "bad:2"},
		servicespec.PromoteStep: {"-", "good:2", "good:2", "good:2", "-"},
		servicespec.Abort:       {"-", "good:1", "good:1", "good:1", "good:1"},
		servicespec.Retry:       {"good:2", "-", "-", "-", "good:1"},
		servicespec.Rollback:    {"good:0", "good:1", "good:1", "good:1", "good:1"},
		servicespec.ScaleToZero: {"good:1", "good:1", "good:1", "good:2", "good:1"},
	} {
		for i, phase := range phases {
			for _, isOld := range []bool{false, true} {
				t.Run(fmt.Sprint(command, " in ", phase, ", old status ", isOld), func(t *testing.T) {
					t.Parallel()
					w := inPhase(t, phase)
					ms := w.service()
					want, possible := servicespec.Next(ms.Status.Rollout, command)
					if isOld && ms.Status.Rollout != nil {
						ms.Status.Rollout.Phase, ms.Status.Rollout.FailureCode = "", ""
						w.must(w.server.Status().Update(t.Context(), ms))
					}
					if err := w.command(command); (err == nil) != possible || possible == (finalImages[i] == "-") {
						t.Fatalf("got the error %v, and the table allows the command: %t", err, possible)
					}
					if !possible {
						return
					}
					w.runGateway()
					if w.reconcile(); servicespec.PhaseOf(w.service().Status.Rollout) != want {
						t.Errorf("got %+v, want the phase %q", w.service().Status.Rollout, want)
					}
					w.run(16, true)
					if hasCanary := w.get("shop-next", &appsv1.Deployment{}); hasCanary || !slices.Equal(w.traffic(), finalImages[i:i+1]) {
						t.Errorf("%v get requests, want %s. The canary exists: %t", w.traffic(), finalImages[i], hasCanary)
					}
				})
			}
		}
	}
}
