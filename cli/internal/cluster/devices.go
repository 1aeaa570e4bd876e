package cluster

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
)

// claimableDevices holds the scheduler's view of each node, by node name. Only the scheduler can report the devices
// that are allocated through ResourceClaims (DRA): such devices appear in neither the node's status nor the pods'
// requests, and tenants may not list other tenants' claims.
type claimableDevices map[string]explainv1.Node

const devicesTimeout = 3 * time.Second

// listClaimableDevices fetches the list of nodes from the scheduler. On an error it returns the nodes received so far,
// because the command is also useful without a scheduler.
func listClaimableDevices(ctx context.Context, a *apiclient.Scheduler) claimableDevices {
	ctx, cancel := context.WithTimeout(ctx, devicesTimeout)
	defer cancel()
	nodes, _ := listSchedulerNodes(ctx, a)
	return nodes
}

// listSchedulerNodes returns the scheduler's view of each node. After an error, the result is incomplete.
func listSchedulerNodes(ctx context.Context, a *apiclient.Scheduler) (map[string]explainv1.Node, error) {
	nodes := map[string]explainv1.Node{}
	client, err := a.Client()
	if err != nil {
		return nodes, err
	}
	for query := (url.Values{}); ; {
		page, err := client.Nodes(ctx, query)
		if err != nil {
			return nodes, err
		}
		for _, n := range page.Items {
			nodes[n.Name] = n
		}
		if page.Continue == "" {
			return nodes, nil
		}
		query.Set("continue", page.Continue)
	}
}

// share returns the requested and allocatable amounts of a resource on a node, such as 2/8. Unlike the package-level
// function share, it also covers the devices that the node offers through ResourceClaims.
func (d claimableDevices) share(n *corev1.Node, used corev1.ResourceList, name corev1.ResourceName) string {
	total, err := resource.ParseQuantity(d[n.Name].Allocatable[string(name)])
	if err != nil || total.Cmp(n.Status.Allocatable[name]) <= 0 {
		return share(n, used, name)
	}
	free, _ := resource.ParseQuantity(d[n.Name].Free[string(name)]) // missing if nothing is free
	taken := gpuNumber(total.AsApproximateFloat64() - free.AsApproximateFloat64())
	if total.Value() >= sharedDevices {
		return taken + "/shared"
	}
	return fmt.Sprintf("%s/%d", taken, total.Value())
}

// ignoreStoppedPlugin removes the GPUs of a stopped device plugin from a node that now offers them through ResourceClaims.
func (d claimableDevices) ignoreStoppedPlugin(n *corev1.Node) {
	if amountOf(d[n.Name].Allocatable, string(workload.GPUResource)) > 0 && workload.CountGPUs(n.Status.Allocatable) == 0 {
		delete(n.Status.Capacity, workload.GPUResource)
	}
}

// sharedDevices is the threshold for recognizing shareable devices. The scheduler reports at least this amount for
// devices that several claims or nodes can share.
const sharedDevices = 1 << 20

// classes lists a node's usage of each DeviceClass. It omits the classes that have an extended resource name.
func (d claimableDevices) classes(n *corev1.Node) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(d[n.Name].Allocatable)) {
		if class, ok := strings.CutPrefix(name, "deviceclass/"); ok {
			parts = append(parts, class+" "+d.share(n, nil, corev1.ResourceName(name)))
		}
	}
	return strings.Join(parts, ", ")
}
