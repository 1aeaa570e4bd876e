package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/flavors"
	"muster.sh/muster/internal/resource"
)

// flavors reports flavors that overlap or have no nodes, and quotas for flavors that do not exist.
func (e *examination) flavors(ctx context.Context) ([]Finding, error) {
	all, err := e.Objects.Resource(v1alpha1.FlavorResource).List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	set := flavors.Set{}
	for _, f := range all.Items {
		set[f.GetName()], _, _ = unstructured.NestedStringMap(f.Object, "spec", "nodeLabels")
	}
	nodes, err := e.nodes()
	if err != nil {
		return nil, err
	}
	found := unclearFlavors(set, nodes)
	if queues, err := e.queueList(); err == nil {
		for i := range queues.Items {
			found = append(found, unknownFlavors(set, &queues.Items[i])...)
		}
	}
	return found, nil
}

func unclearFlavors(set flavors.Set, nodes []corev1.Node) (found []Finding) {
	unused, reported := maps.Clone(set), map[[2]string]bool{}
	for i := range nodes {
		names := set.Matching(nodes[i].Labels)
		if len(names) > 0 {
			delete(unused, names[0])
		}
		if len(names) > 1 && len(set[names[0]]) == len(set[names[1]]) && !reported[[2]string(names)] {
			reported[[2]string(names)] = true
			found = append(found, Finding{
				Level: Warning, Fix: "Create a Flavor with the labels of both, or add a label to one of them.",
				Problem: fmt.Sprintf("Node %s matches the flavors %s and %s, and belongs only to %[2]s.", nodes[i].Name, names[0], names[1]),
			})
		}
	}
	if len(unused) > 0 {
		found = append(found, Finding{
			Level: Warning, Problem: "These flavors have no nodes: " + list(slices.Sorted(maps.Keys(unused))) + ".",
			Fix: "Compare kubectl get flavors with the labels of the nodes.",
		})
	}
	return found
}

func unknownFlavors(set flavors.Set, queue *unstructured.Unstructured) (found []Finding) {
	reported := map[string]bool{}
	for _, path := range [][]string{{"spec", "capability"}, {"spec", "deserved"}, {"spec", "guarantee", "resource"}} {
		amounts, _, _ := unstructured.NestedMap(queue.Object, path...)
		for _, name := range slices.Sorted(maps.Keys(amounts)) {
			_, flavor := resource.CutFlavor(name)
			if _, exists := set[flavor]; flavor != "" && !exists && !reported[name] {
				reported[name] = true
				found = append(found, Finding{
					Level: Warning, Fix: "Correct the name, or create the Flavor.",
					Problem: fmt.Sprintf("The quota for %q in queue %s has no effect, because the flavor does not exist.", name, queue.GetName()),
				})
			}
		}
	}
	return found
}
