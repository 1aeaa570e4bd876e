package cluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/apis/topology/v1alpha2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/host/gpureport"
	"muster.sh/muster/internal/host/pci"
)

func attribute(list v1alpha2.AttributeList, name string) string {
	if i := slices.IndexFunc(list, func(a v1alpha2.AttributeInfo) bool { return a.Name == name }); i >= 0 {
		return list[i].Value
	}
	return ""
}

// alignment describes the Topology Manager policy and scope of a node's kubelet.
func alignment(t *v1alpha2.NodeResourceTopology) string {
	policy, scope := attribute(t.Attributes, v1alpha1.TopologyPolicyAttribute), attribute(t.Attributes, v1alpha1.TopologyScopeAttribute)
	if policy == "" || policy == "none" {
		return "none: the kubelet takes CPUs, memory and devices from any zone"
	}
	return fmt.Sprintf("%s, by %s", policy, output.OrDash(scope))
}

// zoneTable returns a table with a row for each NUMA zone.
func zoneTable(t *v1alpha2.NodeResourceTopology) *output.Table {
	tab := &output.Table{Headings: []string{"ZONE", "CPUs", "FREE"}}
	for _, zone := range t.Zones {
		var free []string
		for _, r := range zone.Resources {
			u := unitOf(r.Name)
			left := strings.TrimPrefix(u.number(r.Available.AsApproximateFloat64()), "-")
			if left == "" {
				left = "0"
			}
			free = append(free, fmt.Sprintf("%s of %s %s", left, u.number(r.Allocatable.AsApproximateFloat64()), u.heading))
		}
		tab.Rows = append(tab.Rows, output.Row{
			Cells: []string{zone.Name, output.OrDash(attribute(zone.Attributes, v1alpha1.CPUsAttribute)), output.OrDash(strings.Join(free, ", "))},
		})
	}
	return tab
}

// gpuTable returns a table that shows the health of each GPU and MIG device, and the pod that uses the device.
func gpuTable(t *v1alpha2.NodeResourceTopology, pods *visiblePods) *output.Table {
	tab := &output.Table{Headings: []string{"GPU", "MODEL", "UUID", "ZONE", "STATE", "HELD BY"}}
	holders := pods.holders()
	identities := map[string]gpureport.Identity{}
	_ = json.Unmarshal([]byte(attribute(t.Attributes, gpureport.IdentitiesAttribute)), &identities) // other exporters omit the attribute
	cells := func(id, zone, state, holder string) []string {
		uuid, _, _ := strings.Cut(id, "::") // a time-sliced replica has a suffix
		index := ""
		if identity, known := identities[uuid]; known {
			index = strconv.Itoa(identity.Index)
		}
		return []string{output.OrDash(index), output.OrDash(identities[uuid].Model), id, output.OrDash(zone), state, output.OrDash(holder)}
	}
	add := func(zone string, attributes v1alpha2.AttributeList) {
		unhealthy := map[string]string{}
		// Ignore errors, because other topology exporters may write invalid JSON in this attribute.
		_ = json.Unmarshal([]byte(attribute(attributes, workload.GPUResource+v1alpha1.UnhealthyAttribute)), &unhealthy)
		for id, why := range unhealthy {
			tab.Rows = append(tab.Rows, output.Row{Cells: cells(id, zone, "unhealthy: "+why, holders[id]), Tone: output.ToneAction})
		}
		for _, a := range attributes {
			resource, isDeviceList := strings.CutSuffix(a.Name, v1alpha1.DevicesAttribute)
			if !isDeviceList || !workload.IsGPU(resource) {
				continue
			}
			taken := strings.Split(attribute(attributes, resource+v1alpha1.TakenAttribute), ",")
			for _, id := range strings.FieldsFunc(a.Value, func(r rune) bool { return r == ',' }) {
				if _, isUnhealthy := unhealthy[id]; isUnhealthy {
					continue // The kubelet does not know yet that the GPU is unhealthy.
				}
				holder := pods.holder(id, holders, taken)
				state := "ready"
				if size, isMIG := strings.CutPrefix(resource, workload.MIGPrefix); isMIG {
					state += ", " + size
				}
				tab.Rows = append(tab.Rows, output.Row{Cells: cells(id, zone, state, holder)})
			}
		}
	}
	for _, zone := range t.Zones {
		add(zone.Name, zone.Attributes)
	}
	add("", t.Attributes)
	addSharedGPUs(tab, t, pods, cells)
	slices.SortStableFunc(tab.Rows, func(a, b output.Row) int {
		// Sort by GPU index, then by the remaining cells. Comparing the string lengths first puts "10" after "9".
		return cmp.Or(cmp.Compare(len(a.Cells[0]), len(b.Cells[0])), slices.Compare(a.Cells, b.Cells))
	})
	return tab
}

// holder returns the pod that a device is allocated to, a description if that pod is not visible, or "" if the device
// is free.
func (g *visiblePods) holder(id string, holders map[string]string, taken []string) string {
	if holders[id] != "" || !slices.Contains(taken, id) {
		return holders[id]
	}
	return g.describeHidden()
}

// describeHidden describes a pod that has a device but is not visible.
func (g *visiblePods) describeHidden() string {
	if g.all {
		return "a pod that is starting or ending"
	}
	return "another tenant"
}

// functionTable returns a table of the SR-IOV virtual functions that pods can request, with the pod that uses each
// function.
func functionTable(t *v1alpha2.NodeResourceTopology, pods *visiblePods) *output.Table {
	tab := &output.Table{Headings: []string{"VF", "ZONE", "RESOURCE", "HELD BY"}}
	holders := pods.holders()
	add := func(zone string, attributes v1alpha2.AttributeList) {
		for _, a := range attributes {
			resource, isDeviceList := strings.CutSuffix(a.Name, v1alpha1.DevicesAttribute)
			if !isDeviceList || workload.IsGPU(resource) {
				continue
			}
			taken := strings.Split(attribute(attributes, resource+v1alpha1.TakenAttribute), ",")
			for id := range strings.SplitSeq(a.Value, ",") {
				if pci.IsAddress(id) {
					tab.Rows = append(tab.Rows, output.Row{
						Cells: []string{id, output.OrDash(zone), resource, output.OrDash(pods.holder(id, holders, taken))},
					})
				}
			}
		}
	}
	for _, zone := range t.Zones {
		add(zone.Name, zone.Attributes)
	}
	add("", t.Attributes)
	slices.SortStableFunc(tab.Rows, func(a, b output.Row) int { return cmp.Compare(a.Cells[0], b.Cells[0]) })
	return tab
}

// holders maps each device ID to the pod that the kubelet has allocated it to. A shared GPU maps to one of its pods.
func (g *visiblePods) holders() map[string]string {
	found := map[string]string{}
	for i := range g.pods {
		p := &g.pods[i]
		for _, status := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
			for _, r := range status.AllocatedResourcesStatus {
				for _, device := range r.Resources {
					id := string(device.ResourceID)
					found[id] = p.Namespace + "/" + p.Name
					if whole, _, isShare := strings.Cut(id, "::"); isShare {
						found[whole] = found[id]
					}
				}
			}
		}
	}
	return found
}
