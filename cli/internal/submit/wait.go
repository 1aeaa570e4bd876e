package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/jobview"
)

// ErrUnknownResult indicates that a command has stopped waiting for a job that may still run, or may have succeeded.
var ErrUnknownResult = errors.New("the result is unknown")

// NewWaitCommand returns the command "muster wait".
func NewWaitCommand(c *apiclient.Caller) *cobra.Command {
	cmd := &cobra.Command{
		Use: "wait NAME...", Short: "Wait until jobs finish", Args: cobra.MinimumNArgs(1),
		Long: `Wait until jobs finish. The exit code is 0 if all succeed, 1 if one fails or is cancelled, and 3 if a result is unknown.
Like --wait, the command reconnects for ten minutes if the server is unavailable.
After "muster login", it reads the result of a deleted job from the job history.`,
		Example: "  muster wait etl report --timeout 2h",
	}
	timeout := cmd.Flags().String("timeout", "0", "stop waiting after this time, such as 90m, or 0 for no limit")
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		ctx := cmd.Context()
		limit, err := timespan.ParseOrZero(*timeout)
		if err != nil {
			return fmt.Errorf("--timeout: %w", err)
		}
		if limit > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, limit)
			defer cancel()
		}
		conn, err := c.Connect()
		if err != nil {
			return unknownResult(err)
		}
		return awaitNamed(ctx, conn, cmd.OutOrStdout(), names)
	}
	return cmd
}

// awaitNamed looks up all names before it waits, so that a wrong name is reported at once.
func awaitNamed(ctx context.Context, conn *apiclient.Cluster, out io.Writer, names []string) (result error) {
	var jobs []*workload.Job
	for _, name := range names {
		j, err := workload.FindJob(ctx, conn, name)
		switch deleted := workload.GetDeleted(ctx, conn, workload.FindDeleted(ctx, conn, name, err)); {
		case deleted != nil:
			result = errors.Join(result, outcomeOfDeleted(conn, name, deleted))
		case ctx.Err() != nil:
			return unknownResult(fmt.Errorf("stopped waiting before %s was found", name))
		case err != nil:
			return unknownResult(err)
		case j.Kind.IsSchedule():
			return unknownResult(fmt.Errorf("%s is a schedule, which never finishes: name one of its runs", j.Name()))
		default:
			jobs = append(jobs, j)
		}
	}
	for _, j := range jobs {
		result = errors.Join(result, awaitJob(ctx, conn, out, j.Kind, j.Object))
	}
	return result
}

// unknownResult keeps only the text of its cause, so that no caller replaces the error with that cause.
func unknownResult(cause error) error { return fmt.Errorf("%w: %s", ErrUnknownResult, cause.Error()) }

// awaitAll waits for each job in turn, and returns the errors of the jobs that did not succeed.
func awaitAll(ctx context.Context, c *apiclient.Cluster, out io.Writer, objects []*unstructured.Unstructured) error {
	var failed []error
	for _, o := range objects {
		if k := kindOf(o); k.Class == jobview.JobClass { // Other kinds never finish.
			failed = append(failed, awaitJob(ctx, c, out, k, o))
		}
	}
	return errors.Join(failed...)
}

const (
	// outageLimit is how long the server may be unavailable. A server that is starting can also deny access, for deniedLimit.
	outageLimit, deniedLimit = 10 * time.Minute, 30 * time.Second
	reconnectDelay           = time.Second
	// watchTimeout ends a connection that was lost without an error.
	watchTimeout = 2 * time.Minute
)

// waiter follows one job.
type waiter struct {
	*apiclient.Cluster
	kind *jobview.Kind
	job  client.Object
	show func(string)
	// reached is when a watch last worked, and denied is when access was first denied since then.
	reached, denied time.Time
}

