package explain

import (
	"context"
	"fmt"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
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

// eventsOf returns table rows for the most recent events of a job, its pods and its PodGroup.
func eventsOf(ctx context.Context, c *apiclient.Cluster, j *workload.Job, pods []corev1.Pod) ([]output.Row, error) {
	uids, groups := map[types.UID]bool{j.Object.GetUID(): true}, map[string]bool{j.Object.GetName(): true}
	for i := range pods {
		uids[pods[i].UID] = true
		groups[pods[i].Annotations[groupAnnotation]] = true
	}
	var list corev1.EventList
	if err := c.List(ctx, &list, client.InNamespace(j.Object.GetNamespace())); err != nil {
		return nil, fmt.Errorf("list events: %w", err)
	}
	events := slices.DeleteFunc(list.Items, func(e corev1.Event) bool {
		if e.InvolvedObject.Kind == jobview.Schedule.API && e.Reason == "UnexpectedJob" {
			return true // Kubernetes reports each manual run and each retry as a warning.
		}
		if e.InvolvedObject.Kind == jobview.BatchJob.API && e.Reason == batchv1.JobReasonDeadlineExceeded && j.Cause == cause.Evicted {
			return true // The operators set a past deadline to end a Job that has lost too many pods.
		}
		return !uids[e.InvolvedObject.UID] && (e.InvolvedObject.Kind != "PodGroup" || !groups[e.InvolvedObject.Name])
	})
	slices.SortStableFunc(events, func(a, b corev1.Event) int { return jobview.LastSeen(&a).Compare(jobview.LastSeen(&b)) })
	var rows []output.Row
	for _, e := range events[max(0, len(events)-maxEvents):] {
		rows = append(rows, output.Row{Cells: []string{duration.HumanDuration(time.Since(jobview.LastSeen(&e))), e.Reason, e.Message}})
	}
	return rows, nil
}
