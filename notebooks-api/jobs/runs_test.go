package jobs

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/job/jobview"
)

func parseObject(t *testing.T, text string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestRunsOfARecurringJobShareAKey(t *testing.T) {
	for text, kind := range map[string]*jobview.Kind{
		`{metadata: {name: etl}}`: jobview.Spark,
		`{metadata: {name: x}, spec: {driver: {annotations: {muster.sh/application: etl}}}}`:               jobview.Spark,
		`{metadata: {name: x, labels: {spark-app-name: etl}}}`:                                             jobview.Submitted,
		`{metadata: {name: x, annotations: {muster.sh/application: etl}}}`:                                 jobview.TensorFlow,
		`{metadata: {name: x}, spec: {template: {metadata: {annotations: {muster.sh/application: etl}}}}}`: jobview.BatchJob,
	} {
		if got := newRecord(kind, parseObject(t, text)).job.recurrence(); got != "etl" {
			t.Errorf("%s %s has the key %q", kind.API, text, got)
		}
	}
}

// A driver deletes a killed executor at once. The pod of an earlier job with the same name does not count.
func TestOOMKillsOutliveTheirPods(t *testing.T) {
	x := NewIndex()
	app := parseObject(t, `{metadata: {namespace: a, name: etl, uid: "1", resourceVersion: "1", creationTimestamp: "2030-01-01T00:00:00Z"}}`)
	x.put(jobview.Spark, app)
	for id, age := range map[string]time.Duration{"1": -time.Hour, "2": time.Second} {
		pod := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: "a", Name: id, UID: types.UID(id), CreationTimestamp: metav1.NewTime(app.GetCreationTimestamp().Add(age)),
				Labels: map[string]string{jobview.Spark.Label: "etl", "spark-exec-id": id},
			},
			Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "main"}}},
			Status: corev1.PodStatus{Phase: corev1.PodFailed, ContainerStatuses: []corev1.ContainerStatus{{
				Name: "main", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled"}},
			}}},
		}
		x.setPod(pod)
		x.dropPod(pod)
	}
	app.SetResourceVersion("2")
	x.put(jobview.Spark, app)
	if got := x.get("1").job.OOMKilled; !slices.Equal(got, []string{"executor-2"}) {
		t.Errorf("got %v, want executor-2", got)
	}
}

func TestTheHistoryKeepsTheRunReport(t *testing.T) {
	o := parseObject(t, `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, status: {terminationTime: "2026-01-01T00:01:00Z"},
  metadata: {name: etl, uid: one, annotations: {muster.sh/run-report: '{"job": "one", "started": "2026-01-01T00:00:00Z"}'}}}`)
	if got := newRecord(jobview.Spark, o).entry(time.Now()).Shown.(*Job).Report; got == nil || got.RunningSeconds != 60 {
		t.Errorf("got %+v", got)
	}
}
