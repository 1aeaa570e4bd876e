package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/jobview"
)

// NewKillCommand returns the command "muster kill".
func NewKillCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "kill NAME...", Short: "Delete jobs and their pods", Args: cobra.MinimumNArgs(1),
		Example: "  muster kill pi tf/train",
		RunE: func(cmd *cobra.Command, args []string) error {
			return forEach(cmd, c, args, func(conn *apiclient.Cluster, j *workload.Job) (string, error) {
				return "killed", operationsFor(conn).KillJob(cmd.Context(), &j.Job)
			})
		},
	}
}

// NewCancelCommand returns the command "muster cancel".
func NewCancelCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "cancel NAME...", Short: "Stop jobs without deleting them", Args: cobra.MinimumNArgs(1),
		Long: `Stop the pods of jobs. Unlike "muster kill", this command keeps a job, in the state Cancelled, and
"muster resume" runs it again. An application that spark-submit started is deleted.`,
		Example: "  muster cancel pi tf/train",
		RunE: func(cmd *cobra.Command, args []string) error {
			return forEach(cmd, c, args, func(conn *apiclient.Cluster, j *workload.Job) (string, error) {
				if j.Ended {
					return "has finished; its remaining pods are being stopped", stopLeftovers(cmd.Context(), conn, j)
				}
				return "cancelled", operationsFor(conn).CancelJob(cmd.Context(), &j.Job)
			})
		},
	}
}

func stopLeftovers(ctx context.Context, conn *apiclient.Cluster, j *workload.Job) error {
	pods, _ := workload.PodsOf(ctx, conn, j) // A user may be allowed to see only the job.
	switch patch := j.StopLeftoversPatch(j.Kind.InspectAll(pods)); {
	case patch == nil:
		return fmt.Errorf("%s has already finished: it is %s", j.Name(), j.Phase())
	case conn.Server != nil:
		return operationsFor(conn).CancelJob(ctx, &j.Job)
	default:
		return conn.Patch(ctx, j.Object, client.RawPatch(types.MergePatchType, patch))
	}
}

// NewSuspendCommand returns the command "muster suspend".
func NewSuspendCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "suspend NAME...", Short: "Suspend jobs and release their resources", Args: cobra.MinimumNArgs(1),
		Example: "  muster suspend pi tf/train",
		RunE:    func(cmd *cobra.Command, args []string) error { return setSuspended(cmd, c, args, true) },
	}
}

// NewResumeCommand returns the command "muster resume".
func NewResumeCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "resume NAME...", Short: "Resume suspended or cancelled jobs", Args: cobra.MinimumNArgs(1),
		Long: `Resume jobs in the order of the arguments, so name a job before the jobs that depend on it.

If a job was cancelled while it waited for its dependencies, it waits for them again, but ignores failed or
cancelled dependencies. If a job is only waiting for its dependencies, resuming it starts it at once.`,
		Example: "  muster resume pi tf/train",
		RunE:    func(cmd *cobra.Command, args []string) error { return setSuspended(cmd, c, args, false) },
	}
}

func setSuspended(cmd *cobra.Command, c *apiclient.Caller, names []string, suspended bool) error {
	return forEach(cmd, c, names, func(conn *apiclient.Cluster, j *workload.Job) (string, error) {
		done := map[bool]string{true: "suspended", false: "resumed"}[suspended]
		switch {
		case j.Ended:
			return "", fmt.Errorf("%s has already finished: it is %s", j.Name(), j.Phase())
		case !j.CanSuspend():
			return "", fmt.Errorf("%s cannot be suspended or resumed: spark-submit started it, or it is a RayJob on an existing cluster; use "+
				"\"muster kill\" to delete it", j.Name())
		}
		if suspended && j.Phase() == jobview.Cancelled {
			done = "was cancelled, and is now only suspended"
		}
		if !suspended && !j.Paused && j.IsRunning() {
			done = "is already running"
		}
		if !suspended && !j.Kind.IsSchedule() && after.Holds(j.Object) {
			return done + describeResume(j), operationsFor(conn).SuspendJob(cmd.Context(), &j.Job, suspended)
		}
		return done, operationsFor(conn).SuspendJob(cmd.Context(), &j.Job, suspended)
	})
}

// describeResume returns a note for a job that is waiting for other jobs. The note explains which
// dependencies are skipped when the user resumes the job.
func describeResume(j *workload.Job) string {
	switch state := after.Suspended(j.Object, false, time.Now()); {
	case state.Started:
		return "; it starts without waiting for other jobs"
	case state.SkipsFailed:
		return "; it waits for other jobs, unless they are failed or cancelled now"
	}
	return ""
}

// forEach applies an action to each named job, and prints the results. It continues after a failure, and returns all errors.
func forEach(cmd *cobra.Command, c *apiclient.Caller, names []string, do func(*apiclient.Cluster, *workload.Job) (string, error)) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	var errs []error
	for _, name := range names {
		var done string
		j, err := workload.FindJob(cmd.Context(), conn, name)
		if err == nil {
			err = j.CheckOwner()
		}
		if err == nil {
			done, err = do(conn, j)
		}
		if err == nil {
			if note := j.OwnerNote(); note != "" {
				conn.Note.Printf("%s", note)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s %s\n", j.Name(), done)
			continue
		}
		if len(names) > 1 { // Not every error names its job.
			err = fmt.Errorf("%s: %w", name, err)
		}
		if errs = append(errs, err); cmd.Context().Err() != nil {
			break
		}
	}
	return errors.Join(errs...)
}
