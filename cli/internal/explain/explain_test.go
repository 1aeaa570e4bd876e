package explain

import (
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

func TestTheLatestRunIsTheNewestActiveOne(t *testing.T) {
	run := func(name string, owner types.UID, created int64, end batchv1.JobConditionType) *batchv1.Job {
		return &batchv1.Job{
			ObjectMeta: metav1.ObjectMeta{Name: name, CreationTimestamp: metav1.Unix(created, 0), OwnerReferences: []metav1.OwnerReference{{UID: owner}}},
			Status:     batchv1.JobStatus{Conditions: []batchv1.JobCondition{{Type: end, Status: corev1.ConditionTrue}}},
		}
	}
	c := &apiclient.Cluster{WithWatch: fake.NewClientBuilder().WithObjects(
		run("a1", "a", 1, ""), run("a2", "a", 2, ""), run("a3", "a", 3, batchv1.JobFailed),
		run("b1", "b", 1, batchv1.JobFailed), run("b2", "b", 2, batchv1.JobComplete),
	).Build()}
	for uid, want := range map[types.UID]string{"a": "job/a2", "b": "job/b2", "c": ""} {
		got, err := workload.LatestRun(t.Context(), c, &workload.Job{Job: jobview.Schedule.Of(&batchv1.CronJob{ObjectMeta: metav1.ObjectMeta{UID: uid}})})
		if err != nil || (got == nil) != (want == "") || got != nil && got.Name() != want {
			t.Errorf("schedule %s: got %+v, %v; want %q", uid, got, err, want)
		}
	}
}

func TestPodsOfOtherKindsThatCannotStartAreExplained(t *testing.T) {
	c := &apiclient.Cluster{WithWatch: fake.NewClientBuilder().WithObjects(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "web-1", OwnerReferences: []metav1.OwnerReference{{Kind: "ReplicaSet", Name: "web"}}},
		Spec:       corev1.PodSpec{NodeName: "node"},
		Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{
			State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}},
		}}},
	}).Build()}
	for owner, want := range map[string]bool{"web": true, "other": false} {
		var out strings.Builder
		shown, err := explainPods(t.Context(), c, &out, &explainv1.Gang{Namespace: "a", Owner: explainv1.Object{Kind: "ReplicaSet", Name: owner}})
		if err != nil || shown != want || strings.Contains(out.String(), "ImagePullFailed") != want {
			t.Errorf("%s: got %t, %v: %s", owner, shown, err, &out)
		}
	}
}

func TestTheCommandThatListsRunsNamesTheNamespace(t *testing.T) {
	j := &workload.Job{Job: jobview.Schedule.Of(&batchv1.CronJob{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "etl"}})}
	var details output.Details
	describeJob(j, &details, &jobview.Status{Schedule: &jobview.Timing{Expression: "@daily"}})
	text := strings.Join(output.TerminalOf(&strings.Builder{}).Lines(&details.Table), "\n")
	if !strings.Contains(text, "muster jobs --schedule etl -n team") {
		t.Error(text)
	}
}
