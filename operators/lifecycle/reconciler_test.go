package lifecycle

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
)

func TestACancelledRunEndsOnlyIfItBlocksItsSchedule(t *testing.T) {
	for policy, ends := range map[batchv1.ConcurrencyPolicy]bool{batchv1.AllowConcurrent: false, batchv1.ReplaceConcurrent: false, batchv1.ForbidConcurrent: true} {
		schedule := &batchv1.CronJob{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "nightly", UID: "1"}, Spec: batchv1.CronJobSpec{ConcurrencyPolicy: policy}}
		run := &batchv1.Job{Spec: batchv1.JobSpec{Suspend: new(true)}, ObjectMeta: metav1.ObjectMeta{
			Namespace: "a", Name: "nightly-1", UID: "2", Annotations: map[string]string{v1alpha1.CancelledByAnnotation: "ann"},
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(schedule, batchv1.SchemeGroupVersion.WithKind("CronJob"))},
		}}
		r, read := reconcilerFor(t, jobview.BatchJob, run, schedule)
		if _, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(run)}); err != nil {
			t.Fatal(err)
		}
		if j := jobview.BatchJob.Of(read()); j.Phase() != jobview.Cancelled || j.Ended != ends {
			t.Errorf("%s: the run is %s, ended: %t", policy, j.Phase(), j.Ended)
		}
	}
}
