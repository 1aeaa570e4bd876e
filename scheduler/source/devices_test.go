package source

import (
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/kube/deviceclaims"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
)

const gpuName = "example.com/gpu"

// classOf returns a DeviceClass that provides an extended resource from devices of one model.
func classOf(name, resource, model string) *resourcev1.DeviceClass {
	return &resourcev1.DeviceClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: resourcev1.DeviceClassSpec{
		ExtendedResourceName: new(resource),
		Selectors: []resourcev1.DeviceSelector{{CEL: &resourcev1.CELDeviceSelector{
			Expression: `device.attributes["example.com"].model == "` + model + `"`,
		}}},
	}}
}

// sliceOf returns a ResourceSlice with devices of the given models. It is local to node unless node is empty.
func sliceOf(name, node string, generation int64, models ...string) *resourcev1.ResourceSlice {
	s := &resourcev1.ResourceSlice{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: resourcev1.ResourceSliceSpec{
		Driver: "example.com", Pool: resourcev1.ResourcePool{Name: "pool-" + node, Generation: generation},
	}}
	if node != "" {
		s.Spec.NodeName = new(node)
	}
	for _, model := range models {
		s.Spec.Devices = append(s.Spec.Devices, resourcev1.Device{
			Attributes: map[resourcev1.QualifiedName]resourcev1.DeviceAttribute{"model": {StringValue: new(model)}},
		})
	}
	return s
}

func TestANodeHasTheDevicesThatItOffersByDRA(t *testing.T) {
	shared := sliceOf("s", "n1", 1, "a")
	shared.Spec.Devices[0].AllowMultipleAllocations = new(true)
	partition, tainted, incomplete := sliceOf("s", "n1", 1, "a", "a"), sliceOf("s", "n1", 1, "a", "a"), sliceOf("s", "n1", 1, "a")
	partition.Spec.Devices[0].ConsumesCounters = []resourcev1.DeviceCounterConsumption{{CounterSet: "gpu-0"}}
	tainted.Spec.Devices[0].Taints = []resourcev1.DeviceTaint{{Key: "example.com/broken", Effect: resourcev1.DeviceTaintEffectNoSchedule}}
	incomplete.Spec.Pool.ResourceSliceCount = 2
	newer := classOf("new", gpuName, "b")
	newer.CreationTimestamp.Time = time.Unix(100, 0)
	for name, c := range map[string]struct {
		plugin  string // the amount that a device plugin provides
		classes []*resourcev1.DeviceClass
		slices  []*resourcev1.ResourceSlice
		want    int64
	}{
		"devices of the class":                 {"", []*resourcev1.DeviceClass{classOf("c", gpuName, "a")}, []*resourcev1.ResourceSlice{sliceOf("s", "n1", 1, "a", "b", "a")}, 2},
		"none without a class that gives them": {"", nil, []*resourcev1.ResourceSlice{sliceOf("s", "n1", 1, "a")}, 0},
		"each partition, as an upper bound":    {"", []*resourcev1.DeviceClass{classOf("c", gpuName, "a")}, []*resourcev1.ResourceSlice{partition}, 2},
		"none that is tainted":                 {"", []*resourcev1.DeviceClass{classOf("c", gpuName, "a")}, []*resourcev1.ResourceSlice{tainted}, 1},
		"none of a pool that is not complete":  {"", []*resourcev1.DeviceClass{classOf("c", gpuName, "a")}, []*resourcev1.ResourceSlice{incomplete}, 0},
		"none of another node":                 {"", []*resourcev1.DeviceClass{classOf("c", gpuName, "a")}, []*resourcev1.ResourceSlice{sliceOf("s", "n2", 1, "a")}, 0},
		"only the current generation of a pool": {"", []*resourcev1.DeviceClass{classOf("c", gpuName, "a")},
			[]*resourcev1.ResourceSlice{sliceOf("old", "n1", 1, "a", "a", "a"), sliceOf("s", "n1", 2, "a"), sliceOf("t", "n1", 2, "a")}, 2},
		"only the device plugin's devices if there is one": {"1", []*resourcev1.DeviceClass{classOf("c", gpuName, "a")},
			[]*resourcev1.ResourceSlice{sliceOf("s", "n1", 1, "a", "a")}, 1},
		"the newer of two classes applies":                 {"", []*resourcev1.DeviceClass{newer, classOf("c", gpuName, "a")}, []*resourcev1.ResourceSlice{sliceOf("s", "n1", 1, "a", "a", "b")}, 1},
		"unlimited if pods can share a device":             {"", []*resourcev1.DeviceClass{classOf("c", gpuName, "a")}, []*resourcev1.ResourceSlice{shared}, deviceclaims.Unlimited},
		"unlimited if nodes share the devices":             {"", []*resourcev1.DeviceClass{classOf("c", gpuName, "a")}, []*resourcev1.ResourceSlice{sliceOf("s", "", 1, "a")}, deviceclaims.Unlimited},
		"none of a class whose selector can't be compiled": {"", []*resourcev1.DeviceClass{classOf("c", gpuName, `a" +`)}, []*resourcev1.ResourceSlice{sliceOf("s", "n1", 1, "a")}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t)
			n := &v1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n1"}}
			if c.plugin != "" {
				n.Status.Allocatable = v1.ResourceList{gpuName: apiresource.MustParse(c.plugin)}
			}
			s.setNode(n)
			for _, class := range c.classes {
				s.setDeviceClass(class)
			}
			for _, slice := range c.slices {
				s.setSlice(slice)
			}
			if got := s.lastNode().Allocatable.Get(gpuName); got != c.want {
				t.Errorf("it has %d, want %d", got, c.want)
			}
			for _, slice := range c.slices {
				s.removeSlice(slice)
			}
			if got := s.lastNode(); got.Name != "" && c.plugin == "" && got.Allocatable.Get(gpuName) != 0 {
				t.Errorf("it has %d when there are no slices", got.Allocatable.Get(gpuName))
			}
		})
	}
}

// lastNode returns the last node that was emitted since the previous call, if any.
func (s *scenario) lastNode() (last cluster.Node) {
	events, _ := s.take()
	for _, e := range events {
		for _, n := range nodesOf(e) {
			last = n
		}
	}
	return last
}

func TestDRARequestNeedsFullCycle(t *testing.T) {
	for name, c := range map[string]struct {
		resource  string
		fullCycle bool
	}{
		"devices of a class":                {gpuName, true},
		"devices of a class, by class name": {resourcev1.ResourceDeviceClassPrefix + "c", true},
		"devices of a device plugin":        {"example.com/nic", false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t)
			s.setDeviceClass(classOf("c", gpuName, "a"))
			p := newPod("p", inGroup("g"))
			p.Spec.Containers = []v1.Container{{Resources: v1.ResourceRequirements{Requests: v1.ResourceList{v1.ResourceName(c.resource): apiresource.MustParse("1")}}}}
			s.setPod(p)
			events, _ := s.take()
			for _, e := range events {
				if e, is := e.(core.PodSet); is {
					if e.Member.Shape.NeedsFullCycle != c.fullCycle {
						t.Errorf("emitted with %+v", e.Member.Shape)
					}
					return
				}
			}
			t.Error("the pod was not emitted")
		})
	}
}

func nodesOf(e core.Event) []cluster.Node {
	switch e := e.(type) {
	case core.NodeSet:
		return []cluster.Node{e.Node}
	case core.NodesSet:
		return e.Nodes
	}
	return nil
}
