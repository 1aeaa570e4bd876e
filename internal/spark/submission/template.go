package submission

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/spark/sparkconf"
)

const keyExecutorTemplate = "spark.kubernetes.executor.podTemplateFile"

// executorTemplate stores the executor pod template in a ConfigMap that the driver mounts.
func (b *builder) executorTemplate() {
	if b.app.ExecutorTemplate == "" {
		if key, file, found := b.conf.Text(keyExecutorTemplate); found {
			b.conf.Fail(key, file, "is a file that can't be read from here", "specify the executor pod template inline")
		}
		return
	}
	const (
		entry = "podspec-configmap-key"
		dir   = "/opt/spark/pod-template"
		file  = "pod-spec-template.yml"
	)
	if len(b.app.ExecutorTemplate) > sparkconf.MaxTextBytes {
		b.conf.Fail(keyExecutorTemplate, "", "is too large for a ConfigMap", "shorten the executors' pod template")
	}
	name := b.prefix + "-driver-podspec-conf-map"
	b.mount(configMapVolume("pod-template-volume", name, corev1.KeyToPath{Key: entry, Path: file}),
		corev1.VolumeMount{MountPath: dir})
	b.owned = append(b.owned, b.configMap(name, map[string]string{entry: b.app.ExecutorTemplate}))
	b.stored[keyExecutorTemplate] = dir + "/" + file
}

func (b *builder) configMap(name string, data map[string]string) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: b.namespace},
		Immutable:  new(true),
		Data:       data,
	}
}
