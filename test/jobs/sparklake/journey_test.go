package sparklake

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/test/testcluster"
)

// teams lets the queue etl borrow two of the five CPUs that the guide's application needs.
const teams = `---
{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: etl}, spec: {deserved: {cpu: 3}, capability: {cpu: 5}}}
---
{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: research}, spec: {deserved: {cpu: 4500m}}}
`

// Airflow submits a job into a full queue. The job waits, starts, and loses half of its executors to another team while
// they write. The table must have each row once, and the run must stay visible after its pods are deleted.
func TestAirflowLoadsATableDespitePreemption(t *testing.T) {
	slowtest.Skip(t)
	for _, line := range []sparkdist.Line{sparkdist.Spark359, sparkdist.Spark413} {
		t.Run(line.Version, func(t *testing.T) { newLake(t, line).play(t, loadTable) })
	}
}

func loadTable(s scenario) {
	s.openGuide("spark-iceberg.md", 1)
	steps := s.openGuide("spark-airflow.md", 1)
	s.apply(teams)
	s.writeParts("orders", 0, 1, 2, 3, 4, 5, 6, 7)
	s.runPod(s.idlePod("earlier", "etl", 5))
	data := s.holdUploads("/shop/orders/data/")

	s.run("airflow db migrate")
	airflow := s.start(steps[0].Commands)
	airflow.awaitOutput(kubernetesOperator.waiting)
	s.awaitEvents("GangOverQuota", 1)
	airflow.awaitOutput(kubernetesOperator.waiting)
	s.deletePod("earlier")

	s.awaitUploads(data, 4) // Each executor has stored a file for a task that is still running.
	research := s.idlePod("research", "research", 0)
	research.Spec.Containers[0].Resources.Requests[corev1.ResourceCPU] = resource.MustParse("4500m")
	s.runPod(research)
	for _, pod := range s.awaitPods("two executors are left", 2, testcluster.IsExecutor, testcluster.Running) {
		s.run(`kubectl exec "$1" -- sh -c "$2"`, pod.Name,
			`test "$(id -u):$(id -g):$HOME" = 185:185:/nonexistent && grep -qs `+sparkdist.ClassArchive+` /proc/*/maps`)
	}
	key := client.ObjectKeyFromObject(&s.applications()[0])
	testcluster.AwaitSparkApplicationThat(s.ctx, s.T, s.SparkClient(s.T), key, "has a sample", func(app *v1beta2.SparkApplication) bool {
		return slices.ContainsFunc(report.Read(app).Sample.Stages, isWriteStage)
	})
	data.open()
	s.must(airflow.wait())

	if content := s.requireEachRowOnce("orders", 8); content.Snapshots != 1 || content.Orphans != 2 {
		s.Errorf("the table has %d snapshots and %d orphan files, want 1 and 2", content.Snapshots, content.Orphans)
	}
	if apps := s.applications(); len(apps) != 1 {
		s.Fatalf("Airflow created %d applications, want 1", len(apps))
	}
	app := testcluster.AwaitSparkApplication(s.ctx, s.T, s.SparkClient(s.T), key, v1beta2.ApplicationStateCompleted)
	s.run("kubectl delete pods --all")
	s.awaitPods("all pods are deleted", 0)
	s.requireReport(app.Name)
	s.requireHistory(app.Status.SparkApplicationID)
}

func (u *user) applications() []v1beta2.SparkApplication {
	u.Helper()
	var list v1beta2.SparkApplicationList
	u.must(u.SparkClient(u.T).List(u.ctx, &list, client.InNamespace(u.namespace)))
	return list.Items
}

// isWriteStage reports whether a stage has one task for each input file.
func isWriteStage(stage report.SlowStage) bool { return stage.Tasks == 8 }

// requireReport checks that the run report shows the write stage and the preempted executors.
func (s scenario) requireReport(name string) {
	s.Helper()
	text := s.run(`muster status "$1"`, name)
	s.Log(text)
	var status struct{ Report report.SparkRun }
	s.must(json.Unmarshal([]byte(s.run(`muster status -o json "$1"`, name)), &status))
	if !slices.ContainsFunc(status.Report.Stages, isWriteStage) {
		s.Errorf("the report lacks the stage that wrote the table: %+v", status.Report)
	}
	if run := status.Report; run.LostExecutors[report.Evicted] != 2 || len(run.LostExecutors) != 1 || !strings.Contains(text, "2 lost") {
		s.Errorf("the report is %+v, want two preempted executors", run)
	}
}

// requireHistory checks that the chart's history server shows the finished run and the two tasks that it lost.
func (s scenario) requireHistory(id string) {
	s.Helper()
	server := s.startHistoryServer()
	get := func(path string) ([]byte, error) {
		return s.Client().CoreV1().Pods(s.namespace).ProxyGet("http", server, "18080", "/api/v1/applications"+path, nil).DoRaw(s.ctx)
	}
	// The server scans the event logs in the background.
	s.must(wait.PollUntilContextCancel(s.ctx, time.Second, true, func(context.Context) (bool, error) {
		list, err := get("")
		return strings.Contains(string(list), `"completed" : true`), err
	}))
	text, err := get("/" + id + "/jobs")
	s.must(err)
	type job struct {
		Status                            string
		NumCompletedTasks, NumFailedTasks int
	}
	var jobs []job
	s.must(json.Unmarshal(text, &jobs))
	if want := (job{Status: "SUCCEEDED", NumCompletedTasks: 8, NumFailedTasks: 2}); !slices.Contains(jobs, want) {
		s.Errorf("the history shows the jobs %+v, want %+v", jobs, want)
	}
}

// startHistoryServer deploys the chart's history server with the guide's S3 settings, and returns the name of its pod.
func (s scenario) startHistoryServer() string {
	s.Helper()
	defaults, err := os.ReadFile(filepath.Join(s.dir, "spark-defaults.conf"))
	s.must(err)
	conf := map[string]string{}
	for _, match := range regexp.MustCompile(`(spark\.hadoop\.\S+)=(\S+)`).FindAllStringSubmatch(string(defaults), -1) {
		conf[match[1]] = match[2]
	}
	env := []corev1.EnvVar{{Name: "SPARK_DAEMON_JAVA_OPTS", Value: "-XX:TieredStopAtLevel=1"}}
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_EC2_METADATA_DISABLED"} {
		env = append(env, corev1.EnvVar{Name: name, Value: os.Getenv(name)})
	}
	values, err := json.Marshal(map[string]any{
		"enabled": true, "image": s.dist.ImageName, "pullPolicy": "Never", "logDirectory": "s3a://lake/events", "sparkConf": conf, "env": env,
	})
	s.must(err)
	tools, err := toolchain.Build(s.ctx, nil, toolchain.Helm)
	s.must(err)
	chart, err := filepath.Abs("../../../charts/muster")
	s.must(err)
	s.run(`"$@" | kubectl apply -f -`, tools.Program(toolchain.Helm, "helm"), "template", "muster", chart, "--namespace", s.namespace,
		"--show-only", "templates/spark-history.yaml", "--set", "image.repository=unused", "--set-json", "historyServer="+string(values))
	return s.awaitPods("the history server is ready", 1, func(pod *corev1.Pod) bool {
		return len(pod.Status.ContainerStatuses) > 0 && pod.Status.ContainerStatuses[0].Ready
	})[0].Name
}
