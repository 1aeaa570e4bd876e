package spark

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/spark/plan"
)

// launched selects the pods that were submitted by an operator.
var launched = cache.ByObject{Label: labels.SelectorFromSet(labels.Set{plan.LabelLaunched: "true"}), Transform: slim}

// slim removes the fields that these controllers do not read from a cached pod. With thousands of pods, volumes and
// environment variables would take most of the memory.
func slim(object any) (any, error) {
	pod, ok := object.(*corev1.Pod)
	if !ok { // a tombstone of a deleted pod
		return object, nil
	}
	pod.ManagedFields = nil
	containers := make([]corev1.Container, len(pod.Spec.Containers))
	for i, c := range pod.Spec.Containers {
		containers[i] = corev1.Container{Name: c.Name, Ports: c.Ports, TerminationMessagePolicy: c.TerminationMessagePolicy}
	}
	pod.Spec = corev1.PodSpec{
		NodeName: pod.Spec.NodeName, SchedulerName: pod.Spec.SchedulerName, Containers: containers,
		ActiveDeadlineSeconds: pod.Spec.ActiveDeadlineSeconds, RestartPolicy: pod.Spec.RestartPolicy,
	}
	return pod, nil
}

// byApplication is the index of pods by application name. Without it, every reconciliation would scan the pods of all
// applications.
const byApplication = "application"

// indexPods adds the byApplication index.
func indexPods(ctx context.Context, indexer client.FieldIndexer) error {
	return indexer.IndexField(ctx, &corev1.Pod{}, byApplication, nameOfApplication)
}

func nameOfApplication(pod client.Object) []string {
	return []string{pod.GetLabels()[plan.LabelAppName]}
}

// podsOf lists the pods of an application.
func podsOf(ctx context.Context, c client.Reader, app types.NamespacedName) ([]corev1.Pod, error) {
	var pods corev1.PodList
	err := c.List(ctx, &pods, client.InNamespace(app.Namespace), client.MatchingFields{byApplication: app.Name})
	return pods.Items, err
}
