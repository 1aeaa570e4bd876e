package request

import (
	"context"
	"errors"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"muster.sh/muster/internal/job/jobview"
)

// changingJob holds a job that its controller updates between the first read and the first attempt to delete it.
type changingJob struct {
	Objects
	stored, next *unstructured.Unstructured
	deleted      bool
}

func (c *changingJob) Get(context.Context, *jobview.Kind, string, string) (*unstructured.Unstructured, error) {
	return c.stored, nil
}

func (c *changingJob) Delete(_ context.Context, _ *jobview.Kind, _ *unstructured.Unstructured, options *metav1.DeleteOptions) error {
	if c.stored = c.next; *options.Preconditions.ResourceVersion != c.stored.GetResourceVersion() {
		return apierrors.NewConflict(schema.GroupResource{}, "job", errors.New("changed"))
	}
	c.deleted = true
	return nil
}

func TestAScheduleReplacesAJobThatChangesOnlyIfItIsStillFinished(t *testing.T) {
	job := func(version, state string) *unstructured.Unstructured {
		o := jobview.Spark.Object()
		o.SetResourceVersion(version)
		o.Object["status"] = map[string]any{"applicationState": map[string]any{"state": state}}
		return o
	}
	for state, want := range map[string]bool{"COMPLETED": true, "RUNNING": false} {
		objects := &changingJob{stored: job("1", "COMPLETED"), next: job("2", state)}
		r := &Submission{Kind: jobview.Spark.Schedule(), Object: jobview.Spark.Schedule().Object(), Replace: true}
		if err := r.removeNamesake(t.Context(), objects, ""); objects.deleted != want || (err == nil) != want {
			t.Errorf("%s: deleted %t, error %v", state, objects.deleted, err)
		}
	}
}
