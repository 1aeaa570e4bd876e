// Package cli tests submitting, viewing and killing jobs with the muster command.
package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/test/testcluster"
)

const guide = "../../../docs/guides/cli.md"

// fixture is a cluster and a CLI user.
type fixture struct {
	*testing.T
	*testcluster.Cluster
	ctx context.Context
	in  string
	// signedIn is true if the CLI talks to muster-api instead of the Kubernetes API.
	signedIn bool
	// notes collects the standard error of the commands.
	notes bytes.Buffer
}

func TestJobsByTheCommandLine(t *testing.T) {
	config, robot := alertChannels(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 4, Shape: "cpu=4,memory=16Gi", Operators: true, OperatorsConfig: config, API: true,
	})
	c.PlaySpark(ctx, t)
	s := &fixture{T: t, Cluster: c, ctx: ctx}

	s.signsIn()
	s.watchesJobs()
	s.keepsJobs()
	s.endsJobs()
	s.requireOutput("tf/train killed", "kill", "train")
	s.runs("train-", 0)
	s.runsPipeline("-login")
	signedIn := s.runsSameOperations("twin-a")
	s.signsOut()
	for i, direct := range s.runsSameOperations("twin-b") {
		if direct != signedIn[i] {
			t.Errorf("with a kubeconfig: %s\nafter muster login: %s", direct, signedIn[i])
		}
	}
	s.runsPipeline("-direct")

	s.examines()
	s.keepsJobs()
	s.asks()
	directly := s.directly()
	s.requireOutput("TooBig for ", append([]string{"explain", "big"}, directly...)...)
	s.requireOutput("default", append([]string{"queues"}, directly...)...)
	s.requireOutput("default", append([]string{"top"}, directly[:3]...)...)
	s.fails("a self-signed certificate is not trusted by default", "certificate", "queues", "--scheduler", directly[1])
	s.fails("a pending driver has no UI", "spark/big has a UI only while its driver runs: pod big-driver is Pending", "ui", "big")
	s.endsJobs()
	s.resubmitsSavedJob()
	s.knowsSparkSubmit()
	s.fails("a TFJob has no UI", "tf/train has no UI; only Spark applications have one", "ui", "train")
	s.endsConnect()
	c.RequireNoFault(t, 0)
	s.managesWorkloads()
	s.managesAlertRules(robot)
	s.loses()
}

// keepsJobs submits, suspends and inspects jobs. The output must be the same through muster-api and the Kubernetes API.
func (s *fixture) keepsJobs() {
	s.Helper()
	s.requireOutput("JOB  QUEUE", "jobs")
	s.in = example(s.T)
	s.requireOutput("tf/train submitted", "submit", "tf", "-f", "-")
	s.runs("train-", 3)
	s.awaitTFJobState("Running")
	s.requireOutput("tf/train  default  Running  3/3", "jobs")
	s.requireOutput("worker-0", "status", "train")
	s.requireOutput("tf/train suspended", "suspend", "train")
	s.runs("train-", 0)
	s.requireOutput("tf/train resumed", "resume", "train")
	s.runs("train-", 3)

	pi := []string{
		"submit", "spark", "--image", "docker.io/library/spark:4.0.4", "--num-executors", "2", "--executor-memory", "512m",
		"--class", "org.apache.spark.examples.SparkPi", "--conf", "spark.muster.simulated.duration=1h", "--name", "pi",
	}
	s.requireOutput("spark/pi submitted", append(pi, "local:///opt/spark/examples/jars/spark-examples.jar", "1000")...)
	s.runs("pi-", 3)
	s.requireOutput("executor-1", "status", "spark/pi")
	s.requireOutput("spark/etl Succeeded", "submit", "spark", "--wait", "--image", "spark:4.0.4", "--num-executors", "1",
		"--conf", "spark.muster.simulated.duration=1s", "--name", "etl", "--class", "A", "local:///app.jar")
	s.fails("the name pi is taken", "already", append(pi, "local:///app.jar")...)

	s.requireOutput("spark/big submitted", "submit", "spark", "--image", "spark:4.0.4", "--num-executors", "40", "--name", "big", "--class", "A", "local:///app.jar")
	s.waits("big-driver")
	s.requireOutput("any estimate, run: muster explain spark/big", "status", "big")
	s.requireOutput("driver     1  Pending", "status", "big")
	s.requireOutput("TooBig", "explain", "spark/big")
	s.requireOutput("default", "queues")
	s.requireOutput("default", "top")
	s.fails("a pending driver has no log", "pod big-driver is not running yet: ", "logs", "big")
}

