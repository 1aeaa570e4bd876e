package jobview

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/lenient"
)

// BatchJob is the workload kind for Kubernetes Jobs whose pod template defines a gang. Muster ignores other Jobs.
var BatchJob = &Kind{
	Name: "job", API: "Job",
	Title:   "Kubernetes Job",
	Version: batchv1.SchemeGroupVersion,
	chosen: func(o client.Object) bool {
		return declaresGang(o, "spec", "template", "metadata", "annotations") && o.GetLabels()[jobSetName] == ""
	},
	typed:   lenient.Reader[batchv1.Job](),
	read:    func(o client.Object) Job { return readBatchJob(o.(*batchv1.Job)) },
	run:     func(o client.Object) Run { return batchJobRun(o.(*batchv1.Job)) },
	suspend: []string{"spec", "suspend"},
	Label:   batchv1.JobNameLabel,
	Role: func(p *corev1.Pod) string {
		return "pod-" + cmp.Or(p.Labels[batchv1.JobCompletionIndexAnnotation], nameSuffix(p))
	},
	Container:    defaultContainer,
	Deadline:     []string{"spec", "activeDeadlineSeconds"},
	runsWithPods: true, flavorsInPods: true,
	podSets: func(o client.Object) []PodSet {
		spec := &o.(*batchv1.Job).Spec
		return []PodSet{{Count: podsAtOnce(spec), Template: spec.Template, TemplatePath: []string{"spec", "template"}, SetCount: resizeJob}}
	},
	queueFields: func(client.Object) (queue, priority [][]string) {
		return [][]string{{"spec", "template", "metadata", "labels", v1alpha1.QueueLabel}}, nil
	},
	complete: func(o *unstructured.Unstructured, schedulerName string) error {
		return completeJob(o, schedulerName, "spec")
	},
}

// podsAtOnce returns the number of pods that a Job starts with.
func podsAtOnce(spec *batchv1.JobSpec) int {
	parallelism := ptr.Deref(spec.Parallelism, 1)
	return int(min(parallelism, ptr.Deref(spec.Completions, parallelism)))
}

func resizeJob(o *unstructured.Unstructured, count int64) error {
	parallelism, _, _ := unstructured.NestedInt64(o.Object, "spec", "parallelism")
	completions, _, _ := unstructured.NestedInt64(o.Object, "spec", "completions")
	if completions <= parallelism { // Otherwise the Job works through a list of tasks, which must stay complete.
		completions = count
	}
	return errors.Join(
		unstructured.SetNestedField(o.Object, count, "spec", "parallelism"),
		unstructured.SetNestedField(o.Object, completions, "spec", "completions"),
		unstructured.SetNestedField(o.Object, strconv.FormatInt(count, 10),
			"spec", "template", "metadata", "annotations", v1alpha1.GangMembersAnnotation),
	)
}

// completeJob fills in the defaults of the Job spec that is at the given field path of the object.
func completeJob(o *unstructured.Unstructured, schedulerName string, path ...string) error {
	spec, _, err := unstructured.NestedMap(o.Object, path...)
	if err != nil || spec == nil {
		return fmt.Errorf("the manifest has no %s", strings.Join(path, "."))
	}
	if cmp.Or(o.GetAnnotations()[v1alpha1.AfterAnnotation],
		stringAt(o, "spec", "jobTemplate", "metadata", "annotations", v1alpha1.AfterAnnotation)) != "" {
		spec["suspend"] = true // Otherwise the Job's pods could start before Muster's operators see that the Job must wait.
	}
	defaultFailurePolicy(o, spec)
	setDefault := func(value string, field ...string) error {
		if text, _, _ := unstructured.NestedString(spec, field...); text != "" {
			return nil
		}
		return unstructured.SetNestedField(spec, value, field...)
	}
	err = cmp.Or(
		setDefault(schedulerName, "template", "spec", "schedulerName"),
		setDefault(strconv.FormatInt(defaultGangSize(spec), 10), "template", "metadata", "annotations", v1alpha1.GangMembersAnnotation),
		passOnFlavors(spec, o),
	)
	if err != nil {
		return err
	}
	if err := passOnQueue(spec, cmp.Or(queueAt(o.Object, path[:len(path)-1]...), QueueOf(o))); err != nil {
		return err
	}
	return unstructured.SetNestedMap(o.Object, spec, path...)
}

// queueAt returns the queue name from the object or template at the given field path, or "".
func queueAt(fields map[string]any, path ...string) string {
	value, _, _ := unstructured.NestedFieldNoCopy(fields, path...)
	object, _ := value.(map[string]any)
	return QueueOf(&unstructured.Unstructured{Object: object})
}

// passOnQueue sets the queue label in the pod template of a Job spec, unless the template already names a queue. The
// scheduler reads the queue only from pods.
func passOnQueue(spec map[string]any, queue string) error {
	if queue == "" || spec == nil || queueAt(spec, "template") != "" {
		return nil
	}
	if labels, _, _ := unstructured.NestedFieldNoCopy(spec, "template", "metadata", "labels"); labels == nil {
		unstructured.RemoveNestedField(spec, "template", "metadata", "labels") // An empty "labels:" in YAML is null.
	}
	return unstructured.SetNestedField(spec, queue, "template", "metadata", "labels", v1alpha1.QueueLabel)
}

