package cluster

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/apis/topology/v1alpha2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/host/gpureport"
)

// addSharedGPUs adds the GPUs that pods can share by memory to the GPU table, with a row for each pod.
func addSharedGPUs(
	tab *output.Table, t *v1alpha2.NodeResourceTopology, pods *visiblePods, cells func(id, zone, state, holder string) []string,
) {
	var shared map[string]gpureport.SharedGPU
	_ = json.Unmarshal([]byte(attribute(t.Attributes, gpureport.SharesAttribute)), &shared) // missing unless shares are enabled
	idColumn, stateColumn := slices.Index(tab.Headings, "UUID"), slices.Index(tab.Headings, "STATE")
	for id, g := range shared {
		zone, tone := "", output.ToneNormal
		if g.Zone != nil {
			zone = fmt.Sprint("node-", *g.Zone)
		}
		state := fmt.Sprintf("ready, %s of %s free", formatBytes(g.Memory-min(g.Allocated, g.Memory)), formatBytes(g.Memory))
		if i := slices.IndexFunc(tab.Rows, func(r output.Row) bool { return r.Cells[idColumn] == id }); i >= 0 { // The GPU is unhealthy.
			if len(g.Pods) == 0 {
				continue
			}
			state, tone = tab.Rows[i].Cells[stateColumn], tab.Rows[i].Tone
			tab.Rows = slices.Delete(tab.Rows, i, i+1)
		}
		for uid, size := range g.Pods {
			holder := fmt.Sprintf("%s (%s)", pods.nameOf(uid), formatBytes(size))
			tab.Rows = append(tab.Rows, output.Row{Cells: cells(id, zone, state, holder), Tone: tone})
		}
		if len(g.Pods) == 0 {
			tab.Rows = append(tab.Rows, output.Row{Cells: cells(id, zone, state, "")})
		}
	}
}

// formatBytes formats a size in whole MiB or a larger unit, such as 10Gi.
func formatBytes(size uint64) string {
	return resource.NewQuantity(int64(min(size, math.MaxInt64))>>20<<20, resource.BinarySI).String()
}

// nameOf returns the name of the pod with a UID, or a description if that pod is not visible.
func (g *visiblePods) nameOf(uid string) string {
	if i := slices.IndexFunc(g.pods, func(p corev1.Pod) bool { return string(p.UID) == uid }); i >= 0 {
		return g.pods[i].Namespace + "/" + g.pods[i].Name
	}
	return g.describeHidden()
}
