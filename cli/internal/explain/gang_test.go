package explain

import (
	"bytes"
	"strings"
	"testing"
	"time"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/output"
)

// The output shows the reason, the start time, the fix and the evidence, in this order.
func TestAGangIsExplained(t *testing.T) {
	ago := func(d time.Duration) time.Time { return time.Now().Add(-d - time.Second) }
	for name, tc := range map[string]struct {
		gang explainv1.Gang
		want string
	}{
		"waiting for capacity": {explainv1.Gang{
			Queue: "nlp", Minimum: 9, Place: 2, Start: &explainv1.Start{Unknown: "only the next job to start across all queues gets a reserved time"},
			Verdict: explainv1.Verdict{
				Code: "NoRoom", Summary: "waiting for capacity: 8 workers with 4 GPUs each", Since: ago(41 * time.Minute),
				Counts:   []string{"5 fit now.", "Checked 120 nodes: 96 node selector or affinity, 23 not enough GPU."},
				Evidence: []string{"5 fit now.", "Checked 120 nodes: 96 node selector or affinity, 23 not enough GPU.", "Preemption failed: it would not free enough capacity."},
				Cure:     "Wait, or ask for fewer or smaller pods.", Role: "worker", Placed: 5, Wanted: 8, Nodes: 120,
				RuledOut: []explainv1.RuledOut{{Constraint: "node selector or affinity", Nodes: 96}, {Constraint: "resource/nvidia.com/gpu", Reason: "not enough GPU", Nodes: 23}},
			},
		}, `Waiting for capacity: 8 workers with 4 GPUs each.

Start time  unknown: only the next job to start across all queues gets a reserved time
Fix         Wait, or ask for fewer or smaller pods.
Capacity    5 of 8 workers can be placed now
Details     Preemption failed: it would not free enough capacity.
Nodes       for the remaining pods, 96 of 120 ruled out (node selector or affinity), 23 of 120 ruled out (not enough GPU)
Gang size   9 pods must start together
Queue       nlp (position 2)
Status      NoRoom for 41m
`},
		"waiting for quota": {explainv1.Gang{
			Queue: "vision", Minimum: 4, Start: &explainv1.Start{Unknown: "only the next job to start across all queues gets a reserved time"},
			Verdict: explainv1.Verdict{
				Code: "OverQuota", Summary: "waiting for quota: 16 GPUs in queue vision", Since: ago(58 * time.Minute),
				Evidence: []string{"40 of the queue's 48 are in use."}, Cure: "At least 8 must be released. To start sooner, ask for less, or raise capability.",
			},
		}, `Waiting for quota: 16 GPUs in queue vision.

Start time  unknown: other jobs must first release quota or capacity
Fix         At least 8 must be released. To start sooner, ask for less, or raise capability.
Details     40 of the queue's 48 are in use.
Gang size   4 pods must start together
Queue       vision
Status      OverQuota for 58m
`},
		"never fits, with an older scheduler": {explainv1.Gang{
			Queue: "ranking", Minimum: 3, Start: &explainv1.Start{Unknown: "only the first gang that waits for room is booked"},
			Verdict: explainv1.Verdict{Code: "TooBig", Message: "larger than the whole cluster: 0 of 2 worker placed", Since: ago(3 * time.Hour)},
		}, `Larger than the whole cluster: 0 of 2 worker placed.

Start time  never, unless the workload or the cluster changes
Gang size   3 pods must start together
Queue       ranking
Status      TooBig for 3h
`},
		"slow volumes": {explainv1.Gang{
			Queue: "ranking", Minimum: 1, Verdict: explainv1.Verdict{Code: "Reserved", Summary: "can't start yet", NeedsAction: true},
		}, `Can't start yet.

Start time  as soon as its volumes and devices are ready
Gang size   1 pod
Queue       ranking
Status      Reserved
`},
		"not declared yet": {explainv1.Gang{
			Queue: "default", Verdict: explainv1.Verdict{Code: "Collecting", Summary: "waiting for PodGroup train", Since: ago(15 * time.Minute)},
		}, `Waiting for PodGroup train.

Gang size  not declared yet
Status     Collecting for 15m
`},
		"running, with more pods pending": {explainv1.Gang{
			Queue: "vision", Minimum: 17, Bound: 26, Extra: &explainv1.Extra{Running: 9, Waiting: 8, Verdict: &explainv1.Verdict{Summary: "waiting for quota: 1 CPU in queue vision"}},
			Verdict: explainv1.Verdict{Code: "Running", Summary: "running", Evidence: []string{"8 more pods are waiting."}, Since: ago(30 * time.Minute)},
		}, `Running. 8 more pods are waiting.

Pods       26 running (17 required to start)
Pending    8 pods (waiting for quota: 1 CPU in queue vision)
Gang size  17 pods must start together
Queue      vision
Status     Running for 30m
`},
	} {
		var out bytes.Buffer
		if err := showGang(&out, &tc.gang); err != nil || out.String() != tc.want {
			t.Errorf("%s: error %v, got\n%s\nwant\n%s", name, err, &out, tc.want)
		}
	}
}

