package jobs

import (
	"bytes"
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/sparkconf"
)

// sparkPods returns a driver and an executor with the labels that Spark sets.
func sparkPods(app string, phase corev1.PodPhase, labels map[string]string) (driver, executor *corev1.Pod) {
	pod := func(role string) *corev1.Pod {
		p := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: app + "-" + role, Labels: map[string]string{"spark-role": role, "spark-app-selector": "spark-" + app}}}
		maps.Copy(p.Labels, labels)
		p.Spec.Containers = []corev1.Container{{Name: "spark-kubernetes-" + role, Ports: []corev1.ContainerPort{{Name: sparkconf.UIPortName, ContainerPort: 4040}}}}
		p.Status.Phase = phase
		return p
	}
	driver, executor = pod("driver"), pod("executor")
	executor.Labels["spark-exec-id"] = "1"
	return driver, executor
}

func TestApplicationsOfSparkSubmitAreJobs(t *testing.T) {
	known, err := jobview.NewScheme()
	if err != nil {
		t.Fatal(err)
	}
	driver, executor := sparkPods("nightly", corev1.PodRunning, nil)
	driver.Labels["muster.sh/queue"] = "research"
	owned, ownedExecutor := sparkPods("pi", corev1.PodRunning, map[string]string{"sparkoperator.k8s.io/app-name": "pi"})
	c := &apiclient.Cluster{WithWatch: fake.NewClientBuilder().WithScheme(known).WithObjects(driver, executor, owned, ownedExecutor).Build(), Namespace: "a"}

	var out bytes.Buffer
	if err := showJobs(t.Context(), c, &out, ""); err != nil {
		t.Fatal(err)
	}
	if table := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(table, "pod/nightly-driver research Running 2/2 ") || strings.Contains(table, "pi") {
		t.Errorf("got\n%s", &out)
	}
	for _, named := range []string{"nightly-driver", "pod/nightly-driver"} {
		j, err := workload.Find(t.Context(), c, named, jobview.All)
		if err != nil {
			t.Fatal(err)
		}
		pods, err := workload.PodsOf(t.Context(), c, j)
		if err != nil || len(pods) != 2 {
			t.Fatalf("%s has %d pods, %v", named, len(pods), err)
		}
		if p, port, err := uiTarget(j, pods); err != nil || p.Name != driver.Name || port != 4040 {
			t.Errorf("UI: got port %v of %v, %v", port, p, err)
		}
		if p, err := j.LogPod(pods, "executor-1"); err != nil || p.Name != executor.Name {
			t.Errorf("executor: got %v, %v", p, err)
		}
	}
	for _, other := range []string{"pi-driver", "nightly-executor"} {
		if j, err := workload.Find(t.Context(), c, other, jobview.All); err == nil {
			t.Errorf("%s is a job: %s", other, j.Name())
		}
	}
	j, err := workload.Find(t.Context(), c, "nightly-driver", jobview.All)
	if err != nil {
		t.Fatal(err)
	}
	if err := (directJobs{c}).KillJob(t.Context(), &j.Job); err != nil {
		t.Fatal(err)
	}
	if _, err := workload.Find(t.Context(), c, "nightly-driver", jobview.All); err == nil || apierrors.IsNotFound(err) {
		t.Errorf("after kill: got %v", err)
	}
}

func TestFailedDriverReportsCause(t *testing.T) {
	driver, _ := sparkPods("nightly", corev1.PodFailed, nil)
	driver.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "spark-kubernetes-driver", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled"}}}}
	if j := jobview.Submitted.Of(driver); !j.Failed || !strings.Contains(j.Message, "ran out of memory (OOMKilled)") {
		t.Errorf("got %+v", j)
	}
	driver.Status.Reason, driver.Status.Message = "Evicted", "the node was low on memory"
	if j := jobview.Submitted.Of(driver); !strings.Contains(j.Message, "nightly-driver was evicted: the node was low on memory") {
		t.Errorf("got %+v", j)
	}
}
