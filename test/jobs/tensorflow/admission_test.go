package tensorflow

import (
	"strings"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"muster.sh/muster/test/testcluster"
)

// invalidJobs turn a valid job with two workers into a job that is rejected.
var invalidJobs = map[string]struct {
	change func(*kubeflow.TFJob)
	why    string
}{
	"name starts with a digit": {func(j *kubeflow.TFJob) { j.Name = "1st" }, "metadata.name: must be a valid Service name"},
	"no replicas":              {func(j *kubeflow.TFJob) { j.Spec.TFReplicaSpecs = nil }, "spec.tfReplicaSpecs: "},
	"empty replica specs": {func(j *kubeflow.TFJob) { j.Spec.TFReplicaSpecs = map[kubeflow.ReplicaType]*kubeflow.ReplicaSpec{} },
		"spec.tfReplicaSpecs: is empty; name at least one replica type, such as Worker"},
	"unknown replica type":   {withReplicas("Helper", 1), "spec.tfReplicaSpecs[Helper]: is not supported; use Chief, Master, PS, Worker or Evaluator"},
	"duplicate replica type": {withReplicas("worker", 1), "]: appears twice with different capitalization; keep one of them"},
	"two chiefs":             {withReplicas("Chief", 2), "spec.tfReplicaSpecs[Chief].replicas: a job has one chief; set 1, and make the others workers"},
	"chief and master": {func(j *kubeflow.TFJob) { withReplicas("Chief", 1)(j); withReplicas("Master", 1)(j) },
		"spec.tfReplicaSpecs: a job has either a Chief or a Master; leave one of them out"},
	"negative replicas": {withReplicas("PS", -1), "spec.tfReplicaSpecs[PS].replicas: must not be negative"},
	"too many replicas": {withReplicas("PS", 10_000), "spec.tfReplicaSpecs: a job has at most 10000 replicas in all; ask for fewer"},
	"unknown restart policy": {worker(func(s *kubeflow.ReplicaSpec) { s.RestartPolicy = "Sometimes" }),
		"spec.tfReplicaSpecs[Worker].restartPolicy: is not supported; use Always, OnFailure, Never or ExitCode"},
	"no tensorflow container": {worker(func(s *kubeflow.ReplicaSpec) { s.Template.Spec.Containers[0].Name = "tf" }),
		`spec.tfReplicaSpecs[Worker].template.spec.containers: name the container that trains "tensorflow"`},
	"no image": {worker(func(s *kubeflow.ReplicaSpec) { s.Template.Spec.Containers[0].Image = "" }),
		"spec.tfReplicaSpecs[Worker].template.spec.containers: a container has no image; set its image"},
	"unknown success policy": {func(j *kubeflow.TFJob) { j.Spec.SuccessPolicy = ptr.To[kubeflow.SuccessPolicy]("Any") }, "spec.successPolicy: is not supported; use AllWorkers"},
	"unknown clean pod policy": {func(j *kubeflow.TFJob) { j.Spec.RunPolicy.CleanPodPolicy = ptr.To[kubeflow.CleanPodPolicy]("Some") },
		"spec.runPolicy.cleanPodPolicy: is not supported; use All, Running or None"},
	"negative TTL":           {func(j *kubeflow.TFJob) { j.Spec.RunPolicy.TTLSecondsAfterFinished = ptr.To[int32](-1) }, "spec.runPolicy.ttlSecondsAfterFinished: must be"},
	"zero deadline":          {func(j *kubeflow.TFJob) { j.Spec.RunPolicy.ActiveDeadlineSeconds = ptr.To[int64](0) }, "spec.runPolicy.activeDeadlineSeconds: must be"},
	"negative backoff limit": {func(j *kubeflow.TFJob) { j.Spec.RunPolicy.BackoffLimit = ptr.To[int32](-1) }, "spec.runPolicy.backoffLimit: must be at least 0"},
	"minAvailable too large": {minAvailable(3), "spec.runPolicy.schedulingPolicy.minAvailable: must be from 1 to the number of all replicas, 2"},
	"zero minAvailable":      {minAvailable(0), "spec.runPolicy.schedulingPolicy.minAvailable: must be from 1 to"},
}

func worker(change func(*kubeflow.ReplicaSpec)) func(*kubeflow.TFJob) {
	return func(j *kubeflow.TFJob) { change(j.Spec.TFReplicaSpecs["Worker"]) }
}

func withReplicas(kind kubeflow.ReplicaType, n int32) func(*kubeflow.TFJob) {
	return func(j *kubeflow.TFJob) {
		another := j.Spec.TFReplicaSpecs["Worker"].DeepCopy()
		another.Replicas = &n
		j.Spec.TFReplicaSpecs[kind] = another
	}
}

func minAvailable(n int32) func(*kubeflow.TFJob) {
	return func(j *kubeflow.TFJob) {
		j.Spec.RunPolicy.SchedulingPolicy = &kubeflow.SchedulingPolicy{MinAvailable: &n}
	}
}

// refusedAtOnce checks that the API server rejects invalid jobs, and accepts upstream's samples and jobs of other
// controllers.
func refusedAtOnce(s *scenario) {
	for name, invalid := range invalidJobs {
		err := s.try(job("wrong", map[kubeflow.ReplicaType]int32{"Worker": 2}, invalid.change))
		if !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), invalid.why) {
			s.Errorf("%s: %v; want %q", name, err, invalid.why)
		}
	}
	elsewhere := job("elsewhere", map[kubeflow.ReplicaType]int32{"Helper": 1})
	elsewhere.Spec.RunPolicy.ManagedBy = new("kueue.x-k8s.io/multikueue")
	if err := s.try(elsewhere); err != nil {
		s.Errorf("a job of another controller: %v", err)
	}
	jobs := testcluster.Samples(s.T, "github.com/kubeflow/training-operator", "examples/tensorflow", kubeflow.TFJobKind)
	if len(jobs) < 4 {
		s.Errorf("found only %d samples", len(jobs))
	}
	for _, sample := range jobs {
		sample.SetNamespace(testcluster.Namespace)
		if err := s.dryRun(sample); err != nil {
			s.Errorf("upstream sample %s: %v", sample.GetName(), err)
		}
	}
}

// try submits a job as a dry run.
func (s *scenario) try(j *kubeflow.TFJob) error {
	s.Helper()
	return s.dryRun(s.unstructured(j))
}

func (s *scenario) dryRun(u *unstructured.Unstructured) error {
	_, err := s.Dynamic.Resource(tfJobs).Namespace(u.GetNamespace()).Create(s.ctx, u, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	return err
}
