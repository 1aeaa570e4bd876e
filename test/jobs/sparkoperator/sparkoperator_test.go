// Package sparkoperator tests that muster-operators, with the chart's permissions, runs SparkApplications as Kubeflow's
// operator does. The control plane is real. The nodes and the Spark drivers are simulated.
package sparkoperator

import (
	"context"
	"maps"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const guide = "../../../docs/guides/spark-applications.md"

// operatorsConfig enables Ingresses and limits the namespaces. Simulated drivers cannot be polled for progress.
const operatorsConfig = `
apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
namespaces: [default, bounded]
spark:
  ingress: {urlFormat: '{{$appName}}.{{$appNamespace}}.example.com', ofPorts: true}
  progress: {interval: 0s}
`

// fixture is a cluster that runs SparkApplications.
type fixture struct {
	*testcluster.Cluster
	client client.WithWatch
}

func newFixture(t *testing.T, nodes int, shape string) (context.Context, *fixture) {
	t.Helper()
	ctx, cluster := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: nodes, Shape: shape, Operators: true, OperatorsConfig: operatorsConfig,
	})
	cluster.PlaySpark(ctx, t)
	cluster.ExecutorShape = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1"), corev1.ResourceMemory: resource.MustParse("896Mi")}
	s := &fixture{cluster, cluster.SparkClient(t)}
	s.confine(ctx, t)
	return ctx, s
}

// pi returns an application with one driver and two executors, sized as in the guide.
func pi(name string, change func(*v1beta2.SparkApplication)) *v1beta2.SparkApplication {
	app := &v1beta2.SparkApplication{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: testcluster.Namespace},
		Spec: v1beta2.SparkApplicationSpec{
			Type: v1beta2.SparkApplicationTypeScala, Mode: v1beta2.DeployModeCluster, SparkVersion: "4.3.0", Image: new("spark"),
			MainClass: new("Pi"), MainApplicationFile: new("local:///pi.jar"),
			SparkConf: map[string]string{"spark.muster.simulated.duration": "2s", "spark.muster.simulated.startDelay": "100ms"},
			Driver:    v1beta2.DriverSpec{SparkPodSpec: v1beta2.SparkPodSpec{Memory: new("512m")}},
			Executor:  v1beta2.ExecutorSpec{SparkPodSpec: v1beta2.SparkPodSpec{Memory: new("512m")}, Instances: ptr.To[int32](2)},
		},
	}
	if change != nil {
		change(app)
	}
	return app
}

func (s *fixture) create(ctx context.Context, t *testing.T, apps ...*v1beta2.SparkApplication) {
	t.Helper()
	for _, app := range apps {
		if err := s.client.Create(ctx, app); err != nil {
			t.Fatal(err)
		}
	}
}

func (s *fixture) awaitState(ctx context.Context, t *testing.T, name string, state v1beta2.ApplicationStateType) *v1beta2.SparkApplication {
	t.Helper()
	return testcluster.AwaitSparkApplication(ctx, t, s.client, client.ObjectKey{Namespace: testcluster.Namespace, Name: name}, state)
}

func (s *fixture) edit(ctx context.Context, t *testing.T, name string, change func(*v1beta2.SparkApplication)) {
	t.Helper()
	app := &v1beta2.SparkApplication{}
	if err := s.client.Get(ctx, client.ObjectKey{Namespace: testcluster.Namespace, Name: name}, app); err != nil {
		t.Fatal(err)
	}
	old := app.DeepCopy()
	change(app)
	if err := s.client.Patch(ctx, app, client.MergeFrom(old)); err != nil {
		t.Fatal(err)
	}
}

