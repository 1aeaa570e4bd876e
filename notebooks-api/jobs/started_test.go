package jobs

import (
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/history"
)

const startedJobID = "00000000-0000-0000-0000-000000000001"

func hour(n int) time.Time { return time.Date(2030, 1, 1, n, 0, 0, 0, time.UTC) }

// putJob stores a version of a Job that was created at hour 0. If cancelled is set, the Job was cancelled at hour 5.
func putJob(t *testing.T, x *Index, version int, cancelled bool) *Job {
	t.Helper()
	annotations, conditions := "", ""
	if cancelled {
		annotations, conditions = `muster.sh/cancelled-by: "ann at 2030-01-01T05:00:00Z"`, `{type: Suspended, status: "True"}`
	}
	x.put(jobview.BatchJob, parseObject(t, fmt.Sprintf(`{apiVersion: batch/v1, kind: Job,
metadata: {namespace: a, name: train, uid: %s, resourceVersion: "%d", creationTimestamp: "2030-01-01T00:00:00Z", annotations: {%s}},
spec: {suspend: %t, template: {metadata: {annotations: {muster.sh/gang-members: "1"}}}},
status: {startTime: "2030-01-01T00:00:00Z", conditions: [%s]}}`, startedJobID, version, annotations, cancelled, conditions)))
	return &x.get(startedJobID).job
}

func newPod(created time.Time, state corev1.ContainerState) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "a", Name: "train-0", UID: types.UID("pod"), CreationTimestamp: metav1.NewTime(created),
			Labels: map[string]string{jobview.BatchJob.Label: "train"},
		},
		Spec:   corev1.PodSpec{Containers: []corev1.Container{{Name: "main"}}},
		Status: corev1.PodStatus{StartTime: new(metav1.NewTime(created)), ContainerStatuses: []corev1.ContainerStatus{{Name: "main", State: state}}},
	}
}

// runPod adds a pod of the Job and deletes the pod again.
func runPod(x *Index, created time.Time, state corev1.ContainerState) {
	pod := newPod(created, state)
	x.setPod(pod)
	x.dropPod(pod)
}

func runningSince(n int) corev1.ContainerState {
	return corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(hour(n))}}
}

func TestAJobRunsFromItsFirstPodUntilItIsCancelled(t *testing.T) {
	x := NewIndex()
	putJob(t, x, 1, false)
	runPod(x, hour(0), runningSince(2))
	runPod(x, hour(0), runningSince(3))
	job := putJob(t, x, 2, true)
	job.Deleted = hour(8)
	if !job.Started.Equal(hour(2)) || job.duration(hour(9)) != 3*time.Hour {
		t.Errorf("started at %v and ran for %v, want hour 2 and 3h", job.Started, job.duration(hour(9)))
	}
	if job = putJob(t, x, 3, false); !job.Started.IsZero() || !job.Finished.IsZero() {
		t.Errorf("the resumed job has the times %v and %v", job.Started, job.Finished)
	}
}

func TestAJobThatNeverRanHasNoStartTime(t *testing.T) {
	x := NewIndex()
	putJob(t, x, 1, false)
	runPod(x, hour(-2), runningSince(-1)) // The pod of an earlier job with the same name.
	runPod(x, hour(0), corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull"}})
	runPod(x, hour(0), corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: "StartError", StartedAt: metav1.Unix(0, 0)}})
	if job := putJob(t, x, 2, true); !job.Started.IsZero() || job.duration(hour(9)) >= 0 {
		t.Errorf("started at %v and ran for %v", job.Started, job.duration(hour(9)))
	}
}

func TestTheStartTimeSurvivesARestartOfTheServer(t *testing.T) {
	past, err := history.Open(filepath.Join(t.TempDir(), "history.db"))
	if err != nil {
		t.Fatal(err)
	}
	defer past.Close()
	before, after := NewIndex(), NewIndex()
	putJob(t, before, 1, false)
	runPod(before, hour(0), runningSince(2))
	putJob(t, before, 2, true)
	if err := past.Write(t.Context(), before.get(startedJobID).entry(time.Time{})); err != nil {
		t.Fatal(err)
	}
	if err := after.restoreStarts(t.Context(), past); err != nil {
		t.Fatal(err)
	}
	if job := putJob(t, after, 2, true); !job.Started.Equal(hour(2)) {
		t.Errorf("started at %v, want hour 2", job.Started)
	}
}

func TestAJobThatWaitsAgainKeepsItsStartTimeAndHasNoDuration(t *testing.T) {
	x := NewIndex()
	putJob(t, x, 1, false)
	runPod(x, hour(0), runningSince(2))
	if job := putJob(t, x, 2, false); job.State != Queued || !job.Started.Equal(hour(2)) || job.duration(hour(9)) >= 0 {
		t.Errorf("the job is %s, started at %v and ran for %v", job.State, job.Started, job.duration(hour(9)))
	}
}

