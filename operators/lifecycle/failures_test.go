package lifecycle

import (
	"strings"
	"testing"
	"time"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

func TestAFailureOutlivesItsPod(t *testing.T) {
	at := metav1.Unix(1_900_000_000, 0)
	outOfMemory := func(pod *corev1.Pod) {
		pod.Spec.Containers[0].Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("64Mi")}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
			Name: "main", RestartCount: 1, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}},
			LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled", FinishedAt: at}},
		}}
	}
	evicted := func(pod *corev1.Pod) {
		pod.DeletionTimestamp = &at
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue, LastTransitionTime: at}}
	}
	for name, tc := range map[string]struct {
		kind    *jobview.Kind
		mishap  func(*corev1.Pod)
		later   int64 // seconds until the workload fails
		cause   cause.Code
		message string
	}{
		"OOM kill in a Job":    {jobview.BatchJob, outOfMemory, 10, cause.OOMKilled, "64Mi"},
		"OOM kill in a JobSet": {jobview.JobSet, outOfMemory, 10, cause.OOMKilled, "64Mi"},
		"evicted JobSet":       {jobview.JobSet, evicted, 10, cause.Evicted, "x-0 was evicted"},
		"ignored eviction":     {jobview.JobSet, evicted, 10, cause.PodsFailed, ""},
		"earlier eviction":     {jobview.JobSet, evicted, 3600, cause.PodsFailed, ""},
	} {
		t.Run(name, func(t *testing.T) {
			failed := metav1.Unix(at.Unix()+tc.later, 0)
			job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "x", UID: "job"}}
			job.Spec.Template.Annotations = map[string]string{v1alpha1.GangMembersAnnotation: "1"}
			job.Spec.Template.Spec.RestartPolicy = corev1.RestartPolicyOnFailure
			job.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobFailed, Status: corev1.ConditionTrue, LastTransitionTime: failed}}
			if name == "ignored eviction" {
				job.Spec.PodFailurePolicy = ignoreDisruptions
			}
			_, _ = slim(job) // It never fails.
			objects := []client.Object{job}
			if tc.kind == jobview.JobSet {
				set := tc.kind.Object()
				set.SetNamespace("a")
				set.SetName("set")
				set.SetUID("set")
				set.Object["status"] = map[string]any{"conditions": []any{map[string]any{"type": "Failed", "status": "True", "lastTransitionTime": failed.ToUnstructured()}}}
				job.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(set, set.GroupVersionKind())}
				objects = []client.Object{set, job}
			}
			r, read := reconcilerFor(t, tc.kind, objects[0], objects[1:]...)
			r.kind, r.lost = jobview.BatchJob, &lossWatcher{watching: true, lost: map[types.NamespacedName][]loss{}, failures: map[types.NamespacedName]failure{}}
			queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
			defer queue.ShutDown()

			pod := podOf(jobview.BatchJob, job, corev1.PodStatus{Phase: corev1.PodRunning})
			pod.Spec.RestartPolicy = corev1.RestartPolicyOnFailure
			tc.mishap(pod)
			_, _ = slimPod(pod) // It never fails.
			if r.lost.observe(pod, queue); !needsReconcile(jobview.BatchJob, job) || queue.Len() != 1 {
				t.Fatal("the Job is not reconciled")
			}
			if err := r.storeFailure(t.Context(), job); err != nil {
				t.Fatal(err)
			}
			if s := statusOf(tc.kind, read()); s.Cause != tc.cause || !strings.Contains(s.Message, tc.message) {
				t.Errorf("got %+v, want %s with %q", s, tc.cause, tc.message)
			}
		})
	}
}

func TestAnEvictionExplainsWhyAJobHasNoPods(t *testing.T) {
	at := metav1.Unix(1_900_000_000, 0)
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "x", UID: "job"}}
	job.Spec.Template.Annotations = map[string]string{v1alpha1.GangMembersAnnotation: "1"}
	job.Spec.PodFailurePolicy = ignoreDisruptions
	r, _ := reconcilerFor(t, jobview.BatchJob, job)
	key := client.ObjectKeyFromObject(job)
	r.lost = &lossWatcher{watching: true, lost: map[types.NamespacedName][]loss{key: {{job.UID, at.Time}}}}
	if _, err := r.countLosses(t.Context(), job); err != nil || !needsReconcile(jobview.BatchJob, job) {
		t.Fatalf("the Job is not reconciled: %v", err)
	}
	if err := r.Client.Get(t.Context(), key, job); err != nil {
		t.Fatal(err)
	}
	view := jobview.BatchJob.Of(job)
	if s := view.Status(jobview.Observed{Now: at.Add(10 * time.Minute)}); s.Cause != cause.Evicted || !strings.Contains(s.Message, "after a delay") {
		t.Errorf("the cause is %s: %s", s.Cause, s.Message)
	}
}

