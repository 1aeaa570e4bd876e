// Package workload finds jobs, notebooks, services and VMs by name, and reads their pods and status. It holds the
// lookups that several groups of commands share.
package workload

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
)

// Job is a workload of any kind.
type Job struct{ jobview.Job }

// FromObject returns the job for an unstructured object.
func FromObject(k *jobview.Kind, stored *unstructured.Unstructured) Job { return Job{k.Stored(stored)} }

// StatusInputs holds the data that is needed to compute the status of many workloads: the warning events and the
// default queues of one namespace or of all namespaces.
type StatusInputs struct {
	Warnings jobview.Warnings
	queues   map[string]string
	bound    bool
}

// SurroundingsOf reads the warning events and default queues in a namespace, or in all namespaces if namespace is
// empty. It omits objects that the user may not read.
func SurroundingsOf(ctx context.Context, c *apiclient.Cluster, namespace string) *StatusInputs {
	settings, _ := c.SchedulerSettings(ctx)
	s := &StatusInputs{jobview.Warnings{}, map[string]string{}, settings.BindsNamespaces}
	var events corev1.EventList
	_ = c.List(ctx, &events, client.InNamespace(namespace), client.MatchingFields{"type": corev1.EventTypeWarning})
	for i := range events.Items {
		s.Warnings.Note(&events.Items[i])
	}
	namespaces := corev1.NamespaceList{Items: make([]corev1.Namespace, 1)}
	if namespace == "" {
		_ = c.List(ctx, &namespaces)
	} else {
		_ = c.Get(ctx, client.ObjectKey{Name: namespace}, &namespaces.Items[0])
	}
	for i := range namespaces.Items {
		s.queues[namespaces.Items[i].Name] = jobview.QueueOf(&namespaces.Items[i])
	}
	return s
}

// Observed returns the observed data, such as pods and events, from which a workload's status is computed.
func (s *StatusInputs) Observed(j *Job, pods []corev1.Pod) jobview.Observed {
	return jobview.Observed{
		Pods: j.Kind.InspectAll(pods), Warnings: s.Warnings, NamespaceQueue: s.queues[j.Object.GetNamespace()], Now: time.Now(),
		BindsNamespaces: s.bound,
	}
}

// StatusOf returns the status of one workload.
func StatusOf(ctx context.Context, c *apiclient.Cluster, j *Job, pods []corev1.Pod) jobview.Status {
	return j.Status(SurroundingsOf(ctx, c, j.Object.GetNamespace()).Observed(j, pods))
}

// Headline returns the progress of a job, or the reason why the job is not progressing. It also returns the color for
// that text.
func (j *Job) Headline(s *jobview.Status) (string, output.Tone) {
	switch {
	case s.NeedsAction:
		return s.Message, output.ToneAction
	case s.Schedule != nil && !s.Schedule.NextRun.IsZero():
		return strings.TrimSuffix("next run at "+FormatTime(s.Schedule.NextRun, s.Schedule.TimeZone)+"; "+j.Progress, "; "), output.ToneNormal
	case s.State == jobview.Queued && s.Cause.IsFailure(): // The job waits for a retry.
	case s.State == jobview.PhaseRunning && s.HasNotice():
	case j.Progress != "" && !j.Ended && s.State != jobview.Suspended && s.State != jobview.Cancelled:
		return j.Progress, output.ToneNormal // Pods beyond the gang's minimum size may still be pending.
	case s.Cause == "" || s.Message == "":
		return s.Message, output.ToneNormal
	}
	return s.Message, output.ToneWaiting
}

// FormatTime formats the time of a run in the time zone of its schedule, or in UTC.
func FormatTime(t time.Time, zone string) string {
	location, err := time.LoadLocation(zone)
	if err != nil {
		location = time.UTC
	}
	if t.Second() != 0 {
		return t.In(location).Format("2006-01-02 15:04:05 MST")
	}
	return t.In(location).Format("2006-01-02 15:04 MST")
}

// Describer returns the status message of a workload, as shown by "muster status", and the color of the message.
type Describer func(client.Object) (string, output.Tone)

// Describer returns a describer for the notebooks, services or VMs that the pods belong to.
func (s *StatusInputs) Describer(k *jobview.Kind, pods []corev1.Pod) Describer {
	byOwner := map[client.ObjectKey][]corev1.Pod{}
	for i := range pods {
		owner := client.ObjectKey{Namespace: pods[i].Namespace, Name: pods[i].Labels[k.Label]}
		byOwner[owner] = append(byOwner[owner], pods[i])
	}
	return func(o client.Object) (string, output.Tone) {
		if problem := lenient.Problem(o); problem != "" {
			return problem, output.ToneAction
		}
		j := Job{k.Of(o)}
		status := j.Status(s.Observed(&j, byOwner[client.ObjectKeyFromObject(o)]))
		text, color := j.Headline(&status)
		return cmp.Or(text, j.Message), color
	}
}

// PodCount returns the numbers of running pods and desired pods of a job, such as 2/4.
func PodCount(j *Job, s *jobview.Status) string {
	running, present := 0, 0
	for i := range s.Pods {
		switch s.Pods[i].Phase {
		case corev1.PodRunning:
			running++
			present++
		case corev1.PodPending:
			present++
		}
	}
	return fmt.Sprintf("%d/%d", running, max(j.Wanted, present))
}

// StatusLine returns the status of a job in one line.
func StatusLine(j *Job, s *jobview.Status) string {
	line := j.Name() + " " + string(s.State)
	if !j.Ended {
		line += ", " + PodCount(j, s) + " pods running"
	}
	switch text, _ := j.Headline(s); text {
	case "":
	case j.Progress:
		line += ", " + output.FirstLine(text)
	default:
		line += ": " + output.WholeFirstLine(strings.TrimPrefix(text, "failed: "))
	}
	return line
}
