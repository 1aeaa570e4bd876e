package jobview

import (
	"cmp"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/sparkconf"
	"muster.sh/muster/internal/sparkspec"
)

// Spark are SparkApplications.
var Spark = &Kind{
	Name: "spark", API: "SparkApplication",
	Aliases: []string{"sparkapp"},
	Version: sparkv1beta2.SchemeGroupVersion,
	typed:   sparkspec.Read, Templates: sparkspec.Templates,
	read:    func(o client.Object) Job { return readSpark(o.(*sparkv1beta2.SparkApplication)) },
	suspend: []string{"spec", "suspend"},
	Label:   "sparkoperator.k8s.io/app-name",
	Role: func(p *corev1.Pod) string {
		if id := p.Labels["spark-exec-id"]; id != "" {
			return "executor-" + id
		}
		return p.Labels[sparkconf.LabelRole]
	},
	Container: sparkconf.ContainerName,
	lead:      []string{"driver"},
	HasUI:     true,
	queueFields: func(client.Object) (queue, priority [][]string) {
		return [][]string{{"spec", "batchSchedulerOptions", "queue"}},
			[][]string{{"spec", "driver", "priorityClassName"}, {"spec", "executor", "priorityClassName"}}
	},
}

func readSpark(app *sparkv1beta2.SparkApplication) Job {
	state := app.Status.AppState
	j := Job{
		State: cmp.Or(string(state.State), "NEW"), Message: state.ErrorMessage,
		Queue: sparkspec.Queue(app), Wanted: 1 + sparkspec.FirstExecutors(&app.Spec),
	}
	j.Failed = state.State == sparkv1beta2.ApplicationStateFailed
	if state.State == sparkv1beta2.ApplicationStateRunning {
		j.Progress = app.Annotations[v1alpha1.ProgressAnnotation]
	}
	j.Paused = ptr.Deref(app.Spec.Suspend, false)
	j.Finished = app.Status.TerminationTime.Time
	j.Ended = j.Failed || state.State == sparkv1beta2.ApplicationStateCompleted
	return j
}
