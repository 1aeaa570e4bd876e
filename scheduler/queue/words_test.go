package queue_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/queue"
)

// figures returns the numbers of a refusal, without its message.
func figures(r *queue.Refusal) string {
	number := func(n int64) string { return resource.Number(r.Resource, n) }
	text := fmt.Sprintf("%s: %s beside %s of %s", r.Queue, number(r.Asked), number(r.Used), number(r.Limit))
	if r.Never {
		text = fmt.Sprintf("%s: never %s of %s", r.Queue, number(r.Asked), number(r.Limit))
	}
	if r.Entitled {
		text += ", deserved"
	}
	return text
}

func TestRefusalNamesResourceQueueAndFix(t *testing.T) {
	const gpu = "nvidia.com/gpu"
	for want, r := range map[string]queue.Refusal{
		"waiting for quota: 16 GPUs in queue vision. 40 of the queue's 48 are in use. At least 8 GPUs must be released. To start sooner, ask for less, or raise capability.": {
			Queue: "vision", Resource: gpu, Asked: 16_000, Used: 40_000, Limit: 48_000},
		"waiting for quota: 0.5 CPU in queue a. 1 of the queue's 1 is in use or guaranteed to others. At least 0.5 CPU must be released. To start sooner, ask for less, or lower the unused guarantees of the queues below a.": {
			Queue: "a", Resource: "cpu", Asked: 500, Used: 1000, Limit: 1000, Reserved: true},
		"waiting for capacity: 8 GiB of memory in the cluster. 60 GiB of the 64 GiB of memory in the cluster is in use or guaranteed to others. At least 4 GiB of memory must be released or reclaimed. If that takes too long, add nodes.": {
			Queue: queue.Root, Resource: "memory", Asked: 8 << 30, Used: 60 << 30, Limit: 64 << 30, Reserved: true},
		"waiting for quota: 3 CPUs in queue a, for pods not created yet. 4 of the queue's 6 are in use. At least 1 CPU must be released. To start sooner, ask for less, or raise muster.sh/max-expected.": {
			Queue: "a", Part: queue.Expected, Resource: "cpu", Asked: 3000, Used: 4000, Limit: 6000},
		"waiting for quota: an earlier job needs GPUs in queue a. Wait until the earlier job has started, or reduce its request.": {
			Queue: "a", Resource: gpu, Behind: true},
		"can't start: it needs 16 GPUs, and queue vision may have at most 8. Request less, or ask an administrator to raise capability.": {
			Queue: "vision", Resource: gpu, Asked: 16_000, Limit: 8_000, Never: true},
		"can't start: it needs 3 CPUs, non-preemptible, and queue a may have at most 2. Request less, or ask an administrator to raise deserved.": {
			Queue: "a", Part: queue.NonPreemptible, Resource: "cpu", Asked: 3000, Limit: 2000, Never: true, Entitled: true},
	} {
		if got := r.String(); got != want {
			t.Errorf("it reads\n%s, want\n%s", got, want)
		}
	}
}

func TestExcessIsDescribedOnlyIfAQueueCanReclaimIt(t *testing.T) {
	tr := tree(queue.Spec{Name: "lab", Weight: 1, Deserved: limit(1), NotReclaimable: true}, queue.Spec{Name: "a", Parent: "lab", Weight: 1})
	tr.Charge("job", "a", whole(4))
	if got := tr.DescribeExcess("a", cores(4)); got != nil {
		t.Errorf("without a sibling, got %q", got)
	}
	if tr.Set(queue.Spec{Name: "b", Parent: "lab", Weight: 1}); tr.DescribeExcess("a", cores(4)) == nil {
		t.Error("a sibling can reclaim, but there is no warning")
	}
}

func TestExcessIsDescribedIfTheSharesExceedTheUsableCapacity(t *testing.T) {
	tr := tree(queue.Spec{Name: "day", Deserved: limit(50)}, queue.Spec{Name: "night", Deserved: limit(50)})
	tr.Charge("job", "night", whole(40))
	for unusable, warns := range map[int64]bool{0: false, 20: false, 30: true} {
		tr.SetUnusable(cores(unusable))
		got := strings.Join(tr.DescribeExcess("night", cores(40)), "")
		if (got != "") != warns || warns && !strings.Contains(got, "keeps only 35 of its static share") {
			t.Errorf("without %d cores, got %q", unusable, got)
		}
	}
}

func TestPastUsageIsNotSaidToDelayAQueueWithinItsFairShare(t *testing.T) {
	tr := tree(queue.Spec{Name: "p", UsageHalfLife: time.Hour}, queue.Spec{Name: "q"}, queue.Spec{Name: "idle", Weight: 8})
	now := time.Unix(0, 0)
	tr.Advance(now)
	tr.Charge("runs", "q", whole(20))
	tr.Add(in("waits", 0, "p"))
	tr.SetPending("waits", "p", whole(100))
	tr.Add(in("more", 1, "q"))
	tr.SetPending("more", "q", whole(100))
	tr.Advance(now.Add(time.Hour))
	for more, want := range map[int64]string{10: "is within its fair share", 60: "Among the queues that borrow"} {
		if got := strings.Join(tr.DescribePast("q", cores(more)), ""); !strings.Contains(got, want) {
			t.Errorf("with %d cores: got %q, want %q", more, got, want)
		}
	}
}
