package spark

import (
	"fmt"
	"maps"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/test/testcluster"
)

// sparkApplication submits through the operator, which uses no JVM. Real Spark must accept the operator's objects, and
// the status must show the application's progress and result.
func sparkApplication(s *scenario) {
	s.claimEvents()
	defer s.deployHistoryServer(map[string]any{"volume": corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: events},
	}})()
	s.runIngressController()
	a := application{name: "operated", executors: full, steps: []int{full}}
	s.prepare(a)
	apps, app := s.SparkClient(s.T), s.sparkApplication(a)
	app.Spec.SparkConf["spark.ui.enabled"] = "true" // The UI is the source of the progress.
	enableEventLog(app)
	app.Spec.Driver.ServiceAccount = nil // The operator provides an account.
	app.Spec.Driver.Sidecars = []corev1.Container{{Name: "beside", Image: s.spark.Dist.ImageName, Command: []string{"tini", "--", "sleep", "infinity"}}}
	s.must(apps.Create(s.ctx, app))
	leave := s.meet(a, 0)
	testcluster.AwaitSparkApplication(s.ctx, s.T, apps, client.ObjectKeyFromObject(app), v1beta2.ApplicationStateRunning)
	wantProgress := fmt.Sprintf("jobs 0/1, stages 0/1, tasks 0/%d", full)
	running := testcluster.AwaitSparkApplicationThat(s.ctx, s.T, apps, client.ObjectKeyFromObject(app), "has started its tasks", func(app *v1beta2.SparkApplication) bool {
		return app.Annotations[v1alpha1.ProgressAnnotation] == wantProgress
	})
	s.requireOnlyTheDriverHasAnAccount(a)
	log := s.follow(a.name)
	s.requireOutput("Successfully registered with driver", "logs", a.name, "--executor", "1")
	ui, awaitEndOfUI := s.openUI(a.name)
	if page := s.page(ui + "/jobs/"); !strings.Contains(page, a.name+" - Spark Jobs") {
		s.Errorf("the driver's page is\n%s", page)
	}
	s.requirePages(running)
	leave()
	ended := testcluster.AwaitSparkApplication(s.ctx, s.T, apps, client.ObjectKeyFromObject(app), v1beta2.ApplicationStateCompleted)
	if len(ended.Status.ExecutorState) != full {
		s.Errorf("the status lists the executors %v, want %d", ended.Status.ExecutorState, full)
	}
	s.requireResultsIn(log(), a)
	s.awaitDriver(a, "ends together with its sidecars", testcluster.Ended)
	s.requireResultsIn(s.follow(a.name)(), a) // The log is still available.
	awaitEndOfUI()
	s.requireHistory(ended)
	s.must(apps.Delete(s.ctx, app))
}

// requireOnlyTheDriverHasAnAccount checks that executors, which run user code too, do not get the driver's permissions.
func (s *scenario) requireOnlyTheDriverHasAnAccount(a application) {
	pods, err := s.Client().CoreV1().Pods(namespace).List(s.ctx, metav1.ListOptions{LabelSelector: "sparkoperator.k8s.io/app-name=" + a.name})
	s.must(err)
	accounts := map[string]string{}
	for _, pod := range pods.Items {
		accounts[pod.Labels["spark-role"]] = pod.Spec.ServiceAccountName
	}
	if want := map[string]string{"driver": "muster-spark", "executor": "default"}; !maps.Equal(accounts, want) {
		s.Errorf("got service accounts %v, want %v", accounts, want)
	}
}

// sparkApplication returns a typical SparkApplication with the settings that other scenarios pass to spark-submit.
func (s *fixture) sparkApplication(a application) *v1beta2.SparkApplication {
	app := &v1beta2.SparkApplication{
		ObjectMeta: metav1.ObjectMeta{Name: a.name, Namespace: namespace},
		Spec: v1beta2.SparkApplicationSpec{
			Type: v1beta2.SparkApplicationTypePython, Mode: v1beta2.DeployModeCluster, SparkVersion: s.spark.Dist.Version,
			MainApplicationFile: new("local://" + s.inPods("parts.py")), Arguments: s.arguments(a),
			SparkConf: map[string]string{},
		},
	}
	app.Spec.Driver.ServiceAccount = ptr.To(sparksubmit.DriverAccount)
	for _, setting := range append(sparksubmit.Frugal(s.spark.Dist.ImageName), s.settings(a)...) {
		app.Spec.SparkConf[setting.Key] = setting.Value
	}
	return app
}
