package placement

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/test/testcluster"
)

const namedGPU = "example.com/gpu"

// devices runs four members that each request a GPU as an extended resource, and then a gang with one member too many.
// The last two nodes each offer two GPUs through DRA. Simulated nodes need no driver to prepare the devices.
func devices(s *fixture) {
	if testcluster.KubernetesVersion() < "1.36" {
		s.Skip("DRA serves extended resources only since Kubernetes 1.36")
	}
	on := s.node[nodes-2:]
	s.offer("named.example.com", new(namedGPU), on)
	s.gang("gpus", 4, asksForGPU)
	s.expect("gpus", 2, on...)
	for _, p := range s.Pods.List(func(p *corev1.Pod) bool { return testcluster.MemberOf(p, "gpus") }) {
		if p.Status.ExtendedResourceClaimStatus == nil {
			s.Errorf("%s runs without a claim", p.Name)
		}
	}
	s.gang("too-many", 5, asksForGPU)
	s.must(s.Await(s.ctx, testcluster.PodGroups, "too-many", "it reports why it waits", testcluster.HasConditionMessage("5 pods with 1 GPU each")))
}

func asksForGPU(p *corev1.Pod) {
	r := &p.Spec.Containers[0].Resources
	r.Requests[namedGPU] = resource.MustParse("1")
	r.Limits = corev1.ResourceList{namedGPU: r.Requests[namedGPU]}
}

// offer publishes two devices of a driver on each given node, and creates their DeviceClass with an optional extended
// resource name.
func (s *fixture) offer(driver string, resource *string, on []string) {
	s.Helper()
	api := s.Client().ResourceV1()
	_, err := api.DeviceClasses().Create(s.ctx, &resourcev1.DeviceClass{
		ObjectMeta: metav1.ObjectMeta{Name: driver},
		Spec: resourcev1.DeviceClassSpec{ExtendedResourceName: resource, Selectors: []resourcev1.DeviceSelector{{
			CEL: &resourcev1.CELDeviceSelector{Expression: fmt.Sprintf("device.driver == %q", driver)},
		}}},
	}, metav1.CreateOptions{})
	s.must(err)
	for _, node := range on {
		_, err := api.ResourceSlices().Create(s.ctx, &resourcev1.ResourceSlice{
			ObjectMeta: metav1.ObjectMeta{Name: node + "-" + driver},
			Spec: resourcev1.ResourceSliceSpec{
				Driver: driver, NodeName: new(node), Pool: resourcev1.ResourcePool{Name: node, ResourceSliceCount: 1},
				Devices: []resourcev1.Device{{Name: "first"}, {Name: "second"}},
			},
		}, metav1.CreateOptions{})
		s.must(err)
	}
}
