package sparkoperator

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli"
	"muster.sh/muster/internal/spark/plan"
)

func TestAStreamIsUpdatedOnAFullCluster(t *testing.T) {
	ctx, s := newFixture(t, 1, "cpu=3,memory=16Gi")
	s.create(ctx, t, endless("stream", v1beta2.RestartPolicyAlways))
	first := s.runningDriver(ctx, t, "stream", 1)
	s.await(ctx, t, "stream", "has executors", func(app *application) bool { return len(app.Status.ExecutorState) > 0 })
	s.create(ctx, t, endless("backlog", v1beta2.RestartPolicyNever))
	s.await(ctx, t, "backlog", "waits", func(app *application) bool { return app.Status.AppState.ErrorMessage != "" })

	if err := s.client.Create(ctx, &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: first.Namespace, Name: "pending"},
		Spec: corev1.PersistentVolumeClaimSpec{
			StorageClassName: new("no-class"), AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteMany},
			Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
		},
	}); err != nil {
		t.Fatal(err)
	}
	annotate := func(key, value string) func(*application) {
		return func(app *application) { app.Spec.Driver.Annotations = map[string]string{"muster.sh/" + key: value} }
	}
	for problem, edit := range map[string]func(*application){
		"1.5g":            func(app *application) { app.Spec.SparkConf["spark.executor.memoryOverhead"] = "1.5g" },
		"can't start":     func(app *application) { app.Spec.Executor.Instances = new(int32(50)) },
		"450m":            func(app *application) { app.Spec.Driver.Memory = new("100m") },
		"no-such":         func(app *application) { app.Spec.Executor.PriorityClassName = new("no-such") },
		"may not create":  func(app *application) { app.Spec.Driver.ServiceAccount = new("default") },
		"spark.task.cpus": func(app *application) { app.Spec.SparkConf["spark.task.cpus"] = "2" },
		"min-executors":   annotate("min-executors", "50"),
		"below-minimum":   annotate("below-minimum", "Wait"),
		"rack":            annotate("required-topology", "rack"),
		"h900":            annotate("flavors", "h900"),
		"flavors":         annotate("flavors", "?"),
		"no-claim": func(app *application) {
			const volume = "spark.kubernetes.driver.volumes.persistentVolumeClaim.data."
			app.Spec.SparkConf[volume+"options.claimName"], app.Spec.SparkConf[volume+"mount.path"] = "no-claim", "/data"
		},
		"no-class": func(app *application) {
			const volume = "spark.kubernetes.executor.volumes.persistentVolumeClaim.data."
			app.Spec.SparkConf[volume+"options.claimName"], app.Spec.SparkConf[volume+"mount.path"] = "pending", "/data"
		},
		"typo": func(app *application) {
			app.Spec.BatchSchedulerOptions = &v1beta2.BatchSchedulerConfiguration{Queue: new("typo")}
		},
	} {
		s.edit(ctx, t, "stream", edit)
		s.await(ctx, t, "stream", "rejects the edit", func(app *application) bool { return strings.Contains(app.Status.AppState.ErrorMessage, problem) })
		s.edit(ctx, t, "stream", func(app *application) { app.Spec = endless("stream", v1beta2.RestartPolicyAlways).Spec })
		s.await(ctx, t, "stream", "has no problem", func(app *application) bool { return app.Status.AppState.ErrorMessage == "" })
		if now := s.driver(ctx, t, "stream"); now.UID != first.UID || now.DeletionTimestamp != nil {
			t.Fatalf("the edit with %q stopped the driver", problem)
		}
	}

	update := cli.NewRoot("muster")
	update.SetArgs(append([]string{"--kubeconfig", s.Kubeconfig()},
		strings.Fields("submit spark --update --name stream --image spark:4.3.0 --queue typo --max-memory 9g local:///a.py")...))
	if err := update.ExecuteContext(ctx); err == nil || !strings.Contains(err.Error(), "nothing was updated") {
		t.Fatalf("an update to a missing queue returned %v", err)
	}
	s.await(ctx, t, "stream", "has its old spec and annotations", func(app *application) bool {
		return !plan.Edited(app) && app.Annotations[v1alpha1.MaxMemoryAnnotation] == ""
	})

	for _, version := range []string{"v2", "v3"} {
		before := s.driver(ctx, t, "stream").Labels[plan.LabelSubmissionID]
		s.edit(ctx, t, "stream", func(app *application) { app.Spec.Arguments = []string{version} })
		s.await(ctx, t, "stream", "runs "+version, func(app *application) bool {
			return app.Status.SubmissionID != before && app.Status.AppState.State == v1beta2.ApplicationStateRunning
		})
	}
	if s.driver(ctx, t, "backlog").Spec.NodeName != "" {
		t.Error("the backlog took the capacity of the stream")
	}
}