// endsJobs checks how ambiguous names are resolved, and kills all jobs except tf/train.
func (s *fixture) endsJobs() {
	s.Helper()
	s.in = strings.ReplaceAll(example(s.T), "name: train", "name: pi")
	s.requireOutput("tf/pi submitted", "submit", "tf", "-f", "-")
	s.fails("the name is ambiguous", "both a SparkApplication and a TFJob are named pi: use spark/pi or tf/pi", "kill", "pi")
	s.requireOutput("tf/pi killed", "kill", "tf/pi", "spark/pi", "big", "etl")
	s.runs("pi-", 0)
	s.fails("the job was deleted", "there is no job pi in namespace default", "status", "pi")
	s.fails("the kind is unknown", "unknown kind flink; use one of spark, tf, ", "status", "flink/pi")
	s.fails("the operator of a kind is not installed", "the cluster has no CRD for RayJob", "status", "ray/pi")
	s.requireOutput("default    tf/train", "jobs", "-A")
}

// resubmitsSavedJob saves the only job, kills it, and submits the saved manifest.
func (s *fixture) resubmitsSavedJob() {
	s.Helper()
	saved, err := s.muster([]string{"jobs", "-o", "yaml"})
	if err != nil || !strings.Contains(saved, "resourceVersion: ") {
		s.Fatalf("cannot save the job: %v\n%s", err, saved)
	}
	s.requireOutput("tf/train killed", "kill", "train")
	s.runs("train-", 0)
	s.in = "# saved\n---\n" + saved
	s.requireOutput("tf/train submitted", "submit", "tf", "-f", "-")
	s.runs("train-", 3)
}

// knowsSparkSubmit lists and kills an application from spark-submit, which exists only as a driver pod.
func (s *fixture) knowsSparkSubmit() {
	s.Helper()
	driver := &unstructured.Unstructured{}
	driver.SetAPIVersion("v1")
	driver.SetKind("Pod")
	driver.SetNamespace("default")
	driver.SetName("nightly-driver")
	driver.SetLabels(map[string]string{"spark-role": "driver", "spark-app-selector": "spark-1"})
	container := map[string]any{"name": "spark-kubernetes-driver", "image": "spark"}
	if err := unstructured.SetNestedSlice(driver.Object, []any{container}, "spec", "containers"); err != nil {
		s.Fatal(err)
	}
	if err := s.Apply(s.ctx, driver); err != nil {
		s.Fatal(err)
	}
	s.requireOutput("pod/nightly-driver  default", "jobs")
	s.fails("an application from spark-submit cannot be suspended", "spark-submit started it", "suspend", "nightly-driver")
	s.requireOutput("pod/nightly-driver killed", "kill", "nightly-driver")
	s.runs("nightly-driver", 0)
}

// endsConnect suspends, resumes and kills a Connect server. Its SparkConnect must not revert these changes.
func (s *fixture) endsConnect() {
	s.Helper()
	servers := testcluster.Examples(s.T, "../../../docs/guides/spark-connect.md", "SparkConnect")
	for _, server := range servers { // By default, the simulated server would exit soon.
		if err := unstructured.SetNestedField(server.Object, "1h", "spec", "sparkConf", "spark.muster.simulated.duration"); err != nil {
			s.Fatal(err)
		}
	}
	if err := s.Apply(s.ctx, servers...); err != nil {
		s.Fatal(err)
	}
	s.runs("shell-", 3)
	s.requireOutput("spark/shell suspended", "suspend", "shell")
	s.runs("shell-", 0)
	s.requireOutput("spark/shell resumed", "resume", "shell")
	s.runs("shell-", 3)
	s.requireOutput("spark/shell killed", "kill", "shell")
	err := s.AwaitAll(s.ctx, sparkv1beta2.SchemeGroupVersion.WithResource("sparkapplications"), "the server's SparkApplication is deleted", func(all []unstructured.Unstructured) bool {
		return !slices.ContainsFunc(all, func(app unstructured.Unstructured) bool { return app.GetName() == "shell" })
	})
	if err != nil {
		s.Fatal(err)
	}
	s.runs("shell-", 0)
}

