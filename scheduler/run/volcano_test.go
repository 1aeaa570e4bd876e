package run

import (
	"maps"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/utils/ptr"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	config "muster.sh/muster/api/config/v1alpha1"
)

func TestVolcanoReplacementHandlesEmptyPodGroups(t *testing.T) {
	c := config.NewSchedulerConfiguration()
	if takesEmptyGroups(c) {
		t.Error("they are taken by default")
	}
	c.PodGroups.Empty = config.EnqueueEmpty
	if !takesEmptyGroups(c) {
		t.Error("they are not taken although the configuration enables it")
	}
	c.PodGroups.Empty, c.AdditionalSchedulerNames = config.IgnoreEmpty, []string{volcanoName}
	if !takesEmptyGroups(c) {
		t.Error("they are not taken in the place of Volcano's scheduler")
	}
}

func TestVolcanosSchedulerIsSeenWhereItRuns(t *testing.T) {
	now := time.Now()
	pod := func(phase corev1.PodPhase) *corev1.Pod {
		return &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "volcano-system", Name: "volcano-scheduler-0", Labels: map[string]string{"app": "volcano-scheduler"}},
			Status:     corev1.PodStatus{Phase: phase},
		}
	}
	lease := func(age time.Duration) *coordinationv1.Lease {
		renewed := metav1.NewMicroTime(now.Add(-age))
		return &coordinationv1.Lease{
			ObjectMeta: metav1.ObjectMeta{Namespace: "volcano-system", Name: volcanoName},
			Spec:       coordinationv1.LeaseSpec{HolderIdentity: new("a"), LeaseDurationSeconds: ptr.To[int32](15), RenewTime: &renewed},
		}
	}
	for name, c := range map[string]struct {
		there []runtime.Object
		want  string
	}{
		"it isn't there":                   {nil, ""},
		"it runs alone":                    {[]runtime.Object{pod(corev1.PodRunning)}, "pod volcano-system/volcano-scheduler-0"},
		"it has no node":                   {[]runtime.Object{pod(corev1.PodPending)}, ""},
		"it has just renewed its Lease":    {[]runtime.Object{lease(time.Second)}, "lease volcano-system/volcano"},
		"it was stopped, and left a Lease": {[]runtime.Object{lease(time.Minute)}, ""},
	} {
		if got, err := signOfVolcano(t.Context(), fake.NewClientset(c.there...), now); err != nil || got != c.want {
			t.Errorf("%s: it is seen by %q, error %v", name, got, err)
		}
	}
}

// An administrator's changes to Volcano's queues are preserved.
func TestVolcanosQueuesAreMadeWhereTheyAreMissing(t *testing.T) {
	queues := volcano.SchemeGroupVersion.WithResource("queues")
	own := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": volcano.SchemeGroupVersion.String(), "kind": "Queue",
		"metadata": map[string]any{"name": "default"}, "spec": map[string]any{"weight": int64(5)},
	}}
	c := config.NewSchedulerConfiguration()
	for _, step := range []struct {
		names []string
		want  map[string]int64
	}{
		{nil, map[string]int64{"default": 5}},
		{[]string{volcanoName}, map[string]int64{"default": 5, "root": 1}},
	} {
		client := dynamicfake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), map[schema.GroupVersionResource]string{queues: "QueueList"}, own)
		c.AdditionalSchedulerNames = step.names
		makeVolcanoQueues(t.Context(), c, client)
		all, err := client.Resource(queues).List(t.Context(), metav1.ListOptions{})
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]int64{}
		for _, q := range all.Items {
			got[q.GetName()], _, _ = unstructured.NestedInt64(q.Object, "spec", "weight")
		}
		if !maps.Equal(got, step.want) {
			t.Errorf("where it also serves %v there are queues by weight %v", step.names, got)
		}
	}
}
