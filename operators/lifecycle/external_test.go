package lifecycle

import (
	"maps"
	"os"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/operators/starttimeout"
)

// recording holds a job in the queue "small" and one of its pods, which cannot start.
type recording struct {
	Job *unstructured.Unstructured
	Pod *corev1.Pod
}

// eachRecording runs a subtest with the recording of each external kind.
func eachRecording(t *testing.T, test func(*testing.T, *jobview.Kind, func() recording)) {
	for _, k := range jobview.Managed {
		if !k.External {
			continue
		}
		t.Run(k.Name, func(t *testing.T) {
			test(t, k, func() (rec recording) {
				text, err := os.ReadFile("testdata/" + k.Name + ".yaml")
				if err == nil {
					err = yaml.Unmarshal(text, &rec)
				}
				if err != nil {
					t.Fatal(err)
				}
				return rec
			})
		})
	}
}

// reconcilerFor returns a reconciler, and a function that reads the job. All queues have a start timeout of 30m.
func reconcilerFor(t *testing.T, k *jobview.Kind, job client.Object, others ...client.Object) (*Reconciler, func() client.Object) {
	cluster := newFakeCluster(append(others, job, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: job.GetNamespace()}},
		&volcano.Queue{ObjectMeta: metav1.ObjectMeta{Name: "root", Annotations: map[string]string{v1alpha1.StartTimeoutAnnotation: "30m"}}})...)
	r := &Reconciler{
		kind: k, Client: cluster, Live: cluster, Events: events.NewFakeRecorder(10),
		queues: starttimeout.NewDefaults(cluster), startChecks: cache.NewLRUExpireCache(1),
	}
	return r, func() client.Object {
		o := k.New()
		if err := cluster.Get(t.Context(), client.ObjectKeyFromObject(job), o); err != nil {
			t.Fatal(err)
		}
		return o
	}
}

func statusOf(k *jobview.Kind, o client.Object) jobview.Status {
	j := k.Of(o)
	return j.Status(jobview.Observed{})
}

func TestStartTimeoutOfExternalKinds(t *testing.T) {
	eachRecording(t, func(t *testing.T, k *jobview.Kind, load func() recording) {
		for name, tc := range map[string]struct {
			after     time.Duration
			change    func(*corev1.Pod)
			cancelled bool
		}{
			"not due": {after: 29 * time.Minute, change: func(*corev1.Pod) {}},
			"due":     {after: 31 * time.Minute, change: func(*corev1.Pod) {}, cancelled: true},
			"pod of an earlier job": {after: time.Hour, change: func(p *corev1.Pod) {
				p.OwnerReferences[0].UID, p.CreationTimestamp.Time = "earlier", p.CreationTimestamp.Add(-time.Hour)
			}},
		} {
			rec := load()
			now := rec.Pod.CreationTimestamp.Add(tc.after)
			tc.change(rec.Pod)
			r, read := reconcilerFor(t, k, rec.Job, rec.Pod)
			if _, err := r.limitStart(t.Context(), observe(r.kind, read()), now); err != nil {
				t.Fatal(err)
			}
			s := statusOf(k, read())
			if got := s.State == jobview.Cancelled && s.Cause == cause.StartTimeout && strings.Contains(s.Message, "ErrImageNeverPull"); got != tc.cancelled {
				t.Errorf("%s: got %+v, want cancelled: %t", name, s, tc.cancelled)
			}
		}
	})
}

func TestTimeLimitOfExternalKinds(t *testing.T) {
	running := map[*jobview.Kind]map[string]any{
		jobview.PyTorch:  {"replicaStatuses": map[string]any{"Master": map[string]any{"active": int64(1)}}},
		jobview.Ray:      {"jobDeploymentStatus": "Running"},
		jobview.JobSet:   {"replicatedJobsStatus": []any{map[string]any{"ready": int64(2)}}},
		jobview.TrainJob: {"jobsStatus": []any{map[string]any{"name": "node", "ready": int64(1)}}},
	}
	eachRecording(t, func(t *testing.T, k *jobview.Kind, load func() recording) {
		rec := load()
		rec.Job.SetAnnotations(map[string]string{v1alpha1.TimeLimitAnnotation: "10m"})
		maps.Copy(rec.Job.Object["status"].(map[string]any), running[k])
		began := rec.Pod.CreationTimestamp.Add(time.Hour)
		rec.Pod.Status = corev1.PodStatus{Phase: corev1.PodRunning, StartTime: &metav1.Time{Time: began}}
		r, read := reconcilerFor(t, k, rec.Job, rec.Pod)
		// The first step stores when the job began.
		for _, step := range []struct{ at, left time.Duration }{{0, 0}, {4 * time.Minute, 6 * time.Minute}, {10 * time.Minute, 0}} {
			if left, err := r.limit(t.Context(), observe(r.kind, read()), began.Add(step.at)); unlessStale(err) != nil || left != step.left {
				t.Fatalf("after %s: got %s left, %v; want %s", step.at, left, err, step.left)
			}
		}
		if s := statusOf(k, read()); s.State != jobview.Cancelled || s.Cause != cause.DeadlineExceeded || !s.NeedsAction {
			t.Errorf("got %+v, want a cancellation for the time limit", s)
		}
	})
}

