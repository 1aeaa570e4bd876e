package colocationguest

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/test/testcluster"
)

const queue = `
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: web, annotations: {muster.sh/granted-class: latency-sensitive}}
spec: {weight: 1}
`

// The ephemeral-storage limit of a limitedPod, and the size limit of its volume /sized.
const storageMiB, volumeMiB = 32, 8

// neighbors are pods with equal requests on one node. The pod standard has the node's cgroups at /cgroups.
type neighbors struct {
	*fixture
	standard, batch, service, limited *corev1.Pod
}

func TestClassesAndQuotas(t *testing.T) {
	f := start(t, testcluster.Spec{Manifest: []byte(queue)}, localcluster.ShellImage)
	early := f.limitedPod("early")
	f.startPod(t, early)
	f.run(t, early, "rm /bin/ed; mkdir /scratch/old; echo text > /scratch/old/file")
	f.startAgent(t)
	n := startNeighbors(t, f)
	t.Run("a pod that started before the agent keeps working", func(t *testing.T) {
		f.awaitQuota(t, early, "/scratch")
		f.fill(t, early, "/scratch/old/file", storageMiB)
		f.run(t, early, "rm /bin/vi")
		f.awaitProblems(t, "diskQuota", "io.weight")
	})
	must(t, f.Client().CoreV1().Pods(early.Namespace).Delete(f.ctx, early.Name, metav1.DeleteOptions{}))
	t.Run("pods have a network and a token", func(t *testing.T) {
		n.run(t, n.standard, "test -s /var/run/secrets/kubernetes.io/serviceaccount/token; ping -c 1 "+n.service.Status.PodIP)
	})
	t.Run("a batch pod is idle and its buffered writes are limited", n.batchClass)
	t.Run("a service has protected memory", n.serviceClass)
	t.Run("image files can change under a quota", func(t *testing.T) {
		n.awaitQuota(t, n.limited, "/")
		n.run(t, n.limited, "echo >> /etc/passwd; mv /etc/passwd /tmp; ln /tmp/passwd /etc/passwd; mv /bin/vi /bin/vim; rm /bin/ed")
	})
	for dir, limit := range map[string]int{"root": storageMiB, "scratch": storageMiB, "sized": volumeMiB} {
		t.Run("quota of "+dir, func(t *testing.T) { n.quota(t, "/"+dir, limit) })
	}
	t.Run("the node reports no false problems", func(t *testing.T) {
		f.awaitProblems(t, "io.weight") // The disk uses neither io.cost nor BFQ.
	})
	t.Run("deleting the DaemonSet restores the defaults", n.restore)
}

func startNeighbors(t *testing.T, f *fixture) *neighbors {
	t.Helper()
	n := &neighbors{
		fixture: f, standard: f.shellPod("standard", nil), limited: f.limitedPod("limited"),
		batch:   f.shellPod("batch", map[string]string{v1alpha1.ClassLabel: string(v1alpha1.ClassBatch)}),
		service: f.shellPod("service", map[string]string{v1alpha1.QueueLabel: "web"}),
	}
	mount(n.standard, "cgroups", corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: "/sys/fs/cgroup"}})
	for _, pod := range []*corev1.Pod{n.standard, n.batch, n.service, n.limited} {
		f.startPod(t, pod)
	}
	return n
}

func (f *fixture) limitedPod(name string) *corev1.Pod {
	pod := f.shellPod(name, nil)
	storage, volume := resource.NewQuantity(storageMiB*mib, resource.BinarySI), resource.NewQuantity(volumeMiB*mib, resource.BinarySI)
	mount(pod, "sized", corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{SizeLimit: volume}})
	pod.Spec.Containers[0].Resources.Limits = corev1.ResourceList{corev1.ResourceEphemeralStorage: *storage}
	return pod
}

// startPod creates a pod, and updates it with its status when it is ready.
func (f *fixture) startPod(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	must(t, f.CreatePod(f.ctx, pod))
	*pod = *f.awaitPod(t, pod.Name)
}

