package plan

import (
	"slices"
	"strings"
	"testing"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	"pgregory.net/rapid"
)

// The indexes survive a round trip, for any number of replicas.
func TestRangesAreReadAsTheyWereWritten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		states := rapid.SliceOfN(rapid.SampledFrom([]podState{succeeded, succeeded, absent}), 0, 12).Draw(t, "states")
		r := role{kind: kubeflow.TFJobReplicaTypeWorker, states: make([]podState, rapid.IntRange(0, 12).Draw(t, "replicas"))}
		successes{Replicas: map[string]string{"worker": ranges(states)}}.mark(&r)
		n := min(len(states), len(r.states))
		if !slices.Equal(r.states[:n], states[:n]) || slices.Contains(r.states[n:], succeeded) {
			t.Fatalf("%v is written %q, and read %v", states, ranges(states), r.states)
		}
	})
}

func FuzzInvalidSuccessesAreIgnored(f *testing.F) {
	examples := map[string]string{"": "", "1": "1", "0-99999999999999999999": "0", "5-1": "", "-3-2": "0-2", ",,x": "", "0-1,7": "0-1"}
	for text := range examples {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		marked := func(text string) string {
			r := role{kind: kubeflow.TFJobReplicaTypeWorker, states: make([]podState, 3)}
			successes{Replicas: map[string]string{"worker": text}}.mark(&r)
			return ranges(r.states)
		}
		got := marked(text)
		if want, known := examples[text]; known && got != want || !strings.ContainsAny(text, "0123456789") && got != "" {
			t.Errorf("%q marks the replicas %q", text, got)
		}
		if marked(got) != got || marked("x,"+text+",2-1,3") != got {
			t.Errorf("%q marks other replicas than %q after a round trip, or beside invalid parts", text, got)
		}
	})
}
