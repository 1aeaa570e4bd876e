package gang_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

const gpu = "nvidia.com/gpu"

func TestVerdictsReadLikeSentences(t *testing.T) {
	cores, gpus := resource.Vector{MilliCPU: 4000}, resource.Of(map[string]int64{gpu: 12_000})
	noon := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	for want, v := range map[string]gang.Verdict{
		"waiting for pods to be created: 4 start together. 1 exists, 3 are missing. Check that parallelism is at least 4. A Job replaces lost pods after a delay. For details, run kubectl describe job train -n team": {
			Code: gang.Collecting, Words: gang.Incomplete(4, 1, 3, gang.Object{Kind: "Job", Namespace: "team", Name: "train"})},
		"waiting for PodGroup train in namespace team, which declares the gang. Create it, and install its CRD if necessary, or correct the group name in the pod template.": {
			Code: gang.Collecting, Words: gang.Undeclared("podgroup/team/train")},
		"can't start: spark.executor.memory=much is not a quantity. Write it like 4g.": {
			Code: gang.Refused, Detail: "spark.executor.memory=much is not a quantity; write it like 4g"},
		"can't start: queue ops doesn't exist. Create it, or use another queue.": {
			Code: gang.Barred, Queue: "ops", Detail: "queue ops doesn't exist; create it, or use another queue"},
		"can't start: 5 executors with 2 CPUs each don't fit, even on empty nodes. 3 fit. Checked 3 nodes: 2 not enough CPU, 1 cordoned. " +
			"Ask for fewer or smaller pods, or add nodes, or wait for those that are cordoned or not ready.": {
			Code: gang.TooBig, Role: "executor", Placed: 3, Wanted: 5, Nodes: 3, Missing: cores,
			RuledOut: map[gang.Constraint]int{gang.Lacks("cpu"): 2, gang.Unschedulable: 1}},
		"waiting for nodes: all are cordoned. The job can start once enough are uncordoned. To start sooner, add nodes.": {
			Code: gang.TooBig, Wanted: 2, Nodes: 2, RuledOut: map[gang.Constraint]int{gang.Unschedulable: 2}},
		"can't start: no node accepts its driver. Checked 2 nodes: 2 taint node.kubernetes.io/disk-pressure not tolerated. " +
			"Correct its node selector, its tolerations or the affinity of its queue, or add nodes.": {
			Code: gang.TooBig, Role: "driver", Wanted: 1, Nodes: 2,
			RuledOut: map[gang.Constraint]int{gang.Tainted(gang.Taint{Key: "node.kubernetes.io/disk-pressure"}): 2}},
		"can't start: no HyperNode of tier 1 is large enough for 5 pods. 4 fit. Ask for fewer or smaller pods, or add nodes.": {
			Code: gang.TooBig, Placed: 4, Wanted: 5, Together: "HyperNode of tier 1"},
		"can't start: no suitable node has the topology label rak. None of the 5 pods fits. " +
			"Correct its topology or its node selector, or label the nodes.": {
			Code: gang.TooBig, Wanted: 5, Together: "rak", Unlabeled: true},
		"waiting for capacity: 8 workers with 4 GPUs each. 5 fit now. Checked 1 node: 1 not enough GPU. Wait, or ask for fewer or smaller pods.": {
			Code: gang.NoRoom, Role: "worker", Placed: 5, Wanted: 8, Nodes: 1, Missing: gpus, RuledOut: map[gang.Constraint]int{gang.Lacks(gpu): 1}},
		"waiting for capacity: 6 CPUs free on suitable nodes. Another 4 CPUs must be free. Wait, or ask for fewer or smaller pods.": {
			Code: gang.NoRoom, Missing: cores, MinFree: resource.Vector{MilliCPU: 6000}},
		"can't start yet: services hold the capacity. None of the 2 pods fits now. Scale one down, or add nodes.": {
			Code: gang.NoRoom, Wanted: 2, HeldBy: gang.Services},
		`can't start yet: persistentvolumeclaim "missing" not found. Check the volumes, pod affinity and claims of pod train-0.`: {
			Code: gang.Vetoed, Wanted: 1, Veto: gang.Veto{Check: "VolumeBinding", Pod: "train-0", Reason: `persistentvolumeclaim "missing" not found`}},
		"waiting for its turn in queue nlp. 2nd in line; moe-12 is first. While reserved nodes are idle, a short job can be backfilled if it declares its runtime (muster.sh/runtime), such as 20m.": {
			Code: gang.Behind, Queue: "nlp", Position: 2, WaitingFor: gang.Object{Kind: "PodGroup", Name: "moe-12"}},
		"waiting for its turn in queue nlp. 2nd in line.": {Code: gang.Behind, Queue: "nlp", Position: 2, HasRuntime: true},
		"waiting for preempted pods to end. 4 pods of first, 2 pods in other namespaces.": {
			Code: gang.MakingRoom, Words: gang.WaitingForVictims([]gang.Victims{{Pods: 2}, {Owner: "first", Pods: 4}}, false)},
		"can't start yet: pods expected in namespace a never appeared. Paused until 12:00 UTC. See why they were not created.": {
			Code: gang.BackedOff, Words: gang.NeverCame("a", 1, noon, gang.Object{Kind: "PodGroup"})},
		"can't start yet: the API server doesn't store its Reservation. Forbidden. Retried. Check Muster's CRDs and permissions.": {
			Code: gang.NotStored, Veto: gang.Veto{Reason: "forbidden"}},
		"starting: capacity is reserved for the whole minimum": {Code: gang.Reserved},
		"running": {Code: gang.Running},
		"running with fewer pods than its minimum. 2 are missing. The missing pods get the next capacity that suits them. All its pods are evicted at 12:00 UTC unless it regains its minimum: see muster.sh/below-minimum.": {
			Code: gang.Short, Words: gang.Lost(2, noon, gang.Veto{})},
		"stopping: it lost pods of its minimum. 1 pod is still terminating. The job then returns to its queue, unless it fails.": {
			Code: gang.Leaving, Words: gang.Stopping("it lost pods of its minimum", 1)},
		"can't stop: pod a-0 can't be evicted. Its budget allows none. It is to stop: preempted by a. Relax the disruption budget, or delete the pod.": {
			Code: gang.Kept, Words: gang.CantStop("preempted by a", "a-0", "its budget allows none", time.Time{})},
	} {
		if got := v.String(); got != want {
			t.Errorf("%s reads\n%s, want\n%s", v.Code, got, want)
		}
	}
}

