package lifecycle

import (
	"errors"
	"testing"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/jobview"
)

func TestMaxWait(t *testing.T) {
	made := time.Unix(1_900_000_000, 0)
	meta := metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(made), Annotations: map[string]string{v1alpha1.MaxWaitAnnotation: "10m"}}
	app := func(state sparkv1beta2.ApplicationStateType, runs int32) *sparkv1beta2.SparkApplication {
		a := &sparkv1beta2.SparkApplication{ObjectMeta: meta}
		a.Status.AppState.State, a.Status.ExecutionAttempts = state, runs
		return a
	}
	job := func(suspended bool, since time.Duration, ready int32) *batchv1.Job {
		return &batchv1.Job{ObjectMeta: meta, Spec: batchv1.JobSpec{Suspend: &suspended}, Status: batchv1.JobStatus{StartTime: &metav1.Time{Time: made.Add(since)}, Ready: new(ready)}}
	}
	resumed := job(true, 0, 0)
	state := after.State{Resumed: made.Add(time.Hour)}
	resumed.Annotations = map[string]string{v1alpha1.MaxWaitAnnotation: "10m", v1alpha1.AfterStateAnnotation: state.Annotation()}
	spark, plain := jobview.Spark, jobview.BatchJob
	for name, tc := range map[string]struct {
		kind *jobview.Kind
		job  client.Object
		at   time.Duration
		left time.Duration
		over bool
	}{
		"short wait":                     {plain, job(false, 0, 0), time.Minute, 9 * time.Minute, false},
		"wait exceeded":                  {plain, job(false, 0, 0), 10 * time.Minute, 0, true},
		"resumed later":                  {plain, job(false, 5*time.Minute, 0), 10 * time.Minute, 5 * time.Minute, false},
		"waiting for dependencies again": {plain, resumed, time.Hour + time.Minute, 9 * time.Minute, false},
		"suspended by the user":          {plain, job(true, 0, 0), time.Hour, 0, false},
		"started":                        {plain, job(false, 0, 1), time.Hour, 0, false},
		"application wait exceeded":      {spark, app(sparkv1beta2.ApplicationStateSubmitted, 1), time.Hour, 0, true},
		"application pending a rerun":    {spark, app(sparkv1beta2.ApplicationStatePendingRerun, 1), time.Hour, 0, false},
		"running application":            {spark, app(sparkv1beta2.ApplicationStateRunning, 1), time.Hour, 0, false},
	} {
		if left, over := remainingWait(observe(tc.kind, tc.job), made.Add(tc.at)); left != tc.left || over != tc.over {
			t.Errorf("%s: got %s left, exceeded: %t", name, left, over)
		}
	}
}

func TestAnEvictionDoesNotRestartTheMaximumWait(t *testing.T) {
	job := &batchv1.Job{Status: batchv1.JobStatus{StartTime: &metav1.Time{Time: time.Unix(1000, 0)}, Ready: ptr.To[int32](1)}}
	job.Namespace, job.Name, job.Annotations = "team", "job", map[string]string{v1alpha1.MaxWaitAnnotation: "10m"}
	r := &Reconciler{Client: fake.NewClientBuilder().WithObjects(job).Build(), kind: jobview.BatchJob}
	w, err := r.checkWait(t.Context(), observe(r.kind, job))
	if err = errors.Join(err, r.recordStart(t.Context(), observe(r.kind, job), w)); err != nil {
		t.Fatal(err)
	}
	if err := r.Client.Get(t.Context(), client.ObjectKeyFromObject(job), job); err != nil {
		t.Fatal(err)
	}
	job.Status.Ready = nil
	for since, want := range map[int64]bool{1000: false, 2000: true} { // A resumed job has a new start time.
		job.Status.StartTime.Time = time.Unix(since, 0)
		if w, err := r.checkWait(t.Context(), observe(r.kind, job)); err != nil || w.expired != want {
			t.Errorf("since %d: got %+v and %v", since, w, err)
		}
	}
}
