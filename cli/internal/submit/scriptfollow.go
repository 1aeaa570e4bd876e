package submit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/explain"
	"muster.sh/muster/cli/internal/jobs"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/session"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pause"
)

// follow prints the log of a new job, and returns its result.
func follow(cmd *cobra.Command, c *apiclient.Caller, conn *apiclient.Cluster, o *unstructured.Unstructured) error {
	ctx, notes, job := cmd.Context(), cmd.ErrOrStderr(), kindOf(o).Stored(o)
	starting, stop := context.WithCancel(ctx)
	var reporting sync.WaitGroup
	reporting.Go(func() { _ = reportWaits(starting, c, conn, o, notes, false) }) // awaitJob reports the result.
	hasSeveral := job.Wanted > 1 || job.Indexes != nil && job.Indexes.Total > 1
	err := jobs.FollowLog(ctx, c, job.Name(), hasSeveral, cmd.OutOrStdout(), notes)
	stop()
	var last strings.Builder
	status := io.Writer(&last) // The error would repeat the status of a failed job.
	if reporting.Wait(); ctx.Err() == nil && err != nil {
		conn.Note.Printf("%v", err)
		status = notes
	}
	if err = awaitJob(ctx, conn, status, job.Kind, o); err == nil {
		fmt.Fprint(notes, last.String())
	} else if ctx.Err() != nil {
		named := job.Name() + " -n " + o.GetNamespace()
		fmt.Fprintf(notes, "\n%s continues.\n  To attach again: muster logs -f --all %s\n"+
			"  For its result:  muster wait %[2]s\n  To cancel it:    muster cancel %[2]s\n", job.Name(), named)
		return ctx.Err()
	}
	return err
}

// reportWaits reports why a job waits and when it will start, also after a preemption. With untilStart, it returns when a pod runs.
func reportWaits(
	ctx context.Context, c *apiclient.Caller, conn *apiclient.Cluster, o *unstructured.Unstructured, notes io.Writer, untilStart bool,
) error {
	var shown jobview.Finding
	var start explain.StartFollower
	return pollJob(ctx, conn, o, func(j *workload.Job, pods []corev1.Pod) (bool, error) {
		if untilStart && slices.ContainsFunc(pods, func(p corev1.Pod) bool { return session.IsRunning(&p) }) {
			return true, nil
		}
		s := workload.StatusOf(ctx, conn, j, pods)
		if j.IsFinished() {
			return true, errors.New(workload.StatusLine(j, &s))
		}
		isStarting := s.Reason == jobview.Starting && !s.NeedsAction && s.Message == ""
		isHealthy := s.State == jobview.PhaseRunning && s.Cause == "" && !s.HasNotice()
		if isStarting || isHealthy {
			return false, nil
		}
		if now := (jobview.Finding{Cause: s.Cause, Message: s.Message}); now != shown {
			shown = now
			fmt.Fprintln(notes, output.Sanitize(workload.StatusLine(j, &s)))
		}
		if s.State != jobview.Queued {
			return false, nil
		}
		if text := start.Next(ctx, c, j); text != "" {
			fmt.Fprintln(notes, "Expected start:", output.Sanitize(text))
		}
		return false, nil
	})
}

// pollJob passes a job and its pods to a function until that is done. It skips the rounds in which the job cannot be read.
func pollJob(
	ctx context.Context, conn *apiclient.Cluster, o *unstructured.Unstructured, see func(*workload.Job, []corev1.Pod) (done bool, err error),
) error {
	for interval := 200 * time.Millisecond; ; interval = min(interval*5/4, 5*time.Second) {
		if err := pause.For(ctx, interval); err != nil {
			return err
		}
		j, err := workload.Find(ctx, conn, kindOf(o).Name+"/"+o.GetName(), jobview.Jobs)
		if errors.As(err, &workload.NoJobError{}) {
			return err
		} else if err != nil {
			continue
		}
		pods, _ := workload.PodsOf(ctx, conn, j) // The next round tries again.
		if done, err := see(j, pods); done {
			return err
		}
	}
}
