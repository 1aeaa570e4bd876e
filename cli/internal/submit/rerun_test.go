package submit

import (
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
)

var runTime = time.Unix(1_900_000_000, 0)

func scheduleWithRun() (*batchv1.CronJob, *batchv1.Job) {
	schedule := &batchv1.CronJob{
		ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "etl", UID: "etl"},
		Spec:       batchv1.CronJobSpec{Schedule: "@daily", ConcurrencyPolicy: batchv1.ForbidConcurrent},
	}
	return schedule, &batchv1.Job{ObjectMeta: metav1.ObjectMeta{
		Namespace: "team", Name: "etl-run-a", CreationTimestamp: metav1.NewTime(runTime),
		OwnerReferences: []metav1.OwnerReference{{Kind: "CronJob", Name: "etl", UID: "etl"}},
	}}
}

func clusterWith(objects ...client.Object) *apiclient.Cluster {
	return &apiclient.Cluster{WithWatch: fake.NewClientBuilder().WithObjects(objects...).Build(), Namespace: "team"}
}

func TestRetryRefusesAScheduleWhoseLatestRunWasDeleted(t *testing.T) {
	for _, at := range []time.Time{runTime, runTime.Add(time.Minute)} {
		manual, run := scheduleWithRun()
		scheduled := manual.DeepCopy()
		manual.Annotations = map[string]string{bookkeeping.Reruns: after.WithRerun(manual, after.Rerun{Time: at.Unix()})}
		scheduled.Status.LastScheduleTime = new(metav1.NewTime(at))
		for _, schedule := range []*batchv1.CronJob{manual, scheduled} {
			_, err := latestRunToRetry(t.Context(), clusterWith(run), &workload.Job{Job: jobview.BatchJob.Schedule().Of(schedule)})
			if (err != nil) != at.After(runTime) || err != nil && !strings.Contains(err.Error(), "muster run etl -n team") {
				t.Errorf("latest run at %s: got error %v", at, err)
			}
		}
	}
}

func TestReplacingAScheduleKeepsItsRecordsAndWarnsAboutAnUnfinishedRun(t *testing.T) {
	for condition, warnings := range map[batchv1.JobConditionType]int{batchv1.JobSuspended: 1, batchv1.JobComplete: 0} {
		schedule, run := scheduleWithRun()
		schedule.Annotations = map[string]string{bookkeeping.Reruns: "records"}
		run.Status.Conditions = []batchv1.JobCondition{{Type: condition, Status: corev1.ConditionTrue}}
		conn, k := clusterWith(schedule, run), jobview.BatchJob.Schedule()
		o := k.Object()
		utilruntime.Must(conn.Get(t.Context(), client.ObjectKeyFromObject(schedule), o))
		o.SetAnnotations(nil)
		o.SetResourceVersion("")
		_, err := request.Create(t.Context(), workload.Objects{Cluster: conn}, &request.Submission{Kind: k, Object: o, Replace: true})
		if err != nil || o.GetAnnotations()[bookkeeping.Reruns] != "records" {
			t.Fatalf("got error %v and annotations %v", err, o.GetAnnotations())
		}
		if got := blockingRunWarnings(t.Context(), conn, o); len(got) != warnings || warnings > 0 && !strings.Contains(got[0], run.Name) {
			t.Errorf("%s: got warnings %q", condition, got)
		}
	}
}
