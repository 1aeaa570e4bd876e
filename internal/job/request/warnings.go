package request

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/spelling"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/podclass"
)

// warnings describes the mistakes in a workload that would otherwise show only later.
func (r *Submission) warnings(ctx context.Context, objects Objects) (warnings []string) {
	job := r.Kind.Stored(r.Object)
	for _, set := range job.PodSets() {
		warnings = append(warnings, r.podWarnings(&set.Template)...)
	}
	slices.Sort(warnings)
	warnings = append(slices.Compact(warnings), metadataWarnings(r.Object)...)
	if invalid := job.InvalidAnnotations(); invalid != "" {
		warnings = append(warnings, invalid)
	}
	if !r.Kind.IsSchedule() { // The status of a job names a missing dependency at once.
		return warnings
	}
	text, _, _ := unstructured.NestedString(r.Object.Object, "spec", "jobTemplate", "metadata", "annotations", v1alpha1.AfterAnnotation)
	if text == "" {
		text = r.Object.GetAnnotations()[v1alpha1.AfterAnnotation]
	}
	refs, _ := jobview.Awaitable.Parse(text) // An invalid annotation has its own warning.
	for _, ref := range refs {
		if isMissing(ctx, objects, r.Object.GetNamespace(), ref) {
			warnings = append(warnings, fmt.Sprintf("each run waits for %s, but no job or schedule has that name yet", ref))
		}
	}
	return warnings
}

// podWarnings describes the settings of a pod template that keep the scheduler from doing its work.
func (r *Submission) podWarnings(pod *corev1.PodTemplateSpec) (warnings []string) {
	isLent := podclass.WantsLent(r.Object.GetLabels()) || podclass.WantsLent(pod.Labels)
	if isLent && !slices.ContainsFunc(pod.Spec.Containers, requestsMemory) {
		warnings = []string{"the pods use lent capacity but request no memory, so none is reserved for them; set resources.requests.memory"}
	}
	for _, key := range []string{v1alpha1.RuntimeAnnotation, v1alpha1.FlavorsAnnotation} {
		if r.Kind == jobview.BatchJob && r.Object.GetAnnotations()[key] != "" && pod.Annotations[key] == "" {
			warnings = append(warnings, key+" has no effect on the Job itself; move it to spec.template.metadata.annotations")
		}
	}
	if pod.Spec.NodeName != "" {
		warnings = append(warnings,
			"the pods set nodeName, so they do not wait in the queue, and the cluster may refuse them; use a nodeSelector")
	}
	const alias = "volcano" // the scheduler's second name with replaceVolcano
	if name := pod.Spec.SchedulerName; r.SchedulerName != "" && !slices.Contains([]string{"", r.SchedulerName, alias}, name) {
		warnings = append(warnings, fmt.Sprintf("the pods name the scheduler %.64q, not %q, so they may get no queue and no gang; "+
			"check schedulerName", name, r.SchedulerName))
	}
	return warnings
}

// metadataWarnings describes the labels and annotations that have no effect.
func metadataWarnings(o metav1.Object) []string {
	annotations := o.GetAnnotations()
	warnings := bookkeeping.UnknownAnnotations(annotations)
	if annotations[v1alpha1.AfterFailureAnnotation] != "" && annotations[v1alpha1.AfterAnnotation] == "" {
		warnings = append(warnings, v1alpha1.AfterFailureAnnotation+" has no effect without "+v1alpha1.AfterAnnotation)
	}
	settings := []string{v1alpha1.QueueLabel, v1alpha1.ClassLabel, v1alpha1.LentCapacityLabel}
	for _, key := range slices.Sorted(maps.Keys(o.GetLabels())) {
		const maxTypos = 2
		switch similar := spelling.Nearest(settings, key, maxTypos); {
		case key != v1alpha1.GangLabel && slices.Contains(v1alpha1.Annotations(), key):
			warnings = append(warnings, key+" is an annotation, not a label; move it to metadata.annotations")
		case similar != "" && similar != key:
			warnings = append(warnings, fmt.Sprintf("label %s doesn't exist; did you mean %s?", key, similar))
		}
	}
	return warnings
}

// serverWarnings is the context key of the list to which ServerWarnings adds.
type serverWarnings struct{}

// ServerWarnings is a warning handler for the client behind Objects. It adds the API server's warnings to the result of Create.
type ServerWarnings struct{}

// HandleWarningHeaderWithContext implements rest.WarningHandlerWithContext.
func (ServerWarnings) HandleWarningHeaderWithContext(ctx context.Context, _ int, _, text string) {
	if list, ok := ctx.Value(serverWarnings{}).(*[]string); ok && !slices.Contains(*list, text) {
		*list = append(*list, text)
	}
}

func requestsMemory(c corev1.Container) bool {
	return !c.Resources.Requests.Memory().IsZero() || !c.Resources.Limits.Memory().IsZero()
}

// isMissing reports whether no workload has the name in a reference. It returns false if that is unknown.
func isMissing(ctx context.Context, objects Objects, namespace string, ref after.Reference) bool {
	return !slices.ContainsFunc(jobview.Jobs, func(k *jobview.Kind) bool {
		if ref.Kind != "" && ref.Kind != k.Name {
			return false
		}
		_, err := objects.Get(ctx, k, namespace, ref.Name)
		isAbsent := apierrors.IsNotFound(err) || meta.IsNoMatchError(err) || k.External && apierrors.IsForbidden(err)
		return !isAbsent
	})
}
