package services

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pause"
	"muster.sh/muster/internal/servicespec"
)

// waitFlags holds the flags of the commands that can wait for a rollout.
type waitFlags struct {
	enabled bool
	timeout time.Duration
	// ignoresFailure is true if the command does not concern a canary that had already failed.
	ignoresFailure bool
}

func (w *waitFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&w.enabled, "wait", false, "wait until all pods are updated, and fail if the rollout fails")
	cmd.Flags().Var(timespan.NewFlag(&w.timeout, 10*time.Minute), "timeout",
		"time limit for --wait, in addition to the duration of the canary steps")
}

// run waits for the rollout of a service if --wait is set.
func (w *waitFlags) run(cmd *cobra.Command, c *apiclient.Cluster, name string) error {
	if !w.enabled {
		return nil
	}
	return w.awaitService(cmd.Context(), c, cmd.OutOrStdout(), name)
}

// awaitService waits until a service matches its spec, and prints each new status message. It returns an error if the
// rollout fails, times out, or is replaced by another version.
func (w *waitFlags) awaitService(ctx context.Context, c *apiclient.Cluster, out io.Writer, name string) error {
	const pollInterval = time.Second
	began, lastMessage, failingSince := time.Now(), "", time.Time{}
	var wanted *v1alpha1.Microservice
	for {
		ms, err := getService(ctx, c, name)
		if err != nil {
			return err
		}
		wanted = cmp.Or(wanted, ms)
		if why := interruption(wanted, ms); why != "" {
			return fmt.Errorf("the rollout of service %s %s. To see the outcome, run: muster service status %s -n %s",
				name, why, name, ms.Namespace)
		}
		done, why, err := isDeployed(ms, w.ignoresFailure)
		switch {
		case err != nil:
			return err
		case done && isStopped(ms):
			version := ms.Status.Version
			if servicespec.PhaseOf(ms.Status.Rollout) == v1alpha1.RolloutStarting {
				version = ms.Status.Rollout.Version
			}
			fmt.Fprintf(out, "service %s has no pods, so nothing was tested; version %d starts when you scale it up\n", name, version)
			return nil
		case done:
			fmt.Fprintf(out, "service %s serves version %d%s\n", name, ms.Status.Version, addressSuffix(&ms.Status))
			return nil
		case why != "" && why != lastMessage:
			lastMessage = why
			fmt.Fprintln(out, output.Sanitize(lastMessage))
		}
		if !isFailing(ms) {
			failingSince = time.Time{}
		} else if failingSince.IsZero() {
			failingSince = time.Now()
		}
		if !failingSince.IsZero() && time.Since(failingSince) > failureGrace || time.Since(began) > w.timeout+canaryDuration(ms) {
			return fmt.Errorf("the rollout of service %s did not complete: %s", name, lastMessage)
		}
		if err := pause.For(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// interruption describes a change since the wait began after which the wanted version cannot prove that it works. It
// returns "" if there is no such change.
func interruption(wanted, now *v1alpha1.Microservice) string {
	switch {
	case now.UID != wanted.UID || !equality.Semantic.DeepEqual(&now.Spec.MicroserviceVersion, &wanted.Spec.MicroserviceVersion):
		return "was aborted, rolled back or replaced by another change"
	case isStopped(now) && !isStopped(wanted):
		return "did not complete, because the service was scaled to zero"
	}
	return ""
}

func isStopped(ms *v1alpha1.Microservice) bool {
	return ms.Spec.Replicas != nil && *ms.Spec.Replicas == 0
}

// failureGrace is how long pods may keep failing before awaitService gives up. The delay gives a missing dependency of
// the pods time to appear.
const failureGrace = time.Minute

// isFailing reports whether pods of the latest version cannot start or are crashing.
func isFailing(ms *v1alpha1.Microservice) bool {
	c := meta.FindStatusCondition(ms.Status.Conditions, v1alpha1.MicroserviceUpToDate)
	return c != nil && c.Status == metav1.ConditionFalse &&
		slices.Contains([]jobview.Reason{jobview.ImageUnavailable, jobview.ProgramFailed, jobview.CannotStart}, jobview.Reason(c.Reason))
}

// canaryDuration returns the minimum duration of a service's canary steps.
func canaryDuration(ms *v1alpha1.Microservice) time.Duration {
	r := ms.Spec.Rollout
	if r == nil {
		return 0
	}
	return time.Duration(len(servicespec.Steps(r, true))) * servicespec.Interval(r)
}

// isDeployed reports whether a service matches its spec, and otherwise returns the reason. It returns an error if the
// service cannot reach that state by further waiting.
func isDeployed(ms *v1alpha1.Microservice, ignoresFailure bool) (done bool, why string, err error) {
	s := &ms.Status
	if s.ObservedGeneration != ms.Generation {
		return false, "", nil
	}
	if err := refusalOf(ms); err != nil {
		return false, "", err
	}
	pods := v1alpha1.MicroserviceUpToDate
	if c := meta.FindStatusCondition(s.Conditions, pods); hasFailedCanary(ms) && c != nil && c.Reason == servicespec.ReasonRolledBack {
		if !ignoresFailure {
			return false, "", fmt.Errorf("service %s: %s. To try the same version again, run: muster service retry %s -n %s",
				ms.Name, c.Message, ms.Name, ms.Namespace)
		}
		pods = v1alpha1.MicroserviceAvailable
	} else if c != nil && c.Reason == servicespec.ReasonScaledToZero {
		pods = v1alpha1.MicroserviceAvailable
	}
	if c := meta.FindStatusCondition(s.Conditions, v1alpha1.MicroserviceReachable); c != nil && c.Reason == "RouteNotAcknowledged" {
		return false, c.Message, nil
	}
	for _, kind := range []string{v1alpha1.MicroserviceAccepted, pods, v1alpha1.MicroserviceReachable} {
		if c := meta.FindStatusCondition(s.Conditions, kind); c != nil && c.Status != metav1.ConditionTrue {
			return false, c.Message, nil
		}
	}
	return meta.FindStatusCondition(s.Conditions, v1alpha1.MicroserviceUpToDate) != nil, "", nil
}

// hasFailedCanary reports whether the latest version has failed as a canary, and no retry is pending.
func hasFailedCanary(ms *v1alpha1.Microservice) bool {
	trial := ms.Status.Rollout
	return servicespec.HasFailed(trial) && !servicespec.IsRetrying(ms, trial)
}

// refusalOf returns an error if the operator has rejected the current spec of a service.
func refusalOf(ms *v1alpha1.Microservice) error {
	c := meta.FindStatusCondition(ms.Status.Conditions, v1alpha1.MicroserviceAccepted)
	if ms.Status.ObservedGeneration == ms.Generation && c != nil && c.Status == metav1.ConditionFalse && c.Reason != "Waiting" {
		return fmt.Errorf("service %s: %s", ms.Name, c.Message)
	}
	return nil
}
