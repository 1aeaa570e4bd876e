package tensorflow

import (
	"os"
	"testing"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/test/testcluster"
)

// training is a scenario with real TensorFlow on real nodes.
type training struct {
	*scenario
	*testcluster.Training
}

func TestTensorFlowTrains(t *testing.T) {
	if os.Getenv("MUSTER_TEST_TENSORFLOW") == "" {
		slowtest.SkipBecause(t, "fetches 1.5 GB of libraries and trains for minutes: set MUSTER_TEST_TENSORFLOW=1 to run it")
	}
	ctx := testcluster.Within(t, time.Hour) // The first run spends most of this time on builds and downloads.
	tr, c := testcluster.StartTraining(ctx, t, "tensorflow", testcluster.RealSpec{Nodes: 2, Operators: true})
	for _, part := range []struct {
		name string
		tell func(*training)
	}{
		{"mirrored workers resume from a checkpoint when one is killed", mirrored},
		{"workers with a parameter server", parameterServer},
	} {
		t.Run(part.name, func(t *testing.T) { part.tell(&training{&scenario{t, c, ctx}, tr}) })
	}
	c.RequireNoFault(t, 0)
}

// train submits a job with the given distribution strategy, and returns its output directory.
func (s *training) train(name, way string, replicas map[kubeflow.ReplicaType]int32) string {
	s.Helper()
	dir := s.Folder(s.T, name)
	s.submit(job(name, replicas, func(j *kubeflow.TFJob) {
		j.Spec.RunPolicy.CleanPodPolicy = ptr.To(kubeflow.CleanPodPolicyAll)
		j.Spec.RunPolicy.BackoffLimit = ptr.To[int32](10)
		for _, spec := range j.Spec.TFReplicaSpecs {
			spec.RestartPolicy = kubeflow.RestartPolicyExitCode
			spec.Template.Spec = s.Training.Pod(kubeflow.TFJobDefaultContainerName, dir, way)
		}
	}))
	return dir
}

// steps is the number of training steps.
const steps = 300

func mirrored(s *training) {
	dir := s.train("mirrored", "mirrored", map[kubeflow.ReplicaType]int32{"Chief": 1, "Worker": 2})
	testcluster.AwaitFile(s.ctx, s.T, dir, "checkpoints/checkpoint")
	err := s.Client().CoreV1().Pods(testcluster.Namespace).Delete(s.ctx, "mirrored-worker-1", metav1.DeleteOptions{GracePeriodSeconds: ptr.To[int64](0)})
	if err != nil {
		s.Fatal(err)
	}
	s.await("mirrored", kubeflow.JobSucceeded)
	starts := 0
	for _, l := range testcluster.RequireFallingLoss(s.T, dir, steps) {
		if l.Step == 0 {
			starts++
		}
	}
	if starts != 1 {
		s.Errorf("training started %d times and did not resume from the checkpoint", starts)
	}
	job, err := s.Dynamic.Resource(tfJobs).Namespace(testcluster.Namespace).Get(s.ctx, "mirrored", metav1.GetOptions{})
	if err != nil {
		s.Fatal(err)
	}
	// The other workers fail together with the killed worker.
	if job.GetAnnotations()[bookkeeping.Restarts] == "" {
		s.Error("no restart was recorded")
	}
	s.awaitNoPods("mirrored")
}

func parameterServer(s *training) {
	dir := s.train("served", "parameter-server", map[kubeflow.ReplicaType]int32{"Chief": 1, "PS": 1, "Worker": 2})
	s.await("served", kubeflow.JobSucceeded)
	testcluster.RequireFallingLoss(s.T, dir, steps)
	s.awaitNoPods("served")
}
