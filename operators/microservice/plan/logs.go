package plan

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/logsource"
	"muster.sh/muster/internal/vm/vmpod"
)

const (
	// followerDir contains the binary that follows log files, and its positions.
	followerDir = "/muster"
	follower    = followerDir + "/" + vmpod.Program
	// copyDir is where an init container mounts a log volume to fill it.
	copyDir = "/muster-copy"
)

// withLogFiles adds a sidecar for each log file, and a volume for each log directory. The sidecars run Muster's static
// binary in the application's image, so they have the application's user and can read its files.
func withLogFiles(pod *corev1.PodSpec, files []v1alpha1.LogFile, musterImage string) {
	if len(files) == 0 {
		return
	}
	main := &pod.Containers[0]
	addVolume := func(name, at string) corev1.VolumeMount {
		pod.Volumes = append(pod.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}})
		return corev1.VolumeMount{Name: name, MountPath: at}
	}
	addContainer := func(c corev1.Container, mounts ...corev1.VolumeMount) {
		c.SecurityContext, c.VolumeMounts, c.WorkingDir = main.SecurityContext.DeepCopy(), mounts, "/"
		c.Resources, c.TerminationMessagePolicy = logsource.Resources(), corev1.TerminationMessageFallbackToLogsOnError
		pod.InitContainers = append(pod.InitContainers, c)
	}
	binary := addVolume("muster", followerDir)
	addContainer(corev1.Container{
		Name: "muster", Image: cmp.Or(musterImage, main.Image), Command: []string{vmpod.Program, "install", followerDir},
	}, binary)
	pod.InitContainers[0].SecurityContext = &corev1.SecurityContext{
		AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
	}
	var paths []string
	for _, file := range files {
		paths = append(paths, file.Path)
	}
	mounts := []corev1.VolumeMount{binary}
	for i, dir := range logDirs(paths) {
		// The volume hides the image's directory, so it starts as a copy of the directory.
		mount := addVolume(fmt.Sprintf("logs-%d", i), dir)
		addContainer(corev1.Container{
			Name: "copy-" + mount.Name, Image: main.Image, Command: append([]string{follower, "copy-log-dir", dir, copyDir}, paths...),
		}, binary, corev1.VolumeMount{Name: mount.Name, MountPath: copyDir})
		main.VolumeMounts = append(main.VolumeMounts, mount)
		mount.ReadOnly = true
		mounts = append(mounts, mount)
	}
	for _, file := range files {
		addContainer(logsource.Sidecar(file.Name, main.Image, follower, "follow-log", file.Path, followerDir+"/position-"+file.Name), mounts...)
	}
}

// logDirs returns the directories of the files, without the directories that are inside another one.
func logDirs(files []string) (dirs []string) {
	for _, file := range files {
		dir := path.Dir(file)
		if !slices.ContainsFunc(files, func(other string) bool { return strings.HasPrefix(dir, path.Dir(other)+"/") }) {
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}
