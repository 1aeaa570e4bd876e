package doctor

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	cliworkload "muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/pod/logtail"
)

const gpuResource = cliworkload.GPUResource

// gpuLabels are node labels that indicate GPUs even before a device plugin runs on the node.
var gpuLabels = []string{
	"nvidia.com/gpu.present", "nvidia.com/gpu.product", "feature.node.kubernetes.io/pci-10de.present",
	"cloud.google.com/gke-accelerator", "k8s.amazonaws.com/accelerator", "kubernetes.azure.com/accelerator",
}

// hasGPUs reports whether the capacity, a label or a taint of a node shows that it has GPUs.
func hasGPUs(n *corev1.Node) bool {
	capacity := n.Status.Capacity[gpuResource]
	return !capacity.IsZero() ||
		slices.ContainsFunc(gpuLabels, func(key string) bool { return n.Labels[key] != "" && n.Labels[key] != "false" }) ||
		slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == gpuResource })
}

// gpus reports unhealthy GPUs. muster-node publishes why each GPU is unhealthy. With another device plugin, only the
// number of unhealthy GPUs is known.
func (e *examination) gpus(ctx context.Context) ([]Finding, error) {
	nodes, err := e.nodes()
	if err != nil {
		return nil, err
	}
	reasons := map[string]map[string]string{}
	topologies, err := e.Objects.Resource(topologyResources[0]).List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) {
		err = nil
	} else if err == nil {
		for i := range topologies.Items {
			reasons[topologies.Items[i].GetName()] = unhealthyGPUs(&topologies.Items[i])
		}
	}
	var problems, unserved, withoutCapacity []string
	for i := range nodes {
		n := &nodes[i]
		for _, id := range slices.Sorted(maps.Keys(reasons[n.Name])) {
			problems = append(problems, fmt.Sprintf("%s on %s (%s)", id, n.Name, logtail.Printable(reasons[n.Name][id])))
		}
		capacity, allocatable := n.Status.Capacity[gpuResource], n.Status.Allocatable[gpuResource]
		switch missing := capacity.Value() - allocatable.Value(); {
		case hasGPUs(n) && cliworkload.CountGPUs(n.Status.Capacity) == 0 && !e.Preflight:
			withoutCapacity = append(withoutCapacity, n.Name)
		case missing <= 0 || len(reasons[n.Name]) > 0:
		case allocatable.IsZero(): // The kubelet still reports GPU capacity for some minutes after the device plugin stops.
			unserved = append(unserved, n.Name)
		default:
			problems = append(problems, fmt.Sprintf("%d of %d on %s", missing, capacity.Value(), n.Name))
		}
	}
	withoutDevices, slicesErr := e.withoutResourceSlices(ctx, withoutCapacity)
	unserved = append(unserved, withoutDevices...)
	var found []Finding
	daemon, _ := e.nodeDaemon() // The check NodeDaemons reports the error.
	gpuNodes := len(slices.DeleteFunc(slices.Clone(nodes), func(n corev1.Node) bool { return !hasGPUs(&n) }))
	if gpuNodes == 0 && !offersGPUs(daemon) {
		found = e.unservedGPUPods(ctx)
	}
	if len(unserved) > 0 {
		level := Warning
		if offersGPUs(daemon) && len(unserved) == gpuNodes && daemon.Status.NumberReady > 0 {
			level = Fault
		}
		found = append(found, Finding{
			Level:   level,
			Problem: fmt.Sprintf("No GPU is offered on %s. The device plugin does not run, or finds no NVIDIA driver.", list(unserved)),
			Fix: "Check the chart values node.enabled and node.driverRoot. For the cause, read the log of the container gpus " +
				"of muster-node, or of your own device plugin, on that node.",
		})
	}
	if len(problems) > 0 {
		found = append(found, Finding{
			Level: Warning, Problem: fmt.Sprintf("Unhealthy GPUs get no new pods: %s.", list(problems)),
			Fix: "See muster nodes NAME and the node's events. Reset the GPU, or reboot the node.",
		})
	}
	return found, cmp.Or(err, slicesErr)
}

// unservedGPUPods reports a pod that waits for GPUs in a cluster in which no node is known to have any.
func (e *examination) unservedGPUPods(ctx context.Context) []Finding {
	pods, err := e.Kube.CoreV1().Pods(metav1.NamespaceAll).List(ctx, metav1.ListOptions{FieldSelector: "spec.nodeName=", Limit: 500})
	for i := 0; err == nil && i < len(pods.Items); i++ {
		pod := &pods.Items[i]
		if slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { _, asks := c.Resources.Limits[gpuResource]; return asks }) {
			return []Finding{{
				Level: Warning, Problem: fmt.Sprintf("Pod %s/%s waits for GPUs, but no node offers any.", pod.Namespace, pod.Name),
				Fix: "If some nodes have GPUs, set the chart value node.enabled=true, or install a device plugin.",
			}}
		}
	}
	return nil
}

// withoutResourceSlices filters node names, and keeps the nodes on which no DRA driver offers devices.
func (e *examination) withoutResourceSlices(ctx context.Context, nodes []string) ([]string, error) {
	if len(nodes) == 0 {
		return nil, nil
	}
	all, err := e.Kube.ResourceV1().ResourceSlices().List(ctx, metav1.ListOptions{})
	if apierrors.IsNotFound(err) { // The cluster does not serve the DRA API.
		return nodes, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot check whether a DRA driver offers the GPUs of %s: %w", list(nodes), err)
	}
	served := map[string]bool{}
	for i := range all.Items {
		if spec := &all.Items[i].Spec; spec.NodeName != nil && len(spec.Devices) > 0 {
			served[*spec.NodeName] = true
		}
	}
	return slices.DeleteFunc(nodes, func(name string) bool { return served[name] }), nil
}

// unhealthyGPUs returns the reason for each unhealthy GPU in a NodeResourceTopology, by UUID.
func unhealthyGPUs(topology *unstructured.Unstructured) map[string]string {
	reasons := map[string]string{}
	for _, part := range append(objectsAt(topology.Object, "zones"), topology.Object) {
		for _, attribute := range objectsAt(part, "attributes") {
			if text, ok := attribute["value"].(string); ok && attribute["name"] == gpuResource+v1alpha1.UnhealthyAttribute {
				_ = json.Unmarshal([]byte(text), &reasons) // Other topology exporters may write invalid JSON here.
			}
		}
	}
	return reasons
}

// objectsAt returns the objects in the list at a path.
func objectsAt(fields map[string]any, path ...string) []map[string]any {
	items, _, _ := unstructured.NestedSlice(fields, path...)
	var objects []map[string]any
	for _, item := range items {
		if object, ok := item.(map[string]any); ok {
			objects = append(objects, object)
		}
	}
	return objects
}
