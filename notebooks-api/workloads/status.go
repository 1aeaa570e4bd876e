package workloads

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/notebooks-api/jobs"
)

// Workload holds the fields that services and VMs share. The status fields have the same meaning as for a job.
type Workload struct {
	ID        string    `json:"id" doc:"The workload's ID, in the form NAMESPACE.NAME, such as team.shop."`
	UID       string    `json:"uid" doc:"The UID of the Kubernetes object."`
	Namespace string    `json:"namespace"`
	Name      string    `json:"name"`
	User      string    `json:"user,omitempty" doc:"The user who created the workload, if that is recorded."`
	Created   time.Time `json:"created,omitzero"`

	State          jobs.State          `json:"state"`
	Reason         jobs.Reason         `json:"reason,omitempty"`
	Cause          string              `json:"cause,omitempty" example:"ImagePullFailed" doc:"A more specific code than reason. Later releases can add codes."`
	Message        string              `json:"message,omitempty" doc:"A human-readable explanation of the workload's state."`
	NeedsAction    bool                `json:"needsAction,omitempty" doc:"True if the workload has a problem that persists until a person fixes it."`
	EffectiveQueue string              `json:"effectiveQueue" doc:"The queue that the workload is charged to. Empty for a service that is charged to no queue."`
	Requests       map[string]string   `json:"requests,omitempty" doc:"The sum of the resource requests of the workload's pods."`
	PodStatuses    []jobview.PodStatus `json:"podStatuses,omitempty" doc:"The statuses of up to 200 of the workload's pods. Pods with a problem come first. Omitted in lists."`

	Warnings []string `json:"warnings,omitempty" doc:"Warnings about values in the request that were corrected."`
}

const maxPodStatuses = 200

// evidence holds the inputs for the status of the workloads of one kind in one namespace.
type evidence struct {
	kind *jobview.Kind
	// pods holds the pods of each workload, by workload name. List responses do not include the pods.
	pods   map[string][]corev1.Pod
	isList bool
	shared jobview.Observed
}

// observe reads the objects from which a workload's status is computed. An empty name selects all workloads. observe
// skips objects that it cannot read, because the operator also reports a status, and a successful change must not get
// an error response.
func (a *API) observe(ctx context.Context, kind *jobview.Kind, namespace, name string) *evidence {
	e := &evidence{kind: kind, pods: map[string][]corev1.Pod{}, isList: name == ""}
	e.shared = jobview.Observed{Warnings: jobview.Warnings{}, Now: time.Now(), BindsNamespaces: a.BindNamespaces}
	if ns := (&corev1.Namespace{}); a.objects.Get(ctx, client.ObjectKey{Name: namespace}, ns) == nil {
		e.shared.NamespaceQueue = jobview.QueueOf(ns)
	}
	var selector client.ListOption = client.MatchingLabels{kind.Label: name}
	if e.isList {
		selector = client.HasLabels{kind.Label}
	}
	pods, events := &corev1.PodList{}, &corev1.EventList{}
	if a.objects.List(ctx, pods, client.InNamespace(namespace), selector) != nil {
		return e
	}
	needsEvents := false
	for i := range pods.Items {
		pod := &pods.Items[i]
		owner := pod.Labels[kind.Label]
		e.pods[owner] = append(e.pods[owner], *pod)
		status := kind.Inspect(pod)
		needsEvents = needsEvents || status.MayHaveWarnings()
	}
	if needsEvents && a.objects.List(ctx, events, client.InNamespace(namespace),
		client.MatchingFields{"type": corev1.EventTypeWarning}) == nil {
		for i := range events.Items {
			e.shared.Warnings.Note(&events.Items[i])
		}
	}
	return e
}

// Describer returns a function that computes the common Workload fields for the workloads of a kind in a namespace. If
// name is not empty, Describer reads only the objects that relate to that workload.
func (a *API) Describer(ctx context.Context, kind *jobview.Kind, namespace, name string) func(client.Object) Workload {
	return a.observe(ctx, kind, namespace, name).describe
}

// describe returns the shared fields of a workload.
func (e *evidence) describe(object client.Object) Workload {
	seen := e.shared
	seen.Pods = e.kind.InspectAll(e.pods[object.GetName()])
	job := e.kind.Of(object)
	if invalid := lenient.Problem(object); invalid != "" {
		job.Cause, job.Message = cause.InvalidSetting, invalid
	}
	s := job.Status(seen)
	w := Workload{
		ID: idOf(object), UID: string(object.GetUID()), Namespace: object.GetNamespace(), Name: object.GetName(),
		User: object.GetAnnotations()[v1alpha1.SubmittedByAnnotation], Created: object.GetCreationTimestamp().UTC(),
		State: jobs.State(s.State), Reason: jobs.Reason(s.Reason), Cause: string(s.Cause), Message: s.Message,
		NeedsAction: s.NeedsAction, EffectiveQueue: s.Queue, Requests: map[string]string{},
	}
	for name, amount := range s.Requests {
		w.Requests[string(name)] = amount.String()
	}
	if !e.isList {
		slices.SortStableFunc(s.Pods, func(a, b jobview.PodStatus) int { return min(len(b.Cause), 1) - min(len(a.Cause), 1) })
		w.PodStatuses = s.Pods[:min(len(s.Pods), maxPodStatuses)]
	}
	return w
}
