package numaguest

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/apis/topology/v1alpha2"
	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/gobuild"
	"muster.sh/muster/internal/dev/localcluster/guest"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/test/testcluster"
)

const (
	nodeName = "guest"
	// gpus is the number of mocked GPUs. Each zone has half of them.
	gpus = 4
)

// twoZones has two NUMA zones with four CPUs and 2 GiB each. The first CPU and some memory are reserved for the system.
var twoZones = guest.Hardware{NUMANodes: 2, CPUs: 4, MemoryMiB: 2048}

// startGuest starts the node with the binaries that pods run. It waits until the node has its GPUs and reports its
// zones.
func startGuest(ctx context.Context, t *testing.T, c *testcluster.Cluster, has guest.Hardware) {
	t.Helper()
	spec := localcluster.GuestSpec{Name: nodeName, Hardware: has, Kubelet: alignStrictly, Programs: buildPrograms(ctx, t)}
	if err := c.StartGuest(ctx, spec); err != nil {
		t.Fatal(err)
	}
	awaitGPUs(ctx, t, c)
	zones := v1alpha2.SchemeGroupVersion.WithResource("noderesourcetopologies")
	if err := c.AwaitGlobal(ctx, zones, nodeName, "the node's zones are reported", func(*unstructured.Unstructured) bool { return true }); err != nil {
		t.Fatal(err)
	}
}

// alignStrictly configures the kubelet to allocate exclusive CPUs and memory from one zone, or to reject the pod. The
// memory manager's reservation must equal the system reservation plus the eviction threshold.
//
// It also makes the kubelet rarely update the CPU sets of shared containers. Each update starts one process per
// container, and these containers are idle.
func alignStrictly(k *kubeletconfig.KubeletConfiguration) {
	k.CPUManagerPolicy = "static"
	k.CPUManagerReconcilePeriod = metav1.Duration{Duration: time.Hour}
	k.ReservedSystemCPUs = guest.SystemCPU
	k.NodeStatusUpdateFrequency = metav1.Duration{Duration: 10 * time.Second}
	k.TopologyManagerPolicy = "single-numa-node"
	k.MemoryManagerPolicy = "Static"
	k.SystemReserved = map[string]string{"memory": "150Mi"}
	k.EvictionHard["memory.available"] = "50Mi"
	k.ReservedMemory = []kubeletconfig.MemoryReservation{{
		NumaNode: 0, Limits: corev1.ResourceList{corev1.ResourceMemory: apiresource.MustParse("200Mi")},
	}}
}

// buildPrograms builds the test binaries that run in the guest, and returns their paths by name.
func buildPrograms(ctx context.Context, t *testing.T) map[string]string {
	t.Helper()
	dir := t.TempDir()
	build := gobuild.Build{
		Env: []string{"CGO_ENABLED=0"}, Args: []string{"-ldflags=-s -w", "-o", dir + "/"},
		Packages: []string{"./programs/..."},
	}
	if err := build.Run(ctx); err != nil {
		t.Fatal(err)
	}
	return map[string]string{"look": filepath.Join(dir, "look"), "work": filepath.Join(dir, "work")}
}

// container returns a container that runs one of the guest's binaries. The image is minimal, because unpacking images
// is slow under emulation.
func container(name, program string, args ...string) corev1.Container {
	return corev1.Container{
		Name: name, Image: node.PauseImage,
		Command: append([]string{filepath.Join(guest.ProgramsDir, program)}, args...),
	}
}

// runInGuest adapts a pod to the guest. Mounting a service account token and setting up a pod network would be slow.
func runInGuest(spec *corev1.PodSpec) {
	spec.HostNetwork = true
	spec.AutomountServiceAccountToken = new(false)
	spec.Volumes = append(spec.Volumes, corev1.Volume{
		Name: "programs", VolumeSource: corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: guest.ProgramsDir}},
	})
	for i := range spec.Containers {
		spec.Containers[i].VolumeMounts = []corev1.VolumeMount{{Name: "programs", MountPath: guest.ProgramsDir}}
	}
}

func awaitGPUs(ctx context.Context, t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	err := c.AwaitGlobal(ctx, corev1.SchemeGroupVersion.WithResource("nodes"), nodeName, "the node has GPUs", func(u *unstructured.Unstructured) bool {
		n, _, _ := unstructured.NestedString(u.Object, "status", "allocatable", localcluster.GPUResource)
		return n == fmt.Sprint(gpus)
	})
	if err != nil {
		t.Fatal(err)
	}
}