// A summary fits in a table regardless of the length of names. Text that is cut from it appears in the evidence.
func TestASummaryIsShortAndWhole(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.StringMatching(`[a-z]{1,250}`)
		queue, namespace := name.Draw(t, "queue"), name.Draw(t, "namespace")
		v := gang.Verdict{Code: gang.Barred, Detail: "namespace " + namespace + " may not use queue " + queue + "; ask"}
		w := v.Describe()
		if n := utf8.RuneCountInString(w.Summary); n > 120 {
			t.Fatalf("%d characters: %s", n, w.Summary)
		}
		if all := w.String(); !strings.Contains(all, namespace) || !strings.Contains(all, queue) {
			t.Fatalf("%s\nlacks a name", all)
		}
		if !strings.Contains(w.Summary, "may not use queue") {
			t.Fatalf("the summary is cut off: %s", w.Summary)
		}
	})
}

func TestALongSummaryEndsWithAWholeWord(t *testing.T) {
	detail := "spec.deserved[nvidia.com/gpu]=8 brings the total of the child queues of research to 16, above the limit of 8"
	v := gang.Verdict{Code: gang.Barred, Detail: "queue nlp is invalid: " + detail + "; lower the value"}
	if w := v.Describe(); !strings.HasSuffix(w.Summary, " to 16…") || !strings.Contains(w.String(), detail) {
		t.Errorf("got %+v", w)
	}
	if text := v.String(); strings.Count(text, "nlp is invalid") != 1 || !strings.Contains(text, detail) {
		t.Errorf("the full text does not have the summary once: %s", text)
	}
}

// Journals of older versions have verdicts with these fields.
func TestVerdictsOfOlderVersionsCanBeRead(t *testing.T) {
	var v gang.Verdict
	old := `{"code":"Refused","detail":"the annotation muster.sh/runtime=\"2 hours\" is not a time; set it to one such as 90s or 10m"}`
	if err := json.Unmarshal([]byte(old), &v); err != nil {
		t.Fatal(err)
	}
	if w := v.Describe(); !strings.Contains(w.Summary, "2 hours") || w.Fix != "Set it to one such as 90s or 10m." {
		t.Errorf("%+v", w)
	}
}

func TestBorrowingQueueIsNamedInSummary(t *testing.T) {
	v := gang.Verdict{Code: gang.NoRoom, Wanted: 2, Nodes: 1, RuledOut: map[gang.Constraint]int{gang.Lacks("cpu"): 1}}
	want := "waiting for its share, which queue night is using. Disruption budget b allows evicting 1 pod now. None of the 2 pods fits now. " +
		"Checked 1 node: 1 not enough CPU. The job can start once pods of queue night have ended. To start sooner, ask their owner to relax the budget."
	if got := v.OrBetter(gang.KeptByBudget("night", "b", 1, time.Time{})).String(); got != want {
		t.Errorf("it reads\n%s, want\n%s", got, want)
	}
	if got := gang.KeptByBudget("night", "", 1, time.Time{}).String(); strings.Contains(got, "budget b") {
		t.Errorf("another tenant's is named: %s", got)
	}
}
