package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

// run is a run of a schedule. The fields have the same names as in the HTTP API.
type run struct {
	ID       string        `json:"id"`
	Kind     string        `json:"kind"`
	Name     string        `json:"name"`
	State    jobview.Phase `json:"state"`
	Message  string        `json:"message,omitempty"`
	RunOf    jobview.RunOf `json:"runOf"`
	Created  time.Time     `json:"created"`
	Finished time.Time     `json:"finished,omitzero"`
	Deleted  time.Time     `json:"deleted,omitzero"`
}

// showRuns prints the runs of a schedule, oldest first.
func showRuns(ctx context.Context, c *apiclient.Cluster, out io.Writer, named, format string) error {
	schedule, err := workload.FindSchedule(ctx, c, named)
	var runs []run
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
	slices.SortFunc(runs, func(a, b run) int { return cmp.Or(a.Created.Compare(b.Created), cmp.Compare(a.Name, b.Name)) })
	if format != "" && format != wide {
		return output.PrintAs(out, format, map[string][]run{"items": append([]run{}, runs...)}, wide)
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

// maxRuns is the largest page that Muster's server returns.
const maxRuns = "500"

// recordedRuns returns the most recent runs that Muster's server knows, including deleted runs.
func recordedRuns(ctx context.Context, c *apiclient.Cluster, named string) ([]run, error) {
	query := url.Values{"namespace": {c.Namespace}, "schedule": {named}, "limit": {maxRuns}}
	if prefix, name, split := strings.Cut(named, "/"); split {
		query.Set("schedule", name)
		query.Set("kind", jobview.Named(prefix).Runs.API)
	}
	var page struct {
		Items []run
		Next  string
	}
	err := c.Server.Do(ctx, apiclient.Request{Path: apiclient.JobsPath, Query: query}, &page)
	if page.Next != "" {
		c.Note.Printf("showing the latest %s runs; GET %s?schedule= returns all runs in pages", maxRuns, apiclient.JobsPath)
	}
	// A server of an earlier release ignores the filter.
	return slices.DeleteFunc(page.Items, func(r run) bool { return r.RunOf.ID == "" }), err
}

// existingRuns returns the runs that exist in the cluster.
func existingRuns(ctx context.Context, c *apiclient.Cluster, schedule *workload.Job) ([]run, error) {
	objects, err := workload.RunsOf(ctx, c, schedule)
	if err != nil {
		return nil, err
	}
	around := workload.SurroundingsOf(ctx, c, c.Namespace)
	var runs []run
	for i := range objects {
		o := &objects[i]
		j := workload.FromObject(schedule.Kind.Runs, o)
		if j.RunOf == nil {
			continue
		}
		pods, _ := workload.PodsOf(ctx, c, &j) // A user may be allowed to see only the job.
		s := j.Status(around.Observed(&j, pods))
		message, _ := j.Headline(&s)
		runs = append(runs, run{
			ID: string(o.GetUID()), Kind: j.Kind.API, Name: o.GetName(), State: s.State, Message: message, RunOf: *j.RunOf,
			Created: o.GetCreationTimestamp().UTC(), Finished: j.Finished.UTC(),
		})
	}
	return runs, nil
}
