package plan

import (
	"cmp"
	"maps"
	"strconv"
	"strings"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/pod/gpuclaim"
)

// OperatorName is the value of the label that selects the pods of all TFJobs. Kubeflow's training-operator uses the
// same value.
const OperatorName = "tfjob-controller"

// Labels returns the labels for all objects that are created for a job.
func Labels(job string) map[string]string {
	return map[string]string{kubeflow.OperatorNameLabel: OperatorName, kubeflow.JobNameLabel: job}
}

// labelsOf returns the labels of a replica's pod and Service. The Service also uses them as its selector.
func labelsOf(job *kubeflow.TFJob, r role, index int) map[string]string {
	labels := Labels(job.Name)
	labels[kubeflow.ReplicaTypeLabel] = lower(r.kind)
	labels[kubeflow.ReplicaIndexLabel] = strconv.Itoa(index)
	return labels
}

// pod returns the pod to create for a replica.
func (p *planner) pod(r role, index int) *corev1.Pod {
	template := r.spec.Template.DeepCopy()
	_ = gpuclaim.ConvertPod(&template.Spec) // The job has been validated.
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Name: r.podName(p.job, index), Namespace: p.job.Namespace,
			Labels: template.Labels, Annotations: template.Annotations, Finalizers: template.Finalizers,
			OwnerReferences: ownerOf(p.job),
		},
		Spec: template.Spec,
	}
	put(&pod.Labels, labelsOf(p.job, r, index))
	for key, applies := range map[string]bool{v1alpha1.ClassLabel: true, v1alpha1.LentCapacityLabel: lower(r.kind) == "worker"} {
		if applies && pod.Labels[key] == "" && p.job.Labels[key] != "" {
			pod.Labels[key] = p.job.Labels[key]
		}
	}
	if p.isMaster(r, index) {
		pod.Labels[kubeflow.JobRoleLabel] = "master"
	}
	pod.Spec.RestartPolicy = corev1.RestartPolicy(r.spec.RestartPolicy)
	if r.spec.RestartPolicy == kubeflow.RestartPolicyExitCode {
		pod.Spec.RestartPolicy = corev1.RestartPolicyNever // The operator replaces the pod itself.
	}
	for i := range pod.Spec.Containers { // The job's status then keeps the error after the pod is gone.
		c := &pod.Spec.Containers[i]
		c.TerminationMessagePolicy = cmp.Or(c.TerminationMessagePolicy, corev1.TerminationMessageFallbackToLogsOnError)
	}
	p.setCluster(&pod.Spec, r, index)
	p.join(pod, r)
	return pod
}

func (p *planner) isMaster(r role, index int) bool {
	if l := lead(p.roles); l == nil || l.kind != r.kind {
		return false
	}
	return kubeflow.IsChiefOrMaster(r.kind) || index == 0
}

// reportIgnored adds warnings for settings that have no effect.
func (p *planner) reportIgnored() {
	if len(p.CreatePods) == 0 {
		return
	}
	if p.scheduling().ScheduleTimeoutSeconds != nil {
		p.addEvent(corev1.EventTypeWarning, "TFJobFieldIgnored",
			"scheduleTimeoutSeconds has no effect: pods hold no capacity while their gang waits")
	}
	for _, unknown := range unknownAnnotations(p.job) {
		p.addEvent(corev1.EventTypeWarning, "TFJobFieldIgnored", unknown)
	}
	for _, r := range p.roles {
		if r.spec.Template.Spec.RestartPolicy != "" {
			p.addEvent(corev1.EventTypeWarning, "SetPodTemplateRestartPolicy",
				"the template's restartPolicy is ignored; the replica's restartPolicy applies")
			break
		}
	}
	if p.anotherScheduler() {
		p.addEvent(corev1.EventTypeWarning, "SetPodTemplateSchedulerName",
			"another scheduler is named: pods may not start together")
	}
}

// stateAnnotations lists the annotations in which the controllers store a job's state.
var stateAnnotations = map[string]bool{
	bookkeeping.Restarts: true, bookkeeping.Succeeded: true, bookkeeping.Losses: true, v1alpha1.CauseAnnotation: true,
	bookkeeping.LastFailure: true, bookkeeping.Began: true,
}

// unknownAnnotations returns a warning for each unknown annotation that a user has set on the job.
func unknownAnnotations(job *kubeflow.TFJob) []string {
	given := maps.Clone(job.Annotations)
	maps.DeleteFunc(given, func(key, _ string) bool { return stateAnnotations[key] })
	return bookkeeping.UnknownAnnotations(given)
}

// gangAnnotations returns the job's annotations that are meant for Muster's scheduler. It omits unknown annotations,
// which the job's events report.
func gangAnnotations(job *kubeflow.TFJob) map[string]string {
	out := map[string]string{}
	for key, value := range job.Annotations {
		entry := map[string]string{key: value}
		if strings.HasPrefix(key, v1alpha1.Prefix) && !stateAnnotations[key] && len(bookkeeping.UnknownAnnotations(entry)) == 0 {
			maps.Copy(out, entry)
		}
	}
	if limit := bookkeeping.TimeLimit(job.Annotations, job.Spec.RunPolicy.ActiveDeadlineSeconds); limit != "" {
		out[v1alpha1.TimeLimitAnnotation] = limit
	}
	return out
}

// put adds entries to a map that may be nil.
func put(into *map[string]string, entries map[string]string) {
	if *into == nil {
		*into = map[string]string{}
	}
	maps.Copy(*into, entries)
}
