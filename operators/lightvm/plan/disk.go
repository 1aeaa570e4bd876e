package plan

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/vm/vmpod"
)

// storageClassAnnotation is the pod annotation with the StorageClass that the VM's spec named when the pod was created.
const storageClassAnnotation = "lightvm.muster.sh/storage-class"

// ClaimName returns the name of the PersistentVolumeClaim for a VM's disk, or "" if the disk is ephemeral.
func ClaimName(vm *v1alpha1.LightVM) string {
	if vm.Spec.Disk.Ephemeral {
		return ""
	}
	return cmp.Or(vm.Spec.Disk.ClaimName, vmpod.DefaultClaim(vm.Name))
}

// Disk returns the PersistentVolumeClaim to create for a VM, or nil if the disk is ephemeral or uses an existing claim.
// The claim has no owner, so that deleting the LightVM does not delete the files.
func Disk(vm *v1alpha1.LightVM) (*corev1.PersistentVolumeClaim, error) {
	d := &vm.Spec.Disk
	if d.Ephemeral || d.ClaimName != "" {
		return nil, nil
	}
	size, err := quantity.ParseVolumeSize(cmp.Or(d.Size, vmpod.DefaultDiskSize), vm.Status.ClaimName == "")
	if err != nil {
		return nil, fmt.Errorf("spec.disk.size: %w", err)
	}
	return &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: vm.Namespace, Name: ClaimName(vm), Labels: labels(vm)},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: d.StorageClassName,
			Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: size}},
		},
	}, nil
}

func diskVolume(vm *v1alpha1.LightVM) corev1.VolumeSource {
	if claim := ClaimName(vm); claim != "" {
		return corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim}}
	}
	return corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}
}
