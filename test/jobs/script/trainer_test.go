package script

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/demo"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/test/testcluster"
)

const trainerExamples = "../../../docs/examples/trainer/"

// TestTheTrainerGuide runs the real controllers of Trainer and JobSet, and Kubeflow's SDK.
func TestTheTrainerGuide(t *testing.T) {
	slowtest.Skip(t)
	python, spec := testcluster.KubeflowSDK(t), testcluster.RealSpec{SharedFolders: []string{testcluster.PyTorch(t)}}
	spec.Programs, spec.Manifest = testcluster.Programs(t.Context(), t, testcluster.JobSet, testcluster.Trainer)
	u := startWith(t, spec)
	u.installRuntimes(u.loadPython(u.Cluster.Cluster))
	for name, test := range map[string]func(user){
		"a TrainJob is managed as one job": manageTrainJob,
		"a failure has a cause":            failTrainJob,
		"a runtime omits the scheduler":    bypassMuster,
		"the SDK submits both kinds":       func(u user) { useSDK(u, python) },
	} {
		t.Run(name, func(t *testing.T) {
			u.T = t
			test(u)
		})
	}
}

// installRuntimes applies the guide's runtime with PyTorch from a volume, and two variants.
func (u user) installRuntimes(image string) {
	text, err := os.ReadFile(trainerExamples + "runtime.yaml")
	u.must(err)
	local := strings.NewReplacer(
		"pytorch/pytorch:2.13.0-cuda13.0-cudnn9-runtime", image+"\n"+strings.Repeat(" ", 22)+"workingDir: /tmp\n"+strings.Repeat(" ", 22)+
			`env: [{name: PATH, value: "`+testcluster.LibrariesPath+`/bin:/usr/bin:/bin"}]`,
		"volumeMounts: [", "volumeMounts: [{name: libraries, mountPath: "+testcluster.LibrariesPath+"}, ",
		"volumes: [", "volumes: [{name: libraries, persistentVolumeClaim: {claimName: shared-0}}, ",
		"schedulerName: muster", "schedulerName: muster\n"+strings.Repeat(" ", 18)+"terminationGracePeriodSeconds: 1",
	).Replace(string(text))
	for _, edits := range [][]string{
		{},
		{"torch-muster", "foreign", "schedulerName: muster", "schedulerName: default-scheduler"},
		// As in Trainer's own runtimes, the failed pods are deleted.
		{"torch-muster", "restarting", "Policy: Never", "Policy: OnFailure", "podFailurePolicy:", "#", "rules: [{action", "#"},
	} {
		objects, err := testcluster.Objects(strings.NewReplacer(edits...).Replace(local), "ClusterTrainingRuntime", "ClusterRole", "ClusterRoleBinding")
		u.must(err)
		u.must(u.Apply(u.ctx, objects...))
	}
}

// submitTrainJob submits the guide's manifest with replacements.
func (u user) submitTrainJob(edits ...string) string {
	text, err := yaml.Marshal(testcluster.Examples(u.T, "../../../docs/guides/trainer.md", "TrainJob")[0])
	u.must(err)
	return u.run(strings.NewReplacer(edits...).Replace(string(text)), "submit -f -")
}

func (u user) awaitPods(job, state string, count int, match func(*corev1.Pod) bool) {
	u.Helper()
	u.must(u.Pods.Await(u.ctx, job+" "+state, func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, func(p *corev1.Pod) bool { return strings.HasPrefix(p.Name, job+"-node-") && match(p) }) == count
	}))
}

// awaitOutput repeats a command until its output has a text.
func (u user) awaitOutput(command, text string) (output string) {
	u.Helper()
	if !u.eventually(func() bool { output = u.run("", command); return strings.Contains(output, text) }) {
		u.Fatalf("want %q, got:\n%s", text, output)
	}
	return output
}

