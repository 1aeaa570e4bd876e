package capacity

import (
	"reflect"
	"testing"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/notebooks-api/history"
)

func TestPodsAreListedUnderTheirWorkloads(t *testing.T) {
	holder := func(kind, name, cpu string) explainv1.Holder {
		return explainv1.Holder{Namespace: "a", Kind: kind, Name: name, Held: explainv1.Held{Pods: 1, Request: explainv1.Amounts{"cpu": cpu}}}
	}
	node := explainv1.Node{
		Holders: []explainv1.Holder{holder("Pod", "pi-driver", "1"), holder("Job", "train", "1")}, System: explainv1.Amounts{"cpu": "1500m"},
	}
	for _, pod := range []Pod{
		{Name: "pi-driver", Kind: "SparkApplication", Workload: "pi"},
		{Name: "train-x", Kind: "Job", Workload: "train"},
		{Name: "shop-x", Kind: "Microservice", Workload: "shop"},
		{Name: "just-bound", Kind: "Microservice", Workload: "web"},
	} {
		pod.Pod = history.Pod{Namespace: "a", CPU: 1000}
		nameWorkload(&node, &pod)
	}
	want := explainv1.Node{
		Holders: []explainv1.Holder{holder("SparkApplication", "pi", "1"), holder("Job", "train", "1"), holder("Microservice", "shop", "1")},
		System:  explainv1.Amounts{"cpu": "500m"},
	}
	if !reflect.DeepEqual(node, want) {
		t.Errorf("got %+v, want %+v", node, want)
	}
}

func TestDemandOmitsJobsThatCannotStart(t *testing.T) {
	q := explainv1.Queue{Pending: explainv1.Amounts{"cpu": "81"}, Blocked: explainv1.Amounts{"cpu": "80"}}
	if got := demandOf(&q)["cpu"]; got != 1 {
		t.Errorf("the demand is %v CPUs, want 1", got)
	}
}
