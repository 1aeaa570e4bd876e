package sparklake

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/dev/localcluster/sparkactor"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/test/testcluster"
)

// operator describes one of the guide's DAGs.
type operator struct {
	name, file string
	// waiting is the message that the task repeats while its job is queued.
	waiting string
}

var (
	kubernetesOperator = operator{"SparkKubernetesOperator", "orders_dag.py", "Spark job submitted but not yet started"}
	submitOperator     = operator{"SparkSubmitOperator", "report_dag.py", "(phase: Pending)"}
)

// Each case has its own namespace, queue and simulated node. In every case, exactly one driver must succeed, and two
// drivers must never run at the same time.
func TestAirflowRunsAJobOnce(t *testing.T) {
	slowtest.Skip(t)
	cases := []struct {
		operator
		name   string
		starts int
		play   func(*task)
	}{
		{kubernetesOperator, "waits for a ResourceQuota", 1, waitForResourceQuota},
		{kubernetesOperator, "waits for queue quota", 1, waitForQueueQuota},
		{kubernetesOperator, "waits for capacity", 1, waitForCapacity},
		{kubernetesOperator, "retries after a preemption", 2, retryAfterPreemption},
		{kubernetesOperator, "retries after a timeout in a ResourceQuota wait", 1, retryAfterQuotaTimeout},
		{kubernetesOperator, "reattaches after a worker crash", 1, reattachAfterCrash},
		{submitOperator, "retries after a ResourceQuota refuses the driver", 1, retryAfterRefusal},
		{submitOperator, "waits for queue quota", 1, waitForQueueQuota},
		{submitOperator, "waits for capacity", 1, waitForCapacity},
		{submitOperator, "retries after a preemption", 2, retryAfterPreemption},
		{submitOperator, "starts no second driver after a worker crash", 1, failAfterCrash},
	}
	dist := ensureSpark(t, sparkdist.Spark413)
	ctx, cluster := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Operators: true, Timeout: 25 * time.Minute,
		Nodes: len(cases), Shape: fmt.Sprintf("cpu=%d,memory=32Gi", nodeCPUs),
		Manifest: []byte("apiVersion: scheduling.k8s.io/v1\nkind: PriorityClass\nmetadata: {name: urgent}\nvalue: 1000\n"),
	})
	cluster.PlaySpark(ctx, t)
	nodes, err := cluster.Client().CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for i, tc := range cases {
		t.Run(tc.operator.name+" "+tc.name, func(t *testing.T) {
			t.Parallel()
			team := fmt.Sprint("team-", i)
			u := newUser(testcluster.Within(t, 5*time.Minute), t, cluster, team, `"default"`, `"`+team+`"`, "etl", team)
			k := newTask(u, tc.operator, dist, nodes.Items[i].Name)
			pods, err := u.Client().CoreV1().Pods(team).Watch(u.ctx, metav1.ListOptions{})
			u.must(err)
			defer pods.Stop()
			tc.play(k)
			k.requireOneRun(pods, tc.starts)
		})
	}
}

// task is an Airflow task whose job runs on one simulated node.
type task struct {
	*user
	operator
	node  string
	tries int
	conf  map[string]string
}

func newTask(u *user, op operator, dist sparkdist.Dist, node string) *task {
	u.Helper()
	u.openGuide("spark-iceberg.md", 1)
	u.openGuide("spark-airflow.md", 1)
	u.env = append(append(u.env, sparksubmit.JavaEnv(dist)...), "SPARK_HOME="+dist.Home, "SPARK_LOCAL_IP=127.0.0.1",
		`AIRFLOW_CONN_SPARK_DEFAULT={"conn_type": "spark", "host": "k8s://`+u.RESTConfig().Host+`"}`)
	u.apply("apiVersion: v1\nkind: Namespace\nmetadata: {name: " + u.namespace + "}")
	for _, account := range []string{"default", "spark"} {
		u.apply(fmt.Sprintf("apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: %s, namespace: %s}", account, u.namespace))
	}
	k := &task{user: u, operator: op, node: node, conf: map[string]string{
		"spark.kubernetes.container.image":                       dist.ImageName,
		"spark.kubernetes.node.selector." + corev1.LabelHostname: node,
		"spark.kubernetes.submission.connectionTimeout":          "60000",
		"spark.kubernetes.submission.requestTimeout":             "60000",
		sparkactor.KeyStartDelay:                                 "100ms",
		sparkactor.KeyDuration:                                   "1s",
	}}
	k.limitQueue(2 * nodeCPUs)
	return k
}

func (k *task) limitQueue(cpus int) {
	k.Helper()
	k.apply(fmt.Sprintf("apiVersion: scheduling.volcano.sh/v1beta1\nkind: Queue\nmetadata: {name: %s}\nspec: {capability: {cpu: %d}}", k.namespace, cpus))
}

// try starts the next try, with optional overrides of the operator's attributes.
func (k *task) try(attributes map[string]any) *process {
	k.Helper()
	k.tries++
	conf, err := json.Marshal(k.conf)
	k.must(err)
	overrides, err := json.Marshal(attributes)
	k.must(err)
	return k.start(`python run_try.py "$@"`, k.file, fmt.Sprint(k.tries), string(conf), string(overrides))
}

// blocker is the name of the pod that keeps the job from running.
const blocker = "blocker"

