package jobview

import (
	"cmp"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/pod/gpuclaim"
)

var trainJobKind = schema.GroupVersionKind{Group: "trainer.kubeflow.org", Version: "v1alpha1", Kind: "TrainJob"}

const (
	// trainers is the replicated job that trains, in all of Trainer's own runtimes.
	trainers = "node"
	// patchManager identifies Muster's entry in spec.runtimePatches.
	patchManager = "muster.sh/submit"
)

// TrainJob is the kind of TrainJobs. Kubeflow Trainer runs each as a JobSet of the same name. The pod templates are in a
// separate runtime, so the job's size comes from its pods.
var TrainJob = &Kind{
	Name: "trainjob", API: trainJobKind.Kind, External: true,
	Title:     "TrainJob",
	Version:   trainJobKind.GroupVersion(),
	GangOwner: Owner{Name: "%s"},
	Label:     jobSetName,
	Role:      jobSetRole,
	Container: defaultContainer,
	Fields:    trainJob{},
	suspend:   []string{"spec", "suspend"},
	complete:  completeTrainJob,

	runsWithPods: true, flavorsInPods: true,
	run:  func(o client.Object) Run { return decode[trainJob](o).jobSet().run(o.GetCreationTimestamp().Time) },
	read: func(o client.Object) Job { return decode[trainJob](o).read(o) },
}

// TrainJobOf returns the TrainJob that controls a JobSet, or nil.
func TrainJobOf(set metav1.Object) *metav1.OwnerReference {
	if owner := metav1.GetControllerOfNoCopy(set); owner != nil && groupKindOf(owner) == trainJobKind.GroupKind() {
		return owner
	}
	return nil
}

// trainJob holds the fields of a TrainJob that this package reads.
type trainJob struct {
	Spec struct {
		Suspend bool `json:"suspend"`
		Trainer struct {
			NumNodes         int32                       `json:"numNodes"`
			ResourcesPerNode corev1.ResourceRequirements `json:"resourcesPerNode"`
		} `json:"trainer"`
		RuntimePatches []struct {
			TrainingRuntimeSpec struct {
				Template struct {
					Metadata metav1.ObjectMeta `json:"metadata"`
					Spec     jobSetSpec        `json:"spec"`
				} `json:"template"`
			} `json:"trainingRuntimeSpec"`
		} `json:"runtimePatches"`
	} `json:"spec"`
	Status struct {
		Conditions []metav1.Condition    `json:"conditions"`
		JobsStatus []replicatedJobStatus `json:"jobsStatus"`
	} `json:"status"`
}

// jobSet returns the fields that Trainer copies to and from the JobSet.
func (t *trainJob) jobSet() *jobSet {
	s := &jobSet{}
	s.Spec.Suspend, s.Status.Conditions, s.Status.ReplicatedJobsStatus = t.Spec.Suspend, t.Status.Conditions, t.Status.JobsStatus
	return s
}

var trainJobFailures = map[string]cause.Code{
	"DeadlineExceeded": cause.DeadlineExceeded, "TrainingRuntimeNotSupported": cause.InvalidSetting,
}

func (t *trainJob) read(o client.Object) Job {
	j := Job{State: "Pending", Paused: t.Spec.Suspend, Wanted: int(t.Spec.Trainer.NumNodes), hasRuntime: true}
	for i := range t.Spec.RuntimePatches { // Later patches take precedence.
		patch := &t.Spec.RuntimePatches[i].TrainingRuntimeSpec.Template
		j.Queue = cmp.Or(queueOfSets(patch.Spec.podSets()), patch.Metadata.Annotations[volcanoQueue], j.Queue)
	}
	if queue := QueueOf(o); queue != "" && j.Queue == "" {
		j.note = "Trainer does not pass on the queue label: submit the TrainJob with muster submit, or label its pods in runtimePatches"
	}
	for _, jobs := range t.Status.JobsStatus {
		j.creators = append(j.creators, nameKey("Job", o.GetNamespace(), o.GetName()+"-"+jobs.Name+"-0"))
	}
	t.jobSet().readState(&j, o)
	for _, c := range t.Status.Conditions {
		if j.Failed && c.Type == "Failed" {
			j.Cause = cmp.Or(trainJobFailures[c.Reason], j.Cause)
		}
	}
	return j
}

// runtimeNote returns a message if another scheduler has placed the pods of a job whose templates are in a runtime.
func (j *Job) runtimeNote(pods []PodStatus) string {
	if j.hasRuntime && slices.ContainsFunc(pods, func(p PodStatus) bool { return p.bypassesMuster }) {
		return "Its pods use no gang and no quota: ask an administrator to set schedulerName in the job's runtime"
	}
	return ""
}

// completeTrainJob passes the queue and the flavors of a TrainJob on to its trainers, and the queue also to a Volcano PodGroup.
// A patch cannot set the scheduler name.
func completeTrainJob(o *unstructured.Unstructured, _ string) error {
	resources := decode[trainJob](o).Spec.Trainer.ResourcesPerNode
	if gpuclaim.IsUnconverted(&corev1.PodSpec{Containers: []corev1.Container{{Resources: resources}}}) {
		return errors.New("a TrainJob cannot request " + gpuclaim.MemoryPerGPU + ": use whole GPUs, or a runtime with a resource claim")
	}
	job, queue := map[string]any{}, QueueOf(o)
	err := passOnFlavors(job, o)
	template := map[string]any{"spec": map[string]any{
		"replicatedJobs": []any{map[string]any{"name": trainers, "template": map[string]any{"spec": job}}},
	}}
	if queue != "" {
		template["metadata"] = map[string]any{"annotations": map[string]any{volcanoQueue: queue}}
		err = cmp.Or(err, unstructured.SetNestedField(job, queue, "template", "metadata", "labels", v1alpha1.QueueLabel))
	}
	if len(job) == 0 || err != nil {
		return err
	}
	patches, _, err := unstructured.NestedSlice(o.Object, "spec", "runtimePatches")
	if err != nil {
		return err
	}
	patches = slices.DeleteFunc(patches, func(patch any) bool { // A copy of a job has the patch of the original.
		fields, _ := patch.(map[string]any)
		return fields["manager"] == patchManager
	})
	own := map[string]any{"manager": patchManager, "trainingRuntimeSpec": map[string]any{"template": template}}
	return unstructured.SetNestedSlice(o.Object, append([]any{own}, patches...), "spec", "runtimePatches")
}
