package services

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/input/timespan"
)

func newRollbackCommand(c *apiclient.Caller) *cobra.Command {
	to, wait, timeout := int64(0), false, time.Duration(0)
	cmd := &cobra.Command{
		Use: "rollback NAME", Short: "Roll back a service to an earlier version", Args: cobra.ExactArgs(1),
		Example: "  muster service rollback shop",
		Long: `Restore the image, command, environment variables and files of an earlier version of a service. The number
of pods, the queue and the hosts do not change. "muster service status" lists the versions.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, ms, err := openService(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			v, err := operationsFor(conn).Rollback(cmd.Context(), ms, to)
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "service %s is rolling back to version %d, %s\n", args[0], v.Number, v.Image)
			if !wait {
				return nil
			}
			return awaitService(cmd.Context(), conn, cmd.OutOrStdout(), args[0], timeout)
		},
	}
	cmd.Flags().Int64Var(&to, "to", 0, "version number to roll back to (default: the previous version)")
	cmd.Flags().BoolVar(&wait, "wait", false, "wait until all pods are updated")
	cmd.Flags().Var(timespan.NewFlag(&timeout, 10*time.Minute), "timeout",
		"time limit for --wait, in addition to the duration of the canary steps")
	return cmd
}

func newPromoteCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "promote NAME", Short: "Promote the canary version of a service", Args: cobra.ExactArgs(1),
		Example: "  muster service promote shop",
		Long: "Replace the old version of a service with the new version, and skip the remaining canary steps.\nThis also works if the new " +
			"version was rolled back.",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, ms, err := openService(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			canary := ms.Status.Rollout.DeepCopy()
			if err := operationsFor(conn).Promote(cmd.Context(), ms); err != nil || canary == nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "version %d of service %s replaces version %d\n", canary.Version, ms.Name, canary.From)
			return err
		},
	}
}

func newAbortCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "abort NAME", Short: "Abort the canary rollout of a service", Args: cobra.ExactArgs(1),
		Example: "  muster service abort shop",
		Long:    "Send all requests to the previous version again, and restore the service to that version.",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, ms, err := openService(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			v, err := operationsFor(conn).Abort(cmd.Context(), ms)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "service %s stays at version %d, %s\n", ms.Name, v.Number, v.Image)
			return err
		},
	}
}