func (k *task) block(cpus int) {
	k.Helper()
	pod := k.idlePod(blocker, k.namespace, cpus)
	pod.Spec.NodeSelector, pod.Spec.PriorityClassName = map[string]string{corev1.LabelHostname: k.node}, "urgent"
	k.runPod(pod)
}

func (k *task) fillResourceQuota() {
	k.Helper()
	k.block(5)
	k.run(`kubectl -n "$1" create quota team --hard=requests.cpu=5`, k.namespace)
	k.awaitQuotaUsage(5)
}

func (k *task) awaitQuotaUsage(cpus int) {
	k.Helper()
	k.run(`kubectl -n "$1" wait quota/team --timeout=-1s --for='jsonpath={.status.used.requests\.cpu}'="$2"`, k.namespace, fmt.Sprint(cpus))
}

// tryUntilQueued starts a try, and waits until it has polled a job that waits for the given reason.
func (k *task) tryUntilQueued(reason string) *process {
	k.Helper()
	try := k.try(nil)
	try.awaitOutput(k.waiting)
	k.awaitEvents(reason, 1)
	try.awaitOutput(k.waiting)
	return try
}

// finish unblocks the job, and waits for the try to succeed.
func (k *task) finish(try *process) {
	k.Helper()
	k.deletePod(blocker)
	k.must(try.wait())
}

func waitForResourceQuota(k *task) {
	k.fillResourceQuota()
	k.finish(k.tryUntilQueued("SparkApplicationWaitsForQuota"))
}

func waitForQueueQuota(k *task) {
	k.limitQueue(5)
	k.block(5)
	k.finish(k.tryUntilQueued("GangOverQuota"))
}

func waitForCapacity(k *task) {
	k.block(nodeCPUs)
	k.finish(k.tryUntilQueued("GangNoRoom"))
}

func retryAfterPreemption(k *task) {
	k.conf[sparkactor.KeyDuration] = "24h"
	first := k.try(nil)
	first.awaitOutput("Running")
	k.awaitPods("the driver runs", 1, testcluster.IsDriver, testcluster.Running)
	k.block(nodeCPUs)
	first.awaitFailure("Exception")
	k.awaitPods("the driver is deleted", 0, testcluster.IsDriver)
	k.conf[sparkactor.KeyDuration] = "1s"
	k.finish(k.tryUntilQueued("GangNoRoom"))
}

func retryAfterQuotaTimeout(k *task) {
	k.fillResourceQuota()
	// Airflow reads the missing driver for its error message, and fails before it deletes the application.
	k.try(map[string]any{"startup_timeout_seconds": 0}).awaitFailure("not found")
	second := k.try(nil)
	k.awaitEvents("SparkApplicationWaitsForQuota", 2)
	k.finish(second)
}

func reattachAfterCrash(k *task) {
	k.block(nodeCPUs)
	k.tryUntilQueued("GangNoRoom").kill()
	second := k.try(nil)
	second.awaitOutput("Waiting up to 21600s to get the POD scheduled")
	k.finish(second)
}

func retryAfterRefusal(k *task) {
	k.fillResourceQuota()
	k.try(nil).awaitFailure("exceeded quota")
	k.deletePod(blocker)
	k.awaitQuotaUsage(0)
	k.must(k.try(nil).wait())
}

func failAfterCrash(k *task) {
	k.block(nodeCPUs)
	k.tryUntilQueued("GangNoRoom").kill()
	k.try(nil).awaitFailure("already exists")
	k.deletePod(blocker)
}

// requireOneRun waits until nothing is left that could run, and checks the history of the namespace's drivers.
func (k *task) requireOneRun(pods watch.Interface, starts int) {
	k.Helper()
	for _, app := range k.applications() {
		testcluster.AwaitSparkApplicationThat(k.ctx, k.T, k.SparkClient(k.T), client.ObjectKeyFromObject(&app), "has ended", func(app *v1beta2.SparkApplication) bool {
			return app.Status.AppState.State == v1beta2.ApplicationStateCompleted || app.Status.AppState.State == v1beta2.ApplicationStateFailed
		})
	}
	k.awaitPods("all drivers have ended", 0, testcluster.IsDriver, func(pod *corev1.Pod) bool { return !testcluster.Ended(pod) })
	last := k.idlePod("end-of-history", k.namespace, 0)
	k.must(k.CreatePod(k.ctx, last))

	started, running, succeeded := sets.New[types.UID](), sets.New[types.UID](), sets.New[types.UID]()
	for change := range pods.ResultChan() {
		pod, ok := change.Object.(*corev1.Pod)
		switch {
		case ok && pod.Name == last.Name:
			if started.Len() != starts || succeeded.Len() != 1 {
				k.Errorf("%d drivers started and %d succeeded, want %d and 1", started.Len(), succeeded.Len(), starts)
			}
			return
		case !ok || !testcluster.IsDriver(pod) || !testcluster.Bound(pod):
		case testcluster.Succeeded(pod):
			succeeded.Insert(pod.UID)
			running.Delete(pod.UID)
		case testcluster.Ended(pod) || change.Type == watch.Deleted:
			running.Delete(pod.UID)
		default:
			started.Insert(pod.UID)
			if running.Insert(pod.UID).Len() > 1 {
				k.Errorf("driver %s runs next to another driver", pod.Name)
			}
		}
	}
	k.Fatal("the watch of the pods ended early")
}
