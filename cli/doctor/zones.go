package doctor

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// topologyResources lists the resources that describe a node's NUMA zones. Each object is named after its node.
var topologyResources = []schema.GroupVersionResource{
	{Group: "topology.node.k8s.io", Version: "v1alpha2", Resource: "noderesourcetopologies"},
	{Group: "nodeinfo.volcano.sh", Version: "v1alpha1", Resource: "numatopologies"},
}

// zones reports nodes that lack a NUMA topology object. The check applies only if at least one node has such an object.
func (e *examination) zones(ctx context.Context) ([]Finding, error) {
	reported, inUse := map[string]bool{}, false
	for _, kind := range topologyResources {
		objects, err := e.Objects.Resource(kind).List(ctx, metav1.ListOptions{})
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		inUse = inUse || len(objects.Items) > 0 // Look for objects, because the chart always installs the CRD.
		for i := range objects.Items {
			reported[objects.Items[i].GetName()] = true
		}
	}
	if !inUse {
		return nil, nil
	}
	nodes, err := e.nodes()
	if err != nil {
		return nil, err
	}
	var without []string
	for i := range nodes {
		if name := nodes[i].Name; !reported[name] {
			without = append(without, name)
		}
	}
	if len(without) == 0 {
		return nil, nil
	}
	slices.Sort(without)
	return []Finding{{
		Level:   Warning,
		Problem: fmt.Sprintf("NUMA zones are not reported for %s. The kubelet there may reject pods with TopologyAffinityError.", list(without)),
		Fix:     "Check that muster-node runs on these nodes (chart values node.enabled and node.nodeSelector), and read its log.",
	}}, nil
}
