package export

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/internal/vm/vmpod"
	"muster.sh/muster/operators/microservice/plan"
)

// workload is the cached part of a workload. Its field Kind is nil for other objects, such as a Job without a gang.
type workload struct {
	metav1.ObjectMeta
	jobview.Job

	groups   []jobview.PodGroup
	backends []string
	queued   bool
	// routed reports whether a Gateway has accepted the route of a service.
	routed bool
	// written is the time of the object's last change.
	written time.Time
	// failedAt is the time at which the job has failed, or at which the service's last rollout was stopped. It may be zero.
	failedAt time.Time
}

func metaOf(o metav1.Object) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: o.GetNamespace(), Name: o.GetName(), UID: o.GetUID(), ResourceVersion: o.GetResourceVersion(),
		CreationTimestamp: o.GetCreationTimestamp(),
	}
}

func newWorkload(kind *jobview.Kind, stored *unstructured.Unstructured) *workload {
	w, j := &workload{ObjectMeta: metaOf(stored)}, kind.Stored(stored)
	if !kind.IsChosen(stored) || jobview.IsPartOfJob(stored) {
		return w
	}
	w.Job, w.groups, w.written = j.Compact(), j.PodGroups(), lastWrite(stored)
	w.Object.SetLabels(stored.GetLabels())
	if kind.Class == jobview.JobClass {
		w.queued = j.Phase() == jobview.Queued
		if j.Status(jobview.Observed{}).NeedsAction && j.IsFinished() { // This includes jobs that were cancelled at their time limit.
			w.failedAt = cmp.Or(j.Finished, w.written) // Some jobs report no time.
		}
	}
	if kind == jobview.LightVM && stored.GetAnnotations()[vmpod.FailedSpecAnnotation] != "" {
		w.Paused = false // The operator has stopped the VM after a failure, but its owner still wants it to run.
	}
	if ms, isService := j.Object.(*v1alpha1.Microservice); isService {
		w.backends = []string{workloadmetrics.Backend(ms.Namespace, ms.Name), workloadmetrics.Backend(ms.Namespace, plan.NextName(ms.Name))}
		w.routed = plan.IsRouted(ms)
		for _, r := range ms.Status.History {
			if r.StoppedAt != nil && r.StoppedAt.After(w.failedAt) {
				w.failedAt = r.StoppedAt.Time
			}
		}
	}
	return w
}

// lastWrite returns the time of the last change of an object.
func lastWrite(o metav1.Object) time.Time {
	last := o.GetCreationTimestamp().Time
	for _, fields := range o.GetManagedFields() {
		if fields.Time != nil && fields.Time.After(last) {
			last = fields.Time.Time
		}
	}
	return last
}

// labels returns the values of the workload labels, followed by the given values.
func (w *workload) labels(more ...string) []string {
	schedule := ""
	if w.RunOf != nil {
		schedule = w.RunOf.Name
	}
	return append([]string{w.Namespace, w.Kind.Name, w.ObjectMeta.Name, string(w.UID), schedule}, more...)
}

// pod is the cached part of a pod that has not ended.
type pod struct {
	metav1.ObjectMeta

	groups                 []jobview.PodGroup
	roles                  map[*jobview.Kind]string
	onNode, running, ready bool
	// changed is the time at which the pod's readiness last changed, or else the pod's creation time.
	changed time.Time
	// started is the time at which the kubelet accepted the pod, or zero.
	started          time.Time
	requests, limits map[corev1.ResourceName]float64
	restarts         int32
	claims           []string
}

func newPod(full *corev1.Pod) *pod {
	p := &pod{ObjectMeta: metaOf(full), groups: jobview.GroupsOf(full, jobview.All), changed: full.CreationTimestamp.Time}
	if full.Status.StartTime != nil {
		p.started = full.Status.StartTime.Time
	}
	if len(p.groups) == 0 {
		return p
	}
	p.roles = map[*jobview.Kind]string{}
	for _, g := range p.groups {
		p.roles[g.Kind] = g.Kind.RoleName(full)
	}
	p.onNode, p.running = full.Spec.NodeName != "", full.Status.Phase == corev1.PodRunning
	for _, c := range full.Status.Conditions {
		if c.Type == corev1.PodReady {
			p.ready, p.changed = p.running && c.Status == corev1.ConditionTrue, c.LastTransitionTime.Time
		}
	}
	for _, status := range slices.Concat(full.Status.InitContainerStatuses, full.Status.ContainerStatuses) {
		p.restarts += status.RestartCount
	}
	for i := range full.Spec.Volumes {
		if v := &full.Spec.Volumes[i]; v.PersistentVolumeClaim != nil {
			p.claims = append(p.claims, v.PersistentVolumeClaim.ClaimName)
		} else if v.Ephemeral != nil {
			p.claims = append(p.claims, full.Name+"-"+v.Name)
		}
	}
	p.claims = slices.Compact(slices.Sorted(slices.Values(p.claims)))
	p.requests, p.limits = amounts(&full.Spec)
	return p
}

// amounts returns the requests and limits of the containers that run side by side. If one container has no limit of
// CPU or memory, the pod has none. Requests for lent capacity count as CPU and memory.
func amounts(spec *corev1.PodSpec) (requests, limits map[corev1.ResourceName]float64) {
	requests, limits = map[corev1.ResourceName]float64{}, map[corev1.ResourceName]float64{}
	var unlimited []corev1.ResourceName
	sidecars := slices.DeleteFunc(slices.Clone(spec.InitContainers), func(c corev1.Container) bool {
		return ptr.Deref(c.RestartPolicy, "") != corev1.ContainerRestartPolicyAlways
	})
	for _, c := range slices.Concat(sidecars, spec.Containers) {
		own := values(c.Resources.Limits)
		for name, amount := range values(c.Resources.Requests) {
			requests[name] += amount
		}
		if lent := c.Resources.Requests[v1alpha1.ResourceLentMilliCPU]; lent.Sign() > 0 {
			requests[corev1.ResourceCPU] += lent.AsApproximateFloat64() / 1000
		}
		if lent := c.Resources.Requests[v1alpha1.ResourceLentMemory]; lent.Sign() > 0 {
			requests[corev1.ResourceMemory] += lent.AsApproximateFloat64()
		}
		for _, name := range []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory} {
			if own[name] == 0 {
				unlimited = append(unlimited, name)
			}
		}
		for name, amount := range own {
			limits[name] += amount
		}
	}
	for _, name := range unlimited {
		delete(limits, name)
	}
	if whole := spec.Resources; whole != nil {
		maps.Copy(requests, values(whole.Requests))
		maps.Copy(limits, values(whole.Limits))
	}
	return requests, limits
}

// values returns the positive amounts of cpu, memory and gpu.
func values(list corev1.ResourceList) map[corev1.ResourceName]float64 {
	all := map[corev1.ResourceName]float64{}
	for name, amount := range list {
		if strings.HasSuffix(string(name), "/gpu") {
			name = "gpu"
		}
		if amount.Sign() > 0 && (name == corev1.ResourceCPU || name == corev1.ResourceMemory || name == "gpu") {
			all[name] += amount.AsApproximateFloat64()
		}
	}
	return all
}
