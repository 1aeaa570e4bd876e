package sparkspec

import "github.com/kubeflow/spark-operator/v2/api/v1beta2"

// OverridingFields maps Spark settings to pointers to the fields of a spec that override them.
func OverridingFields(spec *v1beta2.SparkApplicationSpec) map[string]any {
	driver, executor, deps := &spec.Driver, &spec.Executor, &spec.Deps
	fields := map[string]any{
		"spark.jars": &deps.Jars, "spark.files": &deps.Files, "spark.submit.pyFiles": &deps.PyFiles, "spark.archives": &deps.Archives,
		"spark.jars.packages": &deps.Packages, "spark.jars.excludes": &deps.ExcludePackages, "spark.jars.repositories": &deps.Repositories,
		"spark.driver.extraJavaOptions": &driver.JavaOptions, "spark.executor.extraJavaOptions": &executor.JavaOptions,
		"spark.kubernetes.driver.request.cores": &driver.CoreRequest, "spark.kubernetes.executor.request.cores": &executor.CoreRequest,
		"spark.executor.instances": &executor.Instances,
	}
	for role, pod := range map[string]*v1beta2.SparkPodSpec{"driver": &driver.SparkPodSpec, "executor": &executor.SparkPodSpec} {
		fields["spark."+role+".cores"], fields["spark.kubernetes."+role+".limit.cores"] = &pod.Cores, &pod.CoreLimit
		fields["spark."+role+".memory"], fields["spark."+role+".memoryOverhead"] = &pod.Memory, &pod.MemoryOverhead
	}
	if dynamic := spec.DynamicAllocation; dynamic != nil {
		const prefix = "spark.dynamicAllocation."
		fields[prefix+"minExecutors"], fields[prefix+"maxExecutors"] = &dynamic.MinExecutors, &dynamic.MaxExecutors
		fields[prefix+"initialExecutors"] = &dynamic.InitialExecutors
	}
	for _, identity := range Identities {
		if identity.at != nil {
			fields[identity.Key] = identity.at(spec)
		}
	}
	return fields
}

// OverridingMaps maps prefixes of Spark settings to the fields of a spec whose entries override them.
func OverridingMaps(spec *v1beta2.SparkApplicationSpec) map[string]map[string]string {
	fields := map[string]map[string]string{"spark.hadoop.": spec.HadoopConf, "spark.kubernetes.node.selector.": spec.NodeSelector}
	for role, pod := range map[string]*v1beta2.SparkPodSpec{"driver": &spec.Driver.SparkPodSpec, "executor": &spec.Executor.SparkPodSpec} {
		prefix := "spark.kubernetes." + role
		fields[prefix+".label."], fields[prefix+".annotation."], fields[prefix+".node.selector."] = pod.Labels, pod.Annotations, pod.NodeSelector
	}
	return fields
}
