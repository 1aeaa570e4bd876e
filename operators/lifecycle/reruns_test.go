package lifecycle

import (
	"testing"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
)

func TestAScheduleRecordsManualRunsThatNoLongerExist(t *testing.T) {
	for k, succeeded := range map[*jobview.Kind]client.Object{
		jobview.BatchJob: &batchv1.Job{Status: batchv1.JobStatus{
			Conditions: []batchv1.JobCondition{{Type: batchv1.JobComplete, Status: corev1.ConditionTrue}},
		}},
		jobview.Spark: &sparkv1beta2.SparkApplication{Status: sparkv1beta2.SparkApplicationStatus{
			AppState: sparkv1beta2.ApplicationState{State: sparkv1beta2.ApplicationStateCompleted},
		}},
	} {
		c, schedule, created := newFakeCluster(), k.Schedule().New(), time.Unix(1_900_000_000, 0)
		utilruntime.Must(sparkv1beta2.AddToScheme(c.Scheme()))
		schedule.SetNamespace("team")
		schedule.SetName("etl")
		schedule.SetUID("etl")
		utilruntime.Must(c.Create(t.Context(), schedule))
		r := &Reconciler{kind: k, scheduleKind: k.Schedule(), Client: c, Live: c}
		for i, step := range []struct {
			run  client.Object
			want after.End
		}{{k.New(), after.Deleted}, {succeeded, after.Succeeded}, {k.New(), after.Succeeded}} {
			run := step.run
			run.SetNamespace("team")
			run.SetName("etl-run-x")
			run.SetUID("x")
			run.SetCreationTimestamp(metav1.NewTime(created))
			run.SetLabels(map[string]string{bookkeeping.RerunLabel: "true"})
			run.SetOwnerReferences([]metav1.OwnerReference{{Kind: k.Schedule().API, Name: "etl", UID: schedule.GetUID()}})
			for _, request := range r.rerunRequests(t.Context(), run) {
				if _, err := r.recordRerun(t.Context(), request); err != nil {
					t.Fatal(err)
				}
			}
			utilruntime.Must(c.Get(t.Context(), client.ObjectKeyFromObject(schedule), schedule))
			view := k.Schedule().Of(schedule)
			got := view.Upstream(created)
			if len(got.Reruns) != 1 || got.Reruns[0].End != step.want || got.HasRunAfter(created) || !got.HasRunAfter(created.Add(-time.Second)) {
				t.Errorf("%s, step %d: got %+v, want the outcome %d", k.API, i, got.Reruns, step.want)
			}
		}
	}
}

// An earlier run that succeeds late moves lastSuccessfulTime past the time of the latest run.
func TestADeletedRunOfACronJobCountsOnlyIfItSucceeded(t *testing.T) {
	scheduled := time.Unix(1_900_000_800, 0)
	for condition, want := range map[batchv1.JobConditionType]after.Act{
		batchv1.JobComplete: after.Start, batchv1.JobFailed: after.Wait, batchv1.JobSuspended: after.Wait,
	} {
		c := newFakeCluster()
		schedule := &batchv1.CronJob{
			ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "etl", UID: "etl"}, Spec: batchv1.CronJobSpec{Schedule: "0 * * * *"},
		}
		utilruntime.Must(c.Create(t.Context(), schedule))
		run := &batchv1.Job{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "team", Name: "etl-1", UID: "run", CreationTimestamp: metav1.NewTime(scheduled),
				OwnerReferences: []metav1.OwnerReference{{Kind: "CronJob", Name: "etl", UID: schedule.UID}},
			},
			Status: batchv1.JobStatus{Conditions: []batchv1.JobCondition{{Type: condition, Status: corev1.ConditionTrue}}},
		}
		r := &Reconciler{kind: jobview.BatchJob, scheduleKind: jobview.BatchJob.Schedule(), Client: c, Live: c}
		queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[rerunRequest]())
		t.Cleanup(queue.ShutDown)
		r.recordDeletion(t.Context(), event.TypedDeleteEvent[client.Object]{Object: run}, queue)
		for queue.Len() > 0 {
			request, _ := queue.Get()
			utilruntime.Must(r.storeRerun(t.Context(), request))
		}

		utilruntime.Must(c.Get(t.Context(), client.ObjectKeyFromObject(schedule), schedule))
		now := metav1.NewTime(scheduled.Add(time.Minute))
		schedule.Status = batchv1.CronJobStatus{LastScheduleTime: &run.CreationTimestamp, LastSuccessfulTime: &now}
		view := r.scheduleKind.Of(schedule)
		upstream := after.Job{Reference: after.Reference{Kind: r.scheduleKind.Name, Name: "etl"}, Schedule: view.Upstream(now.Time)}
		dependent := &metav1.ObjectMeta{Name: "report", CreationTimestamp: now, Annotations: map[string]string{v1alpha1.AfterAnnotation: "etl"}}
		got := jobview.Awaitable.Decide(dependent, jobview.BatchJob.Name, func(after.Reference) []after.Job { return []after.Job{upstream} })
		if got.Act != want {
			t.Errorf("the run was %s: got the action %d (%s), want %d", condition, got.Act, got.Waits, want)
		}
	}
}

func TestADeletedRetryStillDecidesTheOutcomeOfItsJob(t *testing.T) {
	for _, tc := range []struct {
		first, retry batchv1.JobConditionType
		want         after.Act
	}{
		{batchv1.JobComplete, batchv1.JobSuspended, after.Wait},
		{batchv1.JobComplete, batchv1.JobFailed, after.Wait},
		{batchv1.JobFailed, batchv1.JobComplete, after.Start},
	} {
		attempt := func(name string, created int64, end batchv1.JobConditionType) *batchv1.Job {
			return &batchv1.Job{
				ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name, UID: types.UID("id-" + name), CreationTimestamp: metav1.Unix(created, 0)},
				Status:     batchv1.JobStatus{Conditions: []batchv1.JobCondition{{Type: end, Status: corev1.ConditionTrue}}},
			}
		}
		first, retry, dependent := attempt("etl", 100, tc.first), attempt("etl-retry-x", 200, tc.retry), attempt("report", 300, "")
		retry.Labels = map[string]string{bookkeeping.RerunLabel: "true"}
		retry.Annotations = map[string]string{bookkeeping.Lineage: after.LineageOfRetry(first)}
		dependent.Annotations = map[string]string{v1alpha1.AfterAnnotation: "etl"}
		c := newFakeCluster(first)
		r := &Reconciler{kind: jobview.BatchJob, Client: c, Live: c, deleted: newDeletedJobs()}
		r.watched = func() []watchedKind { return []watchedKind{{Reconciler: r}} }
		for _, request := range r.rerunRequests(t.Context(), retry) {
			utilruntime.Must(r.storeRerun(t.Context(), request))
		}
		f := r.newFinder("team", true)
		got := jobview.Awaitable.Decide(dependent, r.kind.Name, func(ref after.Reference) []after.Job { return f.find(t.Context(), ref) })
		if got.Act != tc.want || f.err != nil {
			t.Errorf("%+v: got the action %d (%s%s) and the error %v", tc, got.Act, got.Waits, got.Why, f.err)
		}
	}
}
