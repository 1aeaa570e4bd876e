package doctor

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
)

// colocation reports a cluster whose colocation agents have no service to protect.
func (e *examination) colocation(ctx context.Context) ([]Finding, error) {
	daemons, _ := e.daemonSets() // The NodeDaemons check reports the error, and agents that do not run.
	if !slices.ContainsFunc(daemons, func(d appsv1.DaemonSet) bool { return d.Labels["app.kubernetes.io/component"] == "colocation" }) {
		return nil, nil
	}
	states, err := e.Objects.Resource(v1alpha1.ColocationStateResource).List(ctx, metav1.ListOptions{})
	if err != nil || len(states.Items) == 0 {
		return nil, err
	}
	for _, state := range states.Items {
		if pods, _, _ := unstructured.NestedInt64(state.Object, "pods", string(v1alpha1.ClassLatencySensitive)); pods > 0 {
			return nil, nil
		}
	}
	return []Finding{{
		Level: Warning, Problem: "No latency-sensitive pod runs, so no node throttles batch pods or lends capacity.",
		Fix: "Annotate a queue with " + v1alpha1.QueueClassAnnotation + "=latency-sensitive. Give the services' pods Muster's scheduler " +
			"and the label " + v1alpha1.QueueLabel + ", or deploy them with muster service deploy --queue.",
	}}, nil
}
