package zones

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/apis/topology/v1alpha2"
	topology "github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/generated/clientset/versioned/fake"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"
	config "k8s.io/kubelet/config/v1beta1"
	podresources "k8s.io/kubelet/pkg/apis/podresources/v1"
	"pgregory.net/rapid"

	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpuhealth"
	"muster.sh/muster/internal/host/gpureport"
	"muster.sh/muster/internal/host/kubelet"
)

const gib = 1 << 30

// server returns a machine with two zones, each with four CPUs and two GPUs. The first CPU is reserved for the system.
func server() (*devices.Inventory, *podresources.AllocatableResourcesResponse) {
	machine := &devices.Inventory{CPUsPerCore: 2, Zones: []devices.Zone{
		{ID: 0, CPUs: "0-3", Memory: 4 * gib, HugePages: map[int64]int64{2048: gib}, Distances: []int{10, 20}},
		{ID: 1, CPUs: "4-7", Memory: 4 * gib, Distances: []int{20, 10}},
	}}
	gives := &podresources.AllocatableResourcesResponse{CpuIds: []int64{1, 2, 3, 4, 5, 6, 7}, Memory: []*podresources.ContainerMemory{
		{MemoryType: "memory", Size: 2 * gib, Topology: in(0)}, {MemoryType: "memory", Size: 4 * gib, Topology: in(1)},
		{MemoryType: "hugepages-2Mi", Size: gib, Topology: in(0)},
	}}
	for i := range 4 {
		gives.Devices = append(gives.Devices, &podresources.ContainerDevices{ResourceName: "nvidia.com/gpu", DeviceIds: []string{fmt.Sprint(i)}, Topology: in(int64(i / 2))})
	}
	gives.Devices = append(gives.Devices, &podresources.ContainerDevices{ResourceName: "example.com/fuse", DeviceIds: []string{"0"}})
	return machine, gives
}

func in(zones ...int64) *podresources.TopologyInfo {
	t := &podresources.TopologyInfo{}
	for _, z := range zones {
		t.Nodes = append(t.Nodes, &podresources.NUMANode{ID: z})
	}
	return t
}

// left formats the available resources of each zone.
func left(nrt *v1alpha2.NodeResourceTopology) string {
	var all []string
	for _, z := range nrt.Zones {
		for _, r := range z.Resources {
			all = append(all, fmt.Sprintf("%s/%s=%s of %s of %s", z.Name, r.Name, r.Available.String(), r.Allocatable.String(), r.Capacity.String()))
		}
	}
	return strings.Join(all, "\n")
}

func TestAvailableExcludesAllocatedResources(t *testing.T) {
	machine, gives := server()
	// A pod with exclusive CPUs, a sidecar on shared CPUs, and memory from both zones.
	pods := []*podresources.PodResources{{Namespace: "team-a", Name: "train", Containers: []*podresources.ContainerResources{
		{
			Name: "main", CpuIds: []int64{2, 3},
			Memory:  []*podresources.ContainerMemory{{MemoryType: "memory", Size: 3 * gib, Topology: in(0, 1)}},
			Devices: []*podresources.ContainerDevices{{ResourceName: "nvidia.com/gpu", DeviceIds: []string{"1"}, Topology: in(0)}, {ResourceName: "example.com/fuse", DeviceIds: []string{"0"}}},
		},
		{Name: "logs"},
	}}}
	policies := &config.KubeletConfiguration{
		TopologyManagerPolicy: "single-numa-node", CPUManagerPolicy: "static", CPUManagerPolicyOptions: map[string]string{"full-pcpus-only": "true"},
	}
	nrt := Topology("n", machine, policies, kubelet.Holdings{Allocatable: gives, Pods: pods})
	want := `node-0/cpu=1 of 3 of 4
node-0/hugepages-2Mi=1Gi of 1Gi of 1Gi
node-0/memory=0 of 2Gi of 4Gi
node-0/nvidia.com/gpu=1 of 2 of 2
node-1/cpu=4 of 4 of 4
node-1/memory=3Gi of 4Gi of 4Gi
node-1/nvidia.com/gpu=2 of 2 of 2`
	if got := left(nrt); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	published := map[string]string{}
	for _, a := range nrt.Attributes {
		published[a.Name] = a.Value
	}
	if published["cpuManagerPolicyOptions"] != "full-pcpus-only=true" || published["topologyManagerPolicy"] != "single-numa-node" || published["cpusPerCore"] != "2" {
		t.Errorf("got the policies %v", published)
	}
	if costs := nrt.Zones[1].Costs; costs[0] != (v1alpha2.CostInfo{Name: "node-0", Value: 20}) {
		t.Errorf("zone 1 is as far as %v", costs)
	}
}