// gangJob returns a reconciler for a gang Job with restartPolicy Never. observe passes a pod to the reconciler, and returns
// the stored Job.
func gangJob(t *testing.T) (r *Reconciler, observe func(*corev1.Pod) *batchv1.Job) {
	t.Helper()
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "x", UID: "job"}}
	job.Spec.Template.Annotations = map[string]string{v1alpha1.GangMembersAnnotation: "1"}
	job.Spec.Template.Spec.RestartPolicy = corev1.RestartPolicyNever
	r, read := reconcilerFor(t, jobview.BatchJob, job)
	r.lost = &lossWatcher{watching: true, lost: map[types.NamespacedName][]loss{}, failures: map[types.NamespacedName]failure{}}
	queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
	t.Cleanup(queue.ShutDown)
	return r, func(pod *corev1.Pod) *batchv1.Job {
		t.Helper()
		if pod != nil {
			pod = pod.DeepCopy()
			pod.OwnerReferences = podOf(jobview.BatchJob, job, pod.Status).OwnerReferences
			_, _ = slimPod(pod) // It never fails.
			r.lost.observe(pod, queue)
		}
		if err := r.storeFailure(t.Context(), read()); err != nil {
			t.Fatal(err)
		}
		if _, err := r.countLosses(t.Context(), read()); err != nil {
			t.Fatal(err)
		}
		return read().(*batchv1.Job)
	}
}

func TestAJobThatWaitsAgainNamesItsPreemption(t *testing.T) {
	at := metav1.Unix(1_900_000_000, 0)
	r, observe := gangJob(t)
	evicted := podOf(jobview.BatchJob, observe(nil), corev1.PodStatus{Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{
		Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue, LastTransitionTime: at,
		Reason: "EvictionByEvictionAPI", Message: "Eviction API: evicting",
	}}})
	evicted.DeletionTimestamp = &at
	messageOf := func(job *batchv1.Job, pods ...corev1.Pod) string {
		view := jobview.BatchJob.Of(job)
		return view.Status(jobview.Observed{Now: at.Time, Pods: jobview.BatchJob.InspectAll(pods)}).Message
	}
	if got := messageOf(observe(evicted), *evicted); got != "waiting to retry: pod x-0 was evicted, for example by a preemption or a node drain" {
		t.Errorf("without the scheduler's event: got %q", got)
	}

	if err := r.Client.Create(t.Context(), &corev1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "e"}, Reason: "Evicted", Action: "Evicting", Message: "preempted by urgent",
	}); err != nil {
		t.Fatal(err)
	}
	job := observe(evicted)
	waiting := corev1.Pod{Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{
		Type: v1alpha1.VerdictPodCondition, Reason: string(cause.InsufficientCapacity), Message: "waiting for capacity",
	}}}}
	ranSince := corev1.Pod{Status: corev1.PodStatus{Phase: corev1.PodSucceeded, ContainerStatuses: []corev1.ContainerStatus{{
		State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{StartedAt: metav1.NewTime(at.Add(time.Hour))}},
	}}}}
	const preempted = "pod x-0 was evicted by the scheduler: preempted by urgent"
	for want, pods := range map[string][]corev1.Pod{
		"waiting to retry: " + preempted:                  {*evicted},
		"waiting to retry: " + preempted + ". Kubernetes": nil,
		preempted + "; waiting for capacity":              {waiting},
		"waiting for capacity":                            {waiting, ranSince},
		"waiting for the evicted pod x-0 to terminate":    {*evicted, {Status: corev1.PodStatus{Phase: corev1.PodPending}}},
	} {
		if got := messageOf(job, pods...); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAFailedJobKeepsTheExitCodeOfItsDeletedPod(t *testing.T) {
	at := metav1.Unix(1_900_000_000, 0)
	r, observe := gangJob(t)
	job := observe(podOf(jobview.BatchJob, observe(nil), corev1.PodStatus{Phase: corev1.PodFailed, ContainerStatuses: []corev1.ContainerStatus{{
		Name: "main", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 3, FinishedAt: at}},
	}}}))
	if stored := jobview.StoredFailure(job); stored.Cause != "" {
		t.Errorf("a Job that has not failed stores %+v", stored)
	}
	job.Status.Conditions = []batchv1.JobCondition{{
		Type: batchv1.JobFailed, Status: corev1.ConditionTrue, LastTransitionTime: at, Reason: batchv1.JobReasonPodFailurePolicy, Message: "rule 1",
	}}
	if got := statusOf(jobview.BatchJob, job).Message; got != "a pod failed or was deleted, and the job does not retry this failure. PodFailurePolicy: rule 1" {
		t.Errorf("without a stored failure: got %q", got)
	}
	if err := r.Client.Status().Update(t.Context(), job); err != nil {
		t.Fatal(err)
	}
	if s := statusOf(jobview.BatchJob, observe(nil)); s.Cause != cause.ProgramFailed ||
		s.Message != "pod x-0 failed with exit code 3. PodFailurePolicy: rule 1" {
		t.Errorf("got %s: %q", s.Cause, s.Message)
	}
}

