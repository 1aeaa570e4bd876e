package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/sparkspec"
	"muster.sh/muster/internal/spark/submission"
)

// note records a warning about a field that is ignored or has an unexpected effect.
func (p *planner) note(format string, args ...any) {
	p.plan.Notes = append(p.plan.Notes, fmt.Sprintf(format, args...))
}

// Ignored returns one message with all warnings about the fields of an application, or "" if there are none.
func Ignored(app *v1beta2.SparkApplication, options Options) string {
	_, notes := Preview(app, options)
	return JoinNotes(notes)
}

// Ignored returns one message with the plan's warnings about fields.
func (p *Plan) Ignored() string { return JoinNotes(p.Notes) }

// maxNotesLength limits the joined notes, so that they fit in an event.
const maxNotesLength = 900

// JoinNotes joins as many notes as fit in an event, and appends the number of omitted notes.
func JoinNotes(notes []string) string {
	var text strings.Builder
	for i, note := range notes {
		if i > 0 {
			text.WriteString("; ")
		}
		if text.Len()+len(note) > maxNotesLength && i > 0 {
			fmt.Fprintf(&text, "and %d more", len(notes)-i)
			break
		}
		text.WriteString(note)
	}
	return strings.Map(printable, text.String())
}

// printable replaces control characters, so that user input cannot affect another user's terminal.
func printable(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return unicode.ReplacementChar
}

// languages maps the language that Spark infers from the main application file to the matching application types.
var languages = map[string][]v1beta2.SparkApplicationType{
	"java":   {v1beta2.SparkApplicationTypeScala, v1beta2.SparkApplicationTypeJava},
	"python": {v1beta2.SparkApplicationTypePython},
	"r":      {v1beta2.SparkApplicationTypeR},
}

// ignored records warnings about fields that both Spark and Kubeflow's operator ignore.
func (p *planner) ignored(spec *v1beta2.SparkApplicationSpec) {
	for unknown := range strings.Lines(p.app.Annotations[bookkeeping.IgnoredFields]) {
		p.note("%s", strings.TrimSpace(unknown))
	}
	for _, unknown := range bookkeeping.UnknownAnnotations(p.app.Annotations) {
		p.note("%s", unknown)
	}
	p.ignoredSettings()
	for _, r := range []role{p.driver(), p.executor()} {
		p.ignoredResources(r)
		p.ignoredParts(r)
	}
	mounts := slices.Concat(spec.Driver.VolumeMounts, spec.Executor.VolumeMounts)
	for i := range spec.Volumes {
		if !slices.ContainsFunc(mounts, func(m corev1.VolumeMount) bool { return m.Name == spec.Volumes[i].Name }) {
			p.note("spec.volumes[%d] has no effect: add %s to the volumeMounts of the driver or the executor", i, spec.Volumes[i].Name)
		}
	}
	if p.app.Annotations[v1alpha1.MaxMemoryAnnotation] != "" && sparkspec.IsAirflowTask(spec) {
		p.note("Airflow fails the task before %s can retry it; raise the memory with each try instead: memory: \"{{ 4 * ti.try_number }}g\"",
			v1alpha1.MaxMemoryAnnotation)
	}
	if spec.FailureRetries != nil {
		p.note("spec.failureRetries has no effect; use spec.restartPolicy.onFailureRetries")
	}
	if spec.RetryInterval != nil {
		p.note("spec.retryInterval has no effect; use spec.restartPolicy.onFailureRetryInterval")
	}
	if version := text(spec.PythonVersion); version != "" && version != "3" {
		p.note("spec.pythonVersion has no effect: Spark runs on Python 3; to choose an interpreter, set spark.pyspark.python in " +
			"spec.sparkConf")
	}
	file := text(spec.MainApplicationFile)
	for language, types := range languages {
		for _, kind := range types {
			if kind == spec.Type && language != submission.Language(file) {
				p.note("spec.type %s has no effect: Spark infers from %q that the program is in %s",
					kind, file, languages[submission.Language(file)][0])
			}
		}
	}
}

// ignoredSettings warns about the Spark settings that do not reach the application, or do nothing on Kubernetes.
func (p *planner) ignoredSettings() {
	for _, key := range slices.Sorted(maps.Keys(p.app.Spec.SparkConf)) {
		switch {
		case !strings.HasPrefix(key, "spark."):
			p.note("%s has no effect: Spark's settings begin with spark.", p.confPath(key))
		case strings.HasPrefix(key, "spark.yarn.") && !slices.Contains(yarnAliases, key):
			p.note("%s has no effect: it applies only to YARN", p.confPath(key))
		case key == "spark.shuffle.service.enabled" && strings.EqualFold(p.app.Spec.SparkConf[key], "true"):
			p.note("%s needs a shuffle service, which Kubernetes lacks; use spark.dynamicAllocation.shuffleTracking.enabled", p.confPath(key))
		case slices.ContainsFunc(p.app.Spec.Driver.Env, func(v corev1.EnvVar) bool { return key == "spark.kubernetes.driverEnv."+v.Name }):
			p.note("%s has no effect: spec.driver.env overrides it", p.confPath(key))
		case key == "spark.kubernetes.driver.podTemplateFile", key == "spark.kubernetes.executor.podTemplateFile":
			p.note("%s has no effect: the file was not read; use spec.%s.template, or a local file with muster submit",
				p.confPath(key), strings.Split(key, ".")[2])
		}
	}
	if p.options.SkipsSparkConfigMap && text(p.app.Spec.SparkConfigMap) != "" {
		p.note("a %s in spec.sparkConfigMap has no effect; use spec.sparkConf, or ask an administrator to set "+
			"operators.readSparkConfigMaps", defaults.File)
	}
}

