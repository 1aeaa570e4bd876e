package plan

import (
	"strings"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/logsource"
	"muster.sh/muster/internal/vm/vmpod"
)

// withLogSources adds a sidecar for each log source that a VM declares. The VM reads these sources and writes them to
// pipes, which the sidecars print. The sidecars have the installer's image, user and volume.
func withLogSources(pod *corev1.PodSpec, vm *v1alpha1.LightVMSpec) {
	var declared []string
	if vm.LogJournal {
		declared = append(declared, vmpod.Journal)
	}
	for _, file := range vm.LogFiles {
		declared = append(declared, file.Name+"="+file.Path)
	}
	if len(declared) == 0 {
		return
	}
	for _, entry := range declared {
		source, _, _ := strings.Cut(entry, "=")
		installer := pod.InitContainers[0].DeepCopy()
		c := logsource.Sidecar(source, installer.Image, vmpod.Program, "relay-log", vmpod.LogPipes+"/"+source)
		c.SecurityContext, c.VolumeMounts = installer.SecurityContext, installer.VolumeMounts
		pod.InitContainers = append(pod.InitContainers, c)
	}
	pod.Containers[0].Env = append(pod.Containers[0].Env, corev1.EnvVar{Name: vmpod.LogSources, Value: strings.Join(declared, " ")})
}

// logSourcesOf returns the log sources of a VM's pod, in a form that can be compared.
func logSourcesOf(pod *corev1.Pod) string {
	for _, variable := range pod.Spec.Containers[0].Env {
		if variable.Name == vmpod.LogSources {
			return variable.Value
		}
	}
	return ""
}
