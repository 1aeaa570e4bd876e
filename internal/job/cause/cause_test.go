package cause_test

import (
	"fmt"
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/metricsdoc"
	"muster.sh/muster/internal/job/cause"
)

func TestTheManualListsEveryCause(t *testing.T) {
	var table strings.Builder
	table.WriteString("| Cause | Meaning | Reason | Needs action |\n|---|---|---|---|\n")
	for _, info := range cause.All {
		var reasons []string
		if info.Queued != "" && (info.Queued != cause.ReasonStarting || info.Failed == "") { // The page describes retries.
			reasons = append(reasons, "`"+string(info.Queued)+"`")
		}
		if info.Failed != "" && info.Failed != info.Queued {
			reasons = append(reasons, "`"+string(info.Failed)+"`")
		}
		needsAction := ""
		if info.NeedsAction {
			needsAction = "yes"
		}
		fmt.Fprintf(&table, "| `%s` | %s | %s | %s |\n", info.Code, info.Description, strings.Join(reasons, " or "), needsAction)
	}
	metricsdoc.RequireTable(t, "../../../docs/reference/causes.md", "causes", table.String())
}
