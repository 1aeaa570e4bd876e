package jobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/internal/job/jobview"
)

// NewLogsCommand returns the command "muster logs".
func NewLogsCommand(c *apiclient.Caller) *cobra.Command {
	q, executor, since, until := &joblog.Query{}, 0, "", ""
	cmd := &cobra.Command{
		Use: "logs [KIND/]NAME", Short: "Print or search the logs of a workload", Args: cobra.ExactArgs(1),
		Long: `Print the log of a workload's main pod, such as the Spark driver or the TensorFlow chief, or of the pod
that --role or --executor selects. For a schedule, print the log of the latest run.

--all merges the logs of all pods, and prefixes each line with its time and the role of its pod.
--grep implies --all unless you select a pod.

--follow waits for the pod, includes pods that start later, and continues after a broken connection.
If lines are lost, the command reports the loss and exits with an error.

After "muster login", the command also reads the log store, if it is enabled. The store has the logs of
deleted pods and jobs. To select an earlier job with the same name, pass its ID instead of the name.`,
		Example: `  muster logs -f pi
  muster logs pi --executor 2
  muster logs train --role worker-1 --tail 100
  muster logs --since 2h --grep errno=2 train
  muster logs vm/dev --source journal`,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if executor > 0 {
				q.Role = "executor-" + strconv.Itoa(executor)
			}
			if q.Tail < 0 {
				return fmt.Errorf("invalid --tail %d: use a positive number of lines", q.Tail)
			}
			q.All = q.All || q.Text != "" && q.Role == ""
			if q.Since, err = parseTime("since", since); err != nil {
				return err
			}
			if q.Until, err = parseTime("until", until); err != nil {
				return err
			}
			if q.Tail == 0 && cmd.Flags().Changed("tail") {
				q.Since = time.Now()
			}
			out := &logPrinter{query: q, out: cmd.OutOrStdout(), notes: cmd.ErrOrStderr()}
			err = printLog(cmd.Context(), c, args[0], out)
			if err == nil && out.lost {
				err = errors.New("the log may be incomplete; see the warnings above")
			}
			if err != nil {
				out.endLine()
			}
			return err
		},
	}
	fs := cmd.Flags()
	fs.BoolVarP(&q.Follow, "follow", "f", false, "wait for the pod, and stream the log until the workload ends")
	fs.StringVar(&q.Role, "role", "", "select the pod with this role, as listed by \"muster status\"")
	fs.IntVar(&executor, "executor", 0, "select the Spark executor with this number")
	fs.BoolVar(&q.All, "all", false, "print the logs of all pods, or of all pods with a --role such as worker")
	fs.StringVarP(&q.Container, "container", "c", "", "print the log of this container, such as a sidecar or an init container")
	fs.StringVar(&q.Source, "source", "", "print this log source: journal, the name of a declared log file, stdout or stderr")
	fs.BoolVar(&q.Previous, "previous", false, "print only the container's run before its last restart")
	fs.StringVar(&since, "since", "", "print only lines newer than a duration, such as 2h, or a timestamp, such as 2030-01-31T14:00:00Z")
	fs.StringVar(&until, "until", "", "print only lines older than a duration or a timestamp")
	fs.StringVar(&q.Text, "grep", "", "print only lines that contain this text, ignoring case and ANSI escapes")
	fs.Int64Var(&q.Tail, "tail", 0, "print only this many lines from the end (default: all lines)")
	cmd.MarkFlagsMutuallyExclusive("role", "executor")
	cmd.MarkFlagsMutuallyExclusive("all", "executor")
	return cmd
}

// FollowLog prints the log of a workload's main pod, or of all its pods, until the workload ends.
func FollowLog(ctx context.Context, c *apiclient.Caller, named string, all bool, out, notes io.Writer) error {
	p := &logPrinter{query: &joblog.Query{Follow: true, All: all}, out: out, notes: notes, omitsWaits: true}
	defer p.endLine()
	return printLog(ctx, c, named, p)
}

// parseTime parses the value of a flag that is a duration or an RFC 3339 timestamp.
func parseTime(flag, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		return at, nil
	}
	span, err := timespan.Parse(text)
	if err != nil {
		return time.Time{}, fmt.Errorf("--%s: %w", flag, err)
	}
	return time.Now().Add(-span), nil
}

