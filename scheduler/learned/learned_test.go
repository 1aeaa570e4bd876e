package learned_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/learned"
	"muster.sh/muster/scheduler/queue"
)

func TestStoreAndReadRoundTrip(t *testing.T) {
	e := core.RunsLearned{At: time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC), Runs: []booking.Runs{
		{Class: booking.Class{Namespace: "team", Application: "nightly"}, Seconds: []int64{600, 660}}, {Seconds: []int64{1}},
	}, Backfilled: []core.Backfilled{{Gang: "podgroup/team/quick", Before: "podgroup/team/large", Until: time.Date(2030, 1, 1, 12, 5, 0, 0, time.UTC), Runs: 2}}}
	e.Past = []queue.PastUsage{{Queue: "team", At: e.At, Average: map[string]float64{"cpu": 1500.25}, Used: resource.Vector{}.With("cpu", 2000)}}
	var stored v1.ConfigMap
	if err := learned.Store(&stored, e); err != nil {
		t.Fatal(err)
	}
	if got, err := learned.Read(&stored); err != nil || !reflect.DeepEqual(got, e) {
		t.Errorf("it is %+v (%v), want %+v", got, err, e)
	}
}

// The names are random-looking, so that they compress poorly.
func TestNewestRunsAreKeptIfTooLarge(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	var e core.RunsLearned
	for i := range 20_000 {
		name := strconv.Itoa(i)
		for range 8 {
			name += strconv.FormatUint(random.Uint64(), 36)
		}
		e.Runs = append(e.Runs, booking.Runs{Class: booking.Class{Application: name}, Seconds: []int64{int64(i) + 1}})
	}
	var stored v1.ConfigMap
	if err := learned.Store(&stored, e); err != nil {
		t.Fatal(err)
	}
	const most = 1 << 20 // the size limit of a ConfigMap
	if n := len(stored.BinaryData[learned.Key]); n >= most {
		t.Errorf("%d bytes are written", n)
	}
	got, err := learned.Read(&stored)
	if n := len(got.Runs); err != nil || n == 0 || !reflect.DeepEqual(got.Runs, e.Runs[len(e.Runs)-n:]) {
		t.Errorf("%d of %d are kept, and not the last ones (%v)", n, len(e.Runs), err)
	}
}

func TestFirstHoldsAreKeptIfTooLarge(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	e := core.RunsLearned{Holds: make([]core.StoredHold, 40)}
	for i := range e.Holds {
		for range 3000 {
			e.Holds[i].Nodes = append(e.Holds[i].Nodes, strconv.FormatUint(random.Uint64(), 36))
		}
	}
	var stored v1.ConfigMap
	if err := learned.Store(&stored, e); err != nil {
		t.Fatal(err)
	}
	if got, err := learned.Read(&stored); err != nil || !reflect.DeepEqual(got.Holds, e.Holds[:20]) {
		t.Errorf("got %d holds (%v), want the first 20", len(got.Holds), err)
	}
}

func TestInvalidDataIsAnError(t *testing.T) {
	for name, data := range map[string][]byte{"nothing": nil, "no archive": []byte("runs")} {
		if _, err := learned.Read(&v1.ConfigMap{BinaryData: map[string][]byte{learned.Key: data}}); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

// Each file in testdata was stored by an earlier version, and must still be read in full.
func TestDataFromEarlierVersionsIsRead(t *testing.T) {
	files, err := filepath.Glob("testdata/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no files: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var stored v1.ConfigMap
		if err := yaml.UnmarshalStrict(text, &stored); err != nil {
			t.Fatal(err)
		}
		e, err := learned.Read(&stored)
		if err != nil {
			t.Fatal(err)
		}
		var h booking.History
		h.Relearn(e.Runs)
		if of := (booking.Class{Namespace: "team", Application: "nightly"}); e.At.IsZero() || h.Longest(of) != 11*time.Minute || len(h.Took()) != 3 {
			t.Errorf("%s: of %d runs the longest took %s", file, len(h.Took()), h.Longest(of))
		}
		past := []queue.PastUsage{{Queue: "team", At: e.At, Average: map[string]float64{"cpu": 1500.25}, Used: resource.Vector{}.With("cpu", 2000)}}
		if filepath.Base(file) == "past-usage.yaml" && !reflect.DeepEqual(e.Past, past) {
			t.Errorf("%s: the past usage is %+v, want %+v", file, e.Past, past)
		}
	}
}