func TestSparkApplicationsRun(t *testing.T) {
	ctx, s := newFixture(t, 2, "cpu=4,memory=16Gi")
	t.Run("the guide's example runs", func(t *testing.T) {
		examples := testcluster.Examples(t, guide, "SparkApplication")
		if len(examples) != 1 {
			t.Fatalf("the guide has %d examples", len(examples))
		}
		if err := s.client.Create(ctx, examples[0]); err != nil {
			t.Fatal(err)
		}
		s.awaitState(ctx, t, examples[0].GetName(), v1beta2.ApplicationStateCompleted)
	})
	t.Run("an application runs to completion", func(t *testing.T) {
		s.create(ctx, t, pi("plain", nil))
		app := s.awaitState(ctx, t, "plain", v1beta2.ApplicationStateCompleted)
		if app.Status.ExecutionAttempts != 1 || app.Status.TerminationTime.IsZero() || len(app.Status.ExecutorState) != 2 {
			t.Errorf("the status is %+v", app.Status)
		}
	})
	t.Run("an application is suspended and resumed", func(t *testing.T) {
		s.create(ctx, t, pi("paused", func(app *v1beta2.SparkApplication) { app.Spec.SparkConf["spark.muster.simulated.duration"] = "10s" }))
		s.awaitState(ctx, t, "paused", v1beta2.ApplicationStateRunning)
		s.edit(ctx, t, "paused", func(app *v1beta2.SparkApplication) { app.Spec.Suspend = new(true) })
		s.awaitState(ctx, t, "paused", v1beta2.ApplicationStateSuspended)
		s.edit(ctx, t, "paused", func(app *v1beta2.SparkApplication) { app.Spec.Suspend = nil })
		app := s.awaitState(ctx, t, "paused", v1beta2.ApplicationStateCompleted)
		if app.Status.SubmissionAttempts != 2 {
			t.Errorf("got %d submissions, want 2", app.Status.SubmissionAttempts)
		}
	})
	t.Run("a lost driver is run again", func(t *testing.T) {
		s.create(ctx, t, pi("lost", func(app *v1beta2.SparkApplication) {
			app.Spec.RestartPolicy = v1beta2.RestartPolicy{Type: v1beta2.RestartPolicyOnFailure, OnFailureRetries: ptr.To[int32](1), OnFailureRetryInterval: ptr.To[int64](1)}
		}))
		s.awaitState(ctx, t, "lost", v1beta2.ApplicationStateRunning)
		driver := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "lost-driver", Namespace: testcluster.Namespace}}
		if err := s.client.Delete(ctx, driver, client.GracePeriodSeconds(0)); err != nil {
			t.Fatal(err)
		}
		app := s.awaitState(ctx, t, "lost", v1beta2.ApplicationStateCompleted)
		if app.Status.ExecutionAttempts != 2 {
			t.Errorf("got %d runs, want 2", app.Status.ExecutionAttempts)
		}
	})
	t.Run("an invalid application reports why it failed", func(t *testing.T) {
		s.create(ctx, t, pi("wrong", func(app *v1beta2.SparkApplication) { app.Spec.SparkConf["spark.driver.memoryOverhead"] = "much" }))
		app := s.awaitState(ctx, t, "wrong", v1beta2.ApplicationStateFailed)
		if message := app.Status.AppState.ErrorMessage; message == "" {
			t.Error("the failure has no reason")
		}
	})
	t.Run("metrics count the applications", func(t *testing.T) {
		s.awaitMetrics(ctx, t, "spark_application_count 5", "spark_application_submit_count 6", "spark_application_failed_submission_count 1",
			"spark_application_success_count 4", "spark_application_failure_count 1", "spark_application_running_count 0",
			"spark_application_start_latency_seconds_count 4", "spark_executor_running_count 0")
	})
	t.Run("manifests for Kubeflow's operator run unchanged and ignored fields are reported", func(t *testing.T) { s.runsAsWritten(ctx, t) })
	t.Run("a driver eviction does not count as a retry", func(t *testing.T) { s.sparesLosses(ctx, t) })
	t.Run("an application is recreated while its driver terminates", func(t *testing.T) { s.runsAgainAtOnce(ctx, t) })
	t.Run("executor rejections are reported before the driver is created", func(t *testing.T) { s.predictsRefusals(ctx, t) })
	t.Run("invalid objects are rejected at admission", func(t *testing.T) { s.refusesAtOnce(ctx, t) })
	t.Run("stored invalid objects still get a status", func(t *testing.T) { s.toleratesStoredInvalidSpecs(ctx, t) })
	t.Run("an invalid template fails only its own application", func(t *testing.T) { s.failsAlone(ctx, t) })
	t.Run("a driver owns the objects that its settings require", func(t *testing.T) { s.ownsAll(ctx, t) })
	t.Run("a restarted operator resumes its work", func(t *testing.T) {
		s.create(ctx, t, pi("handed", nil))
		s.awaitState(ctx, t, "handed", v1beta2.ApplicationStateRunning)
		if err := s.Outage(ctx, localcluster.OperatorsComponent); err != nil {
			t.Fatal(err)
		}
		s.awaitState(ctx, t, "handed", v1beta2.ApplicationStateCompleted)
	})
	t.Run("the guide's schedule waits until its next run is due", func(t *testing.T) { s.guidesSchedule(ctx, t) })
	t.Run("a schedule creates each run once even if the operator is killed", func(t *testing.T) { s.runsAtItsTimes(ctx, t) })
	t.Run("the concurrency policy is enforced", func(t *testing.T) { s.heedsItsPolicy(ctx, t) })
	t.Run("an invalid schedule is reported and can be fixed", func(t *testing.T) { s.refusesSchedule(ctx, t) })
	t.Run("the guide's Connect server starts, restarts and is deleted", func(t *testing.T) { s.servesConnect(ctx, t) })
	t.Run("a standby resumes the leader's unfinished work", func(t *testing.T) { s.handsOver(ctx, t) })
	t.Run("an expired application is deleted with its objects", func(t *testing.T) { s.leavesNothing(ctx, t) })
	requireDrivers(t, s.RequireNoFault(t, 2), map[string]int{handedOver: 1})
	t.Run("mutated manifests do not break the operators", func(t *testing.T) {
		slowtest.Skip(t)
		s.toleratesMutations(ctx, t)
	})
}

