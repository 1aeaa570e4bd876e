package plan

import (
	"slices"
	"strings"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"pgregory.net/rapid"

	"muster.sh/muster/internal/spark/sparkconf"
)

func TestVolumesOfConfigMapsAndSecretsHaveNamesOfTheirOwn(t *testing.T) {
	long := strings.Repeat("x", 62)
	for name, tc := range map[string]struct {
		spec string
		want []string // The first volumes of both the driver and the executors.
	}{
		"as Kubeflow's operator calls them": {"configMaps: [{name: files, path: /a}, {name: " + long + ", path: /b}]", []string{"files-vol", long}},
		"a dot":                             {"configMaps: [{name: hive-site.xml, path: /a}]", []string{"hive-site-xml-e091797f-vol"}},
		"one at two paths":                  {"configMaps: [{name: files, path: /a}, {name: files, path: /b}]", []string{"files-vol", "files-2-vol"}},
		"an own volume of that name":        {"configMaps: [{name: own, path: /a}], volumeMounts: [{name: own-vol, mountPath: /b}]", []string{"own-2-vol", "own-vol"}},
		"a Secret with a dot":               {"secrets: [{name: a.key, path: /a}]", []string{"a-key-c6161b0e-volume"}},
		"a Secret at two paths":             {"secrets: [{name: key, path: /a}, {name: key, path: /b}]", []string{"key-2-volume"}}, // Spark creates the other volume.
	} {
		t.Run(name, func(t *testing.T) {
			plan := planned(t, "spec: {volumes: [{name: own-vol, emptyDir: {}}], driver: {"+tc.spec+"}, executor: {"+tc.spec+"}}")
			for _, pod := range []*corev1.Pod{plan.Driver, executorTemplate(t, plan)} {
				if names := volumeNames(pod); len(names) < len(tc.want) || !slices.Equal(names[:len(tc.want)], tc.want) {
					t.Errorf("got volumes %q, want %q", names, tc.want)
				}
			}
		})
	}
}

func volumeNames(pod *corev1.Pod) (names []string) {
	for _, volume := range pod.Spec.Volumes {
		names = append(names, volume.Name)
	}
	return names
}

// For any object names, each volume of a pod has a unique, valid name, and every mount has a volume.
func TestEveryObjectCanBeMounted(t *testing.T) {
	object := rapid.OneOf(
		rapid.StringMatching(`[a-z0-9]([a-z0-9.-]{0,80}[a-z0-9])?`),
		rapid.SampledFrom([]string{"a", "a.b", "a-b", "a-vol", "hadoop-configmap", strings.Repeat("x", 59), strings.Repeat("x", 63), strings.Repeat("x", 64)}),
	)
	volume := rapid.SampledFrom([]string{"a-vol", "a-2-vol", "hadoop-configmap-volume", "a-volume", strings.Repeat("x", 63)})
	rapid.Check(t, func(t *rapid.T) {
		app := &v1beta2.SparkApplication{Spec: v1beta2.SparkApplicationSpec{
			Type: v1beta2.SparkApplicationTypeScala, SparkVersion: "4.3.0", Image: new("spark"), MainClass: new("Pi"),
			HadoopConfigMap: new(object.Draw(t, "Hadoop")), SparkConfigMap: new(object.Draw(t, "Spark")),
			Monitoring: &v1beta2.MonitoringSpec{ExposeDriverMetrics: true, ExposeExecutorMetrics: true, Prometheus: &v1beta2.PrometheusSpec{JmxExporterJar: "/a.jar"}},
			SparkConf:  map[string]string{},
		}}
		app.Name, app.Namespace = rapid.StringMatching(`[a-z]([a-z0-9-]{0,61}[a-z0-9])?`).Draw(t, "application"), "team-a"
		pod := v1beta2.SparkPodSpec{}
		for _, name := range rapid.SliceOfDistinct(volume, rapid.ID[string]).Draw(t, "volumes") {
			app.Spec.Volumes = append(app.Spec.Volumes, corev1.Volume{Name: name})
			pod.VolumeMounts = append(pod.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: "/" + name})
		}
		for _, name := range rapid.SliceOf(object).Draw(t, "ConfigMaps") {
			pod.ConfigMaps = append(pod.ConfigMaps, v1beta2.NamePath{Name: name, Path: "/" + name})
		}
		secrets := rapid.SliceOf(object).Draw(t, "Secrets")
		for _, name := range secrets {
			pod.Secrets = append(pod.Secrets, v1beta2.SecretInfo{Name: name, Path: "/" + name})
		}
		if name := object.Draw(t, "a Secret of sparkConf"); !slices.Contains(secrets, name) {
			app.Spec.SparkConf["spark.kubernetes.driver.secrets."+name] = "/conf"
		}
		// A volume that Spark generates for a Secret can clash with a user's volume. That is a limitation of Spark.
		for _, own := range app.Spec.Volumes {
			if secret, found := strings.CutSuffix(own.Name, secretVolume); found && (slices.Contains(secrets, secret) || app.Spec.SparkConf["spark.kubernetes.driver.secrets."+secret] != "") {
				t.Skip("a clash within Spark")
			}
		}
		app.Spec.Driver.SparkPodSpec, app.Spec.Executor.SparkPodSpec = pod, *pod.DeepCopy()
		plan, err := Make(app, first, options)
		if err != nil {
			t.Fatal(err)
		}
		requireVolumes(t, plan.Driver, sparkContainer(&plan.Driver.Spec))
		for _, object := range plan.Owned {
			if config, ok := object.(*corev1.ConfigMap); ok && config.Data["podspec-configmap-key"] != "" {
				executor, err := sparkconf.ReadTemplate(config.Data["podspec-configmap-key"])
				if err != nil {
					t.Fatal(err)
				}
				requireVolumes(t, executor, &executor.Spec.Containers[0])
			}
		}
	})
}

func requireVolumes(t *rapid.T, pod *corev1.Pod, spark *corev1.Container) {
	there := map[string]bool{}
	for _, name := range volumeNames(pod) {
		if problems := validation.IsDNS1123Label(name); len(problems) > 0 || there[name] {
			t.Errorf("volume name %s is invalid (%v) or a duplicate", name, problems)
		}
		there[name] = true
	}
	for _, mount := range spark.VolumeMounts {
		if !there[mount.Name] {
			t.Errorf("mount %s has no volume", mount.Name)
		}
	}
}
