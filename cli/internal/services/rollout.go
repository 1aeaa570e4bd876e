package services

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/servicespec"
)

func newRollbackCommand(c *apiclient.Caller) *cobra.Command {
	to, wait := int64(0), &waitFlags{}
	cmd := &cobra.Command{
		Use: "rollback NAME", Short: "Roll back a service to an earlier version", Args: cobra.ExactArgs(1),
		Example: "  muster service rollback shop",
		Long: `Restore the image, command, environment variables and files of the last version that served successfully.
Versions that failed, were aborted or were rolled back are skipped, unless you name one with --to. The number
of pods, the queue and the hosts do not change. "muster service status" lists the versions and their outcomes.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, ms, err := openService(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			v, err := operationsFor(conn).Rollback(cmd.Context(), ms, to)
			if err != nil {
				return err
			}
			if v.Warning != "" {
				conn.Note.Printf("%s", v.Warning)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "service %s is rolling back to version %d, %s\n", args[0], v.Number, v.Image)
			return wait.run(cmd, conn, args[0])
		},
	}
	cmd.Flags().Int64Var(&to, "to", 0, "version number to roll back to (default: the last version that served successfully)")
	wait.add(cmd)
	return cmd
}

func newPromoteCommand(c *apiclient.Caller) *cobra.Command {
	step, wait := false, &waitFlags{}
	cmd := &cobra.Command{
		Use: "promote NAME", Short: "Promote the canary version of a service", Args: cobra.ExactArgs(1),
		Example: "  muster service promote shop\n  muster service promote shop --step",
		Long: `Replace the old version of a service with the new version, and skip the remaining canary steps.
This also works if the new version was rolled back. With --step, only the current step ends, even if the
rollout is paused or its check has no data.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if step && wait.enabled {
				return errors.New("--wait waits for the whole rollout, so it cannot be combined with --step: omit one of them")
			}
			conn, ms, err := openService(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			canary, promote := ms.Status.Rollout.DeepCopy(), operationsFor(conn).Promote
			if step {
				promote = operationsFor(conn).PromoteStep
			}
			switch err = promote(cmd.Context(), ms); {
			case err != nil || canary == nil:
			case step && isStopped(ms):
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "service %s has no pods; version %d starts at its first step when you scale it up\n",
					ms.Name, canary.Version)
			case step && servicespec.PhaseOf(canary) == v1alpha1.RolloutPassed:
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "version %d of service %s has already passed its last step\n", canary.Version, ms.Name)
			case step:
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "version %d of service %s moves to its next step\n", canary.Version, ms.Name)
			default:
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "version %d of service %s replaces version %d\n", canary.Version, ms.Name, canary.From)
			}
			if err != nil {
				return err
			}
			return wait.run(cmd, conn, args[0])
		},
	}
	cmd.Flags().BoolVar(&step, "step", false, "end only the current canary step")
	wait.add(cmd)
	return cmd
}

func newRetryCommand(c *apiclient.Caller) *cobra.Command {
	wait := &waitFlags{}
	cmd := &cobra.Command{
		Use: "retry NAME", Short: "Retry a failed or aborted canary rollout", Args: cobra.ExactArgs(1),
		Example: "  muster service retry shop --wait",
		Long:    "Start the rollout of the newest version again, with new pods and from the first canary step.",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, ms, err := openService(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			v, err := operationsFor(conn).Retry(cmd.Context(), ms)
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "service %s retries version %d, %s\n", args[0], v.Number, v.Image)
			return wait.run(cmd, conn, args[0])
		},
	}
	wait.add(cmd)
	return cmd
}

func newAbortCommand(c *apiclient.Caller) *cobra.Command {
	wait := &waitFlags{}
	cmd := &cobra.Command{
		Use: "abort NAME", Short: "Abort the canary rollout of a service", Args: cobra.ExactArgs(1),
		Example: "  muster service abort shop",
		Long: `Send all requests to the previous version again, and restore the service to that version. If the new version
has already replaced pods of the previous version, it receives requests until these pods have started again.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, ms, err := openService(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			v, err := operationsFor(conn).Abort(cmd.Context(), ms)
			if err != nil {
				return err
			}
			if ms, err = getObserved(cmd.Context(), conn, args[0]); err != nil {
				return err
			}
			report := abortReport(ms, v)
			if wait.enabled { // The wait prints the progress.
				report = output.FirstLine(report)
			}
			fmt.Fprintln(cmd.OutOrStdout(), report)
			return wait.run(cmd, conn, args[0])
		},
	}
	wait.add(cmd)
	return cmd
}

// abortReport describes how far a service has returned to the version v after an abort.
func abortReport(ms *v1alpha1.Microservice, v servicespec.VersionSummary) string {
	target, conditions := fmt.Sprintf("version %d, %s", v.Number, v.Image), ms.Status.Conditions
	returning := fmt.Sprintf("service %s is returning to %s\n", ms.Name, target)
	if ms.Status.ObservedGeneration != ms.Generation {
		return returning + "the canary receives requests until the operator applies the change"
	}
	for _, kind := range []string{v1alpha1.MicroserviceAccepted, v1alpha1.MicroserviceUpToDate} {
		if c := meta.FindStatusCondition(conditions, kind); c != nil && c.Status != metav1.ConditionTrue {
			return returning + output.Sanitize(c.Message) + "\nTo follow the progress, run: muster service status " + ms.Name + " -n " + ms.Namespace
		}
	}
	report := fmt.Sprintf("service %s stays at %s", ms.Name, target)
	if c := meta.FindStatusCondition(conditions, v1alpha1.MicroserviceReachable); c != nil &&
		(c.Reason == "RoutePending" || c.Reason == "RouteNotAcknowledged") {
		report += "\nthe canary may still receive requests until the Gateway applies the route"
	}
	return report
}
