package admission

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/internal/spark/submission"
)

// Gang describes the pods that an application needs to start.
type Gang struct {
	Driver *corev1.Pod
	// Executor is an executor pod with the fields that affect admission. It has no name.
	Executor  *corev1.Pod
	Executors int
	// ExecutorClaims names the PersistentVolumeClaims that Spark settings add to executors.
	ExecutorClaims []string
}

// errNoProperties means that the submission's objects do not contain the driver's Spark properties.
var errNoProperties = errors.New("cannot find the driver's Spark properties")

// GangOf derives an application's driver and executor pods from the objects of a submission, by reading the objects as
// the driver will. An error means only that the pods cannot be predicted; invalid settings were already rejected
// earlier.
func GangOf(objects submission.Objects) (Gang, error) {
	text, found := fileOf(objects, sparkconf.PropertiesSource)
	if !found {
		return Gang{}, errNoProperties
	}
	props, err := sparkconf.ReadProperties(text)
	if err != nil {
		return Gang{}, err
	}
	in := sparkconf.Inputs{
		Driver: objects.Driver,
		// The API server applies the RuntimeClass itself.
		RuntimeClass: func(string) *nodev1.RuntimeClass { return &nodev1.RuntimeClass{} },
	}
	if text, found := fileOf(objects, sparkconf.TemplateSource); found {
		if in.Template, err = sparkconf.ReadTemplate(text); err != nil {
			return Gang{}, err
		}
	}
	app, err := sparkconf.Parse(props, in)
	if err != nil {
		return Gang{}, err
	}
	return Gang{
		Driver: objects.Driver, Executors: app.Executors.Min, ExecutorClaims: executorClaims(props),
		Executor: executor(app.ExecutorPod, in, props, objects.Driver.Labels[sparkconf.LabelVersion]),
	}, nil
}

