package explain

import (
	"cmp"
	"slices"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/job/jobview"
)

// keepNodes confines hypothetical workers to the nodes of a job's workers. Their own node selector takes precedence.
func keepNodes(pod *corev1.PodSpec, j *jobview.Job) {
	workers := workersOf(j)
	pod.NodeSelector, pod.Tolerations = labels.Merge(workers.NodeSelector, pod.NodeSelector), workers.Tolerations
	if workers.Affinity != nil {
		pod.Affinity = &corev1.Affinity{NodeAffinity: workers.Affinity.NodeAffinity}
	}
}

// workersOf returns the constraints of a job's executors, or of its largest role.
func workersOf(j *jobview.Job) (spec corev1.PodSpec) {
	if app, ok := j.Object.(*sparkv1beta2.SparkApplication); ok {
		e := &app.Spec.Executor
		spec = ptr.Deref(e.Template, corev1.PodTemplateSpec{}).Spec
		spec.NodeSelector = labels.Merge(labels.Merge(spec.NodeSelector, app.Spec.NodeSelector), e.NodeSelector)
		spec.Tolerations, spec.Affinity = slices.Concat(spec.Tolerations, e.Tolerations), cmp.Or(e.Affinity, spec.Affinity)
	}
	most, sets := 0, j.PodSets()
	for i := range sets {
		if sets[i].Count >= most {
			spec, most = sets[i].Template.Spec, sets[i].Count
		}
	}
	return spec
}
