package fleet

import (
	"testing"
	"time"

	"muster.sh/muster/benchmarks/simulation"
)

func TestASmallFleetLivesForADay(t *testing.T) {
	o := Simulate(Day{Nodes: 50, Speed: 120}, simulation.Options())
	t.Logf("%+v", o)
	if o.Waiting > 0 || o.Used < .4 || o.Lost > .1 || o.LostNodes == 0 || o.Evicted == 0 {
		t.Errorf("its day was %+v", o)
	}
	if o.Lacked > time.Hour {
		t.Errorf("an application lacked a pod for %s", o.Lacked)
	}
}
