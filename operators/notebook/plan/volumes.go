package plan

import (
	"cmp"
	"fmt"
	"path"
	"slices"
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
		case strings.HasPrefix(at+"/", notebookspec.BinaryDir+"/"):
			return fmt.Errorf("volume at %.80q: Muster uses %s; choose another path", v.MountPath, notebookspec.BinaryDir)
		}
	}
	return notebookspec.CheckVolumes(s.Volumes)
}

// addVolumes adds the volumes and the shared memory of a Notebook to its pod.
func addVolumes(pod *corev1.PodSpec, s *v1alpha1.NotebookSettings) {
	server := &pod.Containers[0]
	notebookspec.Mount(pod, s.Volumes)
	if size, err := quantity.Parse(s.SharedMemorySize); err == nil { // Settings has rejected any invalid size that is not empty.
		const name = "shared-memory"
		memory := &corev1.EmptyDirVolumeSource{Medium: corev1.StorageMediumMemory, SizeLimit: &size}
		pod.Volumes = append(pod.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{EmptyDir: memory}})
		server.VolumeMounts = append(server.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: sharedMemoryPath})
	}
}