// logPrinter prints the batches of a log.
type logPrinter struct {
	query      *joblog.Query
	out, notes io.Writer
	text       []byte
	// omitsWaits is true if the caller reports why the workload waits.
	omitsWaits bool
	// withinLine reports whether the output ends without a line end.
	withinLine bool
	// started reports whether a batch has been printed, and cursor continues the log after the last batch.
	started, lost bool
	cursor        string
	// received is the time of the last batch.
	received time.Time
	err      error
}

func (p *logPrinter) print(b *joblog.Batch) error {
	p.text = p.query.AppendText(p.text[:0], b.Lines)
	if _, p.err = p.out.Write(p.text); p.err != nil {
		return p.err
	}
	if len(p.text) > 0 {
		p.withinLine = p.text[len(p.text)-1] != '\n'
	}
	if len(b.Notices)+len(b.Lost) > 0 {
		p.endLine()
	}
	for i := range b.Notices {
		if !p.omitsWaits || b.Notices[i].Code != joblog.Waiting {
			fmt.Fprintln(p.notes, "Note:", b.Notices[i].Error())
		}
	}
	for i := range b.Lost {
		p.lost = true
		fmt.Fprintln(p.notes, "Warning:", b.Lost[i].Error())
	}
	p.started, p.cursor, p.received = true, b.Cursor, time.Now()
	return nil
}

// endLine makes the next message start on a new line of the terminal. It does not change the log itself.
func (p *logPrinter) endLine() {
	if p.withinLine {
		p.withinLine = false
		fmt.Fprintln(p.notes)
	}
}

// logSource makes one attempt to read a log. It returns nil only if the log has ended. The function opened is called
// once the request has been accepted.
type logSource func(ctx context.Context, q joblog.Query, opened func(), emit func(*joblog.Batch) error) error

// reconnectTimeout is how long an interrupted log is requested again.
const reconnectTimeout = 5 * time.Minute

// copy prints a log, and continues it whenever the connection breaks.
func (p *logPrinter) copy(ctx context.Context, read logSource) error {
	var noted time.Time
	for opened := false; ; {
		q := *p.query
		q.Cursor = p.cursor
		err := read(ctx, q, func() {
			if !opened {
				opened, p.received = true, time.Now()
			}
		}, p.print)
		switch {
		case err == nil || !opened || p.err != nil || ctx.Err() != nil:
			return err
		case isPermanent(err) || p.started && p.cursor == "" || time.Since(p.received) > reconnectTimeout:
			return fmt.Errorf("the log is incomplete, because it was interrupted: %w", err)
		case time.Since(p.received) > 2*joblog.Heartbeat && noted.Before(p.received):
			noted = time.Now()
			fmt.Fprintln(p.notes, "Note: reconnecting:", err)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Second):
		}
	}
}

// isPermanent reports whether a request that failed will fail again.
func isPermanent(err error) bool {
	status := statusOf(err)
	return status/100 == 4 && status != http.StatusTooManyRequests || errors.As(err, new(*joblog.Message)) ||
		apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err)
}

// statusOf returns the status of an error response from Muster's server, or 0.
func statusOf(err error) int {
	if refused := (*apiclient.Error)(nil); errors.As(err, &refused) {
		return refused.Status
	}
	return 0
}

// printLog prints the log of the workload that a [KIND/]NAME argument selects.
func printLog(ctx context.Context, c *apiclient.Caller, named string, out *logPrinter) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	j, err := workload.Find(ctx, conn, named, jobview.All)
	if err != nil {
		if id := workload.FindDeleted(ctx, conn, named, err); id != "" {
			return out.copy(ctx, remoteLog(conn.Server, apiclient.JobByID(id)))
		}
		return err
	}
	if j.Kind.IsSchedule() {
		if j, err = workload.LatestRun(ctx, conn, j); err != nil {
			return err
		} else if j == nil {
			return fmt.Errorf("%s has no runs, so it has no logs", named)
		}
		fmt.Fprintln(out.notes, "Latest run:", j.Name())
	}
	if conn.Server != nil {
		// A server of an earlier release rejects the parameters, and has no routes for the logs of services.
		err := out.copy(ctx, remoteLog(conn.Server, apiclient.WorkloadOf(&j.Job)))
		status := statusOf(err)
		outdated := status == http.StatusUnprocessableEntity || status == http.StatusNotFound && j.Kind.Class == jobview.ServerClass
		if out.started || !outdated {
			return err
		}
	}
	return out.copy(ctx, directLog(conn, j))
}
