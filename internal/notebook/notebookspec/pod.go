package notebookspec

import (
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/notebook/notebookpod"
)

// BinaryVolume is the volume of a pod that holds Muster's binary, and BinaryDir is its path.
const (
	BinaryVolume = "muster"
	BinaryDir    = "/muster"
)

// Confined returns a security context without capabilities or privilege escalation.
func Confined() *corev1.SecurityContext {
	return &corev1.SecurityContext{
		AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
	}
}

// Installer returns the init container that copies Muster's binary into a pod, so that users' images need not include it.
func Installer(image string) corev1.Container {
	resources := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m"), corev1.ResourceMemory: resource.MustParse("64Mi")}
	return corev1.Container{
		Name: "muster", Image: image, Command: []string{notebookpod.Program, "install", BinaryDir},
		Resources: corev1.ResourceRequirements{Requests: resources, Limits: resources}, SecurityContext: Confined(),
		VolumeMounts: []corev1.VolumeMount{{Name: BinaryVolume, MountPath: BinaryDir}},
	}
}

// Mount adds volumes to a pod, and mounts them in its first container.
func Mount(pod *corev1.PodSpec, volumes []v1alpha1.NotebookVolume) {
	main := &pod.Containers[0]
	for i, v := range volumes {
		// The kubelet cannot mount one claim as two volumes of a pod, so all mounts of a claim share a volume.
		at := slices.IndexFunc(pod.Volumes, func(other corev1.Volume) bool {
			return other.PersistentVolumeClaim != nil && other.PersistentVolumeClaim.ClaimName == v.ClaimName
		})
		if at < 0 {
			at = len(pod.Volumes)
			pod.Volumes = append(pod.Volumes, corev1.Volume{Name: "volume-" + strconv.Itoa(i), VolumeSource: volumeSource(&v)})
		} else if !v.ReadOnly {
			pod.Volumes[at].PersistentVolumeClaim.ReadOnly = false
		}
		main.VolumeMounts = append(main.VolumeMounts,
			corev1.VolumeMount{Name: pod.Volumes[at].Name, MountPath: v.MountPath, SubPath: v.SubPath, ReadOnly: v.ReadOnly})
	}
}

// volumeSource returns the pod's source for a volume. The operators create the pod with their own permissions, so
// only sources in the Notebook's namespace may be added here.
func volumeSource(v *v1alpha1.NotebookVolume) (source corev1.VolumeSource) {
	switch {
	case v.ClaimName != "": // The kubelet does not apply fsGroup to the files of a read-only claim.
		source.PersistentVolumeClaim = &corev1.PersistentVolumeClaimVolumeSource{ClaimName: v.ClaimName, ReadOnly: v.ReadOnly}
	case v.ConfigMapName != "":
		source.ConfigMap = &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: v.ConfigMapName}}
	case v.SecretName != "":
		source.Secret = &corev1.SecretVolumeSource{SecretName: v.SecretName}
	default:
		source.EmptyDir = &corev1.EmptyDirVolumeSource{}
	}
	return source
}
