package jobview

import (
	"cmp"
	"strconv"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
)

const (
	jobSetName  = "jobset.sigs.k8s.io/jobset-name"
	jobSetJob   = "jobset.sigs.k8s.io/replicatedjob-name"
	jobSetIndex = "jobset.sigs.k8s.io/job-index"
	// jobSetExclusive makes the pods of each Job wait until its first pod has a node.
	jobSetExclusive = "alpha.jobset.sigs.k8s.io/exclusive-topology"
)

// JobSet is the kind of JobSets, which the JobSet controller runs.
var JobSet = &Kind{
	Name: "jobset", API: "JobSet", Aliases: []string{"js"}, External: true,
	Title:        "JobSet",
	Version:      schema.GroupVersion{Group: "jobset.x-k8s.io", Version: "v1alpha2"},
	Label:        jobSetName,
	Role:         jobSetRole,
	chosen:       func(o client.Object) bool { return TrainJobOf(o) == nil },
	Container:    defaultContainer,
	Fields:       jobSet{},
	suspend:      []string{"spec", "suspend"},
	complete:     completeJobSet,
	runsWithPods: true, flavorsInPods: true,
	podSets: func(o client.Object) []PodSet { return decode[jobSet](o).Spec.podSets() },
	run:     func(o client.Object) Run { return decode[jobSet](o).run(o.GetCreationTimestamp().Time) },
	read:    func(o client.Object) Job { return decode[jobSet](o).read(o) },
}

func jobSetRole(p *corev1.Pod) string {
	return p.Labels[jobSetJob] + "-" + p.Labels[jobSetIndex] + "-" + cmp.Or(p.Labels[batchv1.JobCompletionIndexAnnotation], nameSuffix(p))
}

// jobSet holds the fields of a JobSet that this package reads.
type jobSet struct {
	Spec   jobSetSpec `json:"spec"`
	Status struct {
		Restarts             int                   `json:"restarts"`
		Conditions           []metav1.Condition    `json:"conditions"`
		ReplicatedJobsStatus []replicatedJobStatus `json:"replicatedJobsStatus"`
	} `json:"status"`
}

type jobSetSpec struct {
	Suspend       bool `json:"suspend"`
	StartupPolicy struct {
		Order string `json:"startupPolicyOrder"`
	} `json:"startupPolicy"`
	ReplicatedJobs []struct {
		Name      string                  `json:"name"`
		DependsOn []struct{}              `json:"dependsOn"`
		Replicas  *int32                  `json:"replicas"`
		Template  batchv1.JobTemplateSpec `json:"template"`
	} `json:"replicatedJobs"`
}

type replicatedJobStatus struct {
	Name      string `json:"name"`
	Active    int32  `json:"active"`
	Ready     int32  `json:"ready"`
	Succeeded int32  `json:"succeeded"`
	Failed    int32  `json:"failed"`
}

func (s *jobSetSpec) podSets() []PodSet {
	var sets []PodSet
	for i := range s.ReplicatedJobs {
		r := &s.ReplicatedJobs[i]
		sets = append(sets, PodSet{Role: r.Name, Count: int(ptr.Deref(r.Replicas, 1)) * podsAtOnce(&r.Template.Spec),
			Template: r.Template.Spec.Template})
	}
	return sets
}

// maxCreators limits how many Jobs of each replicated job are checked for warnings. The Jobs share a template, so they
// fail in the same way.
const maxCreators = 64

func (s *jobSet) read(o client.Object) Job {
	sets := s.Spec.podSets()
	j := Job{State: "Pending", Paused: s.Spec.Suspend, Wanted: countPods(sets),
		Queue: queueOfSets(sets), restarts: Restarts{Count: s.Status.Restarts}}
	j.noteIgnoredQueue(o)
	if len(sets) > 0 {
		j.gangSize = gangSizeOf(&sets[0].Template)
	}
	for i := range s.Spec.ReplicatedJobs {
		r := &s.Spec.ReplicatedJobs[i]
		for n := range min(int(ptr.Deref(r.Replicas, 1)), maxCreators) {
			j.creators = append(j.creators, nameKey("Job", o.GetNamespace(), o.GetName()+"-"+r.Name+"-"+strconv.Itoa(n)))
		}
	}
	if !s.Spec.Suspend && s.Status.Restarts == 0 {
		j.idleRole, j.idleSince = s.idleRole(sets), s.run(o.GetCreationTimestamp().Time).Since
	}
	s.readState(&j, o)
	return j
}

