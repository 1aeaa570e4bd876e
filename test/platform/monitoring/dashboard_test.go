package monitoring

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

func TestAlertsFireWhenTheyShould(t *testing.T) {
	slowtest.Skip(t)
	promtool := filepath.Join(testcluster.Prometheus(t), "promtool")
	for _, args := range [][]string{{"check", "rules", alerts}, {"test", "rules", "alerts_test.yaml"}} {
		if output, err := exec.CommandContext(t.Context(), promtool, args...).CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, output)
		}
	}
}

// queues defines two queues. One borrows from the other.
const queues = `
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: day}
spec: {deserved: {cpu: 8}}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: night}
spec: {deserved: {cpu: 8}}
`

const tfJobs = `
apiVersion: kubeflow.org/v1
kind: TFJob
metadata: {name: trained, namespace: default}
spec:
  tfReplicaSpecs:
    Chief:
      restartPolicy: Never
      template:
        metadata: {annotations: {muster.sh/simulated-duration: 2s}}
        spec: {containers: [{name: tensorflow, image: train, resources: {requests: {cpu: 100m}}}]}
---
apiVersion: kubeflow.org/v1
kind: TFJob
metadata: {name: doomed, namespace: default}
spec:
  tfReplicaSpecs:
    Chief:
      restartPolicy: Never
      template: {spec: {containers: [{name: tensorflow, image: train, resources: {requests: {cpu: 100m}}}]}}
`

var (
	ofGPUs      = regexp.MustCompile(`\b(DCGM_FI|muster_gpu)_`)
	ofWorkloads = regexp.MustCompile(`\bmuster_workload_`)
)

// TestEachPanelShowsARunOfGangs runs gangs that start, wait, are reclaimed and are refused, and jobs that succeed and
// fail. Afterward, no dashboard panel may be empty.
func TestEachPanelShowsARunOfGangs(t *testing.T) {
	slowtest.Skip(t)
	dir := testcluster.Prometheus(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 2, Shape: "cpu=8,memory=64Gi", Operators: true})
	c.PlaySpark(ctx, t)
	r := &run{T: t, Cluster: c, ctx: ctx}
	began := time.Now()
	s := watch(ctx, t, c, dir)

	r.apply(queues, "Queue")
	for _, name := range []string{"first", "second"} { // The second gang borrows capacity.
		r.gang(testcluster.PodGroup{Name: name, Members: 8, CPUs: 1, Queue: "night"})
		r.runs(name+"-", 8)
		s.await(ctx, t, name+" is counted", `sum(muster_scheduler_gangs{phase="Started"}) > 0`)
	}
	r.gang(testcluster.PodGroup{Name: "owner", Members: 4, CPUs: 1, Queue: "day"})
	r.runs("owner-", 4)
	r.gang(testcluster.PodGroup{Name: "large", Members: 1, CPUs: 100, Queue: "day"},
		testcluster.PodGroup{Name: "picky", Members: 1, CPUs: 1, Queue: "day", Change: besideNobody})
	s.await(ctx, t, "a placement is vetoed", `sum(muster_scheduler_vetoes_total) > 0`)
	r.jobs()

	// A rate needs two samples, and a job is counted only after its pods have ended.
	for _, counter := range []string{
		"spark_application_success_count", "spark_application_failure_count", "training_operator_jobs_successful_total", "training_operator_jobs_failed_total",
	} {
		s.await(ctx, t, counter+" has several samples", "count_over_time("+counter+"[5m]) > 3")
	}
	for title, exprs := range panels(t) {
		for _, expr := range exprs {
			if ofGPUs.MatchString(expr) {
				continue // This cluster has no GPUs. test/node/gpus covers their metrics.
			}
			if ofWorkloads.MatchString(expr) {
				continue // Simulated nodes measure no usage. TestEachPanelOfWorkloadsHasData covers these panels.
			}
			if has, err := s.shows(ctx, expr, began); err != nil || !has {
				t.Errorf("panel %q has no data for %s: %v", title, expr, err)
			}
		}
	}
	s.await(ctx, t, "the alert on gangs that can't start is pending", `ALERTS{alertname="MusterGangsCantStart",alertstate="pending"}`)
	if down, err := s.shows(ctx, `ALERTS{alertname=~"MusterScheduler.*",alertstate="firing"}`, began); err != nil || down {
		t.Errorf("a scheduler alert fired: %v", err)
	}
}

// run runs gangs and jobs on a cluster.
type run struct {
	*testing.T
	*testcluster.Cluster
	ctx context.Context
}

func (r *run) apply(text string, kinds ...string) {
	r.Helper()
	objects, err := testcluster.Objects(text, kinds...)
	if err == nil {
		err = r.Apply(r.ctx, objects...)
	}
	if err != nil {
		r.Fatal(err)
	}
}

