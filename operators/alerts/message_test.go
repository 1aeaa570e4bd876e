package alerts

import (
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/api/v1alpha1"
)

func TestOnlyTheFailedJobOfAnAlertProvidesItsCause(t *testing.T) {
	failed := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "etl", UID: "1"}}
	failed.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobFailed, Status: corev1.ConditionTrue, Reason: batchv1.JobReasonDeadlineExceeded}}
	r := &reconciler{client: fake.NewClientBuilder().WithObjects(failed).Build(), now: time.Now}
	for alert, want := range map[v1alpha1.Alert]string{
		{Workload: "job/etl", UID: "1"}:     "DeadlineExceeded",
		{Workload: "job/etl", UID: "2"}:     "",
		{Workload: "job/deleted", UID: "3"}: "",
	} {
		if got := r.causeOf(t.Context(), "a", &alert); got != want {
			t.Errorf("%+v has the cause %q, want %q", alert, got, want)
		}
	}
}