// example returns the manifest from the guide.
func example(t *testing.T) string {
	t.Helper()
	text, err := yaml.Marshal(testcluster.Examples(t, guide, "TFJob")[0].Object)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// awaitTFJobState waits until the operator reports a TFJob's state, which lags behind the state of its pods.
func (s *fixture) awaitTFJobState(state string) {
	s.Helper()
	err := s.AwaitAll(s.ctx, kubeflow.SchemeGroupVersion.WithResource(kubeflow.TFJobPlural), "a TFJob is "+state, func(all []unstructured.Unstructured) bool {
		return slices.ContainsFunc(all, func(job unstructured.Unstructured) bool {
			conditions, _, _ := unstructured.NestedSlice(job.Object, "status", "conditions")
			return slices.ContainsFunc(conditions, func(c any) bool { return c.(map[string]any)["type"] == state })
		})
	})
	if err != nil {
		s.Fatal(err)
	}
}

// waits waits until a pod has a condition that explains why it is not scheduled.
func (s *fixture) waits(pod string) {
	s.Helper()
	err := s.Pods.Await(s.ctx, pod+" reports why it waits", func(all []*corev1.Pod) bool {
		return testcluster.Count(all, func(p *corev1.Pod) bool {
			return p.Name == pod && slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == corev1.PodScheduled })
		}) == 1
	})
	if err != nil {
		s.Fatal(err)
	}
}

// directly returns the flags that connect to the scheduler with a token, bypassing the API server. Without the last two
// flags, the CLI authenticates with the kubeconfig's certificate.
func (s *fixture) directly() []string {
	s.Helper()
	state, err := localcluster.ReadState(s.Dir())
	if err != nil {
		s.Fatal(err)
	}
	if err := s.Apply(s.ctx, testcluster.Examples(s.T, "../../../docs/reference/scheduler-api.md", "ClusterRole", "ClusterRoleBinding", "ServiceAccount", "RoleBinding")...); err != nil {
		s.Fatal(err)
	}
	token, err := s.Client().CoreV1().ServiceAccounts(testcluster.Namespace).CreateToken(s.ctx, "analyst", &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	if err != nil {
		s.Fatal(err)
	}
	return []string{
		"--scheduler", fmt.Sprintf("https://127.0.0.1:%d", state.Ports[testcluster.MusterComponent]), "--scheduler-insecure",
		"--token", token.Status.Token,
	}
}

// muster runs the command.
func (s *fixture) muster(args []string) (string, error) {
	var out bytes.Buffer
	root := cli.NewRoot("muster")
	if !s.signedIn {
		args = append([]string{"--kubeconfig", s.Kubeconfig()}, args...)
	}
	root.SetArgs(args)
	root.SetIn(strings.NewReader(s.in))
	root.SetOut(&out)
	root.SetErr(io.MultiWriter(&s.notes, os.Stderr))
	err := root.ExecuteContext(s.ctx)
	return out.String(), err
}

// requireOutput runs the CLI and checks that its output contains want.
func (s *fixture) requireOutput(want string, args ...string) {
	s.Helper()
	if got, err := s.muster(args); err != nil || !strings.Contains(got, want) {
		s.Fatalf("muster %s: got error %v and output\n%swant %q", strings.Join(args, " "), err, got, want)
	}
}

// fails runs the CLI and checks that it fails with an error that contains want.
func (s *fixture) fails(because, want string, args ...string) {
	s.Helper()
	if out, err := s.muster(args); err == nil || !strings.Contains(err.Error(), want) {
		s.Fatalf("%s: muster %s: got error %v, want %q; output:\n%s", because, strings.Join(args, " "), err, want, out)
	}
}

// runs waits until exactly the given number of pods with a name prefix exist and run.
func (s *fixture) runs(prefix string, pods int) {
	s.Helper()
	has := func(p *corev1.Pod) bool { return strings.HasPrefix(p.Name, prefix) }
	err := s.Pods.Await(s.ctx, fmt.Sprintf("%d pods with prefix %s are running", pods, prefix), func(all []*corev1.Pod) bool {
		return testcluster.Count(all, testcluster.And(has, testcluster.Running)) == pods && testcluster.Count(all, has) == pods
	})
	if err != nil {
		s.Fatal(err)
	}
}
