package explain

import (
	"cmp"
	"context"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
)

// ExpectedStart describes when a waiting job will start, or returns "". The value at changes only if the estimate changes.
func ExpectedStart(ctx context.Context, c *apiclient.Caller, j *workload.Job) (text, at string) {
	g, err := (&apiclient.Scheduler{Caller: c}).GangOf(ctx, j.Object.GetNamespace(), j.Name())
	if err != nil || g.Start == nil {
		return "", ""
	}
	return startOf(g), clock(cmp.Or(g.Start.At, g.Start.Supposed, g.Start.By))
}
