package pullpod

import (
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
)

// Check returns a pod, without a name or an owner, that stays pending if an image, Secret or ConfigMap of a planned pod
// is unavailable. The kubelet does the check, so the caller needs no access to these objects. It ignores the ConfigMaps
// and Secrets named in later, which are created with the planned pod.
func Check(planned *corev1.Pod, node string, later []string) *corev1.Pod {
	from, pod := planned.Spec.DeepCopy(), base(planned.Namespace, node)
	spec := &pod.Spec
	spec.ServiceAccountName, spec.ImagePullSecrets, spec.Tolerations = from.ServiceAccountName, from.ImagePullSecrets, from.Tolerations
	// The kubelet rejects the pod if the images are meant for other nodes.
	if spec.NodeSelector = from.NodeSelector; from.Affinity != nil {
		spec.Affinity = &corev1.Affinity{NodeAffinity: from.Affinity.NodeAffinity}
	}
	sources := mounted(from.Volumes)
	for _, c := range slices.Concat(from.InitContainers, from.Containers) {
		addImage(spec, c.Image, c.ImagePullPolicy)
		sources = append(sources, inEnvironment(&c)...)
	}
	for i, s := range sources {
		if s.Secret != nil && !slices.Contains(later, s.Secret.Name) || s.ConfigMap != nil && !slices.Contains(later, s.ConfigMap.Name) {
			name := "input-" + strconv.Itoa(i)
			spec.Volumes = append(spec.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{
				Projected: &corev1.ProjectedVolumeSource{Sources: []corev1.VolumeProjection{s}},
			}})
			spec.Containers[0].VolumeMounts = append(spec.Containers[0].VolumeMounts, corev1.VolumeMount{Name: name, MountPath: "/" + name})
		}
	}
	return pod
}

func mounted(volumes []corev1.Volume) (sources []corev1.VolumeProjection) {
	for _, v := range volumes {
		switch {
		case v.Secret != nil:
			sources = append(sources, secret(v.Secret.SecretName, v.Secret.Optional, v.Secret.Items...))
		case v.ConfigMap != nil:
			sources = append(sources, configMap(v.ConfigMap.Name, v.ConfigMap.Optional, v.ConfigMap.Items...))
		case v.Projected != nil:
			sources = append(sources, v.Projected.Sources...)
		}
	}
	return sources
}

// inEnvironment returns the sources of a container's variables as files, whose content no error message can quote.
func inEnvironment(c *corev1.Container) (sources []corev1.VolumeProjection) {
	for _, e := range c.EnvFrom {
		if ref := e.SecretRef; ref != nil {
			sources = append(sources, secret(ref.Name, ref.Optional))
		} else if ref := e.ConfigMapRef; ref != nil {
			sources = append(sources, configMap(ref.Name, ref.Optional))
		}
	}
	for _, e := range c.Env {
		if e.ValueFrom == nil {
			continue
		}
		if ref := e.ValueFrom.SecretKeyRef; ref != nil {
			sources = append(sources, secret(ref.Name, ref.Optional, corev1.KeyToPath{Key: ref.Key, Path: "value"}))
		} else if ref := e.ValueFrom.ConfigMapKeyRef; ref != nil {
			sources = append(sources, configMap(ref.Name, ref.Optional, corev1.KeyToPath{Key: ref.Key, Path: "value"}))
		}
	}
	return sources
}

func secret(name string, optional *bool, items ...corev1.KeyToPath) corev1.VolumeProjection {
	return corev1.VolumeProjection{Secret: &corev1.SecretProjection{
		LocalObjectReference: corev1.LocalObjectReference{Name: name}, Optional: optional, Items: items,
	}}
}

func configMap(name string, optional *bool, items ...corev1.KeyToPath) corev1.VolumeProjection {
	return corev1.VolumeProjection{ConfigMap: &corev1.ConfigMapProjection{
		LocalObjectReference: corev1.LocalObjectReference{Name: name}, Optional: optional, Items: items,
	}}
}