func TestAStreamThatIsTooLargeLosesNeitherItsTurnNorItsRun(t *testing.T) {
	ctx, s := newFixture(t, 1, "cpu=6,memory=32Gi")
	s.create(ctx, t, endless("other", v1beta2.RestartPolicyAlways))
	s.runningDriver(ctx, t, "other", 1)
	waits := func(app *application) bool {
		return app.Status.AppState.State == v1beta2.ApplicationStateSubmitted && app.Status.AppState.ErrorMessage != ""
	}
	grow, shrink := func(app *application) { *app.Spec.Executor.Instances++ }, func(app *application) { *app.Spec.Executor.Instances-- }
	stream := endless("stream", v1beta2.RestartPolicyAlways)
	grow(stream)
	s.create(ctx, t, stream)
	s.await(ctx, t, "stream", "waits", waits)
	created := s.driver(ctx, t, "stream").CreationTimestamp // Gangs of the same second have no order.
	if err := wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(context.Context) (bool, error) {
		return time.Now().Unix() > created.Unix(), nil
	}); err != nil {
		t.Fatal(err)
	}
	s.create(ctx, t, endless("younger", v1beta2.RestartPolicyNever))
	s.await(ctx, t, "younger", "waits", waits)
	s.edit(ctx, t, "stream", shrink)
	s.await(ctx, t, "stream", "runs", func(app *application) bool {
		if s.driver(ctx, t, "younger").Spec.NodeName != "" {
			t.Fatal("the younger application has passed the stream")
		}
		return slices.Contains(slices.Collect(maps.Values(app.Status.ExecutorState)), v1beta2.ExecutorStateRunning)
	})

	running := s.driver(ctx, t, "stream").UID
	s.edit(ctx, t, "stream", grow)
	s.await(ctx, t, "stream", "delays the edit", func(app *application) bool {
		if s.driver(ctx, t, "stream").UID != running {
			t.Fatal("the edit has stopped the driver")
		}
		return strings.Contains(app.Status.AppState.ErrorMessage, "the new run cannot start yet")
	})
	for _, name := range []string{"younger", "other"} {
		s.edit(ctx, t, name, func(app *application) { app.Spec.Suspend = new(true) })
	}
	s.await(ctx, t, "stream", "grows", func(app *application) bool { return len(app.Status.ExecutorState) == 3 })
}

// The local API server has the admission plugin ExtendedResourceToleration.
func TestGPUExecutorsRunOnTaintedNodes(t *testing.T) {
	ctx, s := newFixture(t, 2, "cpu=3,memory=16Gi,nvidia.com/gpu=1")
	var nodes corev1.NodeList
	if err := s.client.List(ctx, &nodes); err != nil {
		t.Fatal(err)
	}
	s.editNode(ctx, t, nodes.Items[0].Name, func(node *corev1.Node) {
		node.Spec.Taints = append(node.Spec.Taints, corev1.Taint{Key: "nvidia.com/gpu", Value: "present", Effect: corev1.TaintEffectNoSchedule})
	})
	s.create(ctx, t, pi("gpus", func(app *application) {
		app.Spec.SparkConf["spark.executor.resource.gpu.amount"], app.Spec.SparkConf["spark.executor.resource.gpu.vendor"] = "1", "nvidia.com"
	}))
	s.awaitState(ctx, t, "gpus", v1beta2.ApplicationStateCompleted)
}