// awaitJob shows the status of a job until the job finishes.
func awaitJob(ctx context.Context, c *apiclient.Cluster, out io.Writer, k *jobview.Kind, o client.Object) error {
	screen := output.NewScreen(out)
	w := &waiter{Cluster: c, kind: k, job: o, show: func(line string) { screen.Show(line) }, reached: time.Now()}
	resume := fmt.Sprintf("muster wait %s/%s -n %s", k.Name, o.GetName(), o.GetNamespace())
	for noted := (time.Time{}); ; {
		done, err := w.follow(ctx)
		switch outage := time.Since(w.reached); {
		case done:
			return err
		case ctx.Err() != nil:
			return unknownResult(fmt.Errorf("stopped waiting; %s/%s continues: %s", k.Name, o.GetName(), resume))
		case err == nil:
			w.denied = time.Time{}
		case outage > outageLimit || w.staysDenied(err):
			return unknownResult(fmt.Errorf("%w. To wait again, run: %s", err, resume))
		case !noted.Equal(w.reached):
			noted = w.reached
			c.Note.Printf("cannot read the job; trying again for up to ten minutes: %v", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(reconnectDelay):
		}
	}
}

// staysDenied reports whether the server has denied access for too long.
func (w *waiter) staysDenied(err error) bool {
	var expired *apiclient.Error
	if !apierrors.IsForbidden(err) && !apierrors.IsUnauthorized(err) && !errors.As(err, &expired) {
		return false
	}
	w.denied = cmp.Or(w.denied, time.Now())
	return time.Since(w.denied) > deniedLimit
}

// follow shows the job's status until the connection ends. If done is true, the error is the job's result.
func (w *waiter) follow(ctx context.Context) (done bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, watchTimeout)
	defer cancel()
	list, named := w.kind.List(), fields.OneTermEqualSelector("metadata.name", w.job.GetName())
	options := &client.ListOptions{Namespace: w.job.GetNamespace(), FieldSelector: named}
	if err := w.List(ctx, list, options); err != nil {
		return false, err
	}
	i := slices.IndexFunc(list.Items, func(o unstructured.Unstructured) bool { return o.GetUID() == w.job.GetUID() })
	if i < 0 {
		if deleted := workload.GetDeleted(ctx, w.Cluster, string(w.job.GetUID())); deleted != nil {
			return true, outcomeOfDeleted(w.Cluster, w.kind.Name+"/"+w.job.GetName(), deleted)
		}
		return true, unknownResult(fmt.Errorf("%s/%s no longer exists", w.kind.Name, w.job.GetName()))
	}
	if done, err := w.report(ctx, &list.Items[i]); done {
		return true, err
	}
	options.Raw = &metav1.ListOptions{ResourceVersion: list.GetResourceVersion()}
	changes, err := w.Watch(ctx, w.kind.List(), options)
	if err != nil {
		return false, err
	}
	defer changes.Stop()
	for e := range changes.ResultChan() {
		switch now, ok := e.Object.(*unstructured.Unstructured); {
		case !ok || now.GetUID() != w.job.GetUID():
		case e.Type == watch.Deleted:
			return true, fmt.Errorf("%s/%s was deleted", w.kind.Name, w.job.GetName())
		default:
			if done, err := w.report(ctx, now); done {
				return true, err
			}
		}
	}
	w.reached = time.Now()
	return false, nil
}

func (w *waiter) report(ctx context.Context, o *unstructured.Unstructured) (done bool, err error) {
	j := workload.FromObject(w.kind, o)
	pods, _ := workload.PodsOf(ctx, w.Cluster, &j) // A user may be allowed to see only the job.
	s := workload.StatusOf(ctx, w.Cluster, &j, pods)
	done, err = j.Ended || s.State == jobview.Cancelled, outcome(&j, &s)
	if done && err != nil { // The error has the cause.
		s.Message = ""
	}
	w.show(workload.StatusLine(&j, &s))
	return done, err
}

func outcome(j *workload.Job, s *jobview.Status) error {
	if s.State == jobview.Cancelled {
		return fmt.Errorf("%s was %s", j.Name(), j.Cancellation())
	}
	if s.State == jobview.Failed {
		return fmt.Errorf("%s has failed: %s", j.Name(), strings.TrimPrefix(output.Sanitize(s.Message), "failed: "))
	}
	return nil
}

func outcomeOfDeleted(c *apiclient.Cluster, name string, job *apiclient.DeletedJob) error {
	text := fmt.Sprintf("%s was deleted at %s in the state %s", name, workload.FormatTime(job.Deleted, "UTC"), job.State)
	switch job.State {
	case jobview.Succeeded:
		c.Note.Printf("%s", text)
		return nil
	case jobview.Failed:
		return fmt.Errorf("%s: %s", text, strings.TrimPrefix(output.WholeFirstLine(job.Message), "failed: "))
	default: // The job may have finished while the server was down.
		return unknownResult(errors.New(text))
	}
}
