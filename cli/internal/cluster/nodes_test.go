package cluster

import (
	"strings"
	"testing"

	"github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/apis/topology/v1alpha2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/kube/nodequarantine"
)

// holder returns a pod that a GPU is allocated to.
func holder(namespace, name, gpu string) corev1.Pod {
	return corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		Spec: corev1.PodSpec{NodeName: "n", Containers: []corev1.Container{{
			Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{"cpu": resource.MustParse("1500m"), workload.GPUResource: resource.MustParse("1")}},
		}}},
		Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{
			AllocatedResourcesStatus: []corev1.ResourceStatus{{Name: workload.GPUResource, Resources: []corev1.ResourceHealth{{ResourceID: corev1.ResourceID(gpu)}}}},
		}}},
	}
}

func TestNodeShowsGPUAllocations(t *testing.T) {
	topology := &v1alpha2.NodeResourceTopology{Zones: v1alpha2.ZoneList{{
		Name: "node-0",
		Attributes: v1alpha2.AttributeList{
			{Name: "cpus", Value: "0-3"}, {Name: "nvidia.com/gpu.devices", Value: "GPU-a,GPU-b,GPU-c"}, {Name: "nvidia.com/gpu.taken", Value: "GPU-a,GPU-b"},
			{Name: "nvidia.com/gpu.unhealthy", Value: `{"GPU-d":"XID 79: it has fallen off the bus"}`},
			{Name: "nvidia.com/mig-1g.5gb.devices", Value: "MIG-a"},
		},
		Resources: v1alpha2.ResourceInfoList{{Name: workload.GPUResource, Allocatable: resource.MustParse("3"), Available: resource.MustParse("1")}},
	}}}
	topology.Attributes = v1alpha2.AttributeList{{Name: "nvidia.com/gpu.identities", Value: `{"GPU-a":{"index":10,"model":"A100"},
		"GPU-b":{"index":2,"model":"A100"},"GPU-d":{"index":3,"model":"A100"},"MIG-a":{"index":0,"model":"A30"}}`}}
	for name, c := range map[string]struct {
		sees visiblePods
		want string
	}{
		"a tenant": {visiblePods{pods: []corev1.Pod{holder("team-a", "train", "GPU-a")}}, `
GPU  MODEL  UUID   ZONE    STATE                                         HELD BY
-    -      GPU-c  node-0  ready                                         -
0    A30    MIG-a  node-0  ready, 1g.5gb                                 -
2    A100   GPU-b  node-0  ready                                         another tenant
3    A100   GPU-d  node-0  unhealthy: XID 79: it has fallen off the bus  -
10   A100   GPU-a  node-0  ready                                         team-a/train`},
		"an administrator": {visiblePods{pods: []corev1.Pod{holder("team-a", "train", "GPU-a"), holder("team-b", "infer\x1b[31m", "GPU-b")}, all: true}, `
GPU  MODEL  UUID   ZONE    STATE                                         HELD BY
-    -      GPU-c  node-0  ready                                         -
0    A30    MIG-a  node-0  ready, 1g.5gb                                 -
2    A100   GPU-b  node-0  ready                                         team-b/infer\x1b[31m
3    A100   GPU-d  node-0  unhealthy: XID 79: it has fallen off the bus  -
10   A100   GPU-a  node-0  ready                                         team-a/train`},
	} {
		got := strings.Join(output.Terminal{}.Lines(gpuTable(topology, &c.sees)), "\n")
		if got != strings.TrimPrefix(c.want, "\n") {
			t.Errorf("%s: got\n%s\nwant%s", name, got, c.want)
		}
	}
	if got := strings.Join(output.Terminal{}.Lines(zoneTable(topology)), "\n"); got != "ZONE    CPUs  FREE\nnode-0  0-3   1 of 3 GPUs" {
		t.Errorf("zones: got\n%s", got)
	}
}

func TestNodeShowsVirtualFunctionAllocations(t *testing.T) {
	topology := &v1alpha2.NodeResourceTopology{
		Attributes: v1alpha2.AttributeList{{Name: "intel.com/any.devices", Value: "0000:17:10.7"}},
		Zones: v1alpha2.ZoneList{{Name: "node-1", Attributes: v1alpha2.AttributeList{
			{Name: "example.com/vf.devices", Value: "0000:b1:10.0,0000:b1:10.1,0000:b1:10.2"}, {Name: "example.com/vf.taken", Value: "0000:b1:10.0,0000:b1:10.1"},
			{Name: "example.com/fuse.devices", Value: "0,1"}, {Name: "nvidia.com/gpu.devices", Value: "GPU-a"},
		}}},
	}
	const want = `
VF            ZONE    RESOURCE        HELD BY
0000:17:10.7  -       intel.com/any   -
0000:b1:10.0  node-1  example.com/vf  team-a/train
0000:b1:10.1  node-1  example.com/vf  another tenant
0000:b1:10.2  node-1  example.com/vf  -`
	sees := &visiblePods{pods: []corev1.Pod{holder("team-a", "train", "0000:b1:10.0")}}
	if got := strings.Join(output.Terminal{}.Lines(functionTable(topology, sees)), "\n"); got != strings.TrimPrefix(want, "\n") {
		t.Errorf("got\n%s\nwant%s", got, want)
	}
}