// awaitQuota waits until a directory has a quota, which XFS reports as the size of the file system.
func (f *fixture) awaitQuota(t *testing.T, pod *corev1.Pod, dir string) {
	t.Helper()
	f.awaitOutput(t, pod, fmt.Sprintf("echo $(( $(stat -f -c '%%b * %%S' %s) < %d ))", dir, storageMiB*mib), "1")
}

// read returns a script that prints files of a pod's cgroup on one line.
func read(pod *corev1.Pod, files string) string {
	return fmt.Sprintf("cd /cgroups/kubepods/burstable/pod%s; echo $(cat %s 2>&1)", pod.UID, files)
}

// fileMiB is the amount of data that writeRate writes.
const fileMiB = 20

// writeRate returns the bytes per second of buffered writes that are followed by fsync.
func (n *neighbors) writeRate(t *testing.T, pod *corev1.Pod, dir string) float64 {
	t.Helper()
	script := fmt.Sprintf("cd %s; time -f %%e dd if=/dev/zero of=data bs=1M count=%d conv=fsync status=none", dir, fileMiB)
	return fileMiB * mib / n.number(t, pod, script)
}

func (n *neighbors) batchClass(t *testing.T) {
	disk := n.run(t, n.standard, "cat /sys/block/vda/dev")
	n.awaitOutput(t, n.standard, read(n.batch, "cpu.idle io.max"), fmt.Sprintf("1 %s rbps=max wbps=%d riops=max wiops=max", disk, writeLimit))
	written := read(n.batch, "io.stat") + ` | awk -F wbytes= '{ print $2 + 0 }'`
	for _, dir := range []string{"/root", "/scratch"} {
		before := n.number(t, n.standard, written)
		rate := n.writeRate(t, n.batch, dir)
		t.Logf("%s: batch writes %.2f MiB/s (%.0f %% of the limit), standard writes %.0f MiB/s",
			dir, rate/mib, 100*rate/writeLimit, n.writeRate(t, n.standard, dir)/mib)
		if charged := n.number(t, n.standard, written) - before; charged < fileMiB*mib {
			t.Errorf("%s: the limited cgroup was charged %.0f bytes, want at least %d MiB", dir, charged, fileMiB)
		}
	}
}

// protection lists the memory protection of a pod and of its ancestors.
const protection = "memory.low ../memory.low ../../memory.low"

func (n *neighbors) serviceClass(t *testing.T) {
	n.awaitOutput(t, n.standard, read(n.service, protection), fmt.Sprint(64*mib, 64*mib, 64*mib))
}

func (n *neighbors) quota(t *testing.T, dir string, limitMiB int) {
	n.awaitQuota(t, n.limited, dir)
	n.fill(t, n.limited, dir+"/full", limitMiB)
	n.run(t, n.standard, fmt.Sprintf("for dir in /root /scratch; do fallocate -l %d $dir/large; rm $dir/large; done", 2*limitMiB*mib))

	inodes := limitMiB * mib / 8192
	output := n.run(t, n.limited, fmt.Sprintf("cd %s; rm full; for i in $(seq %d); do true > $i || break; done", dir, inodes))
	files := int(n.number(t, n.limited, "cd "+dir+"; set -- *; echo $#; rm *"))
	t.Logf("%s holds %d files for a limit of %d inodes", dir, files, inodes)
	if !strings.Contains(output, noSpace) || files < inodes*9/10 {
		t.Errorf("want ENOSPC within 10 %% of the limit: %s", output)
	}
}

func (n *neighbors) restore(t *testing.T) {
	must(t, n.Client().AppsV1().DaemonSets(localcluster.MusterNamespace).Delete(n.ctx, localcluster.ColocationName, metav1.DeleteOptions{}))
	weight := n.run(t, n.standard, read(n.standard, "cpu.weight"))
	for _, pod := range []*corev1.Pod{n.batch, n.service} {
		n.awaitOutput(t, n.standard, read(pod, "cpu.weight cpu.idle io.max memory.high "+protection), weight+" 0 max 0 0 0")
	}
	const blocks = "stat -f -c %b / /scratch"
	n.awaitOutput(t, n.limited, blocks, n.run(t, n.standard, blocks))
}
