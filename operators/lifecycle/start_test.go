package lifecycle

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/cache"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/starttimeout"
)

// fakeCluster counts lists, and ignores field selectors because the fake client supports only equality.
type fakeCluster struct {
	client.Client
	lists int
}

func newFakeCluster(objects ...client.Object) *fakeCluster {
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{scheme.AddToScheme, kubeflow.AddToScheme, volcano.AddToScheme} {
		utilruntime.Must(add(known))
	}
	return &fakeCluster{Client: fake.NewClientBuilder().WithScheme(known).WithObjects(objects...).Build()}
}

func (c *fakeCluster) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	c.lists++
	o := (&client.ListOptions{}).ApplyOptions(options)
	o.FieldSelector = nil
	return c.Client.List(ctx, list, o)
}

// Patch rejects an empty resource version, as the API server does for a custom resource.
func (c *fakeCluster) Patch(ctx context.Context, o client.Object, p client.Patch, options ...client.PatchOption) error {
	if data, _ := p.Data(o); strings.Contains(string(data), `"resourceVersion":""`) {
		return errors.New("metadata.resourceVersion must be specified for an update")
	}
	return c.Client.Patch(ctx, o, p, options...)
}

func podOf(k *jobview.Kind, job client.Object, status corev1.PodStatus) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: job.GetNamespace(), Name: "x-0", UID: "pod", Labels: map[string]string{k.Label: job.GetName()},
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(job, k.Version.WithKind(k.API))},
		},
		Spec: corev1.PodSpec{NodeName: "n", Containers: []corev1.Container{{Name: "main"}}}, Status: status,
	}
}

func TestStartTimeout(t *testing.T) {
	now := time.Unix(1_900_000_000, 0)
	started := &metav1.Time{Time: now.Add(-24 * time.Hour)}
	meta := func(timeout string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "a", Name: "x", UID: "1", Annotations: map[string]string{v1alpha1.StartTimeoutAnnotation: timeout}}
	}
	job := func(timeout, queue string) *batchv1.Job {
		j := &batchv1.Job{ObjectMeta: meta(timeout), Status: batchv1.JobStatus{StartTime: started, Active: 2, Ready: ptr.To[int32](1)}}
		j.Spec.Template.Labels = map[string]string{v1alpha1.QueueLabel: queue}
		return j
	}
	ofJobSet := job("", "default")
	ofJobSet.OwnerReferences = []metav1.OwnerReference{{Kind: "JobSet", Controller: new(true)}}
	tf := &kubeflow.TFJob{ObjectMeta: meta(""), Status: kubeflow.JobStatus{
		StartTime: started, ReplicaStatuses: map[kubeflow.ReplicaType]*kubeflow.ReplicaStatus{"PS": {Active: 1}},
	}}
	tf.Spec.TFReplicaSpecs = map[kubeflow.ReplicaType]*kubeflow.ReplicaSpec{"PS": {}, "Worker": {}}
	labelled := tf.DeepCopy()
	labelled.Spec.TFReplicaSpecs["Worker"].Template.Labels = map[string]string{v1alpha1.QueueLabel: "other"}
	for name, tc := range map[string]struct {
		kind    *jobview.Kind
		job     client.Object
		bound   time.Duration // how long the pod has had a node
		waiting string
		next    time.Duration
		lists   int
		message string
	}{
		"image":                       {kind: jobview.BatchJob, job: job("10m", ""), bound: 10 * time.Minute, waiting: "ErrImagePull", message: "within 10m: can't start: x-0: image cannot be pulled"},
		"volume":                      {kind: jobview.BatchJob, job: job("10m", ""), bound: time.Hour, message: `secret "keys" not found`},
		"default of the named queue":  {kind: jobview.BatchJob, job: job("", "default"), bound: time.Hour, message: "within 30m"},
		"TFJob in the default queue":  {kind: jobview.TensorFlow, job: tf, bound: time.Hour, message: "within 30m"},
		"TFJob with a template label": {kind: jobview.TensorFlow, job: labelled, bound: time.Hour, next: starttimeout.Refresh},
		"invalid value":               {kind: jobview.BatchJob, job: job("soon", "default"), bound: time.Hour, message: "within 30m"},
		"not due":                     {kind: jobview.BatchJob, job: job("10m", ""), bound: 570 * time.Second, next: 30 * time.Second, lists: 1},
		"queued for a day":            {kind: jobview.BatchJob, job: job("45s", ""), next: 45 * time.Second, lists: 1},
		"younger than the timeout":    {kind: jobview.BatchJob, job: job("2d", ""), bound: time.Hour, next: starttimeout.Refresh},
		"turned off":                  {kind: jobview.BatchJob, job: job("0", "default"), bound: time.Hour, next: starttimeout.Refresh},
		"queue without a default":     {kind: jobview.BatchJob, job: job("", "other"), bound: time.Hour, next: starttimeout.Refresh},
		"Job outside of all queues":   {kind: jobview.BatchJob, job: job("", ""), bound: time.Hour},
		"Job of another's controller": {kind: jobview.BatchJob, job: ofJobSet, bound: time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			pod := podOf(tc.kind, tc.job, corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: []corev1.ContainerStatus{{
				Name: "main", State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: tc.waiting}},
			}}})
			if tc.bound > 0 {
				pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.NewTime(now.Add(-tc.bound))}}
			}
			cluster := newFakeCluster(tc.job, pod, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "a"}},
				&volcano.Queue{ObjectMeta: metav1.ObjectMeta{Name: "default", Annotations: meta("30m").Annotations}},
				&corev1.Event{
					ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "e"}, InvolvedObject: corev1.ObjectReference{UID: pod.UID},
					Type: corev1.EventTypeWarning, Reason: "FailedMount", Message: `secret "keys" not found`,
				})
			r := &Reconciler{
				kind: tc.kind, Client: cluster, Live: cluster, Events: events.NewFakeRecorder(10),
				queues: starttimeout.NewDefaults(cluster), startChecks: cache.NewLRUExpireCache(1),
			}
			read := func() client.Object {
				o := tc.kind.New()
				if err := cluster.Get(t.Context(), client.ObjectKeyFromObject(tc.job), o); err != nil {
					t.Fatal(err)
				}
				_, _ = slim(o) // It never fails.
				return o
			}
			for range 2 {
				if next, err := r.limitStart(t.Context(), observe(r.kind, read()), now); err != nil || next != tc.next {
					t.Fatalf("got next check in %s, %v; want %s", next, err, tc.next)
				}
			}
			j := tc.kind.Of(read())
			switch s := j.Status(jobview.Observed{}); {
			case tc.message == "" && (s.State == jobview.Cancelled || cluster.lists != tc.lists):
				t.Errorf("got %+v after %d lists, want no cancellation and %d lists", s, cluster.lists, tc.lists)
			case tc.message != "" && (s.State != jobview.Cancelled || s.Cause != cause.StartTimeout || !strings.Contains(s.Message, tc.message)):
				t.Errorf("got %+v, want a start timeout with %q", s, tc.message)
			}
		})
	}
}

