package explain

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

// maxEvents is the number of most recent events that are shown.
const maxEvents = 10

// groupAnnotation is the pod annotation that names the pod's PodGroup.
const groupAnnotation = "scheduling.k8s.io/group-name"

// eventsOf returns table rows for the most recent events of a job, its existing and deleted pods, and its PodGroup.
func eventsOf(ctx context.Context, c *apiclient.Cluster, j *workload.Job, pods []corev1.Pod) ([]output.Row, error) {
	matcher, groups := j.EventMatcher(time.Time{}), map[string]bool{j.Object.GetName(): true}
	for i := range pods {
		matcher.AddPod(&pods[i])
		groups[pods[i].Annotations[groupAnnotation]] = true
	}
	var list corev1.EventList
	if err := c.List(ctx, &list, client.InNamespace(j.Object.GetNamespace())); err != nil {
		return nil, fmt.Errorf("list events: %w", err)
	}
	for i := range list.Items {
		matcher.Observe(&list.Items[i])
	}
	events := slices.DeleteFunc(list.Items, func(e corev1.Event) bool {
		if e.InvolvedObject.Kind == jobview.Schedule.API && e.Reason == "UnexpectedJob" {
			return true // Kubernetes reports each manual run and each retry as a warning.
		}
		if e.InvolvedObject.Kind == jobview.BatchJob.API && e.Reason == batchv1.JobReasonDeadlineExceeded && j.Cause == cause.Evicted {
			return true // The operators set a past deadline to end a Job that has lost too many pods.
		}
		return !matcher.Belongs(e.InvolvedObject.UID) && (e.InvolvedObject.Kind != "PodGroup" || !groups[e.InvolvedObject.Name])
	})
	slices.SortStableFunc(events, func(a, b corev1.Event) int { return jobview.LastSeen(&a).Compare(jobview.LastSeen(&b)) })
	var rows []output.Row
	for _, e := range limitEvents(events) {
		if container := jobview.ContainerOf(&e); container != "" && !strings.Contains(e.Message, container) {
			e.Message += " (" + container + ")"
		}
		rows = append(rows, output.Row{Cells: []string{duration.HumanDuration(time.Since(jobview.LastSeen(&e))), e.Reason, e.Message}})
	}
	return rows, nil
}

// limitEvents returns at most maxEvents of the sorted events. The most recent half always stays. Of the other events, warnings
// take precedence, so that the start of new pods does not hide why the old pods ended.
func limitEvents(events []corev1.Event) []corev1.Event {
	var kept []corev1.Event
	excess := len(events) - maxEvents
	for i := range events {
		if excess > 0 && i < len(events)-maxEvents/2 && events[i].Type != corev1.EventTypeWarning {
			excess--
			continue
		}
		kept = append(kept, events[i])
	}
	return kept[max(0, excess):]
}
