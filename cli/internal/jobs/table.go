package jobs

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
)

// listHeaderLines is the number of lines above the first job on a terminal.
const listHeaderLines = 3

// jobTable returns the table of all jobs, with or without the likely starts of waiting jobs.
func jobTable(ctx context.Context, c *apiclient.Cluster, withStarts bool) (*output.Table, error) {
	jobs, err := jobsByAge(ctx, c)
	if err != nil {
		return nil, err
	}
	pods, err := podsOfAll(ctx, c, jobs)
	if err != nil {
		return nil, err
	}
	around, statuses := workload.SurroundingsOf(ctx, c, c.Namespace), make([]jobview.Status, len(jobs))
	own := make([][]corev1.Pod, len(jobs))
	for i := range jobs {
		for _, g := range jobs[i].PodGroups() {
			own[i] = append(own[i], pods[g]...)
		}
		statuses[i] = jobs[i].Status(around.Observed(&jobs[i], own[i]))
	}
	starts := sync.OnceValue(func() schedulerclient.Starts { return readStarts(ctx, c) })
	l := &output.Table{
		Summary: jobSummary(c, statuses), Headings: []string{"JOB", "QUEUE", "STATE", "PODS", output.AgeHeading, "PROGRESS OR REASON"},
	}
	for i := range jobs {
		var start schedulerclient.Estimate
		if withStarts && statuses[i].State == jobview.Queued {
			start = startOf(starts(), &jobs[i], statuses[i].Cause, own[i])
		}
		l.Rows = append(l.Rows, jobRow(&jobs[i], &statuses[i], start))
	}
	if c.Namespace == "" {
		l.AddNamespaces(func(row int) string { return jobs[row].Object.GetNamespace() })
	}
	return l, nil
}

// podsOfAll returns the pods of all the given jobs. It sends one list request for each label key that links pods to
// their job.
func podsOfAll(ctx context.Context, c *apiclient.Cluster, jobs []workload.Job) (map[jobview.PodGroup][]corev1.Pod, error) {
	pods, listed := map[jobview.PodGroup][]corev1.Pod{}, map[string]bool{}
	for i := range jobs {
		for _, g := range jobs[i].PodGroups() {
			if listed[g.Label] {
				continue
			}
			listed[g.Label] = true
			var list corev1.PodList
			if err := c.List(ctx, &list, client.InNamespace(c.Namespace), client.HasLabels{g.Label}); err != nil {
				return nil, err
			}
			for _, pod := range list.Items {
				for _, group := range jobview.GroupsOf(&pod, jobview.Jobs) {
					if group.Label == g.Label {
						pods[group] = append(pods[group], pod)
					}
				}
			}
		}
	}
	return pods, nil
}

// jobSummary returns a sentence with the number of running and finished jobs.
func jobSummary(c *apiclient.Cluster, jobs []jobview.Status) string {
	switch {
	case len(jobs) > 0:
	case c.Namespace != "":
		return fmt.Sprintf("There are no jobs in namespace %s. Use \"muster jobs -A\" to list jobs in all namespaces.", c.Namespace)
	default:
		return "There are no jobs."
	}
	run, ended := 0, 0
	for i := range jobs {
		switch jobs[i].State {
		case jobview.Succeeded, jobview.Failed, jobview.Cancelled:
			ended++
		case jobview.PhaseRunning:
			run++
		}
	}
	verb, others := "are", ""
	if run == 1 {
		verb = "is"
	}
	if ended > 0 {
		others = fmt.Sprintf(", and %d finished", ended)
	}
	return fmt.Sprintf("%d of %s %s running%s.", run, output.Count(len(jobs), "job"), verb, others)
}

// jobRow returns the row of a job.
func jobRow(j *workload.Job, s *jobview.Status, start schedulerclient.Estimate) output.Row {
	run := workload.PodCount(j, s)
	if j.Ended || j.Kind.IsSchedule() {
		run = "-"
	}
	text, color := j.Headline(s)
	if reason := strings.TrimSuffix(cmp.Or(text, "waiting"), "."); start.Likely != nil {
		text = reason + "; likely start " + output.LikelyStart(start.Likely)
	} else if start.WhyNone != "" {
		text = reason + "; start unknown: " + start.WhyNone
	}
	return output.Row{
		Cells: []string{j.Name(), s.Queue, string(s.State), run, duration.HumanDuration(j.Age()), output.OrDash(text)}, Tone: color,
	}
}
