package plan_test

import (
	"os"
	"testing"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/operators/tensorflow/plan"
)

func TestTheTutorialsJobGetsTwoWorkers(t *testing.T) {
	text, err := os.ReadFile("../../../docs/examples/train.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var job kubeflow.TFJob
	if err := yaml.UnmarshalStrict(text, &job); err != nil {
		t.Fatal(err)
	}
	if errs := plan.Validate(&job); len(errs) > 0 || job.GroupVersionKind() != kubeflow.GroupVersion.WithKind(kubeflow.TFJobKind) {
		t.Fatalf("the job has the kind %s and the errors %v", job.GroupVersionKind(), errs)
	}
	if pods := plan.Make(plan.Observed{Job: &job, Now: start}, plan.Options{}).CreatePods; len(pods) != 2 {
		t.Errorf("got %d pods, want 2", len(pods))
	}
}
