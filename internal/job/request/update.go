package request

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
)

// verdictTimeout limits how long an update waits for the operator to accept or reject it.
const verdictTimeout = 25 * time.Second

// updateApplication edits an unfinished SparkApplication. It undoes an edit that the operator rejects, because the next
// restart would use it.
func (r *Submission) updateApplication(ctx context.Context, objects Objects, stored *unstructured.Unstructured) ([]string, error) {
	previous, requested := stored.DeepCopy(), r.Object.DeepCopy()
	if err := r.update(ctx, objects, stored); err != nil || r.DryRun {
		return nil, err
	}
	if stored.GetGeneration() == previous.GetGeneration() && !plan.Edited(applicationOf(stored)) {
		return []string{"the spec is unchanged, so only labels and annotations are updated. " +
			"To apply new defaults, suspend and resume the application"}, nil
	}
	var rejection string
	var warnings []string
	check := func(ctx context.Context) (decided bool, err error) {
		current, err := objects.Get(ctx, r.Kind, stored.GetNamespace(), stored.GetName())
		if err != nil {
			return false, err
		}
		app := applicationOf(current)
		if app.UID != stored.GetUID() || app.Generation != stored.GetGeneration() || !plan.Edited(app) {
			return true, nil
		}
		record := report.Read(app)
		if record.DelayedEdit.Generation == app.Generation {
			warnings = []string{record.DelayedEdit.Problem}
			return true, nil
		}
		edit := record.RejectedEdit
		if edit.Generation != app.Generation {
			return false, nil
		}
		current.Object["spec"] = previous.Object["spec"]
		current.SetLabels(undo(current.GetLabels(), requested.GetLabels(), previous.GetLabels()))
		current.SetAnnotations(undo(current.GetAnnotations(), requested.GetAnnotations(), previous.GetAnnotations()))
		if err := objects.Update(ctx, r.Kind, current, false); apierrors.IsConflict(err) {
			return false, nil
		} else if err != nil {
			return false, err
		}
		rejection = edit.Problem
		return true, nil
	}
	switch err := wait.PollUntilContextTimeout(ctx, deletionPoll, verdictTimeout, true, check); {
	case err != nil && errors.Is(ctx.Err(), context.Canceled):
		return nil, errors.New("interrupted: the update is stored, but can still be rejected, so check the status")
	case wait.Interrupted(err):
		return []string{"the update is still being checked, for example by pulling its image. The previous run continues until then"}, nil
	case err != nil:
		return []string{fmt.Sprintf("cannot confirm that the update was accepted, so check the status: %v", err)}, nil
	case rejection != "":
		return nil, nameTaken("nothing was updated: "+strings.TrimRight(rejection, "."), "The previous run continues.")
	}
	return warnings, nil
}

func applicationOf(o *unstructured.Unstructured) *sparkv1beta2.SparkApplication {
	return jobview.Spark.Stored(o).Object.(*sparkv1beta2.SparkApplication)
}

// undo restores the previous values of the requested keys. The operator may have changed other keys in the meantime.
func undo(current, requested, previous map[string]string) map[string]string {
	for key := range requested {
		if value, found := previous[key]; found && current != nil {
			current[key] = value
		} else {
			delete(current, key)
		}
	}
	return current
}
