package colocation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/remotecommand"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/pod/podexec"
	"muster.sh/muster/test/testcluster"
)

const pollInterval = 200 * time.Millisecond

// shell runs a script in a pod.
func (f *fixture) shell(pod, script string) (string, error) {
	run, err := podexec.New(f.RESTConfig(), namespace, pod, corev1.PodExecOptions{Stdout: true, Command: []string{"sh", "-c", script}})
	f.must(err)
	out := &strings.Builder{}
	err = run.StreamWithContext(f.ctx, remotecommand.StreamOptions{Stdout: out})
	return strings.TrimSpace(out.String()), err
}

// awaitCgroup waits until a script in the CPU cgroup of a Burstable pod prints one of the wanted texts.
func (f *fixture) awaitCgroup(pod *corev1.Pod, script string, want ...string) {
	f.Helper()
	var got string
	var last error
	err := wait.PollUntilContextCancel(f.ctx, pollInterval, true, func(context.Context) (bool, error) {
		if out, err := f.shell("inspector", fmt.Sprintf("cd /node/cpu || cd /node; cd kubepods/burstable/pod%s && %s", pod.UID, script)); f.ctx.Err() == nil {
			got, last = out, err
		}
		return slices.Contains(want, got), nil
	})
	if err != nil {
		f.Fatalf("%s in the cgroup of %s prints %q (%v), want one of %q", script, pod.Name, got, last, want)
	}
}

// The scripts work on cgroup v1 and v2.
const (
	idle      = "cat cpu.idle"
	weight    = "cat cpu.shares || cat cpu.weight"
	throttled = "cat */cpu.cfs_quota_us */cpu.max | grep -c '^[0-9]' || true"
)

func TestANodeAppliesClassesAndTakesBackLentCapacity(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 8*time.Minute)
	agentArgs := []string{"--half-life=1s", "--evict-after=3s"}
	f := &fixture{testcluster.StartReal(ctx, t, testcluster.RealSpec{
		Nodes: 1, CPUs: 2, Colocation: true, ColocationArgs: agentArgs,
	}), t, ctx}
	image, err := localcluster.ShellImage(ctx)
	f.must(err)
	f.must(f.LoadImage(ctx, image))
	f.prepare()
	inspector := f.pod("inspector", "", "cpu: 100m")
	inspector.Spec.HostPID = true // These are the processes and the cgroups of the local node.
	inspector.Spec.Volumes = []corev1.Volume{{Name: "node", VolumeSource: corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: "/sys/fs/cgroup"}}}}
	inspector.Spec.Containers[0].VolumeMounts = []corev1.VolumeMount{{Name: "node", MountPath: "/node"}}
	f.start(inspector, testcluster.Running)
	f.awaitState("the agent is connected", func(s *v1alpha1.ColocationState) bool { return len(s.Pods) > 0 })

	shop := f.pod("shop", "muster.sh/queue: web", "cpu: 1, memory: 512Mi")
	shop.Annotations = map[string]string{v1alpha1.SysctlsAnnotation: "net.core.somaxconn=7777, net.ipv4.tcp_tw_reuse=x"}
	shop.Spec.Containers[0].Command = []string{"sh", "-c", "mkfifo /go /first; cat /proc/sys/net/core/somaxconn > /first; while cat /go; do " +
		"for i in $(seq $((2 * $(nproc)))); do yes > /dev/null & done; cat /go; killall yes; done"}
	f.start(shop, testcluster.Running)
	if got, err := f.shell("shop", "cat /first"); got != "7777" {
		t.Errorf("somaxconn is %q: %v", got, err)
	}
	f.awaitEvent("shop", "SysctlRefused", "tcp_tw_reuse")
	job := f.start(f.pod("job", "muster.sh/queue: jobs", "cpu: 250m"), testcluster.Running)
	f.awaitCgroup(job, idle, "1")
	f.awaitCgroup(job, "cd .. && ("+weight+")", "1230", "47") // The service, the agent and the inspector.

	t.Log("drift, restarts and a resize")
	f.awaitCgroup(job, "echo 0 > cpu.idle && echo done", "done")
	f.awaitCgroup(job, idle, "1")
	guest := f.pod("guest", lent, "cpu: 500m, memory: 128Mi")
	guest.Spec.Containers[0].Command = []string{"sh", "-c", "yes > /dev/null"}
	f.start(guest, testcluster.Running)
	for _, daemon := range []string{"containerd", "kubelet"} {
		f.must(f.KillDaemon(f.RealNodes()[0], daemon))
	}
	f.awaitCgroup(f.start(f.pod("later", "muster.sh/class: batch", "cpu: 10m"), testcluster.Running), idle, "1")
	_, err = f.Client().CoreV1().Pods(namespace).Patch(ctx, "job", types.StrategicMergePatchType,
		[]byte(`{"spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "500m"}}}]}}`), metav1.PatchOptions{}, "resize")
	f.must(err)
	f.await("job", func(p *corev1.Pod) bool {
		return p.Status.ContainerStatuses[0].Resources.Requests.Cpu().MilliValue() == 500
	})
	f.awaitCgroup(job, idle, "1")
	// The restarted kubelet has read the weight of the pod's cgroup again.
	if status := f.await("guest", testcluster.Running).Status; !status.Resources.Requests.Cpu().IsZero() {
		t.Errorf("the pod on lent capacity is charged %v of regular CPU", status.Resources.Requests.Cpu())
	}

	t.Log("the service gets busy")
	_, err = f.shell("shop", "echo > /go")
	f.must(err)
	f.awaitCgroup(job, throttled, "1")
	f.awaitEvent("guest", "Evicted", "need the CPUs")
	f.awaitState("nothing is lent", func(s *v1alpha1.ColocationState) bool { return s.LentMilliCPU == 0 })

	t.Log("the agent crashes while it throttles")
	f.awaitCgroup(job, "kill -9 $(pidof muster-node) && echo done", "done")
	_, err = f.shell("shop", "echo > /go")
	f.must(err)
	f.awaitCgroup(job, throttled, "0")
	f.awaitCgroup(job, idle, "1")

	t.Log("lending is disabled")
	remaining := f.pod("remaining", lent, "cpu: 500m, memory: 128Mi")
	remaining.Spec.Containers[0].Command = guest.Spec.Containers[0].Command
	f.start(remaining, testcluster.Running)
	f.must(f.StartColocation(ctx, append(agentArgs, "--lending=false")...))
	f.awaitState("nothing is lent", func(s *v1alpha1.ColocationState) bool { return s.LentMilliCPU == 0 })
	_, err = f.shell("shop", "echo > /go")
	f.must(err)
	f.awaitEvent("remaining", "Evicted", "need the CPUs")
	_, err = f.shell("shop", "echo > /go")
	f.must(err)

	t.Log("the agent is removed")
	f.must(f.Client().AppsV1().DaemonSets(localcluster.MusterNamespace).Delete(ctx, localcluster.ColocationName, metav1.DeleteOptions{}))
	f.awaitCgroup(job, weight, "512", "20")
	f.awaitCgroup(f.start(f.pod("last", "muster.sh/queue: jobs", "cpu: 10m"), testcluster.Running), idle, "0")
}
