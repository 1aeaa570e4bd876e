package script

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// The team nlp trains on capacity that vision deserves.
const teams = `
teams:
  - {name: nlp, groups: ["oidc:nlp"], queue: {deserved: {cpu: 2}}}
  - {name: vision, groups: ["oidc:vision"], queue: {deserved: {cpu: 18}}}
`

// framework describes an example of the checkpoint guide.
type framework struct {
	name, claim, flags, command string
	// resumed is the Python expression for the step of the checkpoint, and model is the file or directory with the result.
	resumed, model string
}

// TestAResearcherTrainsOnTheReferenceInstallation uses real frameworks, which come from volumes because the cluster has no image with them.
func TestAResearcherTrainsOnTheReferenceInstallation(t *testing.T) {
	slowtest.Skip(t)
	ctx, results := testcluster.Within(t, time.Hour), t.TempDir()
	owner, rival, cluster := startPlatform(user{T: t, ctx: ctx}, map[string]string{
		"results": results, "pytorch": testcluster.PyTorch(t), "tensorboard": testcluster.TensorBoard(t),
		"tensorflow": testcluster.PythonLibraries(ctx, t, "tensorflow", "../tensorflow/testdata/requirements.txt"),
	})
	owner.must(os.Chmod(results, 0o777))
	image := owner.loadPython(cluster)
	for _, f := range []framework{
		{"pytorch", "pytorch", "-e PATH=" + testcluster.LibrariesPath + "/bin:/usr/bin:/bin", "torchrun", "step", "checkpoint.pt"},
		{"tensorflow", "tensorflow", "--framework tensorflow -e PYTHONPATH=" + testcluster.LibrariesPath, "python3", "int(step)", "checkpoints"},
	} {
		t.Run(f.name, func(t *testing.T) {
			owner.T, rival.T = t, t
			train(owner, rival, cluster, image, f)
		})
	}
	t.Run("a notice in a shell", func(t *testing.T) {
		owner.T, rival.T = t, t
		leaveAtANotice(owner, rival, image)
	})
	t.Run("TensorBoard", func(t *testing.T) {
		owner.T = t
		viewInTensorBoard(owner, image)
	})
	t.Run("the Python example", func(t *testing.T) {
		owner.T = t
		runFromPython(owner, image, cluster.Gateway().CA)
	})
}

// startPlatform returns a member of each team. nlp has a claim for each shared folder.
func startPlatform(u user, shared map[string]string) (nlp, vision user, cluster *localcluster.Cluster) {
	spec := localcluster.Spec{Dir: u.TempDir(), Nodes: 3, NodeCPUs: 16, DefaultStorageClass: true, Disposable: true, Progress: u.Output()}
	if missing := localcluster.MissingForNodes(u.ctx, spec.Dir); len(missing) > 0 {
		u.Skip(missing)
	}
	spec.Platform = &localcluster.PlatformSpec{Values: []string{filepath.Join(u.folder(map[string]string{"v": teams}), "v")}}
	for _, dir := range shared {
		spec.SharedFolders = append(spec.SharedFolders, dir)
	}
	cluster, err := localcluster.Up(u.ctx, spec)
	u.must(err)
	u.Cleanup(func() { u.must(cluster.Close()) })
	for name, dir := range shared {
		u.share(cluster, "nlp", name, dir)
	}
	queues, err := testcluster.Objects(`{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue,
  metadata: {name: nlp, annotations: {muster.sh/preemption-notice: 30m}}}`, "Queue")
	u.must(err)
	u.must(cluster.Apply(u.ctx, queues...))
	member := func(team string) user {
		config, err := clientcmd.LoadFromFile(localcluster.TeamKubeconfig(cluster.Dir(), team))
		u.must(err)
		u.connection = []string{
			"--server", cluster.Gateway().HTTPS, "--token", config.AuthInfos[team].Token, "--namespace", team,
			"--certificate-authority", cluster.Gateway().CA,
		}
		return u
	}
	return member("nlp"), member("vision"), cluster
}

var stepLine = regexp.MustCompile(`step (\d+) loss ([\d.]+)`)

