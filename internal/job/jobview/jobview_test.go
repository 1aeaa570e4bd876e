package jobview_test

import (
	"strings"
	"testing"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
)

func TestJobStates(t *testing.T) {
	app := &sparkv1beta2.SparkApplication{}
	app.Labels = map[string]string{"muster.sh/queue": "a"} // The pods inherit this label.
	app.Spec.Executor.Instances = ptr.To[int32](3)
	if j := jobview.Spark.Of(app); j.State != "NEW" || j.Queue != "a" || j.Wanted != 4 || j.Ended {
		t.Errorf("a new application is %+v", j)
	}
	app.Spec.Executor.Instances, app.Spec.SparkConf = nil, map[string]string{"spark.executor.instances": "7"}
	if j := jobview.Spark.Of(app); j.Wanted != 8 {
		t.Errorf("an application that sets its executors in sparkConf is %+v", j)
	}
	app.Spec.SparkConf = nil
	app.Spec.DynamicAllocation = &sparkv1beta2.DynamicAllocation{Enabled: true, MinExecutors: ptr.To[int32](1), InitialExecutors: ptr.To[int32](2)}
	app.Spec.BatchSchedulerOptions = &sparkv1beta2.BatchSchedulerConfiguration{Queue: new("b")}
	if j := jobview.Spark.Of(app); j.Queue != "b" || j.Wanted != 3 {
		t.Errorf("an application with dynamic allocation in another queue is %+v", j)
	}
	app.Status.AppState = sparkv1beta2.ApplicationState{State: sparkv1beta2.ApplicationStateFailed, ErrorMessage: "driver failed"}
	if j := jobview.Spark.Of(app); !j.Ended || !j.Failed || j.Message != "driver failed" {
		t.Errorf("a failed application is %+v", j)
	}
	tf := &kubeflow.TFJob{Spec: kubeflow.TFJobSpec{TFReplicaSpecs: map[kubeflow.ReplicaType]*kubeflow.ReplicaSpec{"PS": {Replicas: ptr.To[int32](2)}, "Chief": {}}}}
	tf.Spec.RunPolicy.SchedulingPolicy = &kubeflow.SchedulingPolicy{Queue: "b"}
	condition := func(kind kubeflow.JobConditionType, status corev1.ConditionStatus) {
		tf.Status.Conditions = append(tf.Status.Conditions, kubeflow.JobCondition{Type: kind, Status: status, Message: "it is so"})
	}
	condition(kubeflow.JobCreated, corev1.ConditionTrue)
	condition(kubeflow.JobRunning, corev1.ConditionTrue)
	if j := jobview.TensorFlow.Of(tf); j.State != "Running" || j.Queue != "b" || j.Wanted != 3 || j.Message != "" {
		t.Errorf("a running job is %+v", j)
	}
	tf.Status.Conditions[0].Reason, tf.Status.Conditions[0].Message = v1alpha1.TFJobHindered, "waiting for ResourceQuota team"
	if j := jobview.TensorFlow.Of(tf); j.State != "Running" || j.Message != "waiting for ResourceQuota team" {
		t.Errorf("a job with a missing pod is %+v", j)
	}
	tf.Status.Conditions[1].Status = corev1.ConditionFalse
	condition(kubeflow.JobFailed, corev1.ConditionTrue)
	if j := jobview.TensorFlow.Of(tf); !j.Failed || j.Message != "it is so" {
		t.Errorf("a failed job is %+v", j)
	}
}

func TestLogPodIsSelectedByRole(t *testing.T) {
	pod := func(kind, index string) corev1.Pod {
		return corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: kind + index, Labels: map[string]string{kubeflow.ReplicaTypeLabel: kind, kubeflow.ReplicaIndexLabel: index}}}
	}
	j := jobview.TensorFlow.Of(&kubeflow.TFJob{ObjectMeta: metav1.ObjectMeta{Name: "train"}})
	pods := []corev1.Pod{pod("ps", "0"), pod("worker", "0"), pod("worker", "1")}
	for role, want := range map[string]string{"": "worker0", "worker-1": "worker1", "ps": "ps0"} {
		if p, err := j.LogPod(pods, role); err != nil || p.Name != want {
			t.Errorf("role %q: got %v, %v", role, p, err)
		}
	}
	if _, err := j.LogPod(pods, "chief-0"); err == nil || !strings.Contains(err.Error(), "tf/train has no pod chief-0; its pods are ps-0, worker-0, worker-1") {
		t.Errorf("unknown role: got %v", err)
	}
	if _, err := j.LogPod(nil, ""); err == nil || !strings.Contains(err.Error(), "tf/train has no pods: it is New") {
		t.Errorf("without pods: %v", err)
	}
}

// Spark's client appends its own container to a pod, and webhooks append other containers after it.
func TestLogUsesMainContainer(t *testing.T) {
	for name, tc := range map[string]struct {
		kind       *jobview.Kind
		containers []string
		want       string
	}{
		"a driver with a sidecar":         {jobview.Spark, []string{"proxy", "spark-kubernetes-driver"}, "spark-kubernetes-driver"},
		"a container added by a webhook":  {jobview.Spark, []string{"spark-kubernetes-executor", "istio-proxy"}, "spark-kubernetes-executor"},
		"a container named by a template": {jobview.Spark, []string{"proxy", "main"}, "main"},
		"a replica with a sidecar":        {jobview.TensorFlow, []string{"proxy", "tensorflow"}, "tensorflow"},
	} {
		t.Run(name, func(t *testing.T) {
			pod := &corev1.Pod{}
			for _, c := range tc.containers {
				pod.Spec.Containers = append(pod.Spec.Containers, corev1.Container{Name: c})
			}
			if got := tc.kind.Container(pod); got != tc.want {
				t.Errorf("got container %s, want %s", got, tc.want)
			}
		})
	}
}
