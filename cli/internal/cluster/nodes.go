// Package cluster implements the commands that show capacity and usage: queues, top, nodes and usage.
package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/apis/topology/v1alpha2"
	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/component-helpers/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/kube/nodequarantine"
)

// NewNodesCommand returns the command "muster nodes".
func NewNodesCommand(c *apiclient.Caller) *cobra.Command {
	nodes := &cobra.Command{
		Use: "nodes [NAME]", Short: "Show the capacity and usage of nodes", Args: cobra.MaximumNArgs(1),
		Long: `List nodes with their requested and allocatable resources.

With NAME, show the details of one node. If muster-node runs on the node, the details include its NUMA
zones, GPUs and virtual functions, the pods that use these devices, and the settings of its network devices.
With colocation, they also include workload classes, lent capacity and settings that the node cannot apply.
For a quarantined node, they include the evidence and the time of the next probe.

You need permission to list nodes, and to get colocationstates.muster.sh for the details of colocation.
Pods that you may not view are shown as "another tenant".`,
		Example: "  muster nodes\n  muster nodes worker-1",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			var tables []*output.Table
			devices := listClaimableDevices(cmd.Context(), &apiclient.Scheduler{Caller: c})
			if len(args) == 0 {
				tables, err = listNodes(cmd.Context(), conn, devices)
			} else {
				tables, err = showNode(cmd.Context(), conn, args[0], devices)
			}
			if err != nil {
				return err
			}
			var parts []string
			for _, tab := range tables {
				parts = append(parts, strings.Join(output.TerminalOf(cmd.OutOrStdout()).Lines(tab), "\n"))
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(parts, "\n\n"))
			return err
		},
	}
	nodes.AddCommand(newReleaseCommand(c))
	return nodes
}

// visiblePods holds the scheduled pods that the user may list.
type visiblePods struct {
	pods []corev1.Pod
	// all reports whether pods of all namespaces are included.
	all bool
}

// podsOn lists the unfinished pods on a node, or on all nodes if node is empty.
func podsOn(ctx context.Context, c *apiclient.Cluster, node string) (*visiblePods, error) {
	selector := fields.Everything()
	if node != "" {
		selector = fields.OneTermEqualSelector("spec.nodeName", node)
	}
	found := &visiblePods{all: true}
	options := metav1.ListOptions{FieldSelector: selector.String()}
	list, err := c.Kube.CoreV1().Pods(metav1.NamespaceAll).List(ctx, options)
	if apierrors.IsForbidden(err) {
		found.all = false
		list, err = c.Kube.CoreV1().Pods(c.Namespace).List(ctx, options)
	}
	if err != nil {
		return nil, err
	}
	found.pods = slices.DeleteFunc(list.Items, func(p corev1.Pod) bool {
		return p.Spec.NodeName == "" || p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
	})
	return found, nil
}

// used returns the sum of the requests of the pods on a node.
func (g *visiblePods) used(node string) corev1.ResourceList {
	sum := corev1.ResourceList{}
	for i := range g.pods {
		if g.pods[i].Spec.NodeName != node {
			continue
		}
		for name, amount := range resource.PodRequests(&g.pods[i], resource.PodResourcesOptions{}) {
			total := sum[name]
			total.Add(amount)
			sum[name] = total
		}
	}
	return sum
}

// note returns a sentence to warn the user that pods of other namespaces are not shown. It returns "" if the pods of
// all namespaces are shown.
func (g *visiblePods) note(namespace string) string {
	if g.all {
		return ""
	}
	return fmt.Sprintf(" Only pods in namespace %s are counted, because you may not list pods in other namespaces.", namespace)
}