// readState sets the state of a JobSet, or of a TrainJob, which calls the condition Completed Complete.
func (s *jobSet) readState(j *Job, o client.Object) {
	for _, jobs := range s.Status.ReplicatedJobsStatus {
		if jobs.Ready > 0 {
			j.State = "Running"
		}
	}
	for _, c := range s.Status.Conditions {
		switch {
		case c.Status != metav1.ConditionTrue || j.Ended:
		case c.Type == "Completed" || c.Type == "Complete":
			j.State, j.Ended, j.Finished = c.Type, true, c.LastTransitionTime.Time
		case c.Type == "Failed":
			j.State, j.Ended, j.Failed, j.Finished = c.Type, true, true, c.LastTransitionTime.Time
			j.Cause, j.Message = cause.PodsFailed, c.Message
		case c.Type == suspended:
			j.State = c.Type
		}
	}
	if !j.Ended {
		j.readEviction(o)
	}
}

// idleRole returns the name of the first replicated job that has no pods although it does not wait for another
// replicated job, or "".
func (s *jobSet) idleRole(sets []PodSet) string {
	present, started := map[string]int32{}, map[string]int32{}
	for _, jobs := range s.Status.ReplicatedJobsStatus {
		started[jobs.Name] = jobs.Ready + jobs.Succeeded + jobs.Failed
		present[jobs.Name] = jobs.Active + started[jobs.Name]
	}
	for i, set := range sets {
		r := &s.Spec.ReplicatedJobs[i]
		if present[r.Name] == 0 && set.Count > 0 && len(r.DependsOn) == 0 {
			return r.Name
		}
		if s.Spec.StartupPolicy.Order == "InOrder" && started[r.Name] < ptr.Deref(r.Replicas, 1) {
			break
		}
	}
	return ""
}

func (s *jobSet) run(created time.Time) Run {
	// The JobSet's status has only numbers of Jobs, so the status does not show whether all pods have started.
	r := Run{Suspended: s.Spec.Suspend, Since: created, Starting: true, InQueue: true}
	if c := meta.FindStatusCondition(s.Status.Conditions, suspended); c != nil {
		r.Since, r.Starting = c.LastTransitionTime.Time, c.Status != metav1.ConditionTrue
	}
	for _, jobs := range s.Status.ReplicatedJobsStatus {
		r.Begun = r.Begun || jobs.Ready+jobs.Succeeded > 0
	}
	r.Taken = r.Begun
	return r
}

// completeJobSet sets the scheduler name of a JobSet's pods. It also puts all the pods into one gang, unless the
// manifest already defines a gang or some pods are created only after other pods have started.
func completeJobSet(o *unstructured.Unstructured, schedulerName string) error {
	s := decode[jobSet](o)
	together := s.Spec.StartupPolicy.Order != "InOrder" && o.GetAnnotations()[jobSetExclusive] == ""
	for i := range s.Spec.ReplicatedJobs {
		r := &s.Spec.ReplicatedJobs[i]
		together = together && len(r.DependsOn) == 0 && r.Template.Annotations[jobSetExclusive] == "" &&
			r.Template.Spec.Template.Annotations[v1alpha1.GangMembersAnnotation] == "" &&
			cmp.Or(r.Template.Spec.Template.Spec.SchedulerName, schedulerName) == schedulerName
	}
	members, queue := countPods(s.Spec.podSets()), QueueOf(o)
	jobs, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "replicatedJobs")
	list, _ := jobs.([]any)
	for i := range min(len(list), len(s.Spec.ReplicatedJobs)) {
		job, isObject := list[i].(map[string]any)
		if !isObject {
			continue
		}
		var err error
		if s.Spec.ReplicatedJobs[i].Template.Spec.Template.Spec.SchedulerName == "" {
			err = unstructured.SetNestedField(job, schedulerName, "template", "spec", "template", "spec", "schedulerName")
		}
		if err == nil && together && members > 0 {
			err = unstructured.SetNestedField(job, strconv.Itoa(members),
				"template", "spec", "template", "metadata", "annotations", v1alpha1.GangMembersAnnotation)
		}
		value, _, _ := unstructured.NestedFieldNoCopy(job, "template", "spec")
		spec, _ := value.(map[string]any)
		if err = cmp.Or(err, passOnQueue(spec, queue), passOnFlavors(spec, o)); err != nil {
			return err
		}
	}
	return nil
}
