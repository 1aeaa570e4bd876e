package jobview

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/cause"
)

// training holds the parts that all of Kubeflow's training jobs have.
type training struct {
	policy   *kubeflow.RunPolicy
	replicas map[kubeflow.ReplicaType]*kubeflow.ReplicaSpec
	status   *kubeflow.JobStatus
}

// kubeflowKind completes the kind of a training job. The roles are in the field replicasField of its spec.
func kubeflowKind(k *Kind, replicasField string, parts func(client.Object) training) *Kind {
	k.Version, k.Label = kubeflow.SchemeGroupVersion, kubeflow.JobNameLabel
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
		j := parts(o).read(o)
		j.Wanted = countPods(k.podSets(o))
		if k.External && j.Failed {
			j.Cause = cause.PodsFailed
		}
		return j
	}
	k.queueFields = func(o client.Object) (queue, priority [][]string) {
		priority = [][]string{{"spec", "runPolicy", "schedulingPolicy", "priorityClass"}}
		for _, set := range k.podSets(o) {
			if set.Template.Spec.PriorityClassName != "" { // It takes precedence.
				priority = append(priority, append(set.TemplatePath, "spec", "priorityClassName"))
			}
		}
		return [][]string{{"spec", "runPolicy", "schedulingPolicy", "queue"}}, priority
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
					return unstructured.SetNestedField(o.Object, count, "spec", field, string(role), "replicas")
				},
			})
		}
	}
	return sets
}

func (t training) read(o client.Object) Job {
	j := Job{State: "New", Queue: o.GetLabels()[v1alpha1.QueueLabel], Paused: ptr.Deref(t.policy.Suspend, false)}
	if p := t.policy.SchedulingPolicy; p != nil {
		j.Queue = cmp.Or(p.Queue, j.Queue)
	}
	j.Started, j.Finished = timeOf(t.status.StartTime), timeOf(t.status.CompletionTime)
	hindrance := ""
	for _, c := range t.status.Conditions {
		if c.Status == corev1.ConditionTrue {
			j.State, j.Message = string(c.Type), c.Message
		}
		if c.Reason == v1alpha1.TFJobHindered {
			hindrance = c.Message
		}
	}
	j.Failed = j.State == string(kubeflow.JobFailed)
	j.Ended = j.Failed || j.State == string(kubeflow.JobSucceeded)
	if !j.Failed && j.State != string(kubeflow.JobSuspended) {
		j.Message = hindrance // The message of the condition only repeats the state.
	}
	return j
}
