package gangs

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	nodeinfo "volcano.sh/apis/pkg/apis/nodeinfo/v1alpha1"

	"muster.sh/muster/test/testcluster"
)

var numatopologies = nodeinfo.SchemeGroupVersion.WithResource("numatopologies")

// describe publishes a node's topology: two zones of three CPUs, with one CPU reserved, and a kubelet policy that keeps
// a pod's exclusive CPUs in one zone.
func (s *scenario) describe(node string) {
	s.Helper()
	n := &nodeinfo.Numatopology{
		TypeMeta:   metav1.TypeMeta{APIVersion: nodeinfo.SchemeGroupVersion.String(), Kind: "Numatopology"},
		ObjectMeta: metav1.ObjectMeta{Name: node},
		Spec: nodeinfo.NumatopoSpec{
			Policies: map[nodeinfo.PolicyName]string{
				nodeinfo.CPUManagerPolicy: "static", nodeinfo.TopologyManagerPolicy: "single-numa-node",
			},
			ResReserved: map[string]string{"cpu": "1"},
			NumaResMap:  map[string]nodeinfo.ResourceInfo{"cpu": {Allocatable: "0-5", Capacity: 6}},
			CPUDetail:   map[string]nodeinfo.CPUInfo{},
		},
	}
	for cpu := range 6 {
		n.Spec.CPUDetail[fmt.Sprint(cpu)] = nodeinfo.CPUInfo{NUMANodeID: cpu / 3, SocketID: cpu / 3, CoreID: cpu}
	}
	object, err := runtime.DefaultUnstructuredConverter.ToUnstructured(n)
	s.must(err)
	_, err = s.Dynamic.Resource(numatopologies).Create(s.ctx, &unstructured.Unstructured{Object: object}, metav1.CreateOptions{})
	s.must(err)
}

// pinned gives a pod the Guaranteed QoS class.
func pinned(p *corev1.Pod) {
	resources := &p.Spec.Containers[0].Resources
	resources.Requests[corev1.ResourceMemory] = resource.MustParse("1Gi")
	resources.Limits = resources.Requests
}

// zones runs a gang whose members fit in a zone, and a gang whose members fit only in a whole node. The scheduler
// restarts first, so that it has read the zones.
func zones(s *scenario) {
	for _, node := range s.node {
		s.describe(node)
	}
	s.must(s.Outage(s.ctx, testcluster.MusterComponent))
	narrow := testcluster.PodGroup{Name: "narrow", Members: 4, CPUs: 3, Change: pinned}
	s.require(s.start(narrow), map[int]int{0: 1, 1: 1, 2: 1, 3: 1})
	s.must(s.Clear(s.ctx))

	wide := testcluster.PodGroup{Name: "wide", Members: 2, CPUs: 4, Change: pinned}
	s.must(s.CreatePodGroups(s.ctx, wide))
	s.awaitReason(wide, "no node accepts its pod")
	s.must(s.Dynamic.Resource(numatopologies).DeleteCollection(s.ctx, metav1.DeleteOptions{}, metav1.ListOptions{}))
	s.placed(wide)
}
