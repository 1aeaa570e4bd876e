package jobview

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/job/refusal"
	"muster.sh/muster/internal/pod/logtail"
)

// Warnings holds the latest warning event about each object. Some problems that keep a pod from running appear only in
// events.
type Warnings map[types.UID]Warning

// Warning is an event that explains why a pod does not exist, does not start, is not ready or was killed.
type Warning struct {
	Finding
	at time.Time
	// response is the API server's error for a refused pod.
	response string
}

// warningCauses maps the event reasons that affect a status to causes.
var warningCauses = map[string]cause.Code{
	"FailedMount": cause.VolumeUnavailable, "FailedAttachVolume": cause.VolumeUnavailable,
	"FailedCreatePodSandBox": cause.ContainerCannotStart, "FailedPrepareDynamicResources": cause.ContainerCannotStart,
	// The Job controller, the training operator and KubeRay each have their own reasons for a refused pod.
	"FailedCreate": cause.PodRefused, "FailedCreatePod": cause.PodRefused,
	"FailedToCreateHeadPod": cause.PodRefused, "FailedToCreateWorkerPod": cause.PodRefused,
	// Trainer cannot create the JobSet, for example because the runtime does not exist.
	"TrainJobResourcesCreationFailed": cause.PodRefused,
}

// nameKey returns the key in Warnings for an object that is known only by name, because the workload does not record
// the object's UID.
func nameKey(kind, namespace, name string) types.UID {
	return types.UID(kind + "/" + namespace + "/" + name)
}

// keysOf returns the keys under which an event is recorded.
func keysOf(e *corev1.Event) []types.UID {
	switch o := &e.InvolvedObject; {
	case o.Kind == kubeflow.TFJobKind: // The status of a TFJob already contains the cause.
		return nil
	case podloss.IsKubeletEviction(e):
		return []types.UID{o.UID + evictedKey}
	case warningCauses[e.Reason] == "":
		return probeKeys(e)
	case warningCauses[e.Reason] == cause.PodRefused:
		return []types.UID{o.UID, nameKey(o.Kind, e.Namespace, o.Name)}
	default:
		return []types.UID{o.UID}
	}
}

// Note records an event if it is a relevant warning and the latest warning about its object. It reports whether it
// recorded the event.
func (w Warnings) Note(e *corev1.Event) (recorded bool) {
	for _, key := range keysOf(e) {
		if e.Type == corev1.EventTypeWarning && !w[key].at.After(LastSeen(e)) {
			w[key], recorded = warningOf(e), true
		}
	}
	return recorded
}

func warningOf(e *corev1.Event) Warning {
	w := Warning{Finding: Finding{Cause: warningCauses[e.Reason]}, at: LastSeen(e)}
	if w.Cause == "" { // The event is about an eviction, or a failed probe or hook.
		w.Message = Excerpt(strings.TrimRight(e.Message, ": \n"))
		return w
	}
	if w.Cause == cause.PodRefused {
		w.response = e.Message
	}
	w.Message = "can't start: " + e.InvolvedObject.Name + ": " + Excerpt(e.Message)
	if e.Reason == "FailedMount" && e.Count == 1 { // The first attempt can come before the kubelet's permission to read a claim.
		w.Message += " (first attempt; the next one can succeed)"
	}
	return w
}

// Forget removes an expired event from the warnings, unless a later event has replaced that event.
func (w Warnings) Forget(e *corev1.Event) {
	for _, key := range keysOf(e) {
		if !w[key].at.After(LastSeen(e)) {
			delete(w, key)
		}
	}
}

// Excerpt returns an error message in a printable form. It omits the middle of a long message, because the cause of a
// wrapped error comes last.
func Excerpt(message string) string {
	const head, tail = 100, 199
	if runes := []rune(message); len(runes) > head+1+tail {
		message = string(runes[:head]) + "…" + string(runes[len(runes)-tail:])
	}
	return logtail.Printable(message)
}

// LastSeen returns when an event last occurred.
func LastSeen(e *corev1.Event) time.Time {
	if e.Series != nil {
		return e.Series.LastObservedTime.Time
	}
	return cmp.Or(e.LastTimestamp.Time, e.EventTime.Time, e.CreationTimestamp.Time)
}

// refusal returns why the API server refuses the pods of the workload, or the zero Finding.
func (j *Job) refusal(seen *Observed) Finding {
	if j.Cause == cause.ResourceQuotaExceeded || j.Cause == cause.PodRefused {
		return Finding{j.Cause, j.Message}
	}
	latest := seen.Warnings[j.Object.GetUID()]
	if j.hasRuntime && len(seen.Pods) > 0 { // Trainer also reports failed updates of an existing JobSet.
		latest = Warning{}
	}
	for _, key := range j.creators {
		// An earlier workload with the same name may have left events.
		if w := seen.Warnings[key]; w.at.After(latest.at) && !w.at.Before(j.Object.GetCreationTimestamp().Time) {
			latest = w
		}
	}
	if latest == (Warning{}) || slices.ContainsFunc(seen.Pods, func(p PodStatus) bool { return p.created.After(latest.at) }) {
		return Finding{}
	}
	if why := refusal.OfGang(errors.New(latest.response), j.demand); why.Cause == cause.ResourceQuotaExceeded {
		return Finding{why.Cause, Excerpt(why.Short + ". " + why.More)}
	}
	return latest.Finding
}

// demand returns a lower bound for how much the workload's gang needs of a resource that a ResourceQuota limits. See
// refusal.Demand.
func (j *Job) demand(name corev1.ResourceName, refused resource.Quantity) resource.Quantity {
	pods := min(j.gangSize, j.Wanted)
	if j.Kind == BatchJob || name == corev1.ResourcePods || name == "count/pods" { // Every pod uses the same amount.
		refused.Mul(int64(max(pods, 1)))
		return refused
	}
	// A limit is never less than its request.
	plain := strings.TrimPrefix(strings.TrimPrefix(string(name), "requests."), "limits.")
	if sum := j.requests[corev1.ResourceName(plain)]; pods == j.Wanted && sum.Cmp(refused) > 0 {
		return sum
	}
	return refused
}

// withWarnings returns the observed pods with causes from warning events. A pod that has a node and whose containers
// are still being created gets the cause of the pod's latest warning.
func (seen *Observed) withWarnings() []PodStatus {
	pods := seen.Pods
	for i := range pods {
		w, warned := seen.Warnings[pods[i].uid]
		if !warned || !pods[i].creating || pods[i].Cause != "" {
			continue
		}
		if &pods[0] == &seen.Pods[0] {
			pods = slices.Clone(pods)
		}
		pods[i].Cause, pods[i].Message = w.Cause, w.Message
	}
	return pods
}

// ContainerOf returns the name of the container that an event is about, or "".
func ContainerOf(e *corev1.Event) string {
	_, name, _ := strings.Cut(e.InvolvedObject.FieldPath, "{") // such as spec.containers{main}
	return strings.TrimSuffix(name, "}")
}