func TestZonesListUnhealthyGPUs(t *testing.T) {
	machine, gives := server()
	failed := gpuhealth.Health{State: gpuhealth.Unhealthy, Reason: "XID 79: it has fallen off the bus"}
	machine.GPUs = []devices.GPU{
		{GPU: gpureport.GPU{UUID: "a", Health: failed}, Place: devices.Place{Zone: new(1)}}, {GPU: gpureport.GPU{UUID: "b", Health: failed}},
		{GPU: gpureport.GPU{UUID: "c", Parts: []gpureport.Part{{UUID: "c1", Health: failed}, {UUID: "c2"}}}, Place: devices.Place{Zone: new(1)}},
	}
	nrt := Topology("n", machine, &config.KubeletConfiguration{}, kubelet.Holdings{Allocatable: gives})
	unhealthyAttribute := func(list v1alpha2.AttributeList) string {
		for _, a := range list {
			if a.Name == "nvidia.com/gpu.unhealthy" {
				return a.Value
			}
		}
		return ""
	}
	const why = `:"XID 79: it has fallen off the bus"`
	if in, out, other := unhealthyAttribute(nrt.Zones[1].Attributes), unhealthyAttribute(nrt.Attributes), unhealthyAttribute(nrt.Zones[0].Attributes); in != `{"a"`+why+`,"c1"`+why+`}` || out != `{"b"`+why+`}` || other != "" {
		t.Errorf("got %s for zone 1, %s for the node, and %s for zone 0", in, out, other)
	}
}

func TestZonesAreEmptyWithoutAlignedResources(t *testing.T) {
	machine, _ := server()
	nrt := Topology("n", machine, &config.KubeletConfiguration{}, kubelet.Holdings{Allocatable: &podresources.AllocatableResourcesResponse{}})
	if got := left(nrt); got != "" || len(nrt.Zones) != 2 || nrt.Zones[0].Attributes[0].Value != "0-3" {
		t.Errorf("got %s, %+v", got, nrt.Zones)
	}
}

// TestNothingIsLostBetweenZones allocates random CPUs and GPUs. Allocated plus available must equal the total, and no
// amount may be negative.
func TestNothingIsLostBetweenZones(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		machine, gives := server()
		var pod podresources.PodResources
		taken := map[string]int64{}
		for _, cpu := range gives.CpuIds {
			if rapid.Bool().Draw(t, "CPU taken") {
				pod.Containers = append(pod.Containers, &podresources.ContainerResources{CpuIds: []int64{cpu}})
				taken["cpu"]++
			}
		}
		for _, d := range gives.Devices[:4] {
			if rapid.Bool().Draw(t, "GPU taken") {
				pod.Containers = append(pod.Containers, &podresources.ContainerResources{Devices: []*podresources.ContainerDevices{d}})
				taken["nvidia.com/gpu"]++
			}
		}
		nrt := Topology("n", machine, &config.KubeletConfiguration{}, kubelet.Holdings{Allocatable: gives, Pods: []*podresources.PodResources{&pod}})
		for _, z := range nrt.Zones {
			for _, r := range z.Resources {
				if r.Available.Sign() < 0 || r.Available.Cmp(r.Allocatable) > 0 || r.Allocatable.Cmp(r.Capacity) > 0 {
					t.Fatalf("%s has %s of %s of %s %s", z.Name, r.Available.String(), r.Allocatable.String(), r.Capacity.String(), r.Name)
				}
				taken[r.Name] += r.Available.Value() - r.Allocatable.Value()
			}
		}
		if taken["cpu"] != 0 || taken["nvidia.com/gpu"] != 0 {
			t.Fatalf("not accounted for: %v", taken)
		}
	})
}

func TestObjectIsWrittenOncePerChange(t *testing.T) {
	machine, gives := server()
	object := func(pods ...*podresources.PodResources) *v1alpha2.NodeResourceTopology {
		return Topology("n", machine, &config.KubeletConfiguration{}, kubelet.Holdings{Allocatable: gives, Pods: pods})
	}
	objects := topology.NewSimpleClientset().TopologyV1alpha2().NodeResourceTopologies()
	nodes := fake.NewClientset(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n", UID: "uid"}}).CoreV1().Nodes()
	p := &Publisher{Objects: objects, Nodes: nodes}
	for i, step := range []struct {
		object *v1alpha2.NodeResourceTopology
		writes bool
	}{
		{object(), true}, {object(), false}, {object(&podresources.PodResources{Name: "a"}), true}, {object(&podresources.PodResources{Name: "a"}), false},
	} {
		if wrote, err := p.Publish(context.Background(), step.object); err != nil || wrote != step.writes {
			t.Errorf("step %d: wrote %t (%v)", i, wrote, err)
		}
	}
	// A restarted process finds the object up to date.
	if wrote, err := (&Publisher{Objects: objects, Nodes: nodes}).Publish(context.Background(), object(&podresources.PodResources{Name: "a"})); err != nil || wrote {
		t.Errorf("after a restart: wrote %t (%v)", wrote, err)
	}
	stored, err := objects.Get(context.Background(), "n", metav1.GetOptions{})
	if err != nil || stored.OwnerReferences[0].UID != "uid" {
		t.Errorf("got the owners %+v (%v)", stored.OwnerReferences, err)
	}
}

func TestTopologyIdentifiesGPUs(t *testing.T) {
	machine, gives := server()
	machine.GPUs = []devices.GPU{{GPU: gpureport.GPU{UUID: "a", Index: 3, Name: "A100", Parts: []gpureport.Part{{UUID: "a1"}}}}}
	got := Topology("n", machine, &config.KubeletConfiguration{}, kubelet.Holdings{Allocatable: gives}).Attributes
	want := v1alpha2.AttributeInfo{Name: gpureport.IdentitiesAttribute, Value: `{"a":{"index":3,"model":"A100"},"a1":{"index":3,"model":"A100"}}`}
	if !slices.Contains(got, want) {
		t.Errorf("got the attributes %v, want %v", got, want)
	}
}
