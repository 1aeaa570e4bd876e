package jobs

import (
	"strings"
	"testing"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

func TestOnlyARunningDriverHasAUI(t *testing.T) {
	pi := jobFrom(jobview.Spark, &sparkv1beta2.SparkApplication{ObjectMeta: metav1.ObjectMeta{Name: "pi"}})
	over := &sparkv1beta2.SparkApplication{ObjectMeta: metav1.ObjectMeta{Name: "pi"}}
	over.Status.AppState.State = sparkv1beta2.ApplicationStateCompleted
	over.Status.DriverInfo.WebUIAddress = "10.0.0.1:4040"
	withHistory := over.DeepCopy()
	withHistory.Status.DriverInfo.WebUIAddress = "https://history/history/spark-1/"
	train := jobFrom(jobview.TensorFlow, &kubeflow.TFJob{ObjectMeta: metav1.ObjectMeta{Name: "train"}})
	driver := func(phase corev1.PodPhase, ports ...corev1.ContainerPort) corev1.Pod {
		return corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: "pi-driver", Labels: map[string]string{"spark-role": "driver"}},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "sidecar"}, {Name: "spark", Ports: ports}}},
			Status:     corev1.PodStatus{Phase: phase},
		}
	}
	rpc, ui := corev1.ContainerPort{Name: "driver-rpc-port", ContainerPort: 7078}, corev1.ContainerPort{Name: "spark-ui", ContainerPort: 4041}
	for name, c := range map[string]struct {
		job  workload.Job
		pods []corev1.Pod
		want string // the expected error, or empty if the job has a UI
	}{
		"a running driver":                     {pi, []corev1.Pod{driver(corev1.PodRunning, rpc, ui)}, ""},
		"a pending driver":                     {pi, []corev1.Pod{driver(corev1.PodPending, rpc, ui)}, "while its driver runs: pod pi-driver is Pending"},
		"a driver without the port":            {pi, []corev1.Pod{driver(corev1.PodRunning, rpc)}, "pod pi-driver has no port named spark-ui"},
		"no driver":                            {pi, nil, "spark/pi has no pods: it is NEW"},
		"a finished driver":                    {jobFrom(jobview.Spark, over), []corev1.Pod{driver(corev1.PodSucceeded, ui)}, "while its driver runs: pod pi-driver is Succeeded"},
		"a driver with a history":              {jobFrom(jobview.Spark, withHistory), []corev1.Pod{driver(corev1.PodSucceeded, ui)}, "spark/pi is COMPLETED; see the history server at https://history/history/spark-1/"},
		"a finished job whose pod still runs":  {jobFrom(jobview.Spark, over), []corev1.Pod{driver(corev1.PodRunning, ui)}, "while its driver runs: it is COMPLETED"},
		"a finished job with a history server": {jobFrom(jobview.Spark, withHistory), []corev1.Pod{driver(corev1.PodRunning, ui)}, "see the history server at https://history/history/spark-1/"},
		"another kind":                         {train, nil, "tf/train has no UI; only Spark applications have one"},
	} {
		t.Run(name, func(t *testing.T) {
			pod, port, err := uiTarget(&c.job, c.pods)
			switch {
			case c.want == "" && (err != nil || pod.Name != "pi-driver" || port != 4041):
				t.Errorf("got port %d of %v, %v", port, pod, err)
			case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