func listNodes(ctx context.Context, c *apiclient.Cluster, devices claimableDevices) ([]*output.Table, error) {
	nodes, err := c.Kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, withAccessHint(err)
	}
	pods, err := podsOn(ctx, c, "")
	if err != nil {
		return nil, err
	}
	tab := &output.Table{Headings: []string{"NODE", "CPUs", "GiB OF MEMORY", "GPUs", "STATE"}, Numbers: 3}
	ready := 0
	var lent [][]string
	for i := range nodes.Items {
		n := &nodes.Items[i]
		devices.ignoreStoppedPlugin(n)
		state := stateOf(n) + devices.windowOf(n)
		if isUsable(n) && !n.Spec.Unschedulable && devices[n.Name].Window == "" {
			ready++
		}
		used := pods.used(n.Name)
		tab.Rows = append(tab.Rows, output.Row{Cells: []string{
			n.Name, share(n, used, "cpu"), share(n, used, "memory"), devices.share(n, used, workload.GPUResource), state,
		}, Tone: toneOfNode(n)})
		offered := devices[n.Name].Allocatable
		lent = append(lent, []string{
			lentShare(lentCPU, used, amountOf(offered, lentCPU.name)), lentShare(lentMemory, used, amountOf(offered, lentMemory.name)),
		})
	}
	addLentColumns(tab, lent)
	tab.Summary = fmt.Sprintf("%d of %s can accept pods. The numbers are requested/allocatable.%s",
		ready, output.Count(len(nodes.Items), "node"), pods.note(c.Namespace))
	return []*output.Table{tab}, nil
}

// withAccessHint extends a Forbidden error with the command that grants access to nodes.
func withAccessHint(err error) error {
	if apierrors.IsForbidden(err) {
		return fmt.Errorf("%w; an administrator can grant access with a ClusterRoleBinding for: kubectl create clusterrole nodes-view "+
			"--verb=get,list --resource=nodes,colocationstates.muster.sh (for NUMA zones, add noderesourcetopologies)", err)
	}
	return err
}

// share returns the requested and allocatable amounts of a resource on a node, such as 2/8.
func share(n *corev1.Node, used corev1.ResourceList, name corev1.ResourceName) string {
	allocatable, exists := n.Status.Allocatable[name]
	if !exists || allocatable.IsZero() {
		return "-"
	}
	u, requested := unitOf(string(name)), used[name]
	return cmp.Or(strings.TrimPrefix(u.number(requested.AsApproximateFloat64()), "-"), "0") + "/" +
		u.number(allocatable.AsApproximateFloat64())
}

// windowOf returns an addition to the state of a node in an active window, or "".
func (d claimableDevices) windowOf(n *corev1.Node) string {
	switch node := d[n.Name]; {
	case node.InMaintenance:
		return ", in the maintenance window " + node.Window
	case node.Window != "":
		return ", reserved by the window " + node.Window
	}
	return ""
}

const nodeReady, nodeQuarantined = "ready", "quarantined"

func stateOf(n *corev1.Node) string {
	for _, condition := range n.Status.Conditions {
		if condition.Type == corev1.NodeReady && condition.Status != corev1.ConditionTrue {
			return "not ready: " + output.FirstLine(condition.Message)
		}
	}
	state := nodeReady
	switch q := nodequarantine.Read(n); {
	case n.Spec.Unschedulable && q.Effect == nodequarantine.Quarantined:
		return nodeQuarantined + ", cordoned"
	case n.Spec.Unschedulable:
		return "cordoned"
	case q.Effect == nodequarantine.Quarantined && q.IsOpen():
		return fmt.Sprintf("%s: %d jobs of %d namespaces failed", nodeQuarantined, q.Jobs, q.Namespaces)
	case q.Effect == nodequarantine.Quarantined:
		return nodeQuarantined
	case q.OverLimit:
		state += ", fails jobs, but the quarantine limit is reached"
	case q.Effect == nodequarantine.Suspected:
		state += ", suspected after job failures"
	}
	for _, taint := range n.Spec.Taints {
		if taint.Effect != corev1.TaintEffectPreferNoSchedule {
			state += ", tainted " + taint.ToString()
		}
	}
	// For some minutes after the device plugin stops, the kubelet still reports the GPU capacity but reports zero
	// allocatable GPUs.
	switch capacity, allocatable := workload.CountGPUs(n.Status.Capacity), workload.CountGPUs(n.Status.Allocatable); {
	case capacity > 0 && allocatable == 0:
		state += ", " + noGPUsOffered
	case capacity > allocatable:
		state += fmt.Sprintf(", %s unhealthy", output.Count(capacity-allocatable, "GPU"))
	}
	return state
}

