package queues

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/test/testcluster"
)

func TestEachJobOfALongBacklogHasALikelyStart(t *testing.T) {
	slowtest.Skip(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 1, Shape: "cpu=8,memory=64Gi,nvidia.com/gpu=2"})
	s := &fixture{t: t, ctx: ctx, c: c}
	s.createQueue("lab", "", "default")
	s.submitJob("runs", 1, "muster.sh/runtime: 10h")
	s.run("runs", 1)
	const backlog = 12
	for i := range backlog {
		s.submitJob(fmt.Sprintf("waits-%02d", i), 1, "muster.sh/runtime: 10h")
	}
	scheduler, err := schedulerclient.New(c.RESTConfig())
	s.must(err)

	// The jobs run one after the other, so their starts are one runtime apart.
	var hours []int
	want := []int{10, 20, 30, 40, 50, 60, 70, 80, 90, 100, 110, 120}
	err = wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		starts := scheduler.Starts(ctx, "default") // The aggregated API can lag behind the cluster's start.
		hours = nil
		for i := range backlog {
			if start := starts.Of("default", fmt.Sprintf("waits-%02d", i), "", nil).Likely; start != nil {
				hours = append(hours, int(time.Until(start.At).Round(time.Hour).Hours()))
			}
		}
		slices.Sort(hours)
		return slices.Equal(hours, want), nil
	})
	if err != nil {
		t.Fatalf("the jobs start in %v hours, want %v: %v", hours, want, err)
	}
	s.requireOutput("explain waits-11", "likely")
	s.requireOutput("jobs", "likely")
}