func (r *run) gang(groups ...testcluster.PodGroup) {
	r.Helper()
	if err := r.CreatePodGroups(r.ctx, groups...); err != nil {
		r.Fatal(err)
	}
}

// runs waits until the given number of pods with a name prefix run.
func (r *run) runs(prefix string, pods int) {
	r.Helper()
	err := r.Pods.Await(r.ctx, prefix+" runs", func(all []*corev1.Pod) bool {
		return testcluster.Count(all, testcluster.And(testcluster.Running, func(p *corev1.Pod) bool { return strings.HasPrefix(p.Name, prefix) })) == pods
	})
	if err != nil {
		r.Fatal(err)
	}
}

func besideNobody(p *corev1.Pod) {
	p.Spec.Affinity = &corev1.Affinity{PodAffinity: &corev1.PodAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
		LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "nobody"}}, TopologyKey: corev1.LabelHostname,
	}}}}
}

// jobs runs three SparkApplications and two TFJobs. One of each kind fails.
func (r *run) jobs() {
	r.Helper()
	apps := r.SparkClient(r.T)
	for name, state := range map[string]v1beta2.ApplicationStateType{
		"one": v1beta2.ApplicationStateCompleted, "two": v1beta2.ApplicationStateCompleted, "three": v1beta2.ApplicationStateFailed,
	} {
		app := application(name)
		if state == v1beta2.ApplicationStateFailed {
			app.Spec.SparkConf["spark.muster.simulated.duration"] = "1h"
		}
		if err := apps.Create(r.ctx, app); err != nil {
			r.Fatal(err)
		}
		if state == v1beta2.ApplicationStateFailed {
			r.runs(name+"-", 2)
			r.fail(name + "-driver")
		}
		testcluster.AwaitSparkApplication(r.ctx, r.T, apps, client.ObjectKeyFromObject(app), state)
	}
	r.apply(tfJobs, kubeflow.TFJobKind)
	r.runs("doomed-", 1)
	r.fail("doomed-chief-0")
}

// application returns a short SparkApplication with one executor.
func application(name string) *v1beta2.SparkApplication {
	return &v1beta2.SparkApplication{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: testcluster.Namespace},
		Spec: v1beta2.SparkApplicationSpec{
			Type: v1beta2.SparkApplicationTypeScala, Mode: v1beta2.DeployModeCluster, SparkVersion: "4.3.0", Image: new("spark"),
			MainClass: new("Pi"), MainApplicationFile: new("local:///pi.jar"),
			SparkConf: map[string]string{"spark.muster.simulated.duration": "2s"},
			Driver:    v1beta2.DriverSpec{SparkPodSpec: v1beta2.SparkPodSpec{Memory: new("512m")}},
			Executor:  v1beta2.ExecutorSpec{SparkPodSpec: v1beta2.SparkPodSpec{Memory: new("512m")}, Instances: ptr.To[int32](1)},
		},
	}
}

// fail marks a pod as failed, as a kubelet would.
func (r *run) fail(name string) {
	r.Helper()
	pods := r.Client().CoreV1().Pods(testcluster.Namespace)
	pod, err := pods.Get(r.ctx, name, metav1.GetOptions{})
	if err != nil {
		r.Fatal(err)
	}
	pod.Status.Phase = corev1.PodFailed
	for i := range pod.Status.ContainerStatuses {
		pod.Status.ContainerStatuses[i].Ready = false
		pod.Status.ContainerStatuses[i].State = corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1, Reason: "Error", FinishedAt: metav1.Now()}}
	}
	if _, err := pods.UpdateStatus(r.ctx, pod, metav1.UpdateOptions{}); err != nil {
		r.Fatal(err)
	}
}

// chosen replaces Grafana's variables with fixed values.
var chosen = strings.NewReplacer("$__rate_interval", "30s", "$__range", "10m", "$queue", ".*", "$resource", "cpu", "$namespace", "a")

var labelValues = regexp.MustCompile(`^label_values\((.*), (.*)\)$`)

// panels returns the dashboard's expressions by panel title, and the queries of its variables.
func panels(t *testing.T) map[string][]string {
	t.Helper()
	text, err := os.ReadFile("../../../charts/muster/files/monitoring/dashboard.json")
	if err != nil {
		t.Fatal(err)
	}
	var board struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr string }
		}
		Templating struct {
			List []struct{ Name, Type, Query string }
		}
	}
	if err := json.Unmarshal(text, &board); err != nil {
		t.Fatal(err)
	}
	all := map[string][]string{}
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			all[p.Title] = append(all[p.Title], chosen.Replace(target.Expr))
		}
	}
	for _, v := range board.Templating.List {
		if v.Type == "query" {
			parts := labelValues.FindStringSubmatch(v.Query)
			all["variable "+v.Name] = []string{parts[1] + "{" + parts[2] + `!=""}`}
		}
	}
	if len(all) < 20 {
		t.Fatalf("the dashboard has %d panels", len(all))
	}
	return all
}