var ignoreDisruptions = &batchv1.PodFailurePolicy{Rules: []batchv1.PodFailurePolicyRule{{
	Action:          batchv1.PodFailurePolicyActionIgnore,
	OnPodConditions: []batchv1.PodFailurePolicyOnPodConditionsPattern{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue}},
}}}

func TestAJobSetThatWaitsAgainNamesItsEviction(t *testing.T) {
	at := metav1.Unix(1_900_000_000, 0)
	set := jobview.JobSet.Object()
	set.SetNamespace("a")
	set.SetName("set")
	set.SetUID("set")
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "x", UID: "job"}}
	job.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(set, set.GroupVersionKind())}
	job.Spec.PodFailurePolicy = ignoreDisruptions
	r, read := reconcilerFor(t, jobview.JobSet, set, job)
	evicted := failure{LastFailure: jobview.LastFailure{Job: job.UID, At: at.Time, Cause: cause.Evicted, Message: "pod x-0 was evicted"}}
	r.kind, r.lost = jobview.BatchJob, &lossWatcher{failures: map[types.NamespacedName]failure{client.ObjectKeyFromObject(job): evicted}}
	if err := r.storeFailure(t.Context(), job); err != nil {
		t.Fatal(err)
	}
	waiting := corev1.Pod{Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{
		Type: v1alpha1.VerdictPodCondition, Reason: string(cause.InsufficientCapacity), Message: "waiting for capacity",
	}}}}
	view := jobview.JobSet.Of(read())
	seen := jobview.Observed{Now: at.Time, Pods: jobview.JobSet.InspectAll([]corev1.Pod{waiting})}
	if got := view.Status(seen).Message; got != "pod x-0 was evicted; waiting for capacity" {
		t.Errorf("got %q", got)
	}
}

func TestAFailedPyTorchJobNamesItsEviction(t *testing.T) {
	at := metav1.Unix(1_900_000_000, 0)
	job := &kubeflow.PyTorchJob{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "x", UID: "job"}}
	job.Status.CompletionTime = &at
	job.Status.Conditions = []kubeflow.JobCondition{{Type: kubeflow.JobFailed, Status: corev1.ConditionTrue}}
	r, read := reconcilerFor(t, jobview.PyTorch, job)
	evicted := jobview.LastFailure{Job: job.UID, At: at.Time, Cause: cause.Evicted, Message: "pod x-master-0 was evicted"}
	r.lost = &lossWatcher{watching: true, failures: map[types.NamespacedName]failure{client.ObjectKeyFromObject(job): {LastFailure: evicted}}}
	if err := r.storeFailure(t.Context(), read()); err != nil || !needsReconcile(jobview.PyTorch, job) {
		t.Fatalf("the job is not reconciled: %v", err)
	}
	if s := new(jobview.PyTorch.Of(read())).Status(jobview.Observed{}); s.Cause != cause.Evicted || s.Message != evicted.Message {
		t.Errorf("the cause is %s: %s", s.Cause, s.Message)
	}
}
