package submission

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/spark/sparkconf"
)

// Build returns the objects for an application. Any error is a *sparkconf.KeyError.
func Build(app Application, id Identity) (Objects, error) {
	props, err := prepare(app, id)
	if err != nil {
		return Objects{}, err
	}
	b := newBuilder(app, id, props)
	for _, step := range b.steps() {
		step.apply(b)
	}
	b.mountProperties()
	b.check()
	if err := b.conf.Err(); err != nil {
		return Objects{}, err
	}
	b.pod.Spec.Containers = append(b.pod.Spec.Containers, b.container)
	return Objects{Driver: b.pod, Owned: b.owned}, nil
}

// builder holds the objects while the feature steps build them.
type builder struct {
	app  Application
	id   Identity
	line line
	// conf reads the settings as they were submitted.
	conf *sparkconf.Reader
	// stored holds the settings that the driver will read: the submitted settings, and the settings that Spark's
	// feature steps add.
	stored sparkconf.Properties

	prefix    string
	namespace string
	labels    map[string]string

	pod *corev1.Pod
	// container is Spark's container in the pod.
	container corev1.Container
	owned     []Object
}

// step is one of Spark's feature steps. Each step adds one feature, such as volumes or the Service, to the driver's
// objects.
type step struct {
	// class is the name by which a setting can exclude the step.
	class string
	apply func(*builder)
}

const (
	keyFeatureSteps  = "spark.kubernetes.driver.pod.featureSteps"
	keyExcludedSteps = "spark.kubernetes.driver.pod.excludedFeatureSteps"

	// features is the Java package of Spark's built-in steps.
	features = "org.apache.spark.deploy.k8s.features."
)

// steps returns Spark's built-in steps in Spark's order, without the steps that a setting excludes.
func (b *builder) steps() []step {
	steps := []step{
		{"BasicDriverFeatureStep", (*builder).basics},
		{"DriverKubernetesCredentialsFeatureStep", (*builder).credentials},
		{"DriverServiceFeatureStep", (*builder).service},
		{"NetworkPolicyFeatureStep", (*builder).networkPolicy},
		{"MountSecretsFeatureStep", (*builder).secretMounts},
		{"EnvSecretsFeatureStep", (*builder).secretVariables},
		{"MountVolumesFeatureStep", (*builder).volumes},
		{"DriverCommandFeatureStep", (*builder).command},
		{"HadoopConfDriverFeatureStep", (*builder).hadoop},
		{"KerberosConfDriverFeatureStep", (*builder).kerberos},
		{"PodTemplateConfigMapStep", (*builder).executorTemplate},
		{"LocalDirsFeatureStep", (*builder).localDirs},
	}
	if key, classes, found := b.conf.Text(keyFeatureSteps); found && len(list(classes)) > 0 {
		b.conf.Fail(key, classes, "names code that only a JVM can run", "remove it, and use a pod template instead")
	}
	_, classes, found := b.conf.Text(keyExcludedSteps)
	if !found || !b.line.excludesSteps {
		return steps
	}
	excluded := list(classes)
	// The first feature step sets the driver pod's name and namespace. Without that step, a pod template could set the
	// name of any other pod.
	if slices.Contains(excluded, features+steps[0].class) {
		b.conf.Fail(keyExcludedSteps, classes, "excludes the step that sets the driver's name, namespace and labels", "remove "+steps[0].class)
	}
	return slices.DeleteFunc(steps, func(s step) bool { return slices.Contains(excluded, features+s.class) })
}

func newBuilder(app Application, id Identity, props sparkconf.Properties) *builder {
	conf := sparkconf.NewReader(props, app.SparkVersion)
	b := &builder{app: app, id: id, conf: conf, line: lineOf(conf), stored: sparkconf.Properties{}}
	maps.Copy(b.stored, props)
	b.prefix = namePrefix(props[keyAppName], id.UniqueID)
	b.namespace = "default"
	if _, namespace, found := conf.Text(keyNamespace); found {
		b.namespace = namespace
	}
	b.begin()
	return b
}

// begin initializes the pod and Spark's container from the template.
func (b *builder) begin() {
	b.pod = &corev1.Pod{}
	key, file, named := b.conf.Text(keyDriverTemplate)
	if b.app.DriverTemplate == nil {
		if named {
			b.conf.Fail(key, file, "is a file that can't be read from here", "specify the driver's pod template inline")
		}
		return
	}
	b.pod.ObjectMeta = *b.app.DriverTemplate.ObjectMeta.DeepCopy()
	b.pod.Spec = *b.app.DriverTemplate.Spec.DeepCopy()
	_, name, _ := b.conf.Text(keyDriverTemplateContainer)
	b.container, b.pod.Spec.Containers = sparkconf.SplitTemplate(b.pod.Spec.Containers, name)
}

// mount adds a volume to the pod and to Spark's container.
func (b *builder) mount(volume corev1.Volume, mount corev1.VolumeMount) {
	mount.Name = volume.Name
	b.pod.Spec.Volumes = append(b.pod.Spec.Volumes, volume)
	b.container.VolumeMounts = append(b.container.VolumeMounts, mount)
}

func (b *builder) setEnv(name, value string) {
	b.container.Env = append(b.container.Env, corev1.EnvVar{Name: name, Value: value})
}