// yarnAliases lists YARN settings that Spark also reads on Kubernetes, as deprecated names.
var yarnAliases = []string{
	"spark.yarn.principal", "spark.yarn.keytab", "spark.yarn.kerberos.relogin.period", "spark.yarn.access.hadoopFileSystems",
	"spark.yarn.access.namenodes", "spark.yarn.max.executor.failures", "spark.yarn.executor.failuresValidityInterval",
	"spark.yarn.driver.memoryOverhead", "spark.yarn.executor.memoryOverhead",
}

// ignoredResources warns about CPU and memory in a pod template. Spark overwrites these values. The exception is the
// template's CPU limit, which is kept if no Spark setting defines a CPU limit.
func (p *planner) ignoredResources(r role) {
	if r.pod.Template == nil || len(r.pod.Template.Spec.Containers) == 0 {
		return
	}
	resources := containerOf(&r.pod.Template.Spec, r).Resources
	has := func(list corev1.ResourceList, name corev1.ResourceName) bool { _, set := list[name]; return set }
	var replaced []string
	for _, entry := range []struct {
		field string
		set   bool
	}{
		{"requests.cpu", has(resources.Requests, corev1.ResourceCPU)},
		{"requests.memory", has(resources.Requests, corev1.ResourceMemory)},
		{"limits.cpu", has(resources.Limits, corev1.ResourceCPU) && text(r.pod.CoreLimit) != ""},
		{"limits.memory", has(resources.Limits, corev1.ResourceMemory)},
	} {
		if entry.set {
			replaced = append(replaced, entry.field)
		}
	}
	if len(replaced) > 0 {
		p.note("%s have no effect for Spark's container (%s): set cores and memory in %s",
			"resources in "+r.path.Child("template").String(), strings.Join(replaced, ", "), r.path)
	}
}

// ignoredParts warns about a GPU quantity of zero and about mounts without a volume. Both are common in templated
// manifests.
func (p *planner) ignoredParts(r role) {
	if gpu := r.pod.GPU; gpu != nil && gpu.Quantity <= 0 {
		p.note("%s has no effect: its quantity is %d", r.path.Child("gpu"), gpu.Quantity)
	}
	for i, mount := range r.pod.VolumeMounts {
		if !slices.ContainsFunc(p.app.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name }) {
			p.note("%s has no effect: spec.volumes has no volume %s", r.path.Child("volumeMounts").Index(i), mount.Name)
		}
	}
}

// keyExecutorEnv is the prefix of the properties that set environment variables of executors.
const keyExecutorEnv = "spark.executorEnv."

// sparksVariables lists the environment variables that Spark sets in executors. The value is true if a Spark property
// can override the variable.
var sparksVariables = map[string]bool{
	"SPARK_USER": true, "SPARK_CONF_DIR": true, "SPARK_APPLICATION_ID": true, "SPARK_DRIVER_URL": true, "SPARK_EXECUTOR_ID": true,
	"SPARK_EXECUTOR_CORES": true, "SPARK_EXECUTOR_MEMORY": true, "SPARK_RESOURCE_PROFILE_ID": true,
	"SPARK_EXECUTOR_POD_IP": false, "SPARK_EXECUTOR_POD_NAME": false, "SPARK_LOCAL_DIRS": false,
}

// executorVariables makes spec.executor.env override other environment variables with the same name, as Kubeflow's
// webhook does. Setting the variables in the pod template is not enough, because template variables come first in the
// container and later variables override them.
func (p *planner) executorVariables() {
	for _, variable := range p.app.Spec.Executor.Env {
		path := specPath.Child("executor", "env").Key(variable.Name)
		_, given := p.settings.props[keyExecutorEnv+variable.Name]
		settable, sparks := sparksVariables[variable.Name]
		switch {
		case !given && !sparks:
		case variable.ValueFrom == nil && (settable || !sparks):
			p.settings.set(path, keyExecutorEnv+variable.Name, variable.Value)
		case sparks:
			p.note("%s has no effect: Spark sets the variable itself", path)
		default:
			p.note("%s has no effect: the variable has a value in spec.executor.envVars or spec.sparkConf", path)
		}
	}
}
