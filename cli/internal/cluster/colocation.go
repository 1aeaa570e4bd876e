package cluster

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/kube/chartlabels"
)

// lentShare returns the requested and the offered amount of a lent resource, such as 1.5/4. It returns "" if both are zero.
func lentShare(u unit, used corev1.ResourceList, offered float64) string {
	requested := used[corev1.ResourceName(u.name)]
	if requested.IsZero() && offered == 0 {
		return ""
	}
	return cmp.Or(strings.TrimPrefix(u.number(requested.AsApproximateFloat64()), "-"), "0") + "/" + u.number(offered)
}

// addLentColumns inserts the lent CPU and memory of each row after the table's numbers, unless all shares are empty.
func addLentColumns(tab *output.Table, shares [][]string) {
	if cmp.Or(slices.Concat(shares...)...) == "" {
		return
	}
	column := tab.Numbers + 1
	tab.Numbers, tab.Headings = tab.Numbers+2, slices.Insert(tab.Headings, column, "LENT CPUs", "LENT GiB")
	for i, cells := range shares {
		tab.Rows[i].Cells = slices.Insert(tab.Rows[i].Cells, column, output.OrDash(cells[0]), output.OrDash(cells[1]))
	}
}

// hasColocation reports whether the colocation agent is installed, and the user may read its reports.
func hasColocation(ctx context.Context, c *apiclient.Cluster) bool {
	agents, err := c.Kube.AppsV1().DaemonSets(metav1.NamespaceAll).List(ctx, metav1.ListOptions{
		LabelSelector: chartlabels.Select("colocation"),
	})
	states := &unstructured.UnstructuredList{}
	states.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("ColocationStateList"))
	return err == nil && len(agents.Items) > 0 && c.List(ctx, states, client.Limit(1)) == nil
}

// addColocation adds the workload classes and the lent capacity of a node to its details.
func addColocation(about *output.Details, state *v1alpha1.ColocationState, used corev1.ResourceList, now time.Time) {
	if !state.ExpiresAt.IsZero() && now.After(state.ExpiresAt.Time) {
		about.Add("Colocation", fmt.Sprintf("the agent is not running: its report expired %s ago; check the node's colocation pod",
			duration.HumanDuration(now.Sub(state.ExpiresAt.Time))))
		state = &v1alpha1.ColocationState{}
	}
	about.Add("Lent CPUs", lentShare(lentCPU, used, float64(state.LentMilliCPU)))
	about.Add("GiB of lent memory", lentShare(lentMemory, used, float64(state.LentMemoryMiB)*(1<<20)))
	var classes, throttled []string
	for _, class := range slices.Sorted(maps.Keys(state.Pods)) {
		classes = append(classes, fmt.Sprintf("%d %s", state.Pods[class], class))
	}
	about.Add("Pods by class", strings.Join(classes, ", "))
	for _, name := range state.Throttled {
		throttled = append(throttled, unitOf(string(name)).noun)
	}
	if len(throttled) > 0 {
		about.Add("Throttled", strings.Join(throttled, " and ")+" of batch pods")
	}
}

// colocationProblemTable returns a table with a row for each setting that a node cannot apply.
func colocationProblemTable(state *v1alpha1.ColocationState) *output.Table {
	tab := &output.Table{Headings: []string{"COLOCATION SETTING", "PROBLEM"}}
	for _, p := range state.Problems {
		tab.Rows = append(tab.Rows, output.Row{Cells: []string{p.Setting, p.Message}, Tone: output.ToneAction})
	}
	return tab
}