func TestWhatIfKeepsTheCaseOfTheJobName(t *testing.T) {
	result := &forecast{Prediction: explainv1.Prediction{Starts: true}, Nodes: 1}
	for name, want := range map[string]string{
		"": "2 workers would start now, on 1 node.", "big": "With 2 workers, big would start now, on 1 node.",
	} {
		options := &whatIfOptions{workers: 2, inPlaceOf: name}
		if got := strings.Join(options.lines(output.Terminal{}, result), "\n"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWhatIfSaysWhyAWaitForQuotaHasNoStart(t *testing.T) {
	result := &forecast{}
	result.Verdict, result.WhyNoEstimate = &explainv1.Verdict{Code: "OverQuota", Summary: "waiting"}, "it waits for services"
	got := strings.Join((&whatIfOptions{workers: 2}).lines(output.Terminal{}, result), "\n")
	if !strings.Contains(got, "unknown: it waits for services") {
		t.Errorf("got %q", got)
	}
}

func TestWaitForQuotaShowsHoldersATimeAndHelpfulChanges(t *testing.T) {
	at := time.Now().Add(time.Hour)
	g := &explainv1.Gang{
		Start: &explainv1.Start{By: at},
		Quota: &explainv1.QuotaUse{Resource: "cpu", More: 2, Holders: []explainv1.QuotaHolder{
			{Namespace: "a", Name: "sweep", Amount: "8", Ends: at}, {Amount: "4"},
		}},
		Alternatives: []explainv1.Alternative{
			{If: "small", Sooner: true, Behind: 1, Foretold: explainv1.Prediction{Starts: true}},
			{If: "useless", Behind: 1, Foretold: explainv1.Prediction{Estimate: &explainv1.Start{Supposed: at}}},
			{If: "medium", Sooner: true, Behind: 1, Foretold: explainv1.Prediction{Estimate: &explainv1.Start{Supposed: at}}},
		},
	}
	for got, want := range map[string]string{
		startOf(g):           "probably by " + output.Clock(at.Add(time.Minute-1)) + ", unless other jobs go first; sooner if jobs without a declared runtime end",
		holdersText(g.Quota): "a/sweep (8 CPUs until " + output.Clock(at) + "), another tenant (4 CPUs), 2 more",
		alternativesText(g.Alternatives): "the job would start now if small; or about " + output.Clock(at) + " if medium " +
			"(if you submit it again, 1 waiting job will go first)",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestALikelyStartIsShownWithItsRange(t *testing.T) {
	at := time.Now().Add(time.Hour).Truncate(time.Minute)
	likely := &explainv1.Likely{At: at, Earliest: at.Add(-10 * time.Minute), Latest: at.Add(time.Hour)}
	span := output.Clock(likely.Earliest) + " to " + output.Clock(likely.Latest)
	for start, want := range map[*explainv1.Start][]string{
		{Likely: likely, Supposed: at.Add(time.Hour)}: {"likely " + output.Clock(at), "80 % chance from " + span},
		{Likely: likely, At: at.Add(time.Hour)}:       {"at the latest", "; likely " + output.Clock(at) + " (" + span + ")"},
		{Unknown: "a", WhyNoEstimate: "b"}:            {"unknown: b"},
		{Unknown: "a", WhyNoEstimate: "b", Nodes: 1}:  {"unknown: a, and b"},
	} {
		for _, part := range want {
			if got := startOf(&explainv1.Gang{Start: start}); !strings.Contains(got, part) {
				t.Errorf("got %q, want it to contain %q", got, part)
			}
		}
	}
	shown := &explainv1.Start{Likely: likely}
	for shift, want := range map[time.Duration]bool{-11 * time.Minute: false, 30 * time.Minute: true, 2 * time.Hour: false} {
		if got := stillHolds(shown, &explainv1.Start{Likely: &explainv1.Likely{At: at.Add(shift)}}); got != want {
			t.Errorf("after a shift of %s, the start is repeated: %t", shift, !got)
		}
	}
}

func TestJobsThatEndAfterTheLikelyStartAreOnlyAnAlternative(t *testing.T) {
	latest := time.Now()
	for after, want := range map[time.Duration]string{-time.Hour: "the pods of these jobs", time.Hour: "other capacity, or else"} {
		s := &explainv1.Start{Likely: &explainv1.Likely{Latest: latest}, Steps: []explainv1.Step{{At: latest.Add(after), Others: 1}}}
		if got := endingsText(s); !strings.HasPrefix(got, want) {
			t.Errorf("after %s: got %q", after, got)
		}
		if s.At = latest; !strings.HasPrefix(endingsText(s), "the pods of these jobs") {
			t.Errorf("after %s, with a promise: got %q", after, endingsText(s))
		}
	}
}
