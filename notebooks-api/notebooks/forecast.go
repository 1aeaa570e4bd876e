package notebooks

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/operators/notebook/plan"
)

// forecast predicts when a Notebook that does not exist yet would start, based on the pod that it would have.
func (a *API) forecast(ctx context.Context, nb *v1alpha1.Notebook) *jobs.Forecast {
	settings, err := plan.SettingsOf(nb, a.profiles())
	if err != nil {
		return &jobs.Forecast{Start: "never", Unknown: err.Error()}
	}
	pod := plan.Pod(nb, settings, plan.Options{SchedulerName: a.options.SchedulerName, Image: a.options.Image})
	template := corev1.PodTemplateSpec{Spec: pod.Spec}
	template.Labels, template.Annotations = pod.Labels, pod.Annotations
	return a.scheduler.WhatIf(ctx, nb.Namespace,
		explainv1.WhatIf{Queue: settings.Queue, Members: []explainv1.Members{{Count: 1, Template: template}}})
}
