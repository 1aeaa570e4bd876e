package source

import (
	"fmt"
	"reflect"
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"
	network "volcano.sh/apis/pkg/apis/topology/v1alpha1"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

func exactly(of network.MemberType, names ...string) []network.MemberSpec {
	var out []network.MemberSpec
	for _, name := range names {
		out = append(out, network.MemberSpec{Type: of, Selector: network.MemberSelector{ExactMatch: &network.ExactMatch{Name: name}}})
	}
	return out
}

// hyper adds a HyperNode to the collector.
func hyper(t *testing.T, c *collector, name string, tier int, members ...network.MemberSpec) {
	t.Helper()
	h := &network.HyperNode{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: network.HyperNodeSpec{Tier: tier, TierName: fmt.Sprint("t", tier), Members: members}}
	c.setHyperNode(object(t, h, network.SchemeGroupVersion.WithKind("HyperNode")))
}

// fourNodes returns a collector with one spine, two leaf switches of two nodes each, and one node outside the network.
func fourNodes(t *testing.T) *collector {
	c := newCollector(settings{schedulerNames: []string{"muster"}})
	for i := range 5 {
		c.setNode(&v1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("n", i), Labels: map[string]string{"rack": fmt.Sprint(i / 2)}}})
	}
	hyper(t, c, "leaf0", 1, exactly(network.MemberTypeNode, "n0", "n1")...)
	hyper(t, c, "leaf1", 1, network.MemberSpec{Type: network.MemberTypeNode, Selector: network.MemberSelector{
		LabelMatch: &metav1.LabelSelector{MatchLabels: map[string]string{"rack": "1"}}}})
	hyper(t, c, "spine", 3, network.MemberSpec{Type: network.MemberTypeHyperNode, Selector: network.MemberSelector{RegexMatch: &network.RegexMatch{Pattern: "^leaf"}}})
	c.start(nil, core.RunsLearned{})
	return c
}

// emittedNodes returns the last emitted event for each node.
func emittedNodes(c *collector, known map[string]core.NodeSet) map[string]core.NodeSet {
	events, _ := c.take()
	for _, e := range events {
		for _, n := range nodesOf(e) {
			known[n.Name] = core.NodeSet{Node: n}
		}
	}
	return known
}

