package request

import (
	"context"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/plan"
)

// silentOperator stores an update, and never decides on it. The user presses Ctrl-C after the first check.
type silentOperator struct {
	Objects
	stored    *unstructured.Unstructured
	interrupt func()
}

func (s *silentOperator) Update(_ context.Context, _ *jobview.Kind, o *unstructured.Unstructured, _ bool) error {
	o.SetGeneration(o.GetGeneration() + 1)
	s.stored = o
	return nil
}

func (s *silentOperator) Get(context.Context, *jobview.Kind, string, string) (*unstructured.Unstructured, error) {
	s.interrupt()
	return s.stored, nil
}

func TestAnInterruptedUpdateIsNotReportedAsAccepted(t *testing.T) {
	running := jobview.Spark.Object()
	running.SetGeneration(1)
	running.Object["spec"] = map[string]any{"image": "old"}
	running.Object["status"] = map[string]any{
		"applicationState": map[string]any{"state": "RUNNING"}, "submissionID": plan.NewSubmission(applicationOf(running)).ID,
	}
	edited := running.DeepCopy()
	edited.Object["spec"] = map[string]any{"image": "new"}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r := &Submission{Kind: jobview.Spark, Object: edited, Replace: true, Update: true}
	if warnings, err := r.updateApplication(ctx, &silentOperator{interrupt: cancel}, running); err == nil {
		t.Errorf("the update succeeded with the warnings %q", warnings)
	}
}
