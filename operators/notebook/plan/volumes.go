package plan

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/notebook/notebookspec"
)

const sharedMemoryPath = "/dev/shm"

// mergeVolumes returns a profile's volumes followed by a Notebook's volumes. For the same path, only the Notebook's
// volume is kept.
func mergeVolumes(profile, own []v1alpha1.NotebookVolume) []v1alpha1.NotebookVolume {
	return append(slices.DeleteFunc(slices.Clone(profile), func(v v1alpha1.NotebookVolume) bool {
		return slices.ContainsFunc(own, func(o v1alpha1.NotebookVolume) bool { return path.Clean(o.MountPath) == path.Clean(v.MountPath) })
	}), own...)
}

// checkVolumes returns an error if a volume is invalid, or would hide a volume that Muster mounts. The CRD's
// validation does not cover profiles.
func checkVolumes(s *v1alpha1.NotebookSettings) error {
	if s.SharedMemorySize != "" {
		if _, err := quantity.ParseVolumeSize(s.SharedMemorySize, true); err != nil {
			return fmt.Errorf("sharedMemorySize: %w", err)
		}
	}
	for _, v := range s.Volumes {
		switch at := path.Clean(v.MountPath); {
		case at == path.Clean(cmp.Or(s.Home.Path, homePath)):
			return fmt.Errorf("volume at %.80q: this path is the home directory; use a path below it, or set home.claimName", v.MountPath)
		case at == sharedMemoryPath:
			return fmt.Errorf("volume at %.80q: set sharedMemorySize instead", v.MountPath)
		case strings.HasPrefix(at+"/", binaryDir+"/"):
			return fmt.Errorf("volume at %.80q: Muster uses %s; choose another path", v.MountPath, binaryDir)
		}
	}
	return notebookspec.CheckVolumes(s.Volumes)
}

// addVolumes adds the volumes and the shared memory of a Notebook to its pod.
func addVolumes(pod *corev1.PodSpec, s *v1alpha1.NotebookSettings) {
	server := &pod.Containers[0]
	for i, v := range s.Volumes {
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
		server.VolumeMounts = append(server.VolumeMounts,
			corev1.VolumeMount{Name: pod.Volumes[at].Name, MountPath: v.MountPath, SubPath: v.SubPath, ReadOnly: v.ReadOnly})
	}
	if size, err := quantity.Parse(s.SharedMemorySize); err == nil { // Settings has rejected any invalid size that is not empty.
		const name = "shared-memory"
		memory := &corev1.EmptyDirVolumeSource{Medium: corev1.StorageMediumMemory, SizeLimit: &size}
		pod.Volumes = append(pod.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{EmptyDir: memory}})
		server.VolumeMounts = append(server.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: sharedMemoryPath})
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