func executorClaims(props sparkconf.Properties) (names []string) {
	for key, name := range props {
		if strings.HasPrefix(key, prefixExecutor+"volumes.persistentVolumeClaim.") && strings.HasSuffix(key, ".options.claimName") {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// fileOf returns a file that the driver mounts from one of the submission's ConfigMaps.
func fileOf(objects submission.Objects, source func(*corev1.Pod) (sparkconf.Source, bool)) (string, bool) {
	where, found := source(objects.Driver)
	if !found {
		return "", false
	}
	for _, object := range objects.Owned {
		if files, ok := object.(*corev1.ConfigMap); ok && files.Name == where.ConfigMap {
			text, found := files.Data[where.Key]
			return text, found
		}
	}
	return "", false
}

const (
	prefixExecutor = "spark.kubernetes.executor."
	keyEscalation  = "securityContext.allowPrivilegeEscalation"
	keyAccount     = "spark.kubernetes.authenticate.executor.serviceAccountName"
	keyDriverOwn   = "spark.kubernetes.authenticate.driver.serviceAccountName"
)

// executor returns an executor pod. The argument spec has only the fields that affect scheduling, and executor adds the
// fields that affect admission.
func executor(spec corev1.PodSpec, in sparkconf.Inputs, props sparkconf.Properties, sparkVersion string) *corev1.Pod {
	conf := sparkconf.NewReader(props, sparkVersion)
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		GenerateName: in.Driver.Name + "-exec-", Namespace: in.Driver.Namespace,
		Labels: sparkconf.ExecutorLabels(props, in.Template), Annotations: map[string]string{},
	}, Spec: spec}
	if in.Template != nil {
		maps.Copy(pod.Annotations, in.Template.Annotations)
	}
	maps.Copy(pod.Annotations, conf.WithPrefix(prefixExecutor+"annotation."))
	pod.Spec.RestartPolicy = corev1.RestartPolicyNever
	if pod.Spec.ServiceAccountName == "" {
		_, pod.Spec.ServiceAccountName, _ = conf.Text(keyAccount, keyDriverOwn)
	}
	if !conf.Before(4, 3) {
		limitPrivileges(&pod.Spec.Containers[len(spec.Containers)-1], conf)
	}
	// Volume mounts do not affect admission, and some mounts refer to volumes that Spark adds later.
	for _, containers := range [][]corev1.Container{pod.Spec.Containers, pod.Spec.InitContainers} {
		for i := range containers {
			containers[i].VolumeMounts = nil
		}
	}
	pod.Spec.Volumes = append(pod.Spec.Volumes, hostPathVolumes(conf)...)
	addInputs(&pod.Spec, conf, sparkVersion)
	return pod
}

// addInputs adds the Secrets and the image options from the Spark settings to an executor.
func addInputs(spec *corev1.PodSpec, conf *sparkconf.Reader, sparkVersion string) {
	c, image := &spec.Containers[len(spec.Containers)-1], conf.WithPrefix("spark.kubernetes.container.image.")
	c.Image = strings.ReplaceAll(c.Image, "{{SPARK_VERSION}}", sparkVersion)
	c.ImagePullPolicy = cmp.Or(corev1.PullPolicy(strings.TrimSpace(image["pullPolicy"])), corev1.PullIfNotPresent)
	for name := range strings.FieldsSeq(strings.ReplaceAll(image["pullSecrets"], ",", " ")) {
		spec.ImagePullSecrets = append(spec.ImagePullSecrets, corev1.LocalObjectReference{Name: name})
	}
	for i, name := range slices.Sorted(maps.Keys(conf.WithPrefix(prefixExecutor + "secrets."))) {
		spec.Volumes = append(spec.Volumes, corev1.Volume{Name: "spark-conf-secret-" + strconv.Itoa(i), VolumeSource: corev1.VolumeSource{
			Secret: &corev1.SecretVolumeSource{SecretName: name},
		}})
	}
	references := conf.WithPrefix(prefixExecutor + "secretKeyRef.")
	for _, variable := range slices.Sorted(maps.Keys(references)) {
		name, key, _ := strings.Cut(references[variable], ":")
		c.Env = append(c.Env, corev1.EnvVar{Name: variable, ValueFrom: &corev1.EnvVarSource{
			SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: name}, Key: key},
		}})
	}
}

// limitPrivileges sets allowPrivilegeEscalation as Spark 4.3 and later do.
func limitPrivileges(container *corev1.Container, conf *sparkconf.Reader) {
	security := ptr.Deref(container.SecurityContext, corev1.SecurityContext{})
	security.AllowPrivilegeEscalation = new(conf.Boolean(prefixExecutor+keyEscalation,
		conf.Boolean("spark.kubernetes."+keyEscalation, false)))
	container.SecurityContext = &security
}

// hostPathVolumes returns the hostPath volumes in the Spark settings. Of the volume types that Spark settings can
// define, Pod Security admission rejects only hostPath.
func hostPathVolumes(conf *sparkconf.Reader) []corev1.Volume {
	var volumes []corev1.Volume
	settings := conf.WithPrefix(prefixExecutor + "volumes.hostPath.")
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if name, found := strings.CutSuffix(key, ".options.path"); found {
			volumes = append(volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{
				HostPath: &corev1.HostPathVolumeSource{Path: settings[key]},
			}})
		}
	}
	return volumes
}

// Members describes the gang for a what-if query.
func (g *Gang) Members() []explainv1.Members {
	members := []explainv1.Members{{Role: sparkconf.RoleDriver, Count: 1, Template: templateOf(g.Driver)}}
	if g.Executors > 0 {
		members = append(members, explainv1.Members{Role: sparkconf.RoleExecutor, Count: g.Executors, Template: templateOf(g.Executor)})
	}
	return members
}

func templateOf(pod *corev1.Pod) corev1.PodTemplateSpec {
	template := corev1.PodTemplateSpec{Spec: pod.Spec}
	template.Labels, template.Annotations = pod.Labels, pod.Annotations
	return template
}
