package cluster

import (
	"slices"
	"testing"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/resource"
)

func TestFlavorTables(t *testing.T) {
	const h100 = "nvidia.com/gpu@h100"
	queues := tree([]explainv1.Queue{
		{Name: "forbidden", Capability: explainv1.Amounts{h100: "0"}},
		{Name: "mistyped", Waiting: 1, Pending: explainv1.Amounts{"nvidia.com/gpu@h10": "1"}},
	})
	if got := flavorUnits(queues); !slices.Equal(got, []unit{unitOf(h100)}) {
		t.Errorf("got tables for %v, want only h100", got)
	}
	if rows := queuesTable(queues, unitOf(h100)).Rows; rows[0].Cells[3] != "0" || rows[1].Cells[3] != "-" {
		t.Errorf("got %v, want the limits 0 and -", rows)
	}
	if top := topTable(queues, unitOf(h100)); slices.Contains(top.Headings, "WAITING") || len(top.Rows[0].Cells) != len(top.Headings) {
		t.Errorf("got %v, want no WAITING column", top)
	}
	full := []explainv1.Node{{Allocatable: explainv1.Amounts{"nvidia.com/gpu": "8"}}}
	if got := totalAndFree(full, resource.IsGPU); got[1] != "0" {
		t.Errorf("got %v, want 0 free GPUs", got)
	}
}
