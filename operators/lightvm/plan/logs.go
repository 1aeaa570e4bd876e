package plan

import (
	"strings"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/logsource"
	"muster.sh/muster/internal/vm/vmpod"
)

// withLogSources adds a sidecar for the journal and for each log file. The VM reads these sources and writes them to
// pipes, which the sidecars print. The sidecars have the installer's image, user and volume.
func withLogSources(pod *corev1.PodSpec, files []v1alpha1.LogFile) {
	sources, declared := []string{vmpod.Journal}, []string{}
	for _, file := range files {
		sources, declared = append(sources, file.Name), append(declared, file.Name+"="+file.Path)
	}
	for _, source := range sources {
		installer := pod.InitContainers[0].DeepCopy()
		c := logsource.Sidecar(source, installer.Image, vmpod.Program, "relay-log", vmpod.LogPipes+"/"+source)
		c.SecurityContext, c.VolumeMounts = installer.SecurityContext, installer.VolumeMounts
		pod.InitContainers = append(pod.InitContainers, c)
	}
	pod.Containers[0].Env = append(pod.Containers[0].Env, corev1.EnvVar{Name: vmpod.LogFiles, Value: strings.Join(declared, " ")})
}

// logFilesOf returns the log files of a VM's pod, in a form that can be compared.
func logFilesOf(pod *corev1.Pod) string {
	for _, variable := range pod.Spec.Containers[0].Env {
		if variable.Name == vmpod.LogFiles {
			return variable.Value
		}
	}
	return ""
}
