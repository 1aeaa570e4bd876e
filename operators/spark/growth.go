package spark

import (
	"cmp"
	"context"
	"slices"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/spark/admission"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/sparkconf"
)

// growthObstacle returns the scheduler's reason why the pods that an edit adds or enlarges could not start now, or "".
func (r *Reconciler) growthObstacle(ctx context.Context, app *v1beta2.SparkApplication, gang admission.Gang) (string, error) {
	var pods corev1.PodList // Cached pods have no requests.
	if err := r.Live.List(ctx, &pods, client.InNamespace(app.Namespace),
		client.MatchingLabels{plan.LabelSubmissionID: app.Status.SubmissionID}); err != nil {
		return "", err
	}
	running := slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return p.Status.Phase != corev1.PodRunning })
	added := addedMembers(gang.Members(), running)
	if len(running) < 2 || len(added) == 0 { // A run without executors makes no progress.
		return "", nil
	}
	ctx, cancel := context.WithTimeout(ctx, whatIfTimeout)
	defer cancel()
	result, err := r.scheduler.WhatIf(ctx, app.Namespace, explainv1.WhatIf{Queue: jobview.PodQueue(gang.Driver), Members: added})
	if schedulerclient.IsTemporary(err) {
		return noResponse, nil
	}
	if err != nil || result.Starts || result.Evicted != "" || result.RequestsNodes || result.Verdict == nil {
		return "", nil //nolint:nilerr // The scheduler's API is optional.
	}
	return cmp.Or(result.Verdict.Summary, result.Verdict.Message), nil
}

// addedMembers returns the members that cannot take the place of a running pod. It returns none if all members together
// need no more than the running pods.
func addedMembers(members []explainv1.Members, running []corev1.Pod) (added []explainv1.Members) {
	var wanted, held []jobview.PodSet
	for i := range running {
		held = append(held, jobview.PodSet{Count: 1, Template: corev1.PodTemplateSpec{ObjectMeta: running[i].ObjectMeta, Spec: running[i].Spec}})
	}
	for i := range members {
		m := members[i]
		wanted = append(wanted, jobview.PodSet{Count: m.Count, Template: m.Template})
		for j := range held {
			if held[j].Template.Labels[sparkconf.LabelRole] == m.Role &&
				!jobview.NeedMore([]jobview.PodSet{{Count: 1, Template: m.Template}}, held[j:j+1]) {
				m.Count--
			}
		}
		if m.Count > 0 {
			added = append(added, m)
		}
	}
	if !jobview.NeedMore(wanted, held) {
		return nil
	}
	return added
}
