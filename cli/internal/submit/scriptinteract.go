package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/jobs"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/session"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/script"
	"muster.sh/muster/internal/pause"
)

const (
	// keepAliveInterval is far below the time after which the cluster ends an abandoned job.
	keepAliveInterval = 30 * time.Second
	// shellPatience is how long a lost shell is opened again.
	shellPatience = 9 * time.Minute
)

// interaction is the use of an interactive job.
type interaction struct {
	cmd     *cobra.Command
	caller  *apiclient.Caller
	job     string
	command []string
	input   *session.SharedInput
	// connected is when the client last had a connection, and isReleased is true once the client has released the job.
	connected  time.Time
	isReleased bool
}

// interact runs a shell or a command in a new interactive job, and ends the job afterwards. A lost connection does not end the job.
func interact(cmd *cobra.Command, c *apiclient.Caller, conn *apiclient.Cluster, o *unstructured.Unstructured, command []string) error {
	ctx, job := cmd.Context(), kindOf(o).Stored(o)
	i := &interaction{cmd: cmd, caller: c, job: job.Name(), command: command}
	err := reportWaits(ctx, c, conn, o, cmd.ErrOrStderr(), true)
	var reporting sync.WaitGroup
	inUse, stop := context.WithCancel(ctx)
	defer reporting.Wait()
	defer stop()
	if err == nil {
		reporting.Go(func() { reportNotices(inUse, conn, o, cmd.ErrOrStderr()) })
		err = i.attach()
	}
	if i.isLost(err) && len(command) > 0 { // The command may still run.
		return fmt.Errorf("%w; %s ends in ten minutes, and until then you can run: muster exec %[2]s", err, i.job)
	}
	for noted := (time.Time{}); i.isLost(err) && time.Since(i.connected) < shellPatience; err = i.attach() {
		if !noted.Equal(i.connected) {
			noted = i.connected
			conn.Note.Printf("lost the connection to %s, whose files and processes remain; opening another shell", i.job)
		}
		_ = pause.For(ctx, reconnectDelay) // attach reports the end of the context.
	}
	if stop(); i.isReleased {
		return err
	}
	return cmp.Or(i.end(conn, o), err)
}

// endTimeout limits each step of ending a job.
const endTimeout = 15 * time.Second

// end ends a job that the client could not release. If the cluster has ended the session, end returns the job's own failure.
func (i *interaction) end(conn *apiclient.Cluster, o *unstructured.Unstructured) error {
	ctx := i.cmd.Context()
	if !i.connected.IsZero() && ctx.Err() == nil {
		waiting, cancel := context.WithTimeout(ctx, endTimeout)
		defer cancel()
		if err := awaitJob(waiting, conn, io.Discard, kindOf(o), o); !errors.Is(err, ErrUnknownResult) {
			return err
		}
	}
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), endTimeout)
	defer cancel()
	if err := jobs.CancelUnfinished(ending, conn, i.job); err != nil {
		conn.Note.Printf("cannot cancel %s, so it holds its resources for ten minutes: %v", i.job, err)
	} else if ctx.Err() != nil {
		conn.Note.Printf("%s is cancelled", i.job)
	}
	return nil
}

// reportNotices prints each preemption notice of a job. The terminal can be in raw mode.
func reportNotices(ctx context.Context, conn *apiclient.Cluster, o *unstructured.Unstructured, notes io.Writer) {
	var shown string
	_ = pollJob(ctx, conn, o, func(j *workload.Job, pods []corev1.Pod) (bool, error) { // The session reports the end of the job.
		if s := j.Status(jobview.Observed{Now: time.Now(), Pods: j.Kind.InspectAll(pods)}); s.HasNotice() && s.Message != shown {
			shown = s.Message
			fmt.Fprintf(notes, "\r\nmuster: %s\r\nmuster: this ends the interactive job, so save your files to a volume\r\n", output.Sanitize(shown))
		}
		return false, nil
	})
}

// isLost reports whether an error has ended a connection to a job that may still run.
func (i *interaction) isLost(err error) bool {
	isOver := i.isReleased || hasExited(err) || errors.Is(err, session.ErrNotRunning) || errors.As(err, &workload.NoJobError{})
	return !isOver && !i.connected.IsZero() && i.cmd.Context().Err() == nil
}

func hasExited(err error) bool { return err == nil || errors.As(err, new(output.ExitStatus)) }

// attach runs the shell or the command once, and keeps the job running in the meantime.
func (i *interaction) attach() error {
	ctx, cancel := context.WithCancel(i.cmd.Context())
	defer cancel()
	t, err := new(session.Selector).Find(ctx, i.caller, i.job)
	if err != nil {
		return err
	}
	release, err := keepAlive(ctx, t)
	if err != nil {
		return err
	}
	if i.input == nil {
		i.input = session.ShareInput(i.cmd.Context(), i.cmd.InOrStdin())
	}
	t.Input = i.input.Until(ctx)
	err = t.Attach(i.cmd, i.command, true, true)
	if i.connected = time.Now(); hasExited(err) {
		i.isReleased = release() == nil
	}
	return err
}

// keepAlive waits until an interactive job is ready, and keeps it running until ctx ends. release ends the job.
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
		return nil, fmt.Errorf("pod %s has not become ready; see its log: %w", t.Pod.Name, err)
	}
	return func() error {
		_, err := signs.Write([]byte{script.Release})
		return errors.Join(err, signs.Close(), <-ended)
	}, nil
}
