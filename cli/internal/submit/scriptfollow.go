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
	"muster.sh/muster/internal/job/script"
	"muster.sh/muster/internal/pause"
)

// follow prints the log of a new job, and returns its result.
func follow(cmd *cobra.Command, c *apiclient.Caller, conn *apiclient.Cluster, o *unstructured.Unstructured) error {
	ctx, notes, job := cmd.Context(), cmd.ErrOrStderr(), kindOf(o).Stored(o)
	starting, stop := context.WithCancel(ctx)
	var reporting sync.WaitGroup
	reporting.Go(func() { _ = awaitStart(starting, c, conn, o, notes) }) // awaitJob reports the result.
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
		fmt.Fprintf(notes, "\n%s continues.\n  To attach again: muster logs -f --all %s\n  To cancel it:    muster cancel %[2]s\n",
			job.Name(), named)
		return ctx.Err()
	}
	return err
}

// awaitStart reports why a job waits and when it will start. It returns when one of its pods runs.
func awaitStart(
	ctx context.Context, c *apiclient.Caller, conn *apiclient.Cluster, o *unstructured.Unstructured, notes io.Writer,
) error {
	var shown jobview.Finding
	var start string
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
		if slices.ContainsFunc(pods, func(p corev1.Pod) bool { return session.IsRunning(&p) }) {
			return nil
		}
		s := workload.StatusOf(ctx, conn, j, pods)
		if j.IsFinished() {
			return errors.New(workload.StatusLine(j, &s))
		}
		if s.Reason == jobview.Starting && !s.NeedsAction && s.Message == "" || s.State == jobview.PhaseRunning {
			continue
		}
		if now := (jobview.Finding{Cause: s.Cause, Message: s.Message}); now != shown {
			shown = now
			fmt.Fprintln(notes, output.Sanitize(workload.StatusLine(j, &s)))
		}
		if text, at := explain.ExpectedStart(ctx, c, j); text != "" && at != start {
			start = at
			fmt.Fprintln(notes, "Expected start:", output.Sanitize(text))
		}
	}
}

// keepAliveInterval is far below the time after which the cluster ends an abandoned job.
const keepAliveInterval = 30 * time.Second

// interact runs a shell or a command in a new interactive job, and ends the job afterwards.
func interact(cmd *cobra.Command, c *apiclient.Caller, conn *apiclient.Cluster, o *unstructured.Unstructured, command []string) error {
	ctx, job := cmd.Context(), kindOf(o).Stored(o)
	err := awaitStart(ctx, c, conn, o, cmd.ErrOrStderr())
	var t *session.Target
	if err == nil {
		t, err = new(session.Selector).Find(ctx, c, job.Name())
	}
	release := func() error { return err }
	if err == nil {
		if release, err = keepAlive(ctx, t); err == nil {
			err = t.Attach(cmd, command, true, true)
		}
	}
	if release() != nil {
		ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		if failure := jobs.CancelUnfinished(ending, conn, job.Name()); failure != nil {
			conn.Note.Printf("cannot cancel %s, so it holds its resources for ten minutes: %v", job.Name(), failure)
		}
	}
	return err
}

// keepAlive waits until an interactive job is ready, and keeps it running until release is called.
func keepAlive(ctx context.Context, t *session.Target) (release func() error, err error) {
	input, signs := io.Pipe()
	ready, reply := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		err := t.Run(ctx, input, reply, script.Helper, "keep-alive")
		reply.CloseWithError(err)
		ended <- errors.Join(err, input.Close())
	}()
	go func() {
		for err := error(nil); err == nil && pause.For(ctx, keepAliveInterval) == nil; {
			_, err = signs.Write([]byte{'\n'})
		}
	}()
	if _, err = ready.Read(make([]byte, 64)); err != nil {
		err = fmt.Errorf("pod %s has not become ready; see its log: %w", t.Pod.Name, err)
	}
	return func() error { return errors.Join(signs.Close(), <-ended) }, err
}
