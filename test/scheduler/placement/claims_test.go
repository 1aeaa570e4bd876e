package placement

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/test/testcluster"
)

// volumes creates one local volume on each of the last three nodes, for three members that each have a
// WaitForFirstConsumer claim.
func volumes(s *fixture) {
	name := "volumes-" + s.kind.name
	s.createVolumes(name, s.node[nodes-3:])
	s.gang(name, 3, mountOwn)
	on := s.placed(name, 3)
	s.oneEach(on, 3)
	for _, node := range s.node[:nodes-3] {
		if on[node] > 0 {
			s.Errorf("a member is on %s, which has no volume", node)
		}
	}
}

// volumeInOneZone creates a volume for the first member in the last zone.
func volumeInOneZone(s *fixture) {
	name := "volume-in-zone-" + s.kind.name
	s.createVolumes(name, s.node[nodes-1:])
	s.gangInOneZone(name, 3, func(p *corev1.Pod) {
		if p.Name == name+"-0" {
			mountOwn(p)
		}
	})
	on := s.placed(name, 3)
	s.inZones(on, 1)
	if on[s.node[nodes-1]] == 0 {
		s.Errorf("the members are on %v, but the volume is on %s", on, s.node[nodes-1])
	}
}

// createVolumes creates a local volume on each given node, and a WaitForFirstConsumer claim for as many members of a
// gang.
func (s *fixture) createVolumes(gang string, on []string) {
	s.Helper()
	s.createClass(gang, "kubernetes.io/no-provisioner")
	for i, node := range on {
		s.createVolume(gang, node)
		s.createClaim(fmt.Sprintf("%s-%d", gang, i), gang)
	}
}

// createClass creates a StorageClass with the binding mode WaitForFirstConsumer.
func (s *fixture) createClass(name, provisioner string) {
	s.Helper()
	_, err := s.Client().StorageV1().StorageClasses().Create(s.ctx, &storagev1.StorageClass{
		ObjectMeta: metav1.ObjectMeta{Name: name}, Provisioner: provisioner,
		VolumeBindingMode: ptr.To(storagev1.VolumeBindingWaitForFirstConsumer),
	}, metav1.CreateOptions{})
	s.must(err)
}

func (s *fixture) createVolume(class, node string) {
	s.Helper()
	_, err := s.Client().CoreV1().PersistentVolumes().Create(s.ctx, localVolume(node, class), metav1.CreateOptions{})
	s.must(err)
}

func (s *fixture) createClaim(name, class string) {
	s.Helper()
	_, err := s.Client().CoreV1().PersistentVolumeClaims(testcluster.Namespace).Create(s.ctx, &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec: corev1.PersistentVolumeClaimSpec{
			StorageClassName: new(class), AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			Resources: corev1.VolumeResourceRequirements{Requests: volumeSize},
		},
	}, metav1.CreateOptions{})
	s.must(err)
}

var volumeSize = corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}

// mountOwn mounts the claim that has the same name as the pod.
func mountOwn(p *corev1.Pod) { mount(p, p.Name) }

func mount(p *corev1.Pod, claim string) {
	p.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim},
	}}}
}

func localVolume(node, class string) *corev1.PersistentVolume {
	return &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: class + "-on-" + node},
		Spec: corev1.PersistentVolumeSpec{
			Capacity: volumeSize, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: class,
			PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimDelete,
			PersistentVolumeSource:        corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: "/mnt"}},
			NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
				MatchExpressions: []corev1.NodeSelectorRequirement{{Key: corev1.LabelHostname, Operator: corev1.NodeSelectorOpIn, Values: []string{node}}},
			}}}},
		},
	}
}

// claimedDevices offers two devices on each of the first two nodes, for four members with one claim each. Simulated
// nodes need no driver to prepare the devices.
func claimedDevices(s *fixture) {
	driver := s.kind.name + ".example.com"
	s.offer(driver, nil, s.node[:2])
	s.createTemplate(driver)
	s.gang("devices", 4, claimsOne(driver))
	on := s.placed("devices", 4)
	if on[s.node[0]] != 2 || on[s.node[1]] != 2 {
		s.Errorf("the members are on %v, want two on each of %v", on, s.node[:2])
	}
}

// createTemplate creates a ResourceClaimTemplate for one device of a driver.
func (s *fixture) createTemplate(driver string) {
	s.Helper()
	_, err := s.Client().ResourceV1().ResourceClaimTemplates(testcluster.Namespace).Create(s.ctx, &resourcev1.ResourceClaimTemplate{
		ObjectMeta: metav1.ObjectMeta{Name: driver},
		Spec:       resourcev1.ResourceClaimTemplateSpec{Spec: oneDevice(driver)},
	}, metav1.CreateOptions{})
	s.must(err)
}

func oneDevice(driver string) resourcev1.ResourceClaimSpec {
	return resourcev1.ResourceClaimSpec{Devices: resourcev1.DeviceClaim{
		Requests: []resourcev1.DeviceRequest{{Name: "one", Exactly: &resourcev1.ExactDeviceRequest{DeviceClassName: driver}}},
	}}
}

// claimsOne gives a member its own claim from a driver's template.
func claimsOne(driver string) func(*corev1.Pod) {
	return claims(corev1.PodResourceClaim{ResourceClaimTemplateName: new(driver)})
}

func claims(c corev1.PodResourceClaim) func(*corev1.Pod) {
	c.Name = "device"
	return func(p *corev1.Pod) {
		p.Spec.ResourceClaims = []corev1.PodResourceClaim{c}
		p.Spec.Containers[0].Resources.Claims = []corev1.ResourceClaim{{Name: c.Name}}
	}
}