// train fixes an exception, opens a shell, is preempted with notice, resumes, and copies the model.
func train(u, rival user, cluster *localcluster.Cluster, image string, f framework) {
	project, program := u.TempDir(), "train_"+f.name+".py"
	u.must(os.CopyFS(project, os.DirFS("../../../docs/examples/checkpoints")))
	original, err := os.ReadFile(filepath.Join(project, program))
	u.must(err)
	edit := func(before string) { // The training lasts until its preemption, and for 50 steps after that.
		text := strings.NewReplacer(`"checkpoint`, `"/results/checkpoint`,
			"while step < STEPS:", fmt.Sprintf("%s\nSTEPS = %s + 50 if %[2]s else STEPS\nwhile step < STEPS:", before, f.resumed)).Replace(string(original))
		u.must(os.WriteFile(filepath.Join(project, program), []byte(text), 0o644))
	}
	submit := fmt.Sprintf("submit script --image %s --name %s --replace --nodes 2 --cpus 9 --checkpoints --follow --workdir %s "+
		"--volume pvc/%s:%s:ro --volume pvc/results:/results -e OMP_NUM_THREADS=1 -e PYTHONPYCACHEPREFIX=/results/cache %s -- %s %s",
		image, f.name, project, f.claim, testcluster.LibrariesPath, f.flags, f.command, program)

	edit("import os\n{'0': 0}[os.environ['MUSTER_RANK']]")
	u.expect(u.run("", submit), "has failed", "worker 1 failed first: KeyError: '1'")

	edit("")
	await, _ := u.background(submit)
	first, _ := strconv.ParseFloat(stepLine.FindStringSubmatch(await("step 1 loss"))[2], 64)
	output := make(chan string, 1)
	go func() { output <- await("ended:") }()
	u.expect(u.run("echo in $PWD; exit", "exec "+f.name), "in /workdir", "!error:")
	pods, err := cluster.Client().CoreV1().Pods("nlp").List(u.ctx, metav1.ListOptions{FieldSelector: "status.phase=Running"})
	u.must(err)
	pods.Items = slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return !strings.HasPrefix(p.Name, f.name) })
	if len(pods.Items) != 2 || pods.Items[0].Spec.NodeName == pods.Items[1].Spec.NodeName {
		u.Errorf("want one pod on each of two nodes, got %d pods", len(pods.Items))
	}

	// Only the checkpoint ends the notice before the test times out.
	rival.expect(rival.run("", "submit script --nodes 2 --cpus 9 --wait --image "+image+" -- true"), "Succeeded", "!error:")
	u.expect(<-output, "ended: <nil>")
	steps := stepLine.FindAllStringSubmatch(u.run("", "logs "+f.name), -1)
	if len(steps) < 50 {
		u.Fatalf("the log has %d steps, want at least 50", len(steps))
	}
	last, _ := strconv.ParseFloat(steps[len(steps)-1][2], 64)
	u.Logf("the loss fell from %g to %g in %s steps", first, last, steps[len(steps)-1][1])
	if resumedAt := steps[len(steps)-50][1]; resumedAt == "1" || last > first/4 {
		u.Errorf("the last run began with step %s, and ended with the loss %g", resumedAt, last)
	}

	copyFromVolume(u, image, f.model)
}

// leaveAtANotice checks that a preemption notice reaches the user of a shell.
func leaveAtANotice(u, rival user, image string) {
	in, keys := io.Pipe()
	defer keys.Close()
	await, _ := u.converse(in, "submit script --name noticed --cpus 9 --interactive --image "+image)
	fmt.Fprintln(keys, "echo in the shell")
	await("in the shell")
	rival.expect(rival.run("", "submit script --name urgent --nodes 2 --cpus 9 --image "+image+" -- true"), "!error:")
	await("this ends the interactive job")
	fmt.Fprintln(keys, "exit")
	await("ended: <nil>")
	rival.expect(rival.run("", "wait urgent"), "Succeeded")
}

// copyFromVolume copies a result after its job has ended.
func copyFromVolume(u user, image, name string) {
	await, _ := u.background("submit script --name copy --follow --volume pvc/results:/results --image "+image+" -- sh -c",
		"echo ready; sleep 3600")
	await("ready")
	local := u.TempDir()
	u.expect(u.run("", "cp copy:/results/"+name+" "+local), "!error:")
	if _, err := os.Stat(filepath.Join(local, name)); err != nil {
		u.Error(err)
	}
	u.expect(u.run("", "kill copy"), "!error:")
}
