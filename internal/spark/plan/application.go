package plan

import (
	"regexp"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

const (
	keyAppName       = "spark.app.name"
	keyNamespace     = "spark.kubernetes.namespace"
	keyDriverPodName = "spark.kubernetes.driver.pod.name"
)

// applicationSettings sets the Spark properties that apply to the whole application. As in Kubeflow's operator,
// sparkConf overrides the image and Python fields, and all other fields override sparkConf. The exception is that
// spark.app.name overrides metadata.name, because an application name does not have to be a valid object name.
func (p *planner) applicationSettings() {
	spec, s := &p.app.Spec, &p.settings
	setField(s, specPath.Child("image"), "spark.kubernetes.container.image", spec.Image)
	setField(s, specPath.Child("imagePullPolicy"), "spark.kubernetes.container.image.pullPolicy", spec.ImagePullPolicy)
	p.setList(specPath.Child("imagePullSecrets"), "spark.kubernetes.container.image.pullSecrets", spec.ImagePullSecrets)
	setField(s, specPath.Child("pythonVersion"), "spark.kubernetes.pyspark.pythonVersion", spec.PythonVersion)
	setField(s, specPath.Child("memoryOverheadFactor"), keyOverheadFactor, spec.MemoryOverheadFactor)
	s.set(specPath, "spark.kubernetes.submission.waitAppCompletion", "false")
	for key, value := range spec.SparkConf {
		if !hasKey(p.defaulted, key) || !hasKey(s.props, key) { // A default overrides no field.
			s.set(p.confPath(key), key, value)
		}
	}
	s.setAll(specPath.Child("hadoopConf"), "spark.hadoop.", spec.HadoopConf)

	if spec.SparkConf[keyAppName] == "" {
		s.set(field.NewPath("metadata", "name"), keyAppName, p.app.Name)
	}
	s.set(field.NewPath("metadata", "namespace"), keyNamespace, p.app.Namespace)
	p.dependencies()
	s.setAll(specPath.Child("nodeSelector"), "spark.kubernetes.node.selector.", spec.NodeSelector)
	p.dynamicAllocation()
}

func (p *planner) setList(path *field.Path, key string, values []string) {
	if len(values) > 0 {
		p.settings.set(path, key, strings.Join(values, ","))
	}
}

// remoteAlias matches a URL with a fragment. The CLI uploads a local file under its alias.
var remoteAlias = regexp.MustCompile(`://[^,]*#`)

func (p *planner) dependencies() {
	deps, path := p.app.Spec.Deps, specPath.Child("deps")
	p.setList(path.Child("jars"), "spark.jars", deps.Jars)
	p.setList(path.Child("files"), "spark.files", deps.Files)
	p.setList(path.Child("pyFiles"), "spark.submit.pyFiles", deps.PyFiles)
	p.setList(path.Child("archives"), "spark.archives", deps.Archives)
	p.setList(path.Child("packages"), "spark.jars.packages", deps.Packages)
	p.setList(path.Child("excludePackages"), "spark.jars.excludes", deps.ExcludePackages)
	p.setList(path.Child("repositories"), "spark.jars.repositories", deps.Repositories)
	for _, key := range []string{"spark.files", "spark.submit.pyFiles"} {
		if remoteAlias.MatchString(p.settings.props[key]) {
			p.note("%s has an alias (#), which Spark on Kubernetes supports only for archives: remove it", p.settings.origin[key])
		}
	}
}

func (p *planner) dynamicAllocation() {
	allocation := p.app.Spec.DynamicAllocation
	if allocation == nil || !allocation.Enabled {
		if allocation != nil && *allocation != (v1beta2.DynamicAllocation{}) {
			p.note("spec.dynamicAllocation has no effect without enabled: true")
		}
		return
	}
	const prefix = "spark.dynamicAllocation."
	s, path := &p.settings, specPath.Child("dynamicAllocation")
	s.set(path.Child("enabled"), prefix+"enabled", "true")
	setField(s, path.Child("initialExecutors"), prefix+"initialExecutors", allocation.InitialExecutors)
	setField(s, path.Child("minExecutors"), prefix+"minExecutors", allocation.MinExecutors)
	setField(s, path.Child("maxExecutors"), prefix+"maxExecutors", allocation.MaxExecutors)
	setField(s, path.Child("shuffleTrackingEnabled"), prefix+"shuffleTracking.enabled", allocation.ShuffleTrackingEnabled)
	setField(s, path.Child("shuffleTrackingTimeout"), prefix+"shuffleTracking.timeout", allocation.ShuffleTrackingTimeout)
}

func (p *planner) driverSettings() {
	driver, s, path := &p.app.Spec.Driver, &p.settings, specPath.Child("driver")
	s.set(path.Child("podName"), keyDriverPodName, DriverPodName(p.app))
	setField(s, path.Child("kubernetesMaster"), "spark.kubernetes.driver.master", driver.KubernetesMaster)
	s.setAll(path.Child("serviceLabels"), "spark.kubernetes.driver.service.label.", driver.ServiceLabels)
	s.setAll(path.Child("serviceAnnotations"), "spark.kubernetes.driver.service.annotation.", driver.ServiceAnnotations)
}

func (p *planner) executorSettings() {
	executor, s, path := &p.app.Spec.Executor, &p.settings, specPath.Child("executor")
	setField(s, path.Child("instances"), "spark.executor.instances", executor.Instances)
	setField(s, path.Child("deleteOnTermination"), "spark.kubernetes.executor.deleteOnTermination", executor.DeleteOnTermination)
	p.executorVariables()
	// Set these environment variables through Spark properties, because Spark's own values would override values in the
	// pod template.
	for _, variable := range p.configDirEnv() {
		s.set(specPath, keyExecutorEnv+variable.Name, variable.Value)
	}
	p.executorMemoryLimit()
}