func manageTrainJob(u user) {
	queues, err := testcluster.Objects("{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: research}, spec: {}}", "Queue")
	u.must(err)
	u.must(u.Apply(u.ctx, queues...))
	u.expect(u.submitTrainJob("muster.sh/queue: default", "muster.sh/queue: research", "numNodes: 2", "numNodes: 4"), "trainjob/finetune submitted")
	u.awaitPods("finetune", "runs", 4, testcluster.Running)
	u.expect(u.awaitOutput("jobs", "4/4"), "finetune", "research", "!jobset/")
	u.expect(u.run("", "exec finetune --role node-0-1 -- printenv PET_NODE_RANK"), "1\nok")

	u.expect(u.submitTrainJob("finetune", "second", "numNodes: 2", "numNodes: 5"), "!error:")
	u.expect(u.awaitOutput("explain second", "Waiting for capacity"), "5 pods")
	u.awaitPods("second", "has no bound pod", 0, testcluster.Bound)

	u.expect(u.run("", "cancel job/finetune-node-0"), "error: job/finetune-node-0 is part of trainjob/finetune", "!Note")
	u.expect(u.run("", "cancel jobset/finetune"), "trainjob/finetune cancelled")
	u.awaitPods("finetune", "has no pods", 0, func(*corev1.Pod) bool { return true })
	u.awaitPods("second", "runs", 5, testcluster.Running)
	u.expect(u.run("", "status finetune"), "Cancelled")
	u.expect(u.run("", "kill second"), "!error:")
	u.expect(u.run("", "resume finetune"), "!error:")
	u.awaitPods("finetune", "runs again", 4, testcluster.Running)
	u.expect(u.run("", "kill jobset/finetune"), "trainjob/finetune killed")
	u.awaitPods("finetune", "has no pods", 0, func(*corev1.Pod) bool { return true })
}

func failTrainJob(u user) {
	for _, runtime := range []string{"torch-muster", "restarting"} {
		u.expect(u.submitTrainJob("finetune", runtime, "torch-muster", runtime, "- sleep", "- ls"), "!error:")
		u.expect(u.awaitOutput("status "+runtime, "exit code 2"), "600")
		u.awaitOutput("status "+runtime, "Failed")
		u.expect(u.run("", "status "+runtime), "exit code 2")
	}
}

func bypassMuster(u user) {
	u.expect(u.submitTrainJob("finetune", "foreign", "torch-muster", "foreign"), "!error:")
	u.awaitOutput("status foreign", "set schedulerName in the job's runtime")
	u.expect(u.run("", "kill foreign"), "!error:")
}

func useSDK(u user, python string) {
	// The SDK's Spark image cannot be changed, so the local image gets its name.
	dist, err := sparkdist.Ensure(u.ctx, sparkdist.Options{App: demo.App()}, nil)
	u.must(err)
	image, err := tarball.ImageFromPath(dist.ImageTar, nil)
	u.must(err)
	archive := filepath.Join(u.TempDir(), "spark.tar")
	u.must(tarball.WriteToFile(archive, name.MustParseReference("docker.io/apache/spark:4.0.4"), image))
	u.must(u.LoadImage(u.ctx, archive))
	guide, err := os.ReadFile("../../../docs/guides/trainer.md")
	u.must(err)
	for line := range strings.Lines(string(guide)) {
		if strings.HasPrefix(line, "kubectl -n default create") {
			u.execute(u.Kubeconfig(), os.Getenv("MUSTER_LOCAL"), strings.Fields(line)...)
		}
	}

	config, err := clientcmd.LoadFromFile(u.Kubeconfig())
	u.must(err)
	config.AuthInfos = map[string]*clientcmdapi.AuthInfo{config.Contexts[config.CurrentContext].AuthInfo: {Token: u.connection[3]}}
	kubeconfig := filepath.Join(u.TempDir(), "config")
	u.must(clientcmd.WriteToFile(*config, kubeconfig))
	u.expect(u.execute(kubeconfig, python, trainerExamples+"submit_training.py"), "2 workers took part")
	u.expect(u.execute(kubeconfig, python, trainerExamples+"submit_spark.py"), "counted 1000 rows")
}

func (u user) execute(kubeconfig, program string, args ...string) string {
	u.Helper()
	cmd := exec.CommandContext(u.ctx, program, args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+kubeconfig)
	output, err := cmd.CombinedOutput()
	if err != nil {
		u.Fatalf("%v: %v\n%s\n%s", args, err, output, u.run("", "jobs"))
	}
	return string(output)
}