func TestStartTimeoutOfAPlainDriver(t *testing.T) {
	now := time.Unix(1_900_000_000, 0)
	bound := metav1.NewTime(now.Add(-time.Hour))
	for scheduler, stopped := range map[string]bool{"muster": true, corev1.DefaultSchedulerName: false} {
		r, read := reconcilerFor(t, jobview.Submitted, &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "a", Name: "driver", UID: "1", CreationTimestamp: bound,
				Labels: map[string]string{sparkconf.LabelRole: sparkconf.RoleDriver, sparkconf.LabelAppID: "spark-1"},
			},
			Spec: corev1.PodSpec{SchedulerName: scheduler, NodeName: "n", Containers: []corev1.Container{{Name: "main"}}},
			Status: corev1.PodStatus{
				Phase: corev1.PodPending, Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: bound}},
			},
		})
		if _, err := r.limitStart(t.Context(), observe(r.kind, read()), now); err != nil {
			t.Fatal(err)
		}
		driver := read().(*corev1.Pod)
		if got := driver.Spec.ActiveDeadlineSeconds != nil; got != stopped {
			t.Fatalf("%s: the driver has a deadline: %t, want %t", scheduler, got, stopped)
		}
		driver.Status.Phase, driver.Status.Reason = corev1.PodFailed, "DeadlineExceeded"
		if s := statusOf(jobview.Submitted, driver); (s.Cause == cause.StartTimeout) != stopped {
			t.Errorf("%s: got %+v after the kubelet failed the driver", scheduler, s)
		}
	}
}

// KubeRay keeps the start time of the previous run until it initializes the next one.
func TestMaxWaitDoesNotCancelAResumedRayJob(t *testing.T) {
	job := jobview.Ray.Object()
	job.SetAnnotations(map[string]string{v1alpha1.MaxWaitAnnotation: "10m"})
	job.Object["status"] = map[string]any{"startTime": "2020-01-01T00:00:00Z"}
	if _, over := remainingWait(observe(jobview.Ray, job), time.Unix(1_900_000_000, 0)); over {
		t.Error("the wait is over before the new run has begun")
	}
}

func TestABareNameDoesNotMeanTheSubmitterOfARayJob(t *testing.T) {
	ray := jobview.Ray.Object()
	ray.SetNamespace("a")
	ray.SetName("ra")
	submitter := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{
		Namespace: "a", Name: "ra", OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(ray, ray.GroupVersionKind())},
	}}
	r, _ := reconcilerFor(t, jobview.BatchJob, submitter, ray)
	r.deleted = newDeletedJobs()
	r.watched = func() []watchedKind {
		return []watchedKind{{Reconciler: r}, {Reconciler: &Reconciler{kind: jobview.Ray, Client: r.Client}}}
	}
	check := func(when string) {
		for prefix, want := range map[string]string{"": "ray", "ray": "ray", "job": "job"} {
			if found := r.newFinder("a", false).find(t.Context(), after.Reference{Kind: prefix, Name: "ra"}); len(found) != 1 || found[0].Kind != want {
				t.Errorf("%s, the prefix %q finds %v, want %s/ra", when, prefix, found, want)
			}
		}
	}
	check("while both exist")
	for _, deleted := range []struct {
		kind   *jobview.Kind
		object client.Object
	}{{jobview.Ray, ray}, {jobview.BatchJob, submitter}} {
		if err := r.Client.Delete(t.Context(), deleted.object); err != nil {
			t.Fatal(err)
		}
		r.deleted.add(deleted.kind, deleted.object)
		check("after deleting the " + deleted.kind.API)
	}
}
