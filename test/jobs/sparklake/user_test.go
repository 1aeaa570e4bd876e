// Package sparklake runs the guides for Spark with Airflow, Iceberg, JDBC, streaming and HDFS against the real programs.
package sparklake

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/guidetest"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/testinstall"
	"muster.sh/muster/test/testcluster"
)

// user follows the guides in a working directory and a namespace.
type user struct {
	*testing.T
	*testcluster.Cluster
	ctx       context.Context
	namespace string
	dir       string
	env       []string
	// examples replaces the example values in the guides.
	examples *strings.Replacer
}

func newUser(ctx context.Context, t *testing.T, cluster *testcluster.Cluster, namespace string, replacements ...string) *user {
	t.Helper()
	u := &user{T: t, Cluster: cluster, ctx: ctx, namespace: namespace, dir: t.TempDir(), examples: strings.NewReplacer(replacements...)}
	u.must(os.CopyFS(u.dir, os.DirFS("testdata")))
	u.env = append(guidetest.Environment(t), "KUBECONFIG="+cluster.Kubeconfig(), "HOME="+t.TempDir(), "TOOLS="+installClients(t),
		"AIRFLOW_HOME="+t.TempDir(), "AIRFLOW__CORE__DAGS_FOLDER="+u.dir, "AIRFLOW__CORE__LOAD_EXAMPLES=false", "PYTHONUNBUFFERED=1",
		"PYTHONDONTWRITEBYTECODE=", // Otherwise each command would compile Airflow again.
		`AIRFLOW_CONN_KUBERNETES_DEFAULT={"conn_type": "kubernetes", "extra": {"kube_config_path": "`+u.editorKubeconfig()+`"}}`)
	return u
}

// editorKubeconfig returns the kubeconfig of a new account that has only the role edit.
func (u *user) editorKubeconfig() string {
	accounts, name := u.Client().CoreV1().ServiceAccounts("default"), metav1.ObjectMeta{GenerateName: "airflow-"}
	account, err := accounts.Create(u.ctx, &corev1.ServiceAccount{ObjectMeta: name}, metav1.CreateOptions{})
	u.must(err)
	_, err = u.Client().RbacV1().ClusterRoleBindings().Create(u.ctx, &rbacv1.ClusterRoleBinding{
		ObjectMeta: name, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "edit"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: account.Namespace, Name: account.Name}},
	}, metav1.CreateOptions{})
	u.must(err)
	token, err := accounts.CreateToken(u.ctx, account.Name, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	u.must(err)
	config, err := clientcmd.LoadFromFile(u.Kubeconfig())
	u.must(err)
	for _, credentials := range config.AuthInfos {
		*credentials = clientcmdapi.AuthInfo{Token: token.Status.Token}
	}
	file := filepath.Join(u.TempDir(), "kubeconfig")
	u.must(clientcmd.WriteToFile(*config, file))
	return file
}

// installClients installs Airflow and PyIceberg, and returns the directory of their commands.
func installClients(t *testing.T) string {
	t.Helper()
	return filepath.Dir(testinstall.Venv(t, "spark-lake",
		[]string{
			"--no-compile", "apache-airflow==3.3.2", "apache-airflow-providers-cncf-kubernetes==12.0.0", "pyiceberg==0.12.0", "pyarrow==27.0.0",
		},
		// Only Spark Connect needs the provider's other dependencies.
		[]string{"--no-compile", "--no-deps", "apache-airflow-providers-apache-spark==6.3.4"}))
}

