package sparkspec

import (
	"cmp"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
)

// Queue returns the queue name that is set for an application's driver. The whole application is charged to that queue.
// Queue returns "" if no queue is set for the driver.
func Queue(app *v1beta2.SparkApplication) string {
	spec := &app.Spec
	named := ""
	if spec.BatchSchedulerOptions != nil {
		named = ptr.Deref(spec.BatchSchedulerOptions.Queue, "")
		if _, last, isPath := YuniKornQueue(spec); isPath {
			named = last
		}
	}
	named = cmp.Or(named, spec.Driver.Labels[v1alpha1.QueueLabel], app.Labels[v1alpha1.QueueLabel],
		spec.SparkConf["spark.kubernetes.driver.label."+v1alpha1.QueueLabel])
	if template := spec.Driver.Template; template != nil {
		named = cmp.Or(named, template.Labels[v1alpha1.QueueLabel])
	}
	return named
}

// YuniKornQueue reports whether an application names its queue with a YuniKorn path, such as root.research.nlp. It
// returns the path and its last element, which is the name of the queue in Muster.
func YuniKornQueue(spec *v1beta2.SparkApplicationSpec) (path, last string, isPath bool) {
	if spec.BatchSchedulerOptions == nil || ptr.Deref(spec.BatchScheduler, "") != "yunikorn" {
		return "", "", false
	}
	path = ptr.Deref(spec.BatchSchedulerOptions.Queue, "")
	last, isPath = QueueOfPath(path)
	return path, last, isPath
}

// QueueOfPath returns the last element of a queue path of YARN or YuniKorn, and whether the text is such a path.
func QueueOfPath(path string) (last string, isPath bool) {
	return path[strings.LastIndexByte(path, '.')+1:], strings.HasPrefix(path, "root.") && !strings.HasSuffix(path, ".")
}
