package details

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/jobs"
)

// WorkloadTimeline lists the events of a workload and its pods.
type WorkloadTimeline struct {
	Items   []TimelineEntry `json:"items" nullable:"false" doc:"The entries, newest first."`
	Omitted int             `json:"omitted,omitempty" doc:"The number of Kubernetes events that are left out. Warnings and the events of the workload itself are left out last."`
	Omissions
}

// TimelineEntry is a Kubernetes event or an entry of Muster's history.
type TimelineEntry struct {
	Time      time.Time `json:"time" doc:"The time of the latest occurrence."`
	Source    string    `json:"source" enum:"kubernetes,muster"`
	Warning   bool      `json:"warning,omitempty"`
	Reason    string    `json:"reason" example:"BackOff" doc:"The reason of an event, the state that a job entered, or the operation that a user requested."`
	Object    string    `json:"object,omitempty" example:"Pod/train-0" doc:"The kind and name of the object, unless it is the workload itself."`
	Container string    `json:"container,omitempty" doc:"The container that a Kubernetes event is about."`
	Message   string    `json:"message,omitempty"`
	User      string    `json:"user,omitempty" doc:"The user who made the change."`
	Count     int32     `json:"count,omitempty" doc:"The number of occurrences of a Kubernetes event."`
}

const (
	sourceKubernetes = "kubernetes"
	sourceMuster     = "muster"
	// maxEvents is the number of Kubernetes events in a response, and maxCandidates is the number that is held in memory.
	maxEvents     = 500
	maxCandidates = 20_000
	maxMessage    = 1024
)

func (a *API) timeline(ctx context.Context, w *workload) (*WorkloadTimeline, error) {
	var deleted time.Time
	if w.view != nil {
		deleted = w.view.Deleted
	}
	t, matcher := &WorkloadTimeline{}, w.EventMatcher(deleted)
	_, err := a.eachPod(ctx, w, matcher.AddPod)
	if err := t.tolerate("pods", err); err != nil {
		return nil, err
	}
	type candidate struct {
		TimelineEntry
		about types.UID
	}
	var candidates []candidate
	err = eachPage(ctx, "", func(ctx context.Context, options metav1.ListOptions) (string, error) {
		page, err := a.cluster.CoreV1().Events(w.Object.GetNamespace()).List(ctx, options)
		if err != nil {
			return "", err
		}
		for i := range page.Items {
			switch e := &page.Items[i]; {
			case !matcher.Observe(e):
			case len(candidates) < maxCandidates:
				candidates = append(candidates, candidate{entryOf(w, e), e.InvolvedObject.UID})
			default:
				t.Omitted++
			}
		}
		return page.Continue, nil
	})
	if err := t.tolerate("events", err); err != nil {
		return nil, err
	}
	var events []TimelineEntry
	for i := range candidates {
		if matcher.Belongs(candidates[i].about) {
			events = append(events, candidates[i].TimelineEntry)
		}
	}
	t.merge(historyOf(w), events)
	return t, nil
}

// merge sets the items to the history and the most important events. Both arguments are in the order of their creation.
func (t *WorkloadTimeline) merge(history, events []TimelineEntry) {
	slices.Reverse(history)
	slices.Reverse(events)
	if len(events) > maxEvents {
		rank := func(e *TimelineEntry) int {
			if e.Warning || e.Object == "" {
				return 0
			}
			return 1
		}
		slices.SortStableFunc(events, func(a, b TimelineEntry) int { return cmp.Or(rank(&a)-rank(&b), b.Time.Compare(a.Time)) })
		events, t.Omitted = events[:maxEvents], t.Omitted+len(events)-maxEvents
	}
	t.Items = slices.Concat(events, history)
	slices.SortStableFunc(t.Items, func(a, b TimelineEntry) int { return b.Time.Compare(a.Time) })
}

func entryOf(w *workload, e *corev1.Event) TimelineEntry {
	entry := TimelineEntry{
		Time: jobview.LastSeen(e).UTC(), Source: sourceKubernetes, Warning: e.Type == corev1.EventTypeWarning, Count: e.Count,
		Reason: shorten(e.Reason), Message: shorten(e.Message),
	}
	if e.Series != nil {
		entry.Count = e.Series.Count
	}
	if o := &e.InvolvedObject; o.UID != w.Object.GetUID() {
		entry.Object = shorten(o.Kind + "/" + o.Name)
	}
	entry.Container = shorten(jobview.ContainerOf(e))
	return entry
}

func shorten(text string) string {
	if len(text) <= maxMessage {
		return text
	}
	return strings.ToValidUTF8(text[:maxMessage], "") + "…"
}

// historyOf returns the entries that Muster has recorded. Only jobs have a history beyond their creation.
func historyOf(w *workload) []TimelineEntry {
	created := TimelineEntry{
		Time: w.Object.GetCreationTimestamp().UTC(), Source: sourceMuster, Reason: "Created",
		User: w.Object.GetAnnotations()[v1alpha1.SubmittedByAnnotation],
	}
	job := w.view
	if job == nil {
		return []TimelineEntry{created}
	}
	created.User = job.User
	all := []TimelineEntry{created}
	for _, c := range job.Changes {
		if c.Change != "submit-job" {
			all = append(all, TimelineEntry{Time: c.At, Source: sourceMuster, Reason: c.Change, User: c.User})
		}
	}
	for _, p := range job.History {
		all = append(all, TimelineEntry{
			Time: p.Since, Source: sourceMuster, Reason: string(p.State), Message: p.Message, Warning: p.State == jobs.Failed,
		})
	}
	for _, wait := range job.Waits {
		if !slices.ContainsFunc(job.History, func(p jobs.Phase) bool { return p.Message == wait.Message }) {
			activity := activityAt(job.History, wait.Since)
			all = append(all, TimelineEntry{Time: wait.Since, Source: sourceMuster, Reason: activity, Message: wait.Message})
		}
	}
	if !job.Deleted.IsZero() {
		all = append(all, TimelineEntry{Time: job.Deleted, Source: sourceMuster, Reason: "Deleted"})
	}
	return all
}

// activityAt labels a message about a job's pods. Such a message can also describe a problem of a running job.
func activityAt(phases []jobs.Phase, at time.Time) string {
	var state jobs.State
	for _, p := range phases {
		if p.Since.After(at) {
			break
		}
		state = p.State
	}
	if state == jobs.Running {
		return string(state)
	}
	return "Waiting"
}
