package effects

import (
	"context"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/learned"
)

func TestLearnedRunTimesAreStoredAfterNewRuns(t *testing.T) {
	b, runs := newBench(t), uint64(0)
	b.cfg.LearnedIn = types.NamespacedName{Namespace: "muster", Name: "muster-scheduler-runtimes"}
	now := func() core.RunsLearned {
		return core.RunsLearned{At: start, Runs: []booking.Runs{{Seconds: []int64{int64(runs)}}}}
	}
	b.cfg.Learned = func(_ context.Context, but uint64) (core.RunsLearned, uint64, error) {
		if runs == but {
			return core.RunsLearned{}, runs, nil
		}
		return now(), runs, nil
	}
	l := &learnedWriter{Config: &b.cfg}
	round := func(want ...string) {
		t.Helper()
		l.round(t.Context())
		b.writes(want...)
	}
	round()
	runs = 1
	round("create configmaps")
	round()
	runs = 2
	failNext(&b.client.Fake, "update", "configmaps", conflict)
	round("update configmaps")
	round("update configmaps")
	round()
	stored, err := b.client.CoreV1().ConfigMaps("muster").Get(t.Context(), "muster-scheduler-runtimes", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := learned.Read(stored); err != nil || !reflect.DeepEqual(got, now()) {
		t.Errorf("stored is %+v (%v), want %+v", got, err, now())
	}
}

func TestThePauseAfterAWriteGrowsWithItsSize(t *testing.T) {
	b, random := newBench(t), rand.New(rand.NewPCG(1, 1))
	b.cfg.LearnedIn = types.NamespacedName{Namespace: "muster", Name: "muster-scheduler-runtimes"}
	for _, c := range []struct {
		runs        int
		least, most time.Duration
	}{{100, time.Second, time.Second}, {100_000, 20 * time.Second, time.Minute}} {
		seconds := make([]int64, c.runs)
		for i := range seconds {
			seconds[i] = random.Int64N(1e9)
		}
		b.cfg.Learned = func(context.Context, uint64) (core.RunsLearned, uint64, error) {
			return core.RunsLearned{Runs: []booking.Runs{{Seconds: seconds}}}, 1, nil
		}
		if pause := (&learnedWriter{Config: &b.cfg}).round(t.Context()); pause < c.least || pause > c.most {
			t.Errorf("got a pause of %s after %d runs, want %s to %s", pause, c.runs, c.least, c.most)
		}
	}
}
