package placement

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/test/testcluster"
)

// untaken tests that gangs that cannot start yet hold no volumes or devices.
var untaken = []scene{
	{"two gangs that need all volumes don't share them", volumesForOne},
	{"no disk is provisioned for a gang that can't start", unpaid},
	{"no device is allocated to a gang that can't start", devicesForOne},
	{"members share a claim whose disk is not provisioned yet", sharedDisk},
	{"members share a resource claim", sharedDevice},
}

// Each gang needs two volumes. With one volume each, they would deadlock.
func volumesForOne(s *fixture) {
	const class = "rare"
	s.createClass(class, "kubernetes.io/no-provisioner")
	s.createVolume(class, s.node[0])
	for _, gang := range []string{"first", "second"} {
		s.createClaim(gang+"-0", class)
		s.createClaim(gang+"-1", class)
	}
	s.gang("first", 2, mountOwn)
	s.refused("first")
	s.requireUntaken("first-0", "first-1")
	s.gang("second", 2, func(p *corev1.Pod) {
		p.Spec.PriorityClassName = "system-node-critical"
		mountOwn(p)
	})
	s.refused("second")
	s.createVolume(class, s.node[1])
	bound := func(gang string) int {
		return testcluster.Count(s.Pods.List(nil), func(p *corev1.Pod) bool { return testcluster.MemberOf(p, gang) && testcluster.Bound(p) })
	}
	s.must(s.Pods.Await(s.ctx, "one of the gangs runs", func([]*corev1.Pod) bool { return bound("first") == 2 || bound("second") == 2 }))
	waits := "first"
	if bound("first") == 2 {
		waits = "second"
	}
	s.requireUntaken(waits+"-0", waits+"-1")
}

// The first member's disk could be provisioned, but the second member has no volume.
func unpaid(s *fixture) {
	s.createClass("made", "example.com/disks")
	s.createClass("missing", "kubernetes.io/no-provisioner")
	s.createClaim("unpaid-0", "made")
	s.createClaim("unpaid-1", "missing")
	s.gang("unpaid", 2, mountOwn)
	s.refused("unpaid")
	s.requireUntaken("unpaid-0", "unpaid-1")
}

// There are four devices.
func devicesForOne(s *fixture) {
	const driver = "rare.example.com"
	s.offer(driver, nil, s.node[:2])
	s.createTemplate(driver)
	s.gang("too-large", 5, claimsOne(driver))
	s.refused("too-large")
	list, err := s.Client().ResourceV1().ResourceClaims(testcluster.Namespace).List(s.ctx, metav1.ListOptions{})
	s.must(err)
	for _, c := range list.Items {
		if c.Status.Allocation != nil {
			s.Errorf("claim %s is allocated", c.Name)
		}
	}
	s.gang("smaller", 4, claimsOne(driver))
	s.placed("smaller", 4)
}

// refused waits until a gang reports that it cannot start.
func (s *fixture) refused(gang string) {
	s.Helper()
	s.must(s.Await(s.ctx, testcluster.PodGroups, gang, "it reports that it cannot start", func(u *unstructured.Unstructured) bool {
		conditions, _, _ := unstructured.NestedSlice(u.Object, "status", "conditions")
		return slices.ContainsFunc(conditions, func(item any) bool {
			c, ok := item.(map[string]any)
			return ok && c["type"] == string(volcano.PodGroupUnschedulableType) && c["reason"] == volcano.NotEnoughResourcesReason
		})
	}))
}

// requireUntaken checks that the volume claims are neither bound nor being bound.
func (s *fixture) requireUntaken(claims ...string) {
	s.Helper()
	for _, name := range claims {
		c, err := s.Client().CoreV1().PersistentVolumeClaims(testcluster.Namespace).Get(s.ctx, name, metav1.GetOptions{})
		s.must(err)
		if node := c.Annotations[selectedNode]; c.Spec.VolumeName != "" || node != "" {
			s.Errorf("claim %s has volume %q, and node %q", name, c.Spec.VolumeName, node)
		}
	}
	volumes, err := s.Client().CoreV1().PersistentVolumes().List(s.ctx, metav1.ListOptions{})
	s.must(err)
	for _, v := range volumes.Items {
		for _, name := range claims {
			if v.Spec.ClaimRef != nil && v.Spec.ClaimRef.Name == name {
				s.Errorf("volume %s is reserved for claim %s", v.Name, name)
			}
		}
	}
}

// selectedNode asks the provisioner of a claim's class for a disk that the node can reach.
const selectedNode = "volume.kubernetes.io/selected-node"

// kube-scheduler finds a node for the second member only after the disk exists, so the first member must trigger the
// provisioning.
func sharedDisk(s *fixture) {
	s.createClass("network", "example.com/disks")
	s.createClaim("shared", "network")
	s.gang("sharing", 3, func(p *corev1.Pod) {
		antiAffine("sharing")(p)
		mount(p, "shared")
	})
	s.provision("shared")
	s.oneEach(s.placed("sharing", 3), 3)
}

// provision acts as the provisioner for a claim, once the scheduler has selected a node.
func (s *fixture) provision(claim string) {
	s.Helper()
	var of corev1.ObjectReference
	s.must(s.Await(s.ctx, corev1.SchemeGroupVersion.WithResource("persistentvolumeclaims"), claim, "a disk is requested", func(u *unstructured.Unstructured) bool {
		of = corev1.ObjectReference{Kind: u.GetKind(), Namespace: u.GetNamespace(), Name: claim, UID: u.GetUID()}
		return u.GetAnnotations()[selectedNode] != ""
	}))
	_, err := s.Client().CoreV1().PersistentVolumes().Create(s.ctx, &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: claim},
		Spec: corev1.PersistentVolumeSpec{
			Capacity: volumeSize, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: "network", ClaimRef: &of,
			PersistentVolumeSource: corev1.PersistentVolumeSource{NFS: &corev1.NFSVolumeSource{Server: "files.example.com", Path: "/"}},
		},
	}, metav1.CreateOptions{})
	s.must(err)
}

func sharedDevice(s *fixture) {
	const driver = "shared.example.com"
	s.offer(driver, nil, s.node[:1])
	_, err := s.Client().ResourceV1().ResourceClaims(testcluster.Namespace).Create(s.ctx, &resourcev1.ResourceClaim{
		ObjectMeta: metav1.ObjectMeta{Name: "shared"}, Spec: oneDevice(driver),
	}, metav1.CreateOptions{})
	s.must(err)
	s.gang("device", 3, claims(corev1.PodResourceClaim{ResourceClaimName: new("shared")}))
	s.expect("device", 3, s.node[0])
}
