package gpus

import (
	"context"
	"regexp"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourceapi "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/test/testcluster"
)

// large returns a claim as users write it for NVIDIA's DRA driver.
func large(name string, gpus int64) *resourceapi.ResourceClaim {
	return &resourceapi.ResourceClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: name},
		Spec: resourceapi.ResourceClaimSpec{Devices: resourceapi.DeviceClaim{Requests: []resourceapi.DeviceRequest{{
			Name: "gpus", Exactly: &resourceapi.ExactDeviceRequest{
				DeviceClassName: "gpu.nvidia.com", AllocationMode: resourceapi.DeviceAllocationModeExactCount, Count: gpus,
				Selectors: []resourceapi.DeviceSelector{{CEL: &resourceapi.CELDeviceSelector{
					Expression: `device.attributes["gpu.nvidia.com"].productName.contains("A100") && device.capacity["gpu.nvidia.com"].memory.isGreaterThan(quantity("30Gi"))`,
				}}},
			},
		}}}},
	}
}

// claims switches a node to DRA while a pod uses a GPU. The switch must take effect only after that pod is gone. Then a
// pod gets healthy GPUs through a claim.
func (s suite) claims(t *testing.T) {
	on := s.RealNodes()[1]
	classes, err := localcluster.DeviceClasses()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Apply(s.ctx, classes...); err != nil {
		t.Fatal(err)
	}
	s.create(t, s.pod("earlier", on, 1))
	s.await(t, "earlier", "has its GPU", running)
	const label = `{"metadata":{"labels":{"muster.sh/dra":"true"}}}`
	if _, err := s.Client().CoreV1().Nodes().Patch(s.ctx, on, types.MergePatchType, []byte(label), metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	// A restarted muster-node reads the label immediately.
	if err := s.KillDaemon(on, "muster-node run"); err != nil {
		t.Fatal(err)
	}
	s.place(t, "later", on, 1)
	s.delete(t, "later")
	s.delete(t, "earlier")
	if err := s.KillDaemon(on, "muster-node run"); err != nil {
		t.Fatal(err)
	}
	if err := s.FailGPU(on, "0", "lost"); err != nil {
		t.Fatal(err)
	}
	s.awaitTaint(t, on, "gpu-0")
	claims := s.Client().ResourceV1().ResourceClaims(metav1.NamespaceDefault)
	if _, err := claims.Create(s.ctx, large("most", gpusPerNode-1), metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	pod := withPrograms(s.pod("claims", "", 0, "/usr/bin/sh", "-c", "set -- /dev/nvidia*; test $# = 7 && sleep infinity"))
	pod.Spec.SchedulerName = corev1.DefaultSchedulerName
	pod.Spec.ResourceClaims = []corev1.PodResourceClaim{{Name: "gpus", ResourceClaimName: new("most")}}
	pod.Spec.Containers[0].Resources = corev1.ResourceRequirements{Claims: []corev1.ResourceClaim{{Name: "gpus"}}}
	s.create(t, pod)
	if p := s.await(t, "claims", "runs", running); p.Spec.NodeName != on {
		t.Errorf("the pod runs on the wrong node %s", p.Spec.NodeName)
	}
	claim, err := claims.Get(s.ctx, "most", metav1.GetOptions{})
	if err != nil || len(claim.Status.Allocation.Devices.Results) != gpusPerNode-1 {
		t.Fatalf("the claim has %+v (%v)", claim.Status, err)
	}
	for _, r := range claim.Status.Allocation.Devices.Results {
		if r.Device == "gpu-0" {
			t.Error("the pod has an unhealthy GPU")
		}
	}
	s.remove(t)
	s.claimTogether(t, on)
}

// claimTogether claims a GPU and a virtual function in the same NUMA zone, because mocked devices have no PCI root. The
// function becomes a network interface of the pod.
func (s suite) claimTogether(t *testing.T, on string) {
	t.Helper()
	request := func(name, class string) resourceapi.DeviceRequest {
		return resourceapi.DeviceRequest{Name: name, Exactly: &resourceapi.ExactDeviceRequest{DeviceClassName: class}}
	}
	beside := resourceapi.FullyQualifiedName("resource.kubernetes.io/numaNode")
	claim := &resourceapi.ResourceClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: "together"},
		Spec: resourceapi.ResourceClaimSpec{Devices: resourceapi.DeviceClaim{
			Requests:    []resourceapi.DeviceRequest{request("gpu", "gpu.nvidia.com"), request("vf", "vf.muster.sh")},
			Constraints: []resourceapi.DeviceConstraint{{Requests: []string{"gpu", "vf"}, MatchAttribute: &beside}},
		}},
	}
	if _, err := s.Client().ResourceV1().ResourceClaims(metav1.NamespaceDefault).Create(s.ctx, claim, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	pod := withPrograms(s.pod("together", "", 0, "/usr/bin/sh", "-c", "echo /dev/nvidia* /sys/class/net/net1; export -p"))
	pod.Spec.SchedulerName = corev1.DefaultSchedulerName
	pod.Spec.ResourceClaims = []corev1.PodResourceClaim{{Name: "both", ResourceClaimName: &claim.Name}}
	pod.Spec.Containers[0].Resources = corev1.ResourceRequirements{Claims: []corev1.ResourceClaim{{Name: "both"}}}
	s.create(t, pod)
	if p := s.await(t, "together", "has ended", testcluster.Ended); p.Spec.NodeName != on {
		t.Errorf("the pod ran on the wrong node %s", p.Spec.NodeName)
	}
	output, err := s.Client().CoreV1().Pods(metav1.NamespaceDefault).GetLogs("together", &corev1.PodLogOptions{}).DoRaw(s.ctx)
	if err != nil {
		t.Fatal(err)
	}
	// The card is in the second zone, where GPUs 4 to 7 are.
	if !regexp.MustCompile(`^/dev/nvidia[4-7] /sys/class/net/net1\n(?s:.*)PCIDEVICE_0000_41_10_`).Match(output) {
		t.Errorf("unexpected devices in the pod:\n%s", output)
	}
	s.remove(t)
}

// awaitTaint waits until a node publishes a taint for a device.
func (s suite) awaitTaint(t *testing.T, on, device string) {
	t.Helper()
	of := metav1.ListOptions{FieldSelector: resourceapi.ResourceSliceSelectorNodeName + "=" + on}
	err := wait.PollUntilContextCancel(s.ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		slices, err := s.Client().ResourceV1().ResourceSlices().List(ctx, of)
		if err != nil {
			return false, err
		}
		for _, slice := range slices.Items {
			for _, d := range slice.Spec.Devices {
				if d.Name == device && len(d.Taints) > 0 {
					return true, nil
				}
			}
		}
		return false, nil
	})
	if err != nil {
		t.Fatalf("%s of %s is not tainted: %v", device, on, err)
	}
}
