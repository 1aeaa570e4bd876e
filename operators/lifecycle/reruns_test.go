package lifecycle

import (
	"testing"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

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