// timeLimitOf returns the time limit of a Job that has a deadline. The two can differ, because the deadline that
// Muster's operators set for muster.sh/time-limit also includes the time that the Job waited.
func timeLimitOf(job *batchv1.Job) string {
	if limit := job.Annotations[v1alpha1.TimeLimitAnnotation]; limit != "" && job.Annotations[v1alpha1.TimeLimitStateAnnotation] != "" {
		return fmt.Sprintf("%.64s (%s)", limit, v1alpha1.TimeLimitAnnotation)
	}
	return fmt.Sprintf("%ds (spec.activeDeadlineSeconds)", *job.Spec.ActiveDeadlineSeconds)
}

// defaultGangSize returns the parallelism of a Job, or 1 if the Job's completions exceed its parallelism.
func defaultGangSize(spec map[string]any) int64 {
	parallelism, found, err := unstructured.NestedInt64(spec, "parallelism")
	if err != nil || !found {
		return 1
	}
	if completions, found, err := unstructured.NestedInt64(spec, "completions"); err == nil && found && completions != parallelism {
		return 1
	}
	return max(1, parallelism)
}

// RemoveDefaultGangSize removes the gang size of a Job or CronJob if it equals the default. A submission sets the default
// again, so the gang size follows a changed number of pods.
func (k *Kind) RemoveDefaultGangSize(o *unstructured.Unstructured) {
	path := []string{"spec"}
	if k.Runs == BatchJob {
		path = []string{"spec", "jobTemplate", "spec"}
	} else if k != BatchJob {
		return
	}
	spec, _, _ := unstructured.NestedMap(o.Object, path...)
	field := slices.Concat(path, []string{"template", "metadata", "annotations", v1alpha1.GangMembersAnnotation})
	if stringAt(o, field...) == strconv.FormatInt(defaultGangSize(spec), 10) {
		unstructured.RemoveNestedField(o.Object, field...)
	}
}

// declaresGang reports whether the annotations of a pod template define a gang. path is the field path of those
// annotations.
func declaresGang(o client.Object, path ...string) bool {
	stored, ok := o.(*unstructured.Unstructured)
	if !ok {
		return false
	}
	annotations, _, _ := unstructured.NestedMap(stored.Object, path...)
	return annotations[v1alpha1.GangMembersAnnotation] != nil
}

// gangSizeOf returns the gang size from the annotations of a pod template, or 0.
func gangSizeOf(template *corev1.PodTemplateSpec) int {
	size, _ := strconv.Atoi(template.Annotations[v1alpha1.GangMembersAnnotation]) // The scheduler reports an invalid value.
	return size
}

// jobFailures describes the reasons for which the Job controller fails a Job after its pods have failed.
var jobFailures = map[string]string{
	batchv1.JobReasonPodFailurePolicy:         "a pod failed or was deleted, and the job does not retry this failure",
	batchv1.JobReasonBackoffLimitExceeded:     "a pod failed or was deleted, and the job has no retries left",
	batchv1.JobReasonFailedIndexes:            "some indexes failed, and have no retries left",
	batchv1.JobReasonMaxFailedIndexesExceeded: "more indexes failed than spec.maxFailedIndexes allows",
}

