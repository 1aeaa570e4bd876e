package core_test

import (
	"strings"
	"testing"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

func TestAJobLearnsWhyItLacksLentCapacity(t *testing.T) {
	for _, c := range []struct {
		lent, asked int64
		want        string
	}{
		{0, 1000, "no suitable node lends any"},
		{500, 1000, "Wait until latency-sensitive services"},
		{500, 50000, "more than the nodes could ever lend"},
	} {
		w, allowed := coretest.Cluster(1, 4), true
		w.SetQueue(queue.Spec{Name: queue.Default, AllowsLent: &allowed})
		n := w.Nodes["n0"]
		n.Allocatable = n.Allocatable.With(resource.LentCPU, c.lent)
		w.SetNode(n)
		r, _ := w.Machine.Record(w.Group("job", 1, gang.Shape{Request: resource.Vector{Pods: 1}.With(resource.LentCPU, c.asked)}))
		if got := r.Verdict.String(); !strings.Contains(got, c.want) || !r.WaitsForLent {
			t.Errorf("with %d of %d lent: got %q, want %q", c.asked, c.lent, got, c.want)
		}
	}
}
