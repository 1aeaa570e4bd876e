package operator

import (
	"fmt"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/dev/localcluster/sparkactor"
)

const (
	// podsEach is the number of pods per application: a driver and an executor.
	podsEach = 2
	// work is the runtime of a measured application's executor.
	work = 5 * time.Second
	// forever is the runtime of a background application's executor.
	forever = 24 * time.Hour
	// nowhere is a node label that no node has.
	nowhere = "muster.sh/nowhere"
)

// Kinds of applications, which are also the prefixes of their names.
const (
	kindLive     = "live"
	kindMeasured = "app"
	// kindWaiting is for applications whose drivers are unschedulable.
	kindWaiting = "waiting"
)

// application returns a SparkApplication with one executor that works for the given time. The application's pods use
// kube-scheduler, regardless of the operator under test.
func application(kind string, i int, works time.Duration) *v1beta2.SparkApplication {
	pod := v1beta2.SparkPodSpec{Cores: ptr.To[int32](1), Memory: new("512m")}
	if kind == kindWaiting {
		pod.NodeSelector = map[string]string{nowhere: "true"}
	}
	return &v1beta2.SparkApplication{
		ObjectMeta: metav1.ObjectMeta{Namespace: tenant(i), Name: fmt.Sprintf("%s-%04d", kind, i)},
		Spec: v1beta2.SparkApplicationSpec{
			Type: v1beta2.SparkApplicationTypeScala, Mode: v1beta2.DeployModeCluster, SparkVersion: "4.3.0", Image: new("spark"),
			MainClass: new("Main"), MainApplicationFile: new("local:///main.jar"),
			RestartPolicy: v1beta2.RestartPolicy{
				Type: v1beta2.RestartPolicyOnFailure, OnFailureRetries: ptr.To[int32](0), OnFailureRetryInterval: ptr.To[int64](1),
				// Spark's client times out after ten seconds, which can happen on a machine with few cores. Retries
				// count toward the operator's cost.
				OnSubmissionFailureRetries: ptr.To[int32](100), OnSubmissionFailureRetryInterval: ptr.To[int64](1),
			},
			SparkConf: map[string]string{
				"spark.kubernetes.scheduler.name": corev1.DefaultSchedulerName,
				sparkactor.KeyDuration:            works.String(),
			},
			Driver:   v1beta2.DriverSpec{SparkPodSpec: *pod.DeepCopy()},
			Executor: v1beta2.ExecutorSpec{SparkPodSpec: pod, Instances: ptr.To[int32](1)},
		},
	}
}
