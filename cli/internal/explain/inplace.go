package explain

import (
	"context"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/admission"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/plan"
)

// keepNodes confines hypothetical workers to the nodes of a job's workers. Their own node selector takes precedence.
func keepNodes(ctx context.Context, pod *corev1.PodSpec, j *jobview.Job, get defaults.Getter) error {
	workers, err := workersOf(ctx, j, get)
	if err != nil {
		return err
	}
	pod.NodeSelector, pod.Tolerations = labels.Merge(workers.NodeSelector, pod.NodeSelector), workers.Tolerations
	if workers.Affinity != nil {
		pod.Affinity = &corev1.Affinity{NodeAffinity: workers.Affinity.NodeAffinity}
	}
	return nil
}

// workersOf returns the constraints of a job's executors, or of its largest role.
func workersOf(ctx context.Context, j *jobview.Job, get defaults.Getter) (*corev1.PodSpec, error) {
	if app, ok := j.Object.(*sparkv1beta2.SparkApplication); ok {
		set, _ := defaults.Read(ctx, get, app.Namespace, "") // The operator reports unreadable defaults.
		planned, err := plan.Make(app, plan.NewSubmission(app), plan.Options{Defaults: set})
		if err != nil {
			return nil, err
		}
		gang, err := admission.GangOf(planned.Objects)
		if err != nil {
			return nil, err
		}
		return &gang.Executor.Spec, nil
	}
	var largest jobview.PodSet
	for _, set := range j.PodSets() {
		if set.Count >= largest.Count {
			largest = set
		}
	}
	return &largest.Template.Spec, nil
}