func TestNodeStateShowsUnhealthyGPUs(t *testing.T) {
	n := &corev1.Node{Status: corev1.NodeStatus{
		Capacity:    corev1.ResourceList{workload.GPUResource: resource.MustParse("8"), "nvidia.com/mig-1g.5gb": resource.MustParse("7")},
		Allocatable: corev1.ResourceList{workload.GPUResource: resource.MustParse("7"), "nvidia.com/mig-1g.5gb": resource.MustParse("7")},
	}}
	if got := stateOf(n); got != "ready, 1 GPU unhealthy" || toneOfNode(n) != output.ToneAction {
		t.Errorf("got %q", got)
	}
	n.Status.Allocatable = nil
	if got := stateOf(n); got != "ready, "+noGPUsOffered || toneOfNode(n) != output.ToneAction {
		t.Errorf("without a device plugin, the state is %q", got)
	}
	withClaims := n.DeepCopy()
	claimableDevices{"": {Allocatable: map[string]string{string(workload.GPUResource): "8"}}}.ignoreStoppedPlugin(withClaims)
	if delete(withClaims.Status.Capacity, "nvidia.com/mig-1g.5gb"); stateOf(withClaims) != "ready" {
		t.Errorf("with GPUs from claims, the state is %q", stateOf(withClaims))
	}
	n.Status.Allocatable = n.Status.Capacity
	if got := stateOf(n); got != "ready" {
		t.Errorf("after recovery: got %q", got)
	}
}

func TestRequestsAreSummedByNode(t *testing.T) {
	pods := visiblePods{pods: []corev1.Pod{holder("a", "a", "GPU-a"), holder("a", "b", "GPU-b")}}
	n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n"}, Status: corev1.NodeStatus{Allocatable: corev1.ResourceList{
		"cpu": resource.MustParse("8"), workload.GPUResource: resource.MustParse("8"), "memory": resource.MustParse("64Gi"),
	}}}
	for name, want := range map[corev1.ResourceName]string{"cpu": "3/8", workload.GPUResource: "2/8", "memory": "0/64", "example.com/none": "-"} {
		if got := share(n, pods.used("n"), name); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
	if got := share(n, pods.used("other"), "cpu"); got != "0/8" {
		t.Errorf("a node without pods has %s CPUs taken", got)
	}
}

func TestNodeShowsNetworkSettings(t *testing.T) {
	got := strings.Join(output.Terminal{}.Lines(networkTable(&v1alpha1.NetworkState{Devices: []v1alpha1.NetworkDeviceState{
		{Name: "eth0", Settings: []v1alpha1.NetworkSettingState{
			{Setting: "rings.rx", Profile: "cards", Is: "4096", Wanted: "4096", Outcome: v1alpha1.NetworkApplied, Reason: "was 512"},
			{Setting: "rings.tx", Profile: "cards", Is: "512", Outcome: v1alpha1.NetworkRefused, Reason: "the device has at most 4096: write max, or a number up to that"},
		}},
		{Name: "flannel.1", Settings: []v1alpha1.NetworkSettingState{{
			Setting: "offloads.gro", Profile: "tunnels", Is: "on", Wanted: "on", Outcome: v1alpha1.NetworkAlreadyOk,
			Evidence: &v1alpha1.NetworkEvidence{Peer: "10.244.1.0", On: v1alpha1.NetworkCost{CPUMillisecondsPerGB: 500}, Off: v1alpha1.NetworkCost{CPUMillisecondsPerGB: 1200}},
		}}},
	}})), "\n")
	const want = `
DEVICE     SETTING       ACTUAL  DESIRED  PROFILE  OUTCOME
eth0       rings.rx      4096    4096     cards    Applied: was 512
eth0       rings.tx      512     -        cards    Refused: the device has at most 4096: write max, or a number up to that
flannel.1  offloads.gro  on      on       tunnels  AlreadyOk (sending 1 GB to 10.244.1.0 takes 500 ms of CPU time when on, 1200 when off)`
	if got != strings.TrimPrefix(want, "\n") {
		t.Errorf("got\n%s\nwant%s", got, want)
	}
}

func TestTaintsThatKeepPodsAwayAreShown(t *testing.T) {
	n := &corev1.Node{Spec: corev1.NodeSpec{Taints: []corev1.Taint{
		{Key: "team", Value: "a", Effect: corev1.TaintEffectNoSchedule}, {Key: "old", Effect: corev1.TaintEffectPreferNoSchedule},
	}}}
	if got, want := stateOf(n), "ready, tainted team=a:NoSchedule"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNodeShowsAllPodsOfASharedGPU(t *testing.T) {
	topology := &v1alpha2.NodeResourceTopology{Attributes: v1alpha2.AttributeList{
		{Name: "nvidia.com/gpu.unhealthy", Value: `{"b":"XID 79"}`},
		{Name: "nvidia.com/gpu.shares", Value: `{"a":{"memory":4194304,"allocated":3145728,"pods":{"1":1048576,"2":2097152}},
			"b":{"pods":{"1":1048576}},"c":{"memory":4194304}}`},
	}}
	pod := holder("team-a", "train", "")
	pod.UID = "1"
	got := ""
	for _, row := range gpuTable(topology, &visiblePods{pods: []corev1.Pod{pod}}).Rows {
		got += "\n" + strings.Join(row.Cells[2:], "|")
	}
	const want = `
a|-|ready, 1Mi of 4Mi free|another tenant (2Mi)
a|-|ready, 1Mi of 4Mi free|team-a/train (1Mi)
b|-|unhealthy: XID 79|team-a/train (1Mi)
c|-|ready, 4Mi of 4Mi free|-`
	if got != want {
		t.Errorf("got%s\nwant%s", got, want)
	}
}

func TestACordonDoesNotHideAQuarantine(t *testing.T) {
	n := &corev1.Node{Spec: corev1.NodeSpec{Unschedulable: true, Taints: []corev1.Taint{{Key: nodequarantine.Key, Effect: nodequarantine.Quarantined}}}}
	if got := stateOf(n); got != "quarantined, cordoned" {
		t.Errorf("got %q", got)
	}
}
