package windows

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
)

func newCluster(t *testing.T) *fake.ClientBuilder {
	t.Helper()
	scheme, err := jobview.NewScheme()
	if err != nil {
		t.Fatal(err)
	}
	return fake.NewClientBuilder().WithScheme(scheme)
}

func TestTheOutcomeDependsOnTheWorkload(t *testing.T) {
	const (
		job     = `{apiVersion: batch/v1, kind: Job, metadata: {name: w}, status: {active: 8, startTime: "2030-01-01T11:00:00Z"}, spec: {%s}}`
		ofJob   = `labels: {batch.kubernetes.io/job-name: w}`
		spark   = `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, metadata: {name: w}, spec: {%s}}`
		ofSpark = `labels: {sparkoperator.k8s.io/app-name: w, spark-role: driver}`
		ignores = `backoffLimit: 0, podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}`
		ofWeb   = `labels: {pod-template-hash: abc}, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: web-abc, controller: true}]`
	)
	lostThrice := `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, status: {executionAttempts: 4}, metadata: {name: w,
		annotations: {` + bookkeeping.Losses + `: '{"count":3}'}}, spec: {restartPolicy: {type: OnFailure, onFailureRetries: %d}}}`
	due := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	for _, test := range []struct{ workload, pod, want string }{
		{fmt.Sprintf(job, "backoffLimit: 6"), ofJob, "job/w is evicted at 2030-01-01 12:01 UTC, and fails: its evicted pods"},
		{fmt.Sprintf(job, "backoffLimit: 8"), ofJob, "and waits again 0s"},
		{fmt.Sprintf(job, ignores), ofJob, "and waits again 0s"},
		{fmt.Sprintf(job, "activeDeadlineSeconds: 1800"), ofJob, "job/w ends by 2030-01-01 11:30 UTC 0s"},
		{fmt.Sprintf(job, "activeDeadlineSeconds: 7200, "+ignores), ofJob, "and waits again; its time limit ends it at 2030-01-01 13:00 UTC 1h0m10s"},
		{fmt.Sprintf(job, "activeDeadlineSeconds: 4500, "+ignores), ofJob, "and fails unless it can finish on other nodes by its time limit"},
		{fmt.Sprintf(spark, ""), ofSpark, "spark/w is evicted at 2030-01-01 12:01 UTC, and fails: it has no restartPolicy"},
		{fmt.Sprintf(spark, "restartPolicy: {type: OnFailure}"), ofSpark, "and waits again"},
		{fmt.Sprintf(lostThrice, 0), ofSpark, "and fails: it has used up its retries"},
		{fmt.Sprintf(lostThrice, 1), ofSpark, "and waits again"},
		{"", "labels: {}", "pod/p is evicted at 2030-01-01 12:01 UTC, and fails: no controller"},
		{"", ofWeb, "deployment/web is evicted"},
	} {
		cluster := newCluster(t)
		for _, text := range []string{test.workload, "{apiVersion: v1, kind: Pod, metadata: {name: p, " + test.pod + "}}"} {
			if o := (&unstructured.Unstructured{}); text != "" {
				if err := yaml.Unmarshal([]byte(text), o); err != nil {
					t.Fatal(err)
				}
				o.SetNamespace("team")
				cluster.WithObjects(o)
			}
		}
		o := explainv1.Occupant{Namespace: "team", Kind: "Pod", Name: "p", Pods: []string{"p"}, Fate: "Evicted", DueAt: due}
		o.EvictedAt = due.Add(time.Minute)
		if test.pod == ofSpark { // A node can hold only the reserved capacity of a driver.
			o.Pods = nil
		}
		all, err := outcomesOf(t.Context(), cluster.Build(), &explainv1.Window{End: due.Add(30 * time.Minute), Workloads: []explainv1.Occupant{o}})
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(all[0].name, " ", &all[0], " ", delayForLimits(all)); len(all) != 1 || !strings.Contains(got, test.want) {
			t.Errorf("%s: got %d rows and %q, want %q", test.workload, len(all), got, test.want)
		}
	}
}

func TestOnlyAnEndedWindowIsReplaced(t *testing.T) {
	for state, isReplaced := range map[string]bool{"Ended": true, "Active": false, "": false} {
		old, next := &v1alpha1.NodeWindow{}, &v1alpha1.NodeWindow{}
		old.Name, old.Status.State, next.Name = "drain", state, "drain"
		cluster := newCluster(t).WithObjects(old).Build()
		if err := createOrReplace(t.Context(), cluster, next); (err == nil) != isReplaced {
			t.Errorf("state %q: got %v", state, err)
		}
	}
}

func TestPodsWithoutAQueueAreListed(t *testing.T) {
	cluster := newCluster(t)
	for name, owner := range map[string]string{"member": "Job", "web-0": "StatefulSet", "web-1": "StatefulSet", "agent": "DaemonSet"} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name}, Spec: corev1.PodSpec{NodeName: "n"}}
		pod.OwnerReferences = []metav1.OwnerReference{{Kind: owner, Name: name[:3], Controller: new(true)}}
		cluster.WithObjects(pod)
	}
	member := explainv1.Occupant{Namespace: "team", Kind: "Job", Name: "member", Pods: []string{"member"}, Fate: "Ends"}
	w := &explainv1.Window{Nodes: 1, NodeNames: []string{"n"}, Workloads: []explainv1.Occupant{member}}
	reader := cluster.Build()
	all, err := outcomesOf(t.Context(), reader, w)
	if err != nil || len(all) != 2 || all[0].name != "statefulset/web" || caveatOf(all) == "" {
		t.Errorf("got %+v", all)
	}
	w.Queues, w.Workloads, w.PodsWithoutQueue = []string{"of-member"}, nil, []string{"team/agent", "team/web-0"}
	all, err = outcomesOf(t.Context(), reader, w)
	if err != nil || len(all) != 1 || all[0].name != "statefulset/web" || !strings.HasSuffix(all[0].String(), "no queue: stop or move it") {
		t.Errorf("in a reservation: got %+v", all)
	}
}

func TestOnlyMissingPermissionsHideWorkloads(t *testing.T) {
	for _, failure := range []error{apierrors.NewForbidden(corev1.Resource("pods"), "", nil), apierrors.NewTimeoutError("slow", 1)} {
		cluster := newCluster(t).WithInterceptorFuncs(interceptor.Funcs{
			List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error { return failure },
		})
		w := &explainv1.Window{Workloads: []explainv1.Occupant{{Namespace: "team", Kind: "Pod", Name: "p"}}}
		if all, err := outcomesOf(t.Context(), cluster.Build(), w); len(all) != 1 || (err == nil) != apierrors.IsForbidden(failure) {
			t.Errorf("%v: got %+v and %v", failure, all, err)
		}
	}
}

func TestAnEvictionThatIsDueHasNoTime(t *testing.T) {
	o := outcome{Occupant: explainv1.Occupant{Fate: explainv1.FateEvicted, EvictedAt: time.Unix(0, 0)}}
	if got := o.String(); got != "is evicted at once, and waits again" {
		t.Errorf("got %q", got)
	}
}

func TestAJobThatAnEarlierWindowEvictsDoesNotFailThisOne(t *testing.T) {
	o := outcome{Occupant: explainv1.Occupant{Fate: explainv1.FateEvicted, EarlierWindow: "patching"}, failure: "no retries"}
	if got := o.String(); o.fails() || got != "is evicted at once by the earlier window patching, unless it has ended" {
		t.Errorf("got %q", got)
	}
}