func TestTheWaitsAfterTheFirstStartAreAddedUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := NewIndex()
		putJob(t, x, 1, false)
		time.Sleep(time.Hour) // The clock is simulated.
		for version := range 2 {
			runPod(x, hour(0), runningSince(2))
			time.Sleep(time.Minute)
			putJob(t, x, 2+version, false)
			time.Sleep(time.Minute)
		}
		if job := putJob(t, x, 4, true); job.RequeuedSeconds != 240 {
			t.Errorf("the job was queued again for %d s, want 240", job.RequeuedSeconds)
		}
	})
}

func TestOnlyTheAttemptsThatAnEvictionEndedCountAsEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(hour(0))) // The clock is simulated.
		x, version, evictedAt := NewIndex(), 0, -1
		put := func(running int) *Job {
			version++
			failure := fmt.Sprintf(`{"job": %q, "cause": "Evicted", "at": %q}`, startedJobID, hour(evictedAt).Format(time.RFC3339))
			x.put(jobview.BatchJob, parseObject(t, fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {namespace: a, name: train, uid: %s,
resourceVersion: "%d", creationTimestamp: "2030-01-01T00:00:00Z", annotations: {muster.sh/last-failure: '%s'}},
spec: {template: {metadata: {annotations: {muster.sh/gang-members: "1"}}}}, status: {active: %[4]d, ready: %[4]d}}`,
				startedJobID, version, failure, running)))
			return &x.get(startedJobID).job
		}
		put(0)
		// Each attempt runs for two hours, and is followed by a wait of one hour. No eviction ends the second.
		for i, c := range []struct{ evictedAt, hoursBefore int }{{2, 0}, {2, 2}, {8, 2}, {8, 4}} {
			pod := newPod(hour(3*i), runningSince(3*i))
			pod.Status.Phase = corev1.PodRunning
			x.setPod(pod)
			if job := put(1); job.State != Running {
				t.Fatalf("the job is %s", job.State)
			}
			time.Sleep(2 * time.Hour)
			x.dropPod(pod)
			evictedAt = c.evictedAt
			if job := put(0); job.EvictedSeconds != c.hoursBefore*3600 {
				t.Errorf("before attempt %d: got %d s, want %d h", i+1, job.EvictedSeconds, c.hoursBefore)
			}
			time.Sleep(time.Hour)
		}
	})
}

func TestAnAttemptWithResultsOrWithoutASuccessorIsNotLost(t *testing.T) {
	for next, phase := range map[State]corev1.PodPhase{Running: corev1.PodSucceeded, Cancelled: corev1.PodPending} {
		job := &Job{State: next, Started: hour(0), requeuedAt: hour(2)}
		if job.noteRequeue(hour(3), hour(2), []jobview.PodStatus{{Phase: phase}}); job.EvictedSeconds != 0 {
			t.Errorf("%s with a pod that is %s: got %d s", next, phase, job.EvictedSeconds)
		}
	}
}

func TestTheRequestsOfASparkApplicationOutlastItsPods(t *testing.T) {
	x := NewIndex()
	put := func(version int, state string) {
		x.put(jobview.Spark, parseObject(t, fmt.Sprintf(`{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication,
metadata: {namespace: a, name: pi, uid: %s, resourceVersion: "%d"}, spec: {}, status: {applicationState: {state: %s}}}`,
			startedJobID, version, state)))
	}
	put(1, "RUNNING")
	var pods []*corev1.Pod
	for _, name := range []string{"driver", "executor"} {
		requests := corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("2")}}
		pods = append(pods, &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "a", Name: "pi-" + name, UID: types.UID(name), Labels: map[string]string{jobview.Spark.Label: "pi", "spark-role": name},
			},
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Resources: requests}}}, Status: corev1.PodStatus{Phase: corev1.PodRunning},
		})
		x.setPod(pods[len(pods)-1])
	}
	x.refresh()
	for _, pod := range pods {
		x.dropPod(pod)
	}
	if put(2, "COMPLETED"); x.get(startedJobID).job.PeakRequests["cpu"] != "4" {
		t.Errorf("got %+v, want a peak of 4 CPUs", x.get(startedJobID).job)
	}
}

func TestAJobIsEligibleWhenItsDependenciesHaveEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := NewIndex()
		x.put(jobview.BatchJob, parseObject(t, `{apiVersion: batch/v1, kind: Job,
spec: {suspend: true, template: {metadata: {annotations: {muster.sh/gang-members: "1"}}}},
metadata: {namespace: a, name: train, uid: `+startedJobID+`, resourceVersion: "1", annotations: {muster.sh/after: first}}}`))
		time.Sleep(time.Hour) // The clock is simulated.
		released := time.Now()
		putJob(t, x, 2, false)
		time.Sleep(time.Hour)
		if job := putJob(t, x, 3, false); !job.Eligible.Equal(released) {
			t.Errorf("got %s, want %s", job.Eligible, released)
		}
	})
}