func readBatchJob(job *batchv1.Job) Job {
	j := Job{State: "Pending", Queue: QueueOf(&job.Spec.Template), Wanted: podsAtOnce(&job.Spec)}
	j.noteIgnoredQueue(job)
	if job.Labels[jobSetName] == "" { // If the Job belongs to a JobSet, the gang also includes the pods of the JobSet's other Jobs.
		j.gangSize = gangSizeOf(&job.Spec.Template)
	}
	if j.gangSize > 0 && job.Spec.Template.Spec.SchedulerName == corev1.DefaultSchedulerName {
		j.note = joinSentences(j.note, "Its pods name the default scheduler, which has no queues or gangs: set schedulerName to Muster's")
	}
	j.Paused, j.Indexes = ptr.Deref(job.Spec.Suspend, false), IndexesOf(job)
	j.Started, j.Finished = timeOf(job.Status.StartTime), timeOf(job.Status.CompletionTime)
	j.readEviction(job)
	j.countsActivePods, j.awaitsRetry = job.Status.Active > 0, job.Status.Active == 0 && job.Status.Failed > 0
	if ptr.Deref(job.Status.Ready, 0) > 0 {
		j.State = "Running"
	}
	if completions := ptr.Deref(job.Spec.Completions, 0); completions > 1 && job.Status.Succeeded > 0 {
		j.Progress = fmt.Sprintf("%d/%d pods done", job.Status.Succeeded, completions)
	}
	for _, c := range job.Status.Conditions {
		if c.Status != corev1.ConditionTrue || j.Ended {
			continue
		}
		switch c.Type {
		case batchv1.JobComplete:
			j.State, j.Ended = "Complete", true
		case batchv1.JobFailed:
			j.State, j.Ended, j.Failed = "Failed", true, true
			j.reported = c.Reason + withColon(c.Message)
			if c.Reason == batchv1.JobReasonFailedIndexes { // Its message only repeats the reason.
				j.reported = "To repeat the failed indexes, run: muster retry --failed-only job/" + job.Name
			}
			j.Cause, j.Message = cause.PodsFailed, joinSentences(jobFailures[c.Reason], j.reported)
			if c.Reason == batchv1.JobReasonDeadlineExceeded {
				if j.Cause = cause.DeadlineExceeded; job.Spec.ActiveDeadlineSeconds != nil {
					j.Message = c.Reason + ": it ran longer than its time limit of " + timeLimitOf(job)
				}
			}
			// Muster's operators end this Job by setting a past deadline. The Job controller can still report another reason:
			// if its status update conflicts, its next sync counts the pods that it deleted for the deadline as failed.
			if why := podloss.TooMany(job); why != "" {
				j.Cause, j.Message = cause.Evicted, joinSentences("failed: "+why, j.eviction.Message)
			}
			j.Finished, j.evicted = c.LastTransitionTime.Time, podloss.Fatal(job)
			j.survivedLosses = c.Reason == batchv1.JobReasonPodFailurePolicy && !podloss.CountsAsFailure(job)
		case batchv1.JobFailureTarget, batchv1.JobSuccessCriteriaMet: // The Job gets its final condition after its pods have ended.
			j.State = "Running"
			if c.Reason == batchv1.JobReasonDeadlineExceeded && job.Spec.ActiveDeadlineSeconds != nil && podloss.TooMany(job) == "" {
				j.Message = "stopping, because it ran longer than its time limit of " + timeLimitOf(job)
			}
		case batchv1.JobSuspended:
			if j.Paused { // The condition remains for a moment after the Job is resumed.
				j.State = "Suspended"
			}
		}
	}
	if j.Paused && !j.Ended && slices.ContainsFunc(job.Status.Conditions, isFailureTarget) {
		// The Job controller can count a pod that it deleted for the suspension as failed.
		j.State, j.Message = "Suspended", "Kubernetes has marked the job as failed, so it ends when you resume it. Submit it again instead"
	}
	if IsCancelledRun(job) && !j.Paused && ptr.Deref(job.Spec.Parallelism, 1) == 0 { // See EndRun.
		j.State, j.Ended, j.Failed, j.cancelled = suspended, true, false, true
	}
	if !j.Ended && !j.Paused && ptr.Deref(job.Spec.Parallelism, 1) == 0 {
		j.Cause, j.Message = cause.Blocked, "it creates no pods, because spec.parallelism is 0. Raise it, or cancel the job"
	}
	if !j.Ended && job.Status.Active == 0 { // The Job controller replaces lost pods only after a back-off.
		j.evicted = podloss.LatestSince(job, j.Started)
	}
	if x := j.Indexes; x != nil && j.Failed { // A failed Job retries no indexes.
		x.Failed, x.Running = x.Total-x.Succeeded, 0
	}
	if j.Paused && !j.Ended && job.Annotations[v1alpha1.SucceededIndexesAnnotation] != "" {
		j.State, j.Cause, j.Message = "Waiting", cause.Starting, "starting: muster-operators is excluding the indexes that have already succeeded"
	}
	return j
}

func isFailureTarget(c batchv1.JobCondition) bool {
	return c.Type == batchv1.JobFailureTarget && c.Status == corev1.ConditionTrue
}

// IsCancelledRun reports whether an object is a cancelled Job of a CronJob.
func IsCancelledRun(o client.Object) bool {
	owner := metav1.GetControllerOf(o)
	_, isJob := o.(*batchv1.Job)
	return isJob && owner != nil && owner.Kind == "CronJob" && o.GetAnnotations()[v1alpha1.CancelledByAnnotation] != ""
}

// EndRun returns the merge patch that ends a cancelled Job of a CronJob without starting new pods. Suspending the Job
// is not enough: a CronJob counts a suspended Job as active, and with concurrencyPolicy Forbid an active Job blocks all
// later runs.
func EndRun() map[string]any {
	return map[string]any{"spec": map[string]any{"suspend": false, "parallelism": 0, "activeDeadlineSeconds": 1}}
}

func batchJobRun(job *batchv1.Job) Run {
	s, ready := &job.Status, ptr.Deref(job.Status.Ready, 0)
	r := Run{Suspended: ptr.Deref(job.Spec.Suspend, false), Since: timeOf(s.StartTime), Deadline: job.Spec.ActiveDeadlineSeconds}
	r.Begun, r.Starting = ready+s.Succeeded+s.Failed > 0, s.Active > ready
	r.Taken = r.Begun // Kubernetes sets a Job's start time immediately, so the start time does not show whether a pod has run.
	// Other controllers, such as JobSet's, would undo a cancellation.
	if owner := metav1.GetControllerOf(job); owner == nil || owner.Kind == "CronJob" {
		r.InQueue = job.Spec.Template.Annotations[v1alpha1.GangMembersAnnotation] != "" || QueueOf(&job.Spec.Template) != ""
	}
	return r
}