func TestNodesAreFoundInTheNetwork(t *testing.T) {
	c := fourNodes(t)
	known := emittedNodes(c, map[string]core.NodeSet{})
	want := map[string]map[string]string{
		"n0": {"HyperNode of tier 1": "leaf0", "HyperNode of tier 3": "spine"},
		"n3": {"HyperNode of tier 1": "leaf1", "HyperNode of tier 3": "spine"},
		"n4": nil,
	}
	for name, at := range want {
		if got := known[name].Node.Tiers; !reflect.DeepEqual(got, at) {
			t.Errorf("%s is in %v, want %v", name, got, at)
		}
	}
	// Add a node, and then remove part of the network.
	c.setNode(&v1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n5", Labels: map[string]string{"rack": "1"}}})
	if got := emittedNodes(c, known)["n5"].Node.Tiers["HyperNode of tier 1"]; got != "leaf1" {
		t.Errorf("a new node is in %q", got)
	}
	hyperNodes.none(c)
	if got := emittedNodes(c, known)["n0"].Node.Tiers; got != nil {
		t.Errorf("without HyperNodes it is in %v", got)
	}
}

func TestHyperNodeCycleDoesNotHang(t *testing.T) {
	c := fourNodes(t)
	hyper(t, c, "leaf0", 1, append(exactly(network.MemberTypeNode, "n0"), exactly(network.MemberTypeHyperNode, "spine")...)...)
	if got := emittedNodes(c, map[string]core.NodeSet{})["n0"].Node.Tiers["HyperNode of tier 1"]; got != "leaf0" {
		t.Errorf("n0 is in %q", got)
	}
}

func TestInvalidHyperNodeIsReportedAndSkipped(t *testing.T) {
	c := fourNodes(t)
	emittedNodes(c, map[string]core.NodeSet{})
	hyper(t, c, "leaf0", 1, network.MemberSpec{Type: network.MemberTypeNode, Selector: network.MemberSelector{RegexMatch: &network.RegexMatch{Pattern: "("}}})
	events, tasks := c.take()
	if len(tasks) != 1 || tasks[0].(complaint).object != "leaf0" {
		t.Errorf("tasks: %+v", tasks)
	}
	if nodes := nodesOf(events[0]); len(nodes) == 0 || nodes[0].Tiers != nil {
		t.Errorf("events: %+v", events)
	}
}

func TestNearByTiers(t *testing.T) {
	tiers := []tier{{1, "leaf"}, {2, ""}, {3, "spine"}}
	two, zero := 2, 0
	one := []string{"HyperNode of tier 1"}
	for name, c := range map[string]struct {
		spec volcano.NetworkTopologySpec
		want gang.Topology
	}{
		"hard":             {volcano.NetworkTopologySpec{Mode: volcano.HardNetworkTopologyMode, HighestTierAllowed: &two}, gang.Topology{Levels: append(one, "HyperNode of tier 2"), Required: true}},
		"hard by default":  {volcano.NetworkTopologySpec{HighestTierName: "leaf"}, gang.Topology{Levels: one, Required: true}},
		"soft":             {volcano.NetworkTopologySpec{Mode: volcano.SoftNetworkTopologyMode}, gang.Topology{Levels: append(one, "HyperNode of tier 2", "HyperNode of tier 3")}},
		"an unknown name":  {volcano.NetworkTopologySpec{HighestTierName: "pod"}, gang.Topology{Levels: append(one, "HyperNode of tier 2", "HyperNode of tier 3")}},
		"no tier":          {volcano.NetworkTopologySpec{}, gang.Topology{Levels: append(one, "HyperNode of tier 2", "HyperNode of tier 3")}},
		"below all tiers":  {volcano.NetworkTopologySpec{HighestTierAllowed: &zero}, gang.Topology{Levels: []string{"HyperNode of tier 0"}, Required: true}},
		"soft, below them": {volcano.NetworkTopologySpec{Mode: volcano.SoftNetworkTopologyMode, HighestTierAllowed: &zero}, gang.Topology{}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := nearByTiers(&c.spec, tiers); !reflect.DeepEqual(got, c.want) {
				t.Errorf("%+v, want %+v", got, c.want)
			}
		})
	}
}

func TestAGroupFollowsTheTiersThatThereAre(t *testing.T) {
	c := fourNodes(t)
	p := newPod("p")
	p.Annotations = map[string]string{volcano.KubeGroupNameAnnotationKey: "g"}
	p.Spec.SchedulerName = "muster"
	c.setPod(p)
	spec := volcano.PodGroupSpec{MinMember: 2, NetworkTopology: &volcano.NetworkTopologySpec{Mode: volcano.SoftNetworkTopologyMode}}
	c.setGroup(volcanoGroups.declaration(object(t, newPodGroup("g", spec), volcano.SchemeGroupVersion.WithKind("PodGroup"))))
	levels := func() (out []string) {
		events, _ := c.take()
		for _, e := range events {
			if g, is := e.(core.GangSet); is {
				out = g.Gang.Topology.Levels
			}
		}
		return out
	}
	if got, want := levels(), []string{"HyperNode of tier 1", "HyperNode of tier 3"}; !reflect.DeepEqual(got, want) {
		t.Errorf("levels %v, want %v", got, want)
	}
	hyper(t, c, "core", 4, exactly(network.MemberTypeHyperNode, "spine")...)
	if got := levels(); len(got) != 3 || got[2] != "HyperNode of tier 4" {
		t.Errorf("levels %v once there is one more tier", got)
	}
}
