package cluster

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/resource"
)

// policiesTable returns a table of the queues that have policies for sharing over time. It can have no rows.
func policiesTable(queues []branch, u unit) *output.Table {
	t := &output.Table{Headings: []string{"QUEUE", "POLICIES"}}
	shown := u
	if slices.ContainsFunc(queues, func(q branch) bool { _, hasGPUs := q.PastUsage[resource.GPU]; return hasGPUs }) {
		shown = unitOf(resource.GPU)
	}
	for i := range queues {
		q := &queues[i]
		var parts []string
		if q.MaxRunning > 0 {
			parts = append(parts, fmt.Sprintf("runs %d of at most %s", q.Running, output.Count(int(q.MaxRunning), "job")))
		}
		if len(q.MaxPerUser) > 0 {
			parts = append(parts, "each user may have "+listAmounts(q.MaxPerUser))
		}
		if above := limitedAncestors(queues, q.Parent); len(above) > 0 {
			parts = append(parts, "the limits of "+strings.Join(above, " and ")+" apply")
		}
		if q.UserTurns {
			parts = append(parts, "users take turns")
		}
		if q.UsageHalfLife != "" {
			past := strings.Replace(shown.format(q.PastUsage), "-", "0", 1)
			parts = append(parts, fmt.Sprintf("has used %s %s on average (half-life %s)", past, shown.heading, q.UsageHalfLife))
		}
		if idle := q.IdleGPUs; idle != nil {
			action := map[bool]string{false: "released", true: "reported"}[idle.OnlyReports]
			timeout := timespan.Format(time.Duration(idle.TimeoutSeconds) * time.Second)
			parts = append(parts, "idle GPUs are "+action+" after "+timeout+" (needs the metrics store)")
		}
		tone := output.ToneNormal
		if b := q.Budget; b != nil {
			used := fmt.Sprintf("%.2f of %g GPU hours used this month", math.Floor(b.Used*100)/100, b.GPUHours)
			if b.Used == 0 { // The first figures can take a minute.
				used = fmt.Sprintf("%g GPU hours a month, with no usage reported yet", b.GPUHours)
			}
			parts = append(parts, used)
			if b.Used >= b.GPUHours {
				parts, tone = append(parts, "goes last"), output.ToneWaiting
			}
		}
		if len(parts) > 0 {
			t.Rows = append(t.Rows, output.Row{Cells: []string{q.Name, strings.Join(parts, "; ")}, Tone: tone})
		}
		for _, warning := range q.Warnings {
			t.Rows = append(t.Rows, output.Row{Cells: []string{q.Name, "warning: " + warning}, Tone: output.ToneAction})
		}
	}
	return t
}

// limitedAncestors returns a queue and its ancestors, as far as they limit running jobs or users.
func limitedAncestors(queues []branch, name string) (found []string) {
	for _, q := range slices.Backward(queues) { // Parents come before their children.
		if q.Name != name {
			continue
		}
		if name = q.Parent; q.MaxRunning > 0 || len(q.MaxPerUser) > 0 {
			found = append(found, q.Name)
		}
	}
	return found
}

func listAmounts(amounts explainv1.Amounts) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(amounts)) {
		parts = append(parts, fmt.Sprintf("%s=%s", name, amounts[name]))
	}
	return strings.Join(parts, ", ")
}
