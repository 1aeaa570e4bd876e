package capacity

import (
	"reflect"
	"testing"
	"time"
)

func TestSamplesAreGroupedByQueueAndKind(t *testing.T) {
	began := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	samples := []figures{
		{
			Total: amounts{"x/gpu": 8},
			Queues: map[string]tally{
				"all": {Used: amounts{"x/gpu": 5}, Deserved: amounts{"x/gpu": 8}},
				"a":   {Parent: "all", Used: amounts{"x/gpu": 5}, Pending: amounts{"x/gpu": 2}}, "idle": {},
			},
			Kinds: map[string]amounts{"TFJob": {gpu: 4}},
		},
		{Total: amounts{"x/gpu": 8}, Queues: map[string]tally{"all": {}, "b": {Parent: "all", Pending: amounts{"x/gpu": 1}}}},
	}
	b := newBuilder("x/gpu", len(samples))
	for i := range samples {
		b.add(i, began.Add(time.Duration(i)*time.Minute), &samples[i])
	}
	none := []float64{0, 0}
	want := Load{
		Resource: "x/gpu", Times: []time.Time{began, began.Add(time.Minute)}, Total: []float64{8, 8}, Used: []float64{5, 0}, Pending: []float64{2, 1},
		Queues: []Line{
			{Name: "a", Parent: "all", Used: []float64{5, 0}, Deserved: none, Pending: []float64{2, 0}},
			{Name: "all", Used: []float64{5, 0}, Deserved: []float64{8, 0}, Pending: none},
			{Name: "b", Parent: "all", Used: none, Deserved: none, Pending: []float64{0, 1}},
		},
		Kinds: []Line{{Name: "", Used: []float64{1, 0}}, {Name: "TFJob", Used: []float64{4, 0}}},
	}
	if got := b.build(); !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestAmountsInAFlavorAreCountedOnce(t *testing.T) {
	used := amounts{"x/gpu": 5, "x/gpu@h100": 3, "cpu": 2, "cpu@spot": 1}
	f := &figures{Queues: map[string]tally{"a": {Used: used, Deserved: used}}, Kinds: map[string]amounts{"TFJob": {gpu: 5}}}
	if got := f.deserved()["a"]; got.GPU != 5 || got.CPU != 2 {
		t.Errorf("the queue deserves %+v, want 5 GPUs and 2 CPUs", got)
	}
	b := newBuilder("x/gpu@h100", 1)
	b.add(0, time.Time{}, f)
	if got := b.build(); got.Used[0] != 3 || len(got.Kinds) > 0 {
		t.Errorf("got %+v, want 3 used GPUs and no kinds", got)
	}
}