func TestLimitsCountPodsThatAreNotReady(t *testing.T) {
	since := time.Now().Add(-time.Hour).Truncate(time.Second)
	job := &batchv1.Job{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "x", UID: "1", Annotations: map[string]string{
			v1alpha1.TimeLimitAnnotation: "10m", v1alpha1.MaxWaitAnnotation: "10m",
		}},
		Status: batchv1.JobStatus{StartTime: &metav1.Time{Time: since}, Active: 1},
	}
	cluster := newFakeCluster(job)
	r := &Reconciler{kind: jobview.BatchJob, Client: cluster, Live: cluster, Events: events.NewFakeRecorder(10), startChecks: cache.NewLRUExpireCache(10)}
	for range 2 {
		if next, err := r.limit(t.Context(), observe(r.kind, job), since.Add(time.Hour)); next != 10*time.Minute || err != nil || cluster.lists != 1 {
			t.Fatalf("without a pod, the next check is in %s, after %d lists: %v", next, cluster.lists, err)
		}
	}

	r.startChecks = cache.NewLRUExpireCache(10)
	pod := podOf(jobview.BatchJob, job, corev1.PodStatus{Phase: corev1.PodRunning, StartTime: &metav1.Time{Time: since.Add(time.Minute)}})
	if err := cluster.Create(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	for range 2 { // The second step must not remove the deadline.
		key := client.ObjectKeyFromObject(job)
		if _, err := r.Reconcile(t.Context(), reconcile.Request{NamespacedName: key}); err != nil {
			t.Fatal(err)
		}
		if err := cluster.Get(t.Context(), key, job); err != nil {
			t.Fatal(err)
		}
		if deadline := ptr.Deref(job.Spec.ActiveDeadlineSeconds, 0); deadline != 660 || ptr.Deref(job.Spec.Suspend, false) {
			t.Fatalf("the deadline is %d, and the annotations are %v", deadline, job.Annotations)
		}
	}
}

func TestTheTimeLimitCountsAPodThatStartedBeforeTheResumptionWasRecorded(t *testing.T) {
	since := time.Unix(1_900_000_000, 0)
	set := jobview.JobSet.Object()
	set.SetNamespace("a")
	set.SetName("x")
	set.SetUID("1")
	pod := podOf(jobview.JobSet, set, corev1.PodStatus{Phase: corev1.PodRunning, StartTime: &metav1.Time{Time: since.Add(-time.Second)}})
	r := &Reconciler{kind: jobview.JobSet, Live: newFakeCluster(pod)}
	if first, err := r.firstPodStart(t.Context(), &observe(r.kind, set).Job, since); first.IsZero() || err != nil {
		t.Errorf("no first pod was found: %v", err)
	}
}
