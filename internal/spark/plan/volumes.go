package plan

import (
	"maps"
	"slices"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/spark/naming"
)

// mounter adds volumes to the driver or executor pods, and mounts the volumes in Spark's container.
type mounter struct {
	spec  *corev1.PodSpec
	spark *corev1.Container
	names naming.Taken
}

// shapeVolumes adds volumes and their mounts to a pod: the user's volumes, ConfigMaps, and the Secrets that Spark
// properties cannot mount.
func (p *planner) shapeVolumes(spec *corev1.PodSpec, c *corev1.Container, r role) {
	m := mounter{spec: spec, spark: c, names: p.volumeNames(spec, r)}
	if name := text(p.app.Spec.HadoopConfigMap); name != "" {
		m.configMap(name, m.names.Label("hadoop-configmap-volume", ""), hadoopConfDir)
	}
	if name := text(p.app.Spec.SparkConfigMap); name != "" {
		m.configMap(name, m.names.Label("spark-configmap-volume", ""), sparkConfDir)
	}
	for _, config := range r.pod.ConfigMaps {
		m.configMap(config.Name, m.names.Label(config.Name, "-vol"), config.Path)
	}
	for _, secret := range p.secrets[r.name] {
		m.mount(corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: secret.Name}},
			m.names.Label(secret.Name, secretVolume), secret.Path)
	}
	p.mountVolumes(spec, c, r)
	if name, path, mounted := p.metricsDir(r); mounted {
		m.configMap(name, m.names.Label(name, "-vol"), path)
	}
}

func (m *mounter) configMap(name, volume, path string) {
	m.mount(corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: corev1.LocalObjectReference{Name: name}}},
		volume, path)
}

func (m *mounter) mount(source corev1.VolumeSource, volume, path string) {
	m.spec.Volumes = append(m.spec.Volumes, corev1.Volume{Name: volume, VolumeSource: source})
	m.spark.VolumeMounts = append(m.spark.VolumeMounts, corev1.VolumeMount{Name: volume, ReadOnly: true, MountPath: path})
}

// volumeNames returns the volume names that the driver or executor pods already use: in the template, in the
// application's volumes, and in Spark properties.
func (p *planner) volumeNames(spec *corev1.PodSpec, r role) naming.Taken {
	taken := naming.Taken{}
	for _, volume := range spec.Volumes {
		taken[volume.Name] = true
	}
	for _, mount := range r.pod.VolumeMounts {
		taken[mount.Name] = true
	}
	for key := range p.settings.props {
		kind, rest, _ := strings.Cut(strings.TrimPrefix(key, "spark.kubernetes."+r.name+"."), ".")
		switch kind {
		case "secrets":
			taken[rest+secretVolume] = true
		case "volumes":
			if parts := strings.Split(rest, "."); len(parts) > 1 {
				taken[parts[1]] = true
			}
		}
	}
	return taken
}

// mountVolumes mounts the application's volumes. Spark uses volumes whose names begin with spark-local-dir- for scratch
// data.
func (p *planner) mountVolumes(spec *corev1.PodSpec, c *corev1.Container, r role) {
	added := map[string]bool{}
	for _, mount := range r.pod.VolumeMounts {
		index := slices.IndexFunc(p.app.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })
		if index < 0 { // ignoredParts warns about this mount.
			continue
		}
		if !added[mount.Name] {
			spec.Volumes = append(spec.Volumes, *p.app.Spec.Volumes[index].DeepCopy())
			added[mount.Name] = true
		}
		c.VolumeMounts = append(c.VolumeMounts, mount)
	}
}

// secretVolume is the suffix of the volume name that Spark generates for a Secret.
const secretVolume = "-volume"

// leaveToTemplate moves a Secret from the Spark properties to the pod template if Spark would generate an invalid
// volume name for it.
func (p *planner) leaveToTemplate(r role, prefix string) {
	for _, key := range slices.Sorted(maps.Keys(p.settings.props)) {
		name, found := strings.CutPrefix(key, prefix)
		if found && naming.Label(name, secretVolume) != name+secretVolume {
			p.secrets[r.name] = append(p.secrets[r.name], v1beta2.NamePath{Name: name, Path: p.settings.props[key]})
			delete(p.settings.props, key)
		}
	}
}

// provideHome creates the home directory of Apache's images in a driver that downloads packages, because Ivy keeps its
// cache there. A default for spark.jars.ivy would hide the cache that other images contain.
func (p *planner) provideHome(driver *corev1.PodSpec) {
	const home, volume = "/nonexistent", "muster-spark-home"
	c := sparkContainer(driver)
	if p.settings.props["spark.jars.packages"] == "" ||
		slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return strings.HasPrefix(m.MountPath, home) }) {
		return
	}
	driver.Volumes = append(driver.Volumes,
		corev1.Volume{Name: volume, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}})
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: volume, MountPath: home})
}
