package request

import (
	"context"
	"fmt"
	"strings"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
)

// verdictTimeout limits how long an update waits for the operator to accept or reject it.
const verdictTimeout = 15 * time.Second

// updateApplication edits an unfinished SparkApplication. It undoes an edit that the operator rejects, because the next
// restart would use it.
func (r *Submission) updateApplication(ctx context.Context, objects Objects, stored *unstructured.Unstructured) ([]string, error) {
	previous := stored.Object["spec"]
	if err := r.update(ctx, objects, stored); err != nil || r.DryRun {
		return nil, err
	}
	rejection := ""
	check := func(ctx context.Context) (decided bool, err error) {
		current, err := objects.Get(ctx, r.Kind, stored.GetNamespace(), stored.GetName())
		if err != nil {
			return false, err
		}
		app, ok := r.Kind.Stored(current).Object.(*sparkv1beta2.SparkApplication)
		if !ok || app.UID != stored.GetUID() || app.Generation != stored.GetGeneration() || !plan.Edited(app) {
			return true, nil
		}
		edit := report.Read(app).RejectedEdit
		if edit.Generation != app.Generation {
			return false, nil
		}
		current.Object["spec"] = previous
		if err := objects.Update(ctx, r.Kind, current, false); apierrors.IsConflict(err) {
			return false, nil
		} else if err != nil {
			return false, err
		}
		rejection = edit.Problem
		return true, nil
	}
	if err := wait.PollUntilContextTimeout(ctx, deletionPoll, verdictTimeout, true, check); err != nil {
		return []string{fmt.Sprintf("the operator has not accepted the update yet, so check the status: %v", err)}, nil
	}
	if rejection != "" {
		return nil, &TakenError{"nothing was updated: " + strings.TrimRight(rejection, "."), "The previous run continues."}
	}
	return nil, nil
}
