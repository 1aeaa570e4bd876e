package jobview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
)

// training holds the fields that all Kubeflow training jobs share.
type training struct {
	policy   *kubeflow.RunPolicy
	replicas map[kubeflow.ReplicaType]*kubeflow.ReplicaSpec
	status   *kubeflow.JobStatus
}

// kubeflowKind fills in the parts of a Kind that Kubeflow training jobs share. replicasField is the spec field that
// holds the roles.
func kubeflowKind(k *Kind, replicasField string, parts func(client.Object) training) *Kind {
	k.Version, k.Label = kubeflow.SchemeGroupVersion, kubeflow.JobNameLabel
	k.GangOwner = Owner{Kind: "podgroup", Name: "%s"}
	k.suspend, k.Deadline = []string{"spec", "runPolicy", "suspend"}, []string{"spec", "runPolicy", "activeDeadlineSeconds"}
	k.Role = func(p *corev1.Pod) string {
		return p.Labels[kubeflow.ReplicaTypeLabel] + "-" + p.Labels[kubeflow.ReplicaIndexLabel]
	}
	k.claims = func(p *corev1.Pod) bool {
		operator := p.Labels[kubeflow.OperatorNameLabel]
		return operator == "" || operator == strings.ToLower(k.API)+"-controller"
	}
	k.podSets = func(o client.Object) []PodSet { return parts(o).podSets(replicasField) }
	k.read = func(o client.Object) Job {
		t := parts(o)
		j := t.read()
		j.Wanted = countPods(t.podSets(replicasField))
		if !k.External || !j.Ended { // A failed PyTorchJob names its last failure instead.
			j.readEviction(o)
		}
		if !k.External {
			j.Queue, j.restarts = TFJobQueue(o.(*kubeflow.TFJob)), RestartsOf(o)
			return j
		}
		j.gangSize = j.Wanted
		if p := t.policy.SchedulingPolicy; p != nil && p.MinAvailable != nil {
			j.gangSize = int(*p.MinAvailable)
		}
		j.groupQueue = o.GetAnnotations()[volcanoQueue]
		if j.Queue = cmp.Or(j.Queue, j.groupQueue); j.Failed {
			j.Cause = cause.PodsFailed
		}
		return j
	}
	k.run = func(o client.Object) Run {
		r := parts(o).run()
		if k.External { // The external operator sets the start time even if the job must wait.
			r.Taken, r.Deadline = r.Begun, nil
		}
		return r
	}
	k.queueFields = func(o client.Object) (queue, priority [][]string) {
		priority = [][]string{{"spec", "runPolicy", "schedulingPolicy", "priorityClass"}}
		for _, set := range k.podSets(o) {
			// The template's PriorityClass takes precedence, and a coscheduling PodGroup has no priority.
			if set.Template.Spec.PriorityClassName != "" || k.External {
				priority = append(priority, append(set.TemplatePath, "spec", "priorityClassName"))
			}
		}
		if p := parts(o).policy.SchedulingPolicy; p != nil && p.Queue != "" { // Kubeflow's CRDs make the field immutable.
			return nil, priority
		}
		if queue = [][]string{trainingQueueField}; k.External {
			queue = append(queue, trainingQueueAnnotation)
		}
		return queue, priority
	}
	return k
}

func (t training) podSets(field string) []PodSet {
	var sets []PodSet
	for _, role := range slices.Sorted(maps.Keys(t.replicas)) {
		if r := t.replicas[role]; r != nil {
			sets = append(sets, PodSet{
				Role: strings.ToLower(string(role)), Count: int(ptr.Deref(r.Replicas, 1)), Template: r.Template,
				TemplatePath: []string{"spec", field, string(role), "template"},
				SetCount: func(o *unstructured.Unstructured, count int64) error {
					// These minimums describe the old pods. Without them, all pods start together.
					unstructured.RemoveNestedField(o.Object, "spec", "runPolicy", "schedulingPolicy", "minAvailable")
					unstructured.RemoveNestedField(o.Object, "spec", "runPolicy", "schedulingPolicy", "minResources")
					return unstructured.SetNestedField(o.Object, count, "spec", field, string(role), "replicas")
				},
			})
		}
	}
	return sets
}

// CleanPodPolicyOf returns the cleanPodPolicy of a training job. It defaults to None.
func CleanPodPolicyOf(policy *kubeflow.RunPolicy) kubeflow.CleanPodPolicy {
	return cmp.Or(ptr.Deref(policy.CleanPodPolicy, ""), kubeflow.CleanPodPolicyNone)
}

func (t training) read() Job {
	j := Job{State: "New", Paused: ptr.Deref(t.policy.Suspend, false)}
	if p := t.policy.SchedulingPolicy; p != nil {
		j.Queue = p.Queue
	}
	j.Started, j.Finished = timeOf(t.status.StartTime), timeOf(t.status.CompletionTime)
	j.keepsPods = CleanPodPolicyOf(t.policy) == kubeflow.CleanPodPolicyNone
	obstacle := ""
	for _, c := range t.status.Conditions {
		if c.Status == corev1.ConditionTrue {
			j.State, j.Message = string(c.Type), c.Message
		}
		if c.Reason == v1alpha1.TFJobHindered {
			obstacle = c.Message
		}
	}
	j.Failed = j.State == string(kubeflow.JobFailed)
	j.Ended = j.Failed || j.State == string(kubeflow.JobSucceeded)
	if !j.Failed && j.State != string(kubeflow.JobSuspended) {
		j.Message = obstacle // The message of the condition only repeats the state.
	}
	return j
}

func (t training) run() Run {
	r := Run{Suspended: ptr.Deref(t.policy.Suspend, false), Since: timeOf(t.status.StartTime),
		Deadline: t.policy.ActiveDeadlineSeconds, InQueue: true}
	var wanted, started int32
	for _, spec := range t.replicas {
		if spec != nil {
			wanted += ptr.Deref(spec.Replicas, 1)
		}
	}
	for _, status := range t.status.ReplicaStatuses {
		if status != nil {
			started += status.Active + status.Succeeded + status.Failed
		}
	}
	r.Taken = !r.Since.IsZero()
	r.Begun, r.Starting = started > 0, r.Taken && started < wanted
	return r
}

func (j *Job) hasLeftovers(pods []PodStatus) bool {
	return j.Ended && j.keepsPods && slices.ContainsFunc(pods, func(p PodStatus) bool { return p.Phase == corev1.PodRunning })
}

// StopLeftoversPatch returns the merge patch that stops the running pods of a finished training job, such as its parameter
// servers. It returns nil if there are none.
func (j *Job) StopLeftoversPatch(pods []PodStatus) []byte {
	if !j.hasLeftovers(pods) {
		return nil
	}
	return fmt.Appendf(nil, `{"metadata":{"uid":%q},"spec":{"runPolicy":{"cleanPodPolicy":"Running"}}}`, j.Object.GetUID())
}
