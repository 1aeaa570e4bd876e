package sparkspec

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
)

// Override adds settings to a spec, and clears the fields that would override them.
func Override(spec *v1beta2.SparkApplicationSpec, conf map[string]string) {
	fields, entries := OverridingFields(spec), overridingMaps(spec)
	for key, value := range conf {
		if field, found := fields[key]; found {
			reflect.ValueOf(field).Elem().SetZero()
		}
		if spec.SparkConf == nil {
			spec.SparkConf = map[string]string{}
		}
		spec.SparkConf[key] = value
		for prefix, values := range entries {
			if name, found := strings.CutPrefix(key, prefix); found {
				delete(values, name)
			}
		}
	}
	if strings.EqualFold(conf["spark.dynamicAllocation.enabled"], "false") {
		spec.DynamicAllocation = nil
	}
	if value, found := conf["spark.dynamicAllocation.shuffleTracking.enabled"]; found && spec.DynamicAllocation != nil {
		tracks := strings.EqualFold(value, "true")
		spec.DynamicAllocation.ShuffleTrackingEnabled = &tracks // An empty field means true.
	}
	if queue, found := conf["spark.kubernetes.driver.label."+v1alpha1.QueueLabel]; found && spec.BatchSchedulerOptions != nil {
		spec.BatchSchedulerOptions.Queue = &queue
	}
	overridePod(&spec.Driver.SparkPodSpec, conf, "spark.kubernetes.driverEnv.", "spark.kubernetes.driver.")
	overridePod(&spec.Executor.SparkPodSpec, conf, "spark.executorEnv.", "spark.kubernetes.executor.")
	if len(conf) > 0 {
		UseFields(spec) // A cluster may forbid the equivalent settings.
	}
}

// overridePod removes the variables and moves the Secret volumes that settings name. env and role are prefixes of the settings.
func overridePod(pod *v1beta2.SparkPodSpec, conf map[string]string, env, role string) {
	has := func(key string) bool { _, found := conf[key]; return found }
	isSet := func(name string) bool { return has(env+name) || has(role+"secretKeyRef."+name) }
	pod.Env = slices.DeleteFunc(pod.Env, func(v corev1.EnvVar) bool { return isSet(v.Name) })
	maps.DeleteFunc(pod.EnvVars, func(name, _ string) bool { return isSet(name) })
	maps.DeleteFunc(pod.EnvSecretKeyRefs, func(name string, _ v1beta2.NameKey) bool { return isSet(name) })
	for i, secret := range pod.Secrets {
		if path, found := conf[role+"secrets."+secret.Name]; found {
			pod.Secrets[i].Path = path
		}
	}
}

// OverridingFields maps Spark settings to pointers to the fields of a spec that override them.
func OverridingFields(spec *v1beta2.SparkApplicationSpec) map[string]any {
	driver, executor, deps := &spec.Driver, &spec.Executor, &spec.Deps
	fields := map[string]any{
		"spark.jars": &deps.Jars, "spark.files": &deps.Files, "spark.submit.pyFiles": &deps.PyFiles, "spark.archives": &deps.Archives,
		"spark.jars.packages": &deps.Packages, "spark.jars.excludes": &deps.ExcludePackages, "spark.jars.repositories": &deps.Repositories,
		"spark.driver.extraJavaOptions": &driver.JavaOptions, "spark.executor.extraJavaOptions": &executor.JavaOptions,
		"spark.kubernetes.driver.request.cores": &driver.CoreRequest, "spark.kubernetes.executor.request.cores": &executor.CoreRequest,
		"spark.executor.instances": &executor.Instances, "spark.kubernetes.executor.deleteOnTermination": &executor.DeleteOnTermination,
		"spark.kubernetes.driver.pod.name": &driver.PodName,
	}
	for role, pod := range map[string]*v1beta2.SparkPodSpec{"driver": &driver.SparkPodSpec, "executor": &executor.SparkPodSpec} {
		fields["spark."+role+".cores"], fields["spark.kubernetes."+role+".limit.cores"] = &pod.Cores, &pod.CoreLimit
		fields["spark."+role+".memory"], fields["spark."+role+".memoryOverhead"] = &pod.Memory, &pod.MemoryOverhead
		fields["spark.kubernetes."+role+".scheduler.name"] = &pod.SchedulerName
	}
	if dynamic := spec.DynamicAllocation; dynamic != nil {
		const prefix = "spark.dynamicAllocation."
		fields[prefix+"minExecutors"], fields[prefix+"maxExecutors"] = &dynamic.MinExecutors, &dynamic.MaxExecutors
		fields[prefix+"initialExecutors"], fields[prefix+"shuffleTracking.timeout"] = &dynamic.InitialExecutors, &dynamic.ShuffleTrackingTimeout
	}
	for _, identity := range Identities {
		if identity.at != nil {
			fields[identity.Key] = identity.at(spec)
		}
	}
	return fields
}

// overridingMaps maps prefixes of Spark settings to the fields of a spec whose entries override them.
func overridingMaps(spec *v1beta2.SparkApplicationSpec) map[string]map[string]string {
	fields := map[string]map[string]string{
		"spark.hadoop.": spec.HadoopConf, "spark.kubernetes.node.selector.": spec.NodeSelector,
		"spark.kubernetes.driver.service.label.":      spec.Driver.ServiceLabels,
		"spark.kubernetes.driver.service.annotation.": spec.Driver.ServiceAnnotations,
	}
	for role, pod := range map[string]*v1beta2.SparkPodSpec{"driver": &spec.Driver.SparkPodSpec, "executor": &spec.Executor.SparkPodSpec} {
		prefix := "spark.kubernetes." + role
		fields[prefix+".label."], fields[prefix+".annotation."], fields[prefix+".node.selector."] = pod.Labels, pod.Annotations, pod.NodeSelector
	}
	return fields
}
