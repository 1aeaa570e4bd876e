package cluster

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/output"
)

// requireTable compares a table without its padding. A vertical bar separates the lines.
func requireTable(t *testing.T, tab *output.Table, want string) {
	t.Helper()
	if got := strings.Join(strings.Fields(strings.Join(output.Terminal{}.Lines(tab), " | ")), " "); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestNodeShowsColocation(t *testing.T) {
	now := time.Now()
	state := &v1alpha1.ColocationState{
		ExpiresAt: metav1.NewTime(now), LentMilliCPU: 2500, LentMemoryMiB: 4096, Throttled: []corev1.ResourceName{"cpu"},
		Pods:     map[v1alpha1.WorkloadClass]int32{v1alpha1.ClassBatch: 2, v1alpha1.ClassLatencySensitive: 1},
		Problems: []v1alpha1.ColocationProblem{{Setting: "memory.low", Message: "needs cgroup v2"}},
	}
	used := corev1.ResourceList{v1alpha1.ResourceLentMilliCPU: resource.MustParse("1k")}
	var current, expired, missing output.Details
	addColocation(&current, state, used, now)
	requireTable(t, &current.Table,
		"Lent CPUs 1/2.5 | GiB of lent memory 0/4 | Pods by class 2 batch, 1 latency-sensitive | Throttled CPU of batch pods")
	addColocation(&expired, state, used, now.Add(5*time.Minute))
	requireTable(t, &expired.Table,
		"Colocation the agent is not running: its report expired 5m ago; check the node's colocation pod | Lent CPUs 1/-")
	addColocation(&missing, &v1alpha1.ColocationState{}, nil, now)
	if len(missing.Rows) > 0 {
		t.Errorf("a node without colocation has the rows %v", missing.Rows)
	}
	requireTable(t, colocationProblemTable(state), "COLOCATION SETTING PROBLEM | memory.low needs cgroup v2")
}

func TestNodesHaveLentColumnsOnlyWithLentCapacity(t *testing.T) {
	tab := &output.Table{Headings: []string{"NODE", "CPUs", "STATE"}, Numbers: 1, Rows: []output.Row{{Cells: []string{"n", "3/4", "ready"}}}}
	addLentColumns(tab, [][]string{{"", ""}})
	requireTable(t, tab, "NODE CPUs STATE | n 3/4 ready")
	addLentColumns(tab, [][]string{{"1/2", ""}})
	requireTable(t, tab, "NODE CPUs LENT CPUs LENT GiB STATE | n 3/4 1/2 - ready")
}

func TestQueuesShowLentCapacitySeparately(t *testing.T) {
	queues := tree([]explainv1.Queue{
		{Name: "etl", Used: explainv1.Amounts{lentCPU.name: "1500"}, Deserved: explainv1.Amounts{"cpu": "8", lentCPU.name: "2k"}},
	})
	for named, want := range map[string]unit{"": unitOf("cpu"), "cpu": unitOf("cpu"), "lent-cpu": lentCPU} {
		if got, err := resourceOf(queues, named); got != want {
			t.Errorf("--resource %q: got %v, want %v: %v", named, got, want, err)
		}
	}
	if got := lentUnits(queues); !slices.Equal(got, []unit{lentCPU}) {
		t.Errorf("got tables for %v, want only lent CPU", got)
	}
	requireTable(t, topTable(queues, lentCPU), "lent CPUs USED DESERVED BORROWED PENDING WAITING FAIR SHARE | etl 1.5 2 - - 0 -")
}

func TestUsageShowsLentHours(t *testing.T) {
	var report usageReport
	const response = `{"by":"queue","items":[{"name":"etl","lentCpuHours":1.5,"lentMemoryGiBHours":4}]}`
	if err := json.Unmarshal([]byte(response), &report); err != nil {
		t.Fatal(err)
	}
	requireTable(t, usageTable(&report, ""), "QUEUE PODS CPU HOURS GIB HOURS GPU HOURS LENT CPU HOURS LENT GIB HOURS | etl 0 0 0 0 1.5 4")
}
