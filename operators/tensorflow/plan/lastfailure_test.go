package plan

import (
	"testing"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"

	"muster.sh/muster/internal/job/bookkeeping"
)

func TestAStoredEvictionIsNotASetting(t *testing.T) {
	job := &kubeflow.TFJob{}
	job.Annotations = map[string]string{bookkeeping.LastFailure: "{}"}
	if warnings, copied := unknownAnnotations(job), gangAnnotations(job); len(warnings)+len(copied) > 0 {
		t.Errorf("got the warnings %v and the pod annotations %v", warnings, copied)
	}
}