const noGPUsOffered = "no GPU offered: the device plugin has stopped, or all GPUs are unhealthy"

// isUsable reports whether a node is ready and not quarantined.
func isUsable(n *corev1.Node) bool {
	return nodequarantine.Read(n).Effect != nodequarantine.Quarantined && !slices.ContainsFunc(n.Status.Conditions,
		func(c corev1.NodeCondition) bool {
			return c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue
		})
}

func toneOfNode(n *corev1.Node) output.Tone {
	lacksGPUs := !n.Spec.Unschedulable && workload.CountGPUs(n.Status.Capacity) > workload.CountGPUs(n.Status.Allocatable)
	if lacksGPUs || !isUsable(n) {
		return output.ToneAction
	}
	return output.ToneNormal
}

// showNode returns the tables that describe one node.
func showNode(ctx context.Context, c *apiclient.Cluster, name string, devices claimableDevices) ([]*output.Table, error) {
	n, err := c.Kube.CoreV1().Nodes().Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, withAccessHint(err)
	}
	pods, err := podsOn(ctx, c, name)
	if err != nil {
		return nil, err
	}
	topology, err := zonesOf(ctx, c, name)
	if err != nil {
		return nil, err
	}
	colocation, err := readNodeState[v1alpha1.ColocationState](ctx, c, "ColocationState", name)
	if err != nil {
		return nil, err
	}
	network, err := readNodeState[v1alpha1.NetworkState](ctx, c, "NetworkState", name)
	if err != nil {
		return nil, err
	}
	used := pods.used(name)
	about := &output.Details{}
	devices.ignoreStoppedPlugin(n)
	about.Add("State", stateOf(n)+devices.windowOf(n))
	about.Add("Quarantine", nodequarantine.Read(n).Describe())
	about.Add("Suspected", nodequarantine.Read(n).DescribeSuspicion())
	about.Add("CPUs", share(n, used, "cpu"))
	about.Add("GiB of memory", share(n, used, "memory"))
	about.Add("GPUs", strings.Trim(devices.share(n, used, workload.GPUResource), "-"))
	about.Add("Flavor", devices[name].Flavor)
	about.Add("Device classes", devices.classes(n))
	if colocation.Name == "" && hasColocation(ctx, c) {
		about.Add("Colocation", "the agent is not running, so services on this node are not protected; run muster doctor")
	}
	addColocation(about, colocation, used, time.Now())
	about.Add("Note", strings.TrimSpace(pods.note(c.Namespace)))
	about.Add("Network", network.Problem)
	tables := []*output.Table{&about.Table}
	if topology == nil {
		about.Add("NUMA zones", "not reported; muster-node reports them (chart value node.enabled)")
	} else {
		about.Add("Alignment", alignment(topology))
		tables = append(tables, zoneTable(topology), gpuTable(topology, pods), functionTable(topology, pods))
	}
	tables = append(tables, networkTable(network), colocationProblemTable(colocation))
	return slices.DeleteFunc(tables, func(t *output.Table) bool { return len(t.Rows) == 0 }), nil
}

// zonesOf returns the NodeResourceTopology of a node, or nil if the node has none.
func zonesOf(ctx context.Context, c *apiclient.Cluster, name string) (*v1alpha2.NodeResourceTopology, error) {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(v1alpha2.SchemeGroupVersion.WithKind("NodeResourceTopology"))
	err := c.Get(ctx, client.ObjectKey{Name: name}, object)
	if meta.IsNoMatchError(err) || apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, withAccessHint(err)
	}
	topology := &v1alpha2.NodeResourceTopology{}
	return topology, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, topology)
}
