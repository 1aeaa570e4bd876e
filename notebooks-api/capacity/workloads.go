package capacity

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/runtime/schema"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/notebooks-api/history"
)

// Pod is a pod of a workload, with its requests and its node.
type Pod struct {
	history.Pod
	Name, Node string
	// Kind and Workload identify the pod's job, service, VM or notebook.
	Kind, Workload string
}

// maxReviews is the maximum number of namespaces for which one request checks the caller's access.
const maxReviews = 64

var podResource = schema.GroupResource{Resource: "pods"}

// nameWorkloads lists the caller's workloads as the holders of nodes. The scheduler names some gangs after a pod, and
// counts a pod that is charged to no queue as a system pod.
func (a *API) nameWorkloads(ctx context.Context, nodes []explainv1.Node) error {
	if a.Pods == nil {
		return nil
	}
	names, byName := map[string]bool{}, map[string]*explainv1.Node{}
	for i := range nodes {
		names[nodes[i].Name], byName[nodes[i].Name] = true, &nodes[i]
	}
	everywhere, err := a.access.May(ctx, "list", podResource, "")
	if err != nil {
		return err
	}
	pods, visible := a.Pods(names), map[string]bool{}
	slices.SortFunc(pods, func(a, b Pod) int { return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name)) })
	for i := range pods {
		pod := &pods[i]
		if _, checked := visible[pod.Namespace]; !everywhere && !checked && len(visible) < maxReviews {
			if visible[pod.Namespace], err = a.access.May(ctx, "list", podResource, pod.Namespace); err != nil {
				return err
			}
		}
		if everywhere || visible[pod.Namespace] {
			nameWorkload(byName[pod.Node], pod)
		}
	}
	return nil
}

// nameWorkload lists a pod under the name of its workload.
func nameWorkload(node *explainv1.Node, pod *Pod) {
	for i := range node.Holders {
		if h := &node.Holders[i]; h.Namespace == pod.Namespace && h.Kind == "Pod" && h.Name == pod.Name {
			h.Kind, h.Name = pod.Kind, pod.Workload
			return
		}
	}
	if pod.Kind != "Microservice" {
		return // Other pods are listed only if they belong to a gang.
	}
	system, request := maps.Clone(node.System), explainv1.Amounts{}
	for name, amount := range pod.requests(node.Allocatable) {
		left, err := resource.ParseQuantity(cmp.Or(system[name], "0"))
		if err != nil || left.Cmp(*amount) < 0 {
			return // The scheduler has not counted the pod as a system pod.
		}
		left.Sub(*amount)
		system[name], request[name] = left.String(), amount.String()
		if left.IsZero() {
			delete(system, name)
		}
	}
	node.System = system
	node.Holders = append(node.Holders, explainv1.Holder{
		Namespace: pod.Namespace, Kind: pod.Kind, Name: pod.Workload, Held: explainv1.Held{Pods: 1, Request: request},
	})
}

// requests returns the pod's nonzero requests. The name of the GPU resource is taken from the node's resources.
func (p *Pod) requests(allocatable explainv1.Amounts) map[string]*resource.Quantity {
	all := map[string]*resource.Quantity{
		"cpu": resource.NewMilliQuantity(p.CPU, resource.DecimalSI), "memory": resource.NewQuantity(p.Memory, resource.BinarySI),
	}
	for name := range allocatable {
		if strings.HasSuffix(name, "/gpu") {
			all[name] = resource.NewMilliQuantity(int64(math.Round(p.GPU*1000)), resource.DecimalSI)
		}
	}
	maps.DeleteFunc(all, func(_ string, amount *resource.Quantity) bool { return amount.IsZero() })
	return all
}