// ownsAll checks that the operator creates one object of every kind that it may create. The claim is never bound, so
// the driver stays pending.
func (s *fixture) ownsAll(ctx context.Context, t *testing.T) {
	t.Helper()
	const claim = "spark.kubernetes.driver.volumes.persistentVolumeClaim.data."
	app := pi("owner", func(app *v1beta2.SparkApplication) {
		app.Spec.Monitoring = &v1beta2.MonitoringSpec{ExposeDriverMetrics: true, Prometheus: &v1beta2.PrometheusSpec{JmxExporterJar: "/jmx.jar"}}
		app.Spec.DriverIngressOptions = []v1beta2.DriverIngressConfiguration{{
			ServicePort: ptr.To[int32](5000), ServicePortName: new("app"), IngressURLFormat: "https://example.com/{{$appName}}",
		}}
		maps.Copy(app.Spec.SparkConf, map[string]string{
			"spark.kubernetes.authenticate.driver.oauthToken": "token",
			claim + "mount.path":                              "/data",
			claim + "options.claimName":                       "OnDemand",
			claim + "options.storageClass":                    "none",
			claim + "options.sizeLimit":                       "1Gi",
		})
	})
	s.create(ctx, t, app)
	driver := s.awaitState(ctx, t, "owner", v1beta2.ApplicationStateSubmitted).Status.DriverInfo
	if driver.WebUIIngressAddress != "http://owner."+testcluster.Namespace+".example.com" {
		t.Errorf("the driver's UI address is %q", driver.WebUIIngressAddress)
	}
	owned := []client.ObjectList{&corev1.SecretList{}, &corev1.PersistentVolumeClaimList{}, &networkingv1.IngressList{}, &networkingv1.NetworkPolicyList{}, &corev1.ServiceList{}}
	for _, list := range owned {
		if err := s.client.List(ctx, list, client.InNamespace(testcluster.Namespace)); err != nil {
			t.Fatal(err)
		}
		if count(list) == 0 {
			t.Errorf("%T is empty", list)
		}
	}
	if err := s.client.Delete(ctx, app); err != nil {
		t.Fatal(err)
	}
	for _, list := range owned[:2] {
		s.awaitGone(ctx, t, list, "")
	}
}

// leavesNothing checks that all applications are deleted when their time to live expires.
func (s *fixture) leavesNothing(ctx context.Context, t *testing.T) {
	t.Helper()
	var apps v1beta2.SparkApplicationList
	if err := s.client.List(ctx, &apps); err != nil {
		t.Fatal(err)
	}
	if len(apps.Items) == 0 {
		t.Fatal("there is no application to expire")
	}
	for _, app := range apps.Items {
		s.edit(ctx, t, app.Name, func(app *v1beta2.SparkApplication) { app.Spec.TimeToLiveSeconds = ptr.To[int64](0) })
		s.awaitGone(ctx, t, &v1beta2.SparkApplicationList{}, app.Name)
	}
	for _, list := range []client.ObjectList{&corev1.PodList{}, &networkingv1.IngressList{}, &networkingv1.NetworkPolicyList{}, &corev1.ServiceList{}} {
		s.awaitGone(ctx, t, list, "")
	}
}

// awaitGone waits until the named object is gone, or all objects if name is empty.
func (s *fixture) awaitGone(ctx context.Context, t *testing.T, list client.ObjectList, name string) {
	t.Helper()
	options := []client.ListOption{client.InNamespace(testcluster.Namespace)}
	if name != "" {
		options = append(options, client.MatchingFields{"metadata.name": name})
	}
	events, err := s.client.Watch(ctx, list, options...)
	if err != nil {
		t.Fatal(err)
	}
	defer events.Stop()
	for {
		if err := s.client.List(ctx, list, options...); err != nil {
			t.Fatal(err)
		}
		if left := count(list); left == 0 {
			return
		}
		if _, open := <-events.ResultChan(); !open {
			t.Fatalf("%T is not empty", list)
		}
	}
}

// count returns the number of objects, excluding the API server's Service.
func count(list client.ObjectList) int {
	switch l := list.(type) {
	case *v1beta2.SparkApplicationList:
		return len(l.Items)
	case *corev1.PodList:
		return len(l.Items)
	case *networkingv1.IngressList:
		return len(l.Items)
	case *networkingv1.NetworkPolicyList:
		return len(l.Items)
	case *corev1.SecretList:
		return len(l.Items)
	case *corev1.PersistentVolumeClaimList:
		return len(l.Items)
	case *corev1.ServiceList:
		left := 0
		for _, service := range l.Items {
			if service.Name != "kubernetes" {
				left++
			}
		}
		return left
	}
	return -1
}
