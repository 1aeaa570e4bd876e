package connect

import (
	"fmt"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/kubeflow/spark-operator/v2/pkg/common"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/utils/ptr"
)

// size sets the server's CPU and memory from the resources in the server's pod template, unless other fields or Spark
// settings already set CPU and memory. Kubeflow's operator creates the server pod only from the template, so users of
// that operator set resources in the template.
func size(server *v1beta2.DriverSpec, conf map[string]string) {
	if server.Template == nil || len(server.Template.Spec.Containers) == 0 {
		return
	}
	resources := &containerOf(server.Template, common.SparkDriverContainerName).Resources
	if server.Cores == nil && !anySet(conf, "spark.driver.cores", "spark.kubernetes.driver.request.cores") {
		if cpu, found := take(resources, corev1.ResourceCPU); found {
			server.Cores, server.CoreRequest = new(int32(max(cpu.Value(), 1))), new(cpu.String())
		}
	}
	if limit, limited := resources.Limits[corev1.ResourceCPU]; limited && server.CoreRequest == nil &&
		!anySet(conf, "spark.kubernetes.driver.request.cores") && limit.CmpInt64(int64(ptr.Deref(server.Cores, 1))) < 0 {
		server.CoreRequest = new(limit.String()) // The API server rejects a request above the limit.
	}
	if server.Memory == nil && !anySet(conf, "spark.driver.memory", "spark.driver.memoryOverhead") {
		limit, limited := resources.Limits[corev1.ResourceMemory]
		if memory, found := take(resources, corev1.ResourceMemory); found {
			heap, overhead := split(memory.Value() >> 20)
			server.Memory, server.MemoryOverhead = new(fmt.Sprintf("%dm", heap)), new(fmt.Sprintf("%dm", overhead))
			if limited && limit.Cmp(*resource.NewQuantity((heap+overhead)<<20, resource.BinarySI)) > 0 {
				server.MemoryLimit = new(fmt.Sprintf("%dm", limit.Value()>>20))
			}
		}
	}
}

func anySet(conf map[string]string, keys ...string) bool {
	for _, key := range keys {
		if conf[key] != "" {
			return true
		}
	}
	return false
}

// take removes the request for a resource from a pod template and returns that request. The request defaults to the
// limit. take also removes a memory limit, but keeps a CPU limit, because Spark honors the template's CPU limit.
func take(resources *corev1.ResourceRequirements, name corev1.ResourceName) (request resource.Quantity, found bool) {
	request, found = resources.Requests[name]
	if !found {
		request, found = resources.Limits[name]
	}
	delete(resources.Requests, name)
	if name == corev1.ResourceMemory {
		delete(resources.Limits, name)
	}
	return request, found && request.Sign() > 0
}

const (
	// minHeapMiB is the smallest heap that Spark starts with.
	minHeapMiB = 512
	// minOverheadMiB and overheadShare are Spark's defaults for non-heap memory.
	minOverheadMiB = 384
	overheadShare  = 10
)

// split divides the memory of a server into JVM heap and overhead, as Spark would.
func split(mib int64) (heap, overhead int64) {
	overhead = max(minOverheadMiB, mib/(overheadShare+1))
	heap = max(mib-overhead, minHeapMiB)
	return heap, max(mib-heap, 0)
}
