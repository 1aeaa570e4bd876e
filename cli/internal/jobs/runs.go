package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

// showRuns prints the runs of a schedule, oldest first.
func showRuns(ctx context.Context, c *apiclient.Cluster, out io.Writer, named, format string) error {
	schedule, err := workload.FindSchedule(ctx, c, named)
	var runs []apiclient.Run
	switch {
	case c.Server != nil && (err == nil || errors.As(err, &workload.NoJobError{})): // The history outlives the schedule.
		var failure error
		if runs, failure = recordedRuns(ctx, c, named); failure != nil || len(runs) > 0 {
			err = failure
		}
	case err == nil:
		runs, err = existingRuns(ctx, c, schedule)
	}
	if err != nil {
		return err
	}
	slices.SortFunc(runs, func(a, b apiclient.Run) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name)) })
	if format != "" && format != wide {
		return output.PrintAs(out, format, map[string][]apiclient.Run{"items": append([]apiclient.Run{}, runs...)}, wide)
	}
	l := &output.Table{
		Summary:  fmt.Sprintf("%s has %s.", named, output.Count(len(runs), "run")),
		Headings: []string{"RUN", "SCHEDULED", "STATE", output.AgeHeading, "ID", "PROGRESS OR REASON"},
	}
	zone := ""
	if schedule != nil {
		zone = schedule.Timing(time.Time{}).TimeZone
	}
	for i := range runs {
		r := &runs[i]
		message := output.FirstLine(r.Message)
		if !r.Deleted.IsZero() {
			message = strings.TrimSpace("(deleted) " + message)
		}
		l.Rows = append(l.Rows, output.Row{Cells: []string{
			r.Name, workload.FormatTime(r.RunOf.Scheduled, zone), string(r.State), duration.HumanDuration(time.Since(r.Created)), r.ID,
			output.OrDash(message),
		}})
	}
	return printTable(out, l, format)
}

// recordedRuns returns the most recent runs that Muster's server knows, including deleted runs.
func recordedRuns(ctx context.Context, c *apiclient.Cluster, named string) ([]apiclient.Run, error) {
	var kind *jobview.Kind
	if prefix, name, split := strings.Cut(named, "/"); split {
		kind, named = jobview.Named(prefix).Runs, name
	}
	runs, more, err := c.Server.Runs(ctx, c.Namespace, named, kind)
	if more {
		c.Note.Printf("showing the latest %d runs; GET /v1/jobs?schedule= returns all runs in pages", apiclient.MaxRuns)
	}
	// A server of an earlier release ignores the filter.
	return slices.DeleteFunc(runs, func(r apiclient.Run) bool { return r.RunOf.ID == "" }), err
}

// existingRuns returns the runs that exist in the cluster.
func existingRuns(ctx context.Context, c *apiclient.Cluster, schedule *workload.Job) ([]apiclient.Run, error) {
	objects, err := workload.RunsOf(ctx, c, schedule)
	if err != nil {
		return nil, err
	}
	around := workload.SurroundingsOf(ctx, c, c.Namespace)
	var runs []apiclient.Run
	for i := range objects {
		o := &objects[i]
		j := workload.FromObject(schedule.Kind.Runs, o)
		if j.RunOf == nil {
			continue
		}
		pods, _ := workload.PodsOf(ctx, c, &j) // A user may be allowed to see only the job.
		s := j.Status(around.Observed(&j, pods))
		message, _ := j.Headline(&s)
		runs = append(runs, apiclient.Run{
			ID: string(o.GetUID()), Kind: j.Kind.API, Name: o.GetName(), State: s.State, Message: message, RunOf: *j.RunOf,
			Created: o.GetCreationTimestamp().UTC(), Finished: j.Finished.UTC(),
		})
	}
	return runs, nil
}
