package doctor

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/kube/chartlabels"
)

// defaultVMHandler is the default of the chart value lightVMs.runtimeClass.handler.
const defaultVMHandler = "lightvm"

// vmRuntime checks that the container runtime of at least one node has the runtime handler for light VMs. A missing
// handler is a fault only if a VM exists, because the chart creates the RuntimeClass for light VMs by default.
func (e *examination) vmRuntime(ctx context.Context) ([]Finding, error) {
	classes, err := e.Kube.NodeV1().RuntimeClasses().List(ctx, metav1.ListOptions{LabelSelector: chartlabels.Selector})
	if err != nil {
		return nil, err
	}
	handler, inUse := defaultVMHandler, false
	if len(classes.Items) > 0 {
		vms, err := e.Objects.Resource(lightVMs).List(ctx, metav1.ListOptions{Limit: 1})
		if err != nil && !apierrors.IsNotFound(err) {
			return nil, err
		}
		handler, inUse = classes.Items[0].Handler, err == nil && len(vms.Items) > 0
	}
	nodes, err := e.nodes()
	if err != nil {
		return nil, err
	}
	reported := false // containerd lists its handlers since version 2.0.
	for i := range nodes {
		handlers := nodes[i].Status.RuntimeHandlers
		if slices.ContainsFunc(handlers, func(h corev1.NodeRuntimeHandler) bool { return h.Name == handler }) {
			return nil, nil
		}
		reported = reported || len(handlers) > 0
	}
	return e.unmet(inUse && reported, fmt.Sprintf("No node reports the runtime handler %q, which light VMs need.", handler),
		"Add the handler to containerd's configuration on the nodes for VMs, as docs/admin/vms.md describes."), nil
}