// ensureSpark returns a Spark release whose image includes the jars for Iceberg and S3.
func ensureSpark(t *testing.T, line sparkdist.Line) sparkdist.Dist {
	t.Helper()
	jars := testcluster.Jars(t.Context(), t, "lake-"+line.Version, lakeJars[line.Version]...)
	dist, err := sparkdist.Ensure(t.Context(), sparkdist.Options{Line: line, Jars: os.DirFS(jars)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return dist
}

func (u *user) must(err error) {
	u.Helper()
	if err != nil {
		u.Fatal(err)
	}
}

// fileBlock matches a code block whose first line is a comment with a file name.
var fileBlock = regexp.MustCompile("(?s)```\\w+\n# (\\S+)\n(.*?)```")

// openGuide saves a guide's files in the working directory, and returns its steps, whose number must be count.
func (u *user) openGuide(name string, count int) []guidetest.Step {
	u.Helper()
	page := filepath.Join("../../../docs/guides", name)
	text, err := os.ReadFile(page)
	u.must(err)
	for _, match := range fileBlock.FindAllStringSubmatch(u.examples.Replace(string(text)), -1) {
		u.must(os.WriteFile(filepath.Join(u.dir, match[1]), []byte(match[2]), 0o644))
	}
	steps := guidetest.Steps(u.T, page, 0)
	if len(steps) != count {
		u.Fatalf("%s has %d steps, but the test runs %d", name, len(steps), count)
	}
	return steps
}

// follow runs steps of a guide, and checks their output.
func (u *user) follow(steps ...guidetest.Step) {
	u.Helper()
	for _, step := range steps {
		if got := u.run(u.examples.Replace(step.Commands)); step.Want != "" && got != step.Want {
			u.Fatalf("%s printed %q, want %q", step.Commands, got, step.Want)
		}
	}
}

// shell returns a command that runs a script. Canceling it also kills its children.
func (u *user) shell(script string, args ...string) *exec.Cmd {
	const prelude = `PATH=$TOOLS:${SPARK_HOME:+$SPARK_HOME/bin:}$PATH; kubectl() { muster-local kubectl "$@"; }; `
	cmd := exec.CommandContext(u.ctx, "bash", append([]string{"-euo", "pipefail", "-c", prelude + script, "bash"}, args...)...)
	cmd.Dir, cmd.Env, cmd.WaitDelay = u.dir, u.env, time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	return cmd
}

// run runs a script that must succeed, and returns its standard output.
func (u *user) run(script string, args ...string) string {
	u.Helper()
	u.Log(script, args)
	cmd := u.shell(script, args...)
	cmd.Stderr = u.Output()
	output, err := cmd.Output()
	if err != nil {
		u.Fatalf("%s: %v\n%s", script, err, output)
	}
	return string(output)
}

// process is a command in the background.
type process struct {
	t   *testing.T
	cmd *exec.Cmd
	// lines has a large buffer, so that the command does not block while the test waits for something else.
	lines chan string
}

// background starts cmd with the given function, and kills it when the test ends.
func (u *user) background(cmd *exec.Cmd, start func(*exec.Cmd) error) *process {
	u.Helper()
	output, err := cmd.StdoutPipe()
	u.must(err)
	cmd.Stderr = cmd.Stdout
	u.must(start(cmd))
	p := &process{t: u.T, cmd: cmd, lines: make(chan string, 100_000)}
	go func() {
		defer close(p.lines)
		reader := bufio.NewReader(io.TeeReader(output, u.Output()))
		for line, err := reader.ReadString('\n'); err == nil; line, err = reader.ReadString('\n') {
			p.lines <- line
		}
	}()
	u.Cleanup(p.kill)
	return p
}

// start runs a script in the background.
func (u *user) start(script string, args ...string) *process {
	u.Helper()
	return u.background(u.shell(script, args...), (*exec.Cmd).Start)
}

// awaitOutput waits for the next line that contains text.
func (p *process) awaitOutput(text string) {
	p.t.Helper()
	for line := range p.lines {
		if strings.Contains(line, text) {
			return
		}
	}
	p.t.Fatalf("the command ended without printing %q", text)
}

func (p *process) wait() error {
	for open := true; open; {
		_, open = <-p.lines
	}
	return p.cmd.Wait()
}

// awaitFailure waits until the command has printed text and failed.
func (p *process) awaitFailure(text string) {
	p.t.Helper()
	p.awaitOutput(text)
	if p.wait() == nil {
		p.t.Fatal("the command succeeded, want a failure")
	}
}

func (p *process) kill() {
	if p.cmd.ProcessState == nil {
		_ = p.cmd.Cancel() // It may have exited.
		_ = p.wait()
	}
}

func (u *user) apply(manifest string) {
	u.Helper()
	objects, err := testcluster.Objects(manifest)
	u.must(err)
	u.must(u.Apply(u.ctx, objects...))
}

// idlePod returns a pod that uses CPUs of a queue until it is deleted.
func (u *user) idlePod(name, queue string, cpus int) *corev1.Pod {
	pod := u.Pod(name, cpus, 0)
	pod.Namespace, pod.Labels = u.namespace, map[string]string{v1alpha1.QueueLabel: queue}
	pod.Spec.Containers[0].Image = "muster.local/pause:1"
	return pod
}

// runPod creates a pod and waits until it runs.
func (u *user) runPod(pod *corev1.Pod) {
	u.Helper()
	u.must(u.CreatePod(u.ctx, pod))
	u.must(u.Pods.Await(u.ctx, pod.Name+" runs", func(pods []*corev1.Pod) bool {
		return slices.ContainsFunc(pods, func(p *corev1.Pod) bool {
			return p.Namespace == pod.Namespace && p.Name == pod.Name && testcluster.Running(p)
		})
	}))
}

func (u *user) deletePod(name string) {
	u.Helper()
	u.must(u.Client().CoreV1().Pods(u.namespace).Delete(u.ctx, name, metav1.DeleteOptions{}))
}

func (u *user) inNamespace(pod *corev1.Pod) bool { return pod.Namespace == u.namespace }

// awaitPods waits until exactly count pods of the namespace meet all conditions, and returns them.
func (u *user) awaitPods(what string, count int, conditions ...func(*corev1.Pod) bool) (pods []*corev1.Pod) {
	u.Helper()
	u.must(u.Pods.Await(u.ctx, what, func([]*corev1.Pod) bool {
		pods = u.Pods.List(testcluster.And(u.inNamespace, testcluster.And(conditions...)))
		return len(pods) == count
	}))
	return pods
}

// awaitEvents waits until count objects of the namespace have an event with the given reason.
func (u *user) awaitEvents(reason string, count int) {
	u.Helper()
	events, err := u.Client().CoreV1().Events(u.namespace).Watch(u.ctx, metav1.ListOptions{})
	u.must(err)
	defer events.Stop()
	objects := map[string]bool{}
	for change := range events.ResultChan() {
		if event, ok := change.Object.(*corev1.Event); ok {
			u.Logf("event %s of %s: %s", event.Reason, event.InvolvedObject.Name, event.Message)
			if event.Reason == reason {
				objects[event.InvolvedObject.Name] = true
			}
		}
		if len(objects) == count {
			return
		}
	}
	u.Fatalf("%d objects have the event %s, want %d", len(objects), reason, count)
}
