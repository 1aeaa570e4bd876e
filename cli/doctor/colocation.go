package doctor

import (
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/chartlabels"
)

// colocation reports nodes without a colocation agent, and agents that have no service to protect.
func (e *examination) colocation(ctx context.Context) ([]Finding, error) {
	switch daemons, err := e.daemonSets(); {
	case err != nil:
		return nil, nil // The NodeDaemons check reports the error, and agents that do not run.
	case !slices.ContainsFunc(daemons, func(d appsv1.DaemonSet) bool { return d.Labels[chartlabels.Component] == "colocation" }):
		return e.lendingWithoutAgent(), nil
	}
	states, err := e.Objects.Resource(v1alpha1.ColocationStateResource).List(ctx, metav1.ListOptions{})
	if err != nil || len(states.Items) == 0 {
		return nil, err
	}
	reports, services := map[string]bool{}, int64(0)
	for _, state := range states.Items {
		pods, _, _ := unstructured.NestedInt64(state.Object, "pods", string(v1alpha1.ClassLatencySensitive))
		reports[state.GetName()], services = true, services+pods
	}
	nodes, err := e.nodes()
	var unserved []string
	for i := range nodes {
		if _, isControlPlane := nodes[i].Labels["node-role.kubernetes.io/control-plane"]; !isControlPlane && !reports[nodes[i].Name] {
			unserved = append(unserved, nodes[i].Name)
		}
	}
	var found []Finding
	if len(unserved) > 0 {
		found = append(found, Finding{
			Level: Warning, Problem: "The colocation agent does not run on " + list(unserved) + ", so services are not protected there.",
			Fix: "Check the chart values colocation.nodeSelector and colocation.tolerations, and the agent's pods.",
		})
	}
	if services == 0 {
		found = append(found, Finding{
			Level: Warning, Problem: "No latency-sensitive pod runs, so no node throttles batch pods or lends capacity.",
			Fix: "Annotate a queue with " + v1alpha1.QueueClassAnnotation + "=latency-sensitive. Give the services' pods Muster's scheduler " +
				"and the label " + v1alpha1.QueueLabel + ", or deploy them with muster service deploy --queue.",
		})
	}
	return found, err
}

// lendingWithoutAgent reports the queues that allow lent capacity in a cluster without a colocation agent.
func (e *examination) lendingWithoutAgent() []Finding {
	queues, err := e.queueList()
	if err != nil {
		return nil // The Queues check reports the error.
	}
	var names []string
	for _, queue := range queues.Items {
		if queue.GetAnnotations()[v1alpha1.QueueLentCapacityAnnotation] == "true" {
			names = append(names, queue.GetName())
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []Finding{{
		Level: Warning, Problem: "The colocation agent is not installed, so jobs on lent capacity cannot start in " + list(names) + ".",
		Fix: "Set the chart values colocation.enabled and colocation.lending.enabled, or remove the queue annotation " +
			v1alpha1.QueueLentCapacityAnnotation + ".",
	}}
}
