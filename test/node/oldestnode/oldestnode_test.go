// Package oldestnode tests the chart's node daemon on the oldest supported kubelet and containerd.
package oldestnode

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/dev/release"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const (
	// binariesVariable names the directory that hack/fetch-oldest-node has filled.
	binariesVariable = "MUSTER_TEST_NODE_BINARIES"
	chart            = "../../../charts/muster"
	repository       = "muster.local/muster"
	daemonSet        = "daemonset/muster-node"
)

func TestGPUPodsStartBeforeAndAfterAnUpgradeOfTheNodeDaemon(t *testing.T) {
	binaries := os.Getenv(binariesVariable)
	if binaries == "" {
		slowtest.SkipBecause(t, "needs an old kubelet and containerd: run make suite NAME=oldest-node")
	}
	driverRoot := t.TempDir()
	a := startCluster(testcluster.Within(t, 20*time.Minute), t, localcluster.Spec{NodeBinaries: binaries, SharedFolders: []string{driverRoot}})
	versions := a.kubectl("get", "node/node-1", "-o=jsonpath={.status.nodeInfo['kubeletVersion','containerRuntimeVersion']}")
	if !strings.HasPrefix(versions, "v1.34.") || !strings.Contains(versions, "containerd://1.7.") {
		t.Fatalf("the node runs %s, want kubelet 1.34 and containerd 1.7", versions)
	}
	t.Log("the node runs", versions)

	installStubDriver(t, driverRoot, filepath.Join(filepath.Dir(a.localBinary), "muster-nvml"))
	a.loadImage()
	a.helm("install", "muster", chart, "--create-namespace", "--set", "image.repository="+repository+",image.tag=test",
		"--set", "operators.enabled=false,node.enabled=true,node.gpuReplicas=2,node.driverRoot="+driverRoot)
	a.awaitGPUs(2)
	a.startGPUPod("before")

	// minReadySeconds keeps the old pod until the kubelet reports the new pod's number of GPUs. Without it the old
	// pod could end first, and the two would not overlap.
	oldPod := a.kubectl("get", "pods", "-n=muster", "-l=app.kubernetes.io/component=node", "-o=name")
	a.kubectl("patch", "-n=muster", daemonSet, "-p", `{"spec": {"minReadySeconds": 3600}}`)
	a.helm("upgrade", "muster", chart, "--reuse-values", "--set", "node.gpuReplicas=4")
	a.awaitGPUs(4)
	a.kubectl("wait", "-n=muster", "--for=condition=Ready", oldPod, "--timeout=0")
	a.kubectl("patch", "-n=muster", daemonSet, "-p", `{"spec": {"minReadySeconds": 0}}`)
	a.kubectl("wait", "-n=muster", "--for=delete", oldPod, "--timeout=2m")

	a.startGPUPod("after")
	if ready := a.kubectl("get", "job/before", "-o=jsonpath={.status.ready}/{.status.failed}"); ready != "1/" {
		t.Errorf("the first Job has %s ready/failed pods after the upgrade, want one ready pod and no failed pod", ready)
	}
}

// admin runs Helm and kubectl on a cluster, and ends the test if a command fails.
type admin struct {
	ctx                     context.Context
	t                       *testing.T
	cluster                 *localcluster.Cluster
	helmBinary, localBinary string
}

// startCluster starts a cluster with one real node and without Muster.
func startCluster(ctx context.Context, t *testing.T, spec localcluster.Spec) *admin {
	t.Helper()
	tools, err := toolchain.Build(ctx, nil, toolchain.Helm)
	if err != nil {
		t.Fatal(err)
	}
	spec.Dir, spec.Nodes, spec.Progress = t.TempDir(), 1, t.Output()
	cluster, err := localcluster.Up(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	command, err := cluster.Command(localcluster.DefaultScheduler().Name)
	if err != nil {
		t.Fatal(err)
	}
	return &admin{ctx, t, cluster, tools.Program(toolchain.Helm, "helm"), command[0]}
}

func (a *admin) command(binary string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(a.ctx, binary, args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+a.cluster.Kubeconfig())
	return cmd
}

func (a *admin) run(binary string, args ...string) string {
	a.t.Helper()
	output, err := a.command(binary, args...).CombinedOutput()
	if err != nil {
		warnings, _ := a.command(a.localBinary, "kubectl", "events", "-A", "--types=Warning").CombinedOutput() // only a hint
		a.t.Fatalf("%s: %v\n%s\n%s", strings.Join(args, " "), err, output, warnings)
	}
	return strings.TrimSpace(string(output))
}

func (a *admin) kubectl(args ...string) string {
	a.t.Helper()
	return a.run(a.localBinary, append([]string{"kubectl"}, args...)...)
}

func (a *admin) helm(args ...string) {
	a.t.Helper()
	a.run(a.helmBinary, append(args, "--namespace=muster")...)
}

// loadImage builds Muster's image from the binaries next to muster-local, and loads it on the node.
func (a *admin) loadImage() {
	a.t.Helper()
	var binaries []string
	for _, name := range []string{"muster-scheduler", "muster-node", "muster-nvml"} {
		binaries = append(binaries, filepath.Join(filepath.Dir(a.localBinary), name))
	}
	source := release.Source{Dir: "../../..", Version: "test", Uncompressed: true}
	name, err := source.Name(repository + ":test")
	check(a.t, err)
	image, err := source.Image(a.ctx, v1.Platform{OS: "linux", Architecture: runtime.GOARCH}, binaries)
	check(a.t, err)
	index, err := release.Index([]v1.Image{image})
	check(a.t, err)
	archive := filepath.Join(a.t.TempDir(), "image.tar")
	check(a.t, source.WriteArchive(archive, name, index))
	check(a.t, a.cluster.LoadImage(a.ctx, archive))
}

func (a *admin) awaitGPUs(count int) {
	a.t.Helper()
	a.kubectl("wait", fmt.Sprintf(`--for=jsonpath={.status.allocatable.nvidia\.com/gpu}=%d`, count), "node/node-1", "--timeout=2m")
}

// gpuJob is a Job, because the kubelet rejects a pod that arrives while the device plugin registers again.
const gpuJob = `
apiVersion: batch/v1
kind: Job
metadata: {name: %s}
spec:
  template:
    spec:
      schedulerName: muster
      restartPolicy: Never
      containers: [{name: main, image: %q, resources: {limits: {nvidia.com/gpu: 1}}}]
`

// startGPUPod creates a Job with one GPU and waits until its pod runs.
func (a *admin) startGPUPod(name string) {
	a.t.Helper()
	file := filepath.Join(a.t.TempDir(), "job.yaml")
	if err := os.WriteFile(file, fmt.Appendf(nil, gpuJob, name, node.PauseImage), 0o600); err != nil {
		a.t.Fatal(err)
	}
	a.kubectl("apply", "-f", file)
	a.kubectl("wait", "--for=jsonpath={.status.ready}=1", "job/"+name, "--timeout=2m")
}
