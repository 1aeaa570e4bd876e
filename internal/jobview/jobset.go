package jobview

import (
	"cmp"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/cause"
)

const (
	jobSetName  = "jobset.sigs.k8s.io/jobset-name"
	jobSetJob   = "jobset.sigs.k8s.io/replicatedjob-name"
	jobSetIndex = "jobset.sigs.k8s.io/job-index"
)

// JobSet is the kind of JobSets, which the JobSet controller runs.
var JobSet = &Kind{
	Name: "jobset", API: "JobSet", Aliases: []string{"js"}, External: true,
	Version: schema.GroupVersion{Group: "jobset.x-k8s.io", Version: "v1alpha2"},
	Label:   jobSetName,
	Role: func(p *corev1.Pod) string {
		return p.Labels[jobSetJob] + "-" + p.Labels[jobSetIndex] + "-" + cmp.Or(p.Labels[batchv1.JobCompletionIndexAnnotation], nameSuffix(p))
	},
	Container:    defaultContainer,
	suspend:      []string{"spec", "suspend"},
	runsWithPods: true,
	podSets:      func(o client.Object) []PodSet { return decode[jobSet](o).podSets() },
	read:         func(o client.Object) Job { return decode[jobSet](o).read() },
}

// jobSet has the fields of a JobSet that matter here.
type jobSet struct {
	Spec struct {
		Suspend        bool `json:"suspend"`
		ReplicatedJobs []struct {
			Name     string                  `json:"name"`
			Replicas *int32                  `json:"replicas"`
			Template batchv1.JobTemplateSpec `json:"template"`
		} `json:"replicatedJobs"`
	} `json:"spec"`
	Status struct {
		Conditions           []metav1.Condition `json:"conditions"`
		ReplicatedJobsStatus []struct {
			Ready int32 `json:"ready"`
		} `json:"replicatedJobsStatus"`
	} `json:"status"`
}

func (s *jobSet) podSets() []PodSet {
	var sets []PodSet
	for i := range s.Spec.ReplicatedJobs {
		r := &s.Spec.ReplicatedJobs[i]
		sets = append(sets, PodSet{Role: r.Name, Count: int(ptr.Deref(r.Replicas, 1)) * podsAtOnce(&r.Template.Spec), Template: r.Template.Spec.Template})
	}
	return sets
}

func (s *jobSet) read() Job {
	sets := s.podSets()
	j := Job{State: "Pending", Paused: s.Spec.Suspend, Wanted: countPods(sets)}
	for i := range sets {
		j.Queue = cmp.Or(j.Queue, QueueOf(&sets[i].Template))
	}
	for _, jobs := range s.Status.ReplicatedJobsStatus {
		if jobs.Ready > 0 {
			j.State = "Running"
		}
	}
	for _, c := range s.Status.Conditions {
		switch {
		case c.Status != metav1.ConditionTrue || j.Ended:
		case c.Type == "Completed":
			j.State, j.Ended, j.Finished = c.Type, true, c.LastTransitionTime.Time
		case c.Type == "Failed":
			j.State, j.Ended, j.Failed, j.Finished = c.Type, true, true, c.LastTransitionTime.Time
			j.Cause, j.Message = cause.PodsFailed, c.Message
		case c.Type == suspended:
			j.State = c.Type
		}
	}
	return j
}
