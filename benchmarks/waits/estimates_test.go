package waits

import (
	"testing"
	"time"

	"muster.sh/muster/benchmarks/meter"
	"muster.sh/muster/benchmarks/trace"
)

func TestEstimatesBeatTheRecentMedianWait(t *testing.T) {
	h, err := trace.Load("independent", trace.Options{})
	if err != nil {
		t.Fatal(err)
	}
	jobs := windows(h.Jobs, 1)[0]
	var a accuracy
	a.replay(jobs, nodes(jobs, 1), Nothing)
	estimated, within := len(a.errors), len(a.errors)-a.early-a.late
	if estimated < 50 || estimated < len(a.waits)*95/100 || within < estimated*70/100 || within > estimated*90/100 {
		t.Errorf("%d jobs waited, %d had an estimate, and %d started in its range", len(a.waits), estimated, within)
	}
	if got, naive := meter.Quantile(a.errors, .5), meter.Quantile(a.naiveErrors, .5); got >= naive {
		t.Errorf("the median error is %s, and that of the naive prediction is %s", got.Round(time.Second), naive.Round(time.Second))
	}
}
