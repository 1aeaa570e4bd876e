package plan

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
)

// volumes holds the volumes and mounts of a version. Each file is mounted with a subPath, so it does not
// change while the pod runs, even if its source object changes.
type volumes struct {
	all    []corev1.Volume
	mounts []corev1.VolumeMount
	named  map[string]string
}

func volumesOf(ms *v1alpha1.Microservice, v *Version) *volumes {
	vs := &volumes{named: map[string]string{}}
	for i := range v.Spec.Files {
		switch file := &v.Spec.Files[i]; {
		case file.Secret != nil:
			requireKey(vs.mount(file.Path, file.Secret.Key, "secret/"+file.Secret.Name, ofSecret(file.Secret.Name)), file.Secret.Key)
		case file.ConfigMap != nil:
			from := file.ConfigMap
			requireKey(vs.mount(file.Path, from.Key, "configmap/"+from.Name, ofConfigMap(from.Name)), from.Key)
		default:
			vs.mount(file.Path, fileKey(i), "", ofConfigMap(RevisionName(ms.Name, v.Number)))
		}
	}
	for i := range v.Spec.Volumes {
		vs.add(&v.Spec.Volumes[i], fmt.Sprintf("volume-%d", i))
	}
	return vs
}

// add mounts an entry of spec.volumes.
func (vs *volumes) add(v *v1alpha1.MicroserviceVolume, name string) {
	var source corev1.VolumeSource
	switch {
	case v.ClaimName != "":
		source.PersistentVolumeClaim = &corev1.PersistentVolumeClaimVolumeSource{ClaimName: v.ClaimName}
		// A pod that has two volumes for one claim may never start.
		vs.named["pvc/"+v.ClaimName] = cmp.Or(vs.named["pvc/"+v.ClaimName], name)
		name = vs.named["pvc/"+v.ClaimName]
	case v.SecretName != "":
		source = ofSecret(v.SecretName)
	case v.ConfigMapName != "":
		source = ofConfigMap(v.ConfigMapName)
	default:
		source.EmptyDir = &corev1.EmptyDirVolumeSource{}
	}
	if v.SubPath != "" {
		requireKey(&source, v.SubPath)
	}
	if vs.index(name) < 0 {
		vs.all = append(vs.all, corev1.Volume{Name: name, VolumeSource: source})
	}
	vs.mounts = append(vs.mounts, corev1.VolumeMount{Name: name, MountPath: v.MountPath, SubPath: v.SubPath, ReadOnly: v.ReadOnly})
}

func (vs *volumes) index(name string) int {
	return slices.IndexFunc(vs.all, func(v corev1.Volume) bool { return v.Name == name })
}

// requireKey makes the mount of a Secret or ConfigMap fail while a key is missing. Otherwise the kubelet would create an
// empty directory for the subPath.
func requireKey(source *corev1.VolumeSource, key string) {
	var items *[]corev1.KeyToPath
	switch {
	case source.Secret != nil:
		items = &source.Secret.Items
	case source.ConfigMap != nil:
		items = &source.ConfigMap.Items
	default:
		return
	}
	if item := (corev1.KeyToPath{Key: key, Path: key}); !slices.Contains(*items, item) {
		*items = append(*items, item)
	}
}

func ofSecret(name string) corev1.VolumeSource {
	return corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: name}}
}

func ofConfigMap(name string) corev1.VolumeSource {
	return corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: name}}}
}

// mount mounts one key of an object, and returns the source of its volume. All keys of an object share one volume.
func (vs *volumes) mount(path, key, object string, from corev1.VolumeSource) *corev1.VolumeSource {
	name, known := vs.named[object]
	if !known {
		name = filesVolume
		if object != "" {
			name = fmt.Sprintf("%s-%d", filesVolume, len(vs.all))
		}
		vs.named[object] = name
		vs.all = append(vs.all, corev1.Volume{Name: name, VolumeSource: from})
	}
	vs.mounts = append(vs.mounts, corev1.VolumeMount{Name: name, MountPath: path, SubPath: key, ReadOnly: true})
	return &vs.all[vs.index(name)].VolumeSource
}

func fileKey(index int) string { return fmt.Sprintf("file-%d", index) }

// Files returns the ConfigMap with the inline files of a version, or nil if there are none. The owner is the version's
// ControllerRevision.
func Files(ms *v1alpha1.Microservice, v *Version, owner metav1.OwnerReference) *corev1.ConfigMap {
	data := map[string]string{}
	for i := range v.Spec.Files {
		if content := v.Spec.Files[i].Content; content != nil {
			data[fileKey(i)] = *content
		}
	}
	if len(data) == 0 {
		return nil
	}
	metadata := metav1.ObjectMeta{Namespace: ms.Namespace, Name: RevisionName(ms.Name, v.Number), Labels: labels(ms)}
	if owner.UID != "" {
		metadata.OwnerReferences = []metav1.OwnerReference{owner}
	}
	return &corev1.ConfigMap{ObjectMeta: metadata, Data: data, Immutable: new(true)}
}
