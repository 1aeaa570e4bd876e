package gpuclaim

import (
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

var sparkRoles = []string{"driver", "executor"}

// sparkSpec returns the spec of a Spark application, or nil for other kinds.
func sparkSpec(job *unstructured.Unstructured) object {
	switch job.GetKind() {
	case "SparkApplication", "SparkConnect":
		return at(job.Object, "spec")
	case "ScheduledSparkApplication":
		return at(job.Object, "spec", "template")
	}
	return nil
}

// sparkContainer returns Spark's container in the pod template of a role, and creates both if they are missing.
func sparkContainer(spec object, role string) object {
	pod, name := ensure(spec, role, "template", "spec"), "spark-kubernetes-"+role
	if len(items(pod, "containers")) == 0 {
		appendItem(pod, "containers", object{"name": name})
	}
	all := items(pod, "containers")
	return all[max(0, indexOf(all, name))]
}

// moveSparkGPUs moves the field gpu of each Spark role to the role's pod template.
func moveSparkGPUs(job *unstructured.Unstructured) {
	spec := sparkSpec(job)
	for _, role := range sparkRoles {
		if gpu := at(spec, role, "gpu"); gpu["name"] == GPU {
			setAmount(sparkContainer(spec, role), GPU, textOf(gpu, "quantity"))
			delete(at(spec, role), "gpu")
		}
	}
}

// checkSpark returns an error if a Spark role would get whole GPUs in addition to a share.
func checkSpark(job *unstructured.Unstructured) error {
	spec := sparkSpec(job)
	for _, role := range sparkRoles {
		switch key := "spark." + role + ".resource.gpu.amount"; {
		case len(OfManifest(&unstructured.Unstructured{Object: at(spec, role)})) == 0:
		case at(spec, "sparkConf")[key] != nil:
			return fmt.Errorf("%s requests whole GPUs: remove Spark's GPU resource settings to use a GPU share", key)
		case at(spec, role, "gpu") != nil:
			return fmt.Errorf("%s.gpu requests whole GPUs: to use a GPU share, set %s in the pod template instead", role, GPU)
		}
	}
	return nil
}
