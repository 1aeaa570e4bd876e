package submit

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
)

// NewRunCommand returns the command "muster run".
func NewRunCommand(c *apiclient.Caller) *cobra.Command {
	return (&rerun{verb: "run", find: workload.FindSchedule, build: buildRun}).command(c, &cobra.Command{
		Use: "run SCHEDULE...", Short: "Start a run of a schedule now",
		Long: `Start a run of each schedule now, even if the schedule is suspended. The run waits for its dependencies,
so name a schedule before the schedules that depend on it.`,
		Example: "  muster run etl\n  muster run etl report --wait",
	})
}

// NewRetryCommand returns the command "muster retry".
func NewRetryCommand(c *apiclient.Caller) *cobra.Command {
	r := &rerun{verb: "retry", find: findRetried}
	r.build = r.buildRetry
	cmd := r.command(c, &cobra.Command{
		Use: "retry NAME...", Short: "Run finished jobs again",
		Long: `Run each finished job again as a new job. The name of a schedule selects its latest run. The retry of a run
uses the current template of its schedule.

A retry keeps its dependencies. If a dependency has failed, the retry waits for the retry of that dependency.
Name a job before the jobs that depend on it.`,
		Example: "  muster retry pi\n  muster retry etl report --wait\n  muster retry sweep --failed-only",
	})
	cmd.Flags().BoolVar(&r.failedOnly, "failed-only", false, "for an array job, repeat only the indexes that have not succeeded")
	return cmd
}

// rerun is a command that creates jobs from existing jobs or schedules.
type rerun struct {
	// verb is the action in the HTTP API.
	verb       string
	failedOnly bool
	find       func(context.Context, *apiclient.Cluster, string) (*workload.Job, error)
	// build returns the job to create with the Kubernetes API.
	build func(context.Context, *apiclient.Cluster, *workload.Job) (*unstructured.Unstructured, error)
}

func (r *rerun) command(c *apiclient.Caller, cmd *cobra.Command) *cobra.Command {
	wait := cmd.Flags().Bool("wait", false, "wait until the new jobs finish, and fail if a job fails")
	cmd.Args = cobra.MinimumNArgs(1)
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		conn, err := c.Connect()
		if err != nil {
			return err
		}
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		sources := make([]*workload.Job, len(names))
		for i, name := range names {
			if sources[i], err = r.find(ctx, conn, name); err != nil {
				return err
			}
		}
		var created []*unstructured.Unstructured
		for _, source := range sources {
			o, err := r.create(ctx, conn, source)
			if err != nil { // The remaining jobs may depend on this job.
				return fmt.Errorf("cannot %s %s: %w", r.verb, source.Name(), err)
			}
			created = append(created, o)
			fmt.Fprintf(out, "%s/%s submitted\n", kindOf(o).Name, o.GetName())
		}
		if !*wait {
			return nil
		}
		return awaitAll(ctx, conn, out, created)
	}
	return cmd
}

// create creates the new job. The result has at least the kind, the namespace, the name and the ID.
func (r *rerun) create(ctx context.Context, conn *apiclient.Cluster, source *workload.Job) (*unstructured.Unstructured, error) {
	if conn.Server == nil {
		o, err := r.build(ctx, conn, source)
		if err != nil {
			return nil, err
		}
		objects := workload.Objects{Cluster: conn}
		if err := request.ProvideGPUShares(ctx, objects, o, false); err != nil {
			return nil, err
		}
		return o, objects.Create(ctx, kindOf(o), o, false)
	}
	created, err := conn.Server.Rerun(ctx, &source.Job, r.verb, r.failedOnly)
	if err != nil {
		return nil, err
	}
	k := jobview.Named(created.Kind)
	if k == nil {
		return nil, errors.New("the server's response has no known kind of job")
	}
	o := k.Object()
	o.SetNamespace(created.Namespace)
	o.SetName(created.Name)
	o.SetUID(created.ID)
	return o, nil
}

func buildRun(ctx context.Context, conn *apiclient.Cluster, schedule *workload.Job) (*unstructured.Unstructured, error) {
	runs, err := workload.RunsOf(ctx, conn, schedule)
	if err != nil {
		return nil, err
	}
	return request.Run(&schedule.Job, runs)
}

// findRetried returns the finished job with a name, or the latest run of the schedule with that name.
func findRetried(ctx context.Context, conn *apiclient.Cluster, name string) (*workload.Job, error) {
	job, err := workload.FindJob(ctx, conn, name)
	if err == nil && job.Kind.IsSchedule() {
		job, err = latestRunToRetry(ctx, conn, job)
	}
	if err != nil {
		return nil, err
	}
	if err := request.CheckRetry(&job.Job); err != nil {
		return nil, fmt.Errorf("cannot retry %s: %w", job.Name(), err)
	}
	return job, nil
}

// latestRunToRetry returns the latest run of a schedule. It returns an error if that run was deleted, because the retry
// of an earlier run would not release the jobs that wait for the schedule.
func latestRunToRetry(ctx context.Context, conn *apiclient.Cluster, schedule *workload.Job) (*workload.Job, error) {
	runs, err := workload.RunsOf(ctx, conn, schedule)
	if err != nil {
		return nil, err
	}
	var latest time.Time
	for i := range runs {
		if at := after.TimeOf(&runs[i]); at.After(latest) {
			latest = at
		}
	}
	advice := fmt.Sprintf(`"muster run %s -n %s" starts a run`, schedule.Object.GetName(), schedule.Object.GetNamespace())
	if schedule.Upstream(time.Now()).HasRunAfter(latest) {
		return nil, fmt.Errorf("cannot retry %s: its latest run was deleted; %s", schedule.Name(), advice)
	}
	run := schedule.LatestRun(runs)
	if run == nil {
		return nil, fmt.Errorf("%s has no runs to retry; %s", schedule.Name(), advice)
	}
	return &workload.Job{Job: *run}, nil
}

func (r *rerun) buildRetry(ctx context.Context, conn *apiclient.Cluster, job *workload.Job) (*unstructured.Unstructured, error) {
	objects := workload.Objects{Cluster: conn}
	stored, err := objects.Get(ctx, job.Kind, job.Object.GetNamespace(), job.Object.GetName())
	if err != nil {
		return nil, err
	}
	if r.failedOnly {
		return request.RetryFailed(job.Kind, stored)
	}
	return request.Retry(ctx, objects, job.Kind, stored)
}
