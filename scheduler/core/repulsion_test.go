package core_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// A long job has anti-affinity, and arrives before or after a gang. The filters of the simulated kube-scheduler are the oracle.
func TestAPromiseHoldsBesideAntiAffinity(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		key := rapid.SampledFrom([]string{"host", "zone"}).Draw(rt, "topology")
		domain := c.zones(key, 3)
		selects, isFirst := rapid.Bool().Draw(rt, "selects the gang"), rapid.Bool().Draw(rt, "arrives first")
		nodes := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"n1", "n2", "n3"}), 1, 3, rapid.ID).Draw(rt, "nodes")
		repeller := onePod("repeller", "", 1, 72*time.Hour, nodes...)
		repeller.shape.NeedsFullCycle, repeller.shape.HasPodAffinity = true, true
		repeller.shape.Repels = []gang.PodTerm{{TopologyKey: key, Selector: gang.Term{{Key: fmt.Sprint(selects), Operator: gang.Exists}}}}
		if selects {
			c.keepApart("repeller", "gang", domain)
		}
		c.submit(onePod("blocker", "", 8, 10*time.Minute, "n0"))
		var late *workload
		if isFirst {
			late = c.submit(repeller)
		}
		w := c.submit(workload{
			name: "gang", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 6), "n0", "n1"), runtime: time.Hour,
			labels: map[string]string{"true": ""},
		})
		promise := c.Machine.Booked()[w.id()]
		if !isFirst {
			late = c.submit(repeller)
		}
		mayRunOn := func(node string) bool { return !selects || domain(node) != domain("n1") }
		if slices.ContainsFunc(nodes, mayRunOn) && c.running(late) == 0 {
			c.fail("the long job waits needlessly\n%s", c.describe())
		}
		if promise.At.IsZero() && (!selects || !isFirst) {
			c.fail("the gang got no promise: %+v", promise)
		}
		if c.run(20 * time.Minute); !promise.At.IsZero() && cmp.Or(w.started, c.Now).After(promise.At) {
			c.fail("the promise of %s is broken\n%s", promise.At, c.describe())
		}
	})
}

// Enough GPUs are always free, but not on the nodes that the gang's relation to other pods allows.
func TestGuaranteeAGangThatDependsOnOtherPodsStarts(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		c := &site{steady: newSteady(rt.Fatalf), t: rt}
		c.NoLog = true
		key := rapid.SampledFrom([]string{"host", "zone"}).Draw(rt, "topology")
		domain := c.zones(key, 2)
		term := func(label string) gang.PodTerm {
			return gang.PodTerm{TopologyKey: key, Selector: gang.Term{{Key: label, Operator: gang.Exists}}}
		}
		big := workload{name: "gang", minimum: 2, replicas: 2, shape: onNodes(withGPUs(1, 4), "n0", "n1", "n2"), runtime: time.Hour}
		if key == "host" {
			big.shape = onNodes(big.shape, "n0", "n2")
		}
		small := onePod("", "", 1, 10*time.Minute, "n2")
		big.labels, small.labels = map[string]string{"big": ""}, map[string]string{"small": ""}
		isBig := func(m *core.Member) bool { return c.of[m.ID].name == "gang" }
		conflict, perMinute := func(a, b *core.Member) bool { return isBig(a) && isBig(b) }, 2
		relation := rapid.SampledFrom([]string{"apart", "spread", "beside", "repels", "is repelled"}).Draw(rt, "relation")
		switch relation {
		case "apart":
			big.shape.Repels = []gang.PodTerm{term("big")}
		case "spread":
			big.shape.Spreads = []gang.Spread{{PodTerm: term("big"), MaxSkew: 1}}
		case "beside":
			c.submit(workload{name: "cache", replicas: 1, shape: onNodes(withGPUs(1, 0), "n2"), labels: map[string]string{"cache": ""}})
			big.shape.Attracts, conflict = []gang.PodTerm{term("cache")}, func(_, _ *core.Member) bool { return false }
			c.onlyOn("gang", "n2")
		default:
			conflict, perMinute = func(a, b *core.Member) bool { return isBig(a) != isBig(b) }, 1
			big.shape = onNodes(withGPUs(1, 2), "n2")
			if small.runtime = 3 * time.Minute; key == "zone" {
				small.shape = onNodes(small.shape, "n3")
			}
			if big.shape.Repels = []gang.PodTerm{term("small")}; relation == "is repelled" {
				big.shape.Repels, small.shape.Repels = nil, []gang.PodTerm{term("big")}
			}
		}
		for _, s := range []*gang.Shape{&big.shape, &small.shape} {
			s.HasPodAffinity = len(s.Repels)+len(s.Spreads)+len(s.Attracts) > 0
			s.NeedsFullCycle = s.HasPodAffinity
		}
		c.Conflict = func(a, b *core.Member, x, y string) bool { return domain(x) == domain(y) && conflict(a, b) }
		small.undeclared = c.chance("undeclared", 2)
		arrive := func(minutes int) {
			for range minutes * perMinute {
				c.addCopy(small)
				c.run(time.Minute / time.Duration(perMinute))
			}
		}
		arrive(c.number("minutes before", 4, 12))
		w := c.submit(big)
		if c.chance("restart", 3) {
			c.Restart()
		}
		other := small
		other.labels, other.shape.Repels = nil, nil
		if arrive(1); relation == "repels" {
			late := c.addCopy(other)
			c.Conflict = func(a, b *core.Member, x, y string) bool {
				return domain(x) == domain(y) && conflict(a, b) && c.of[a.ID] != late && c.of[b.ID] != late
			}
			if c.run(5 * time.Second); c.running(late) == 0 {
				c.fail("a job without the label waits needlessly\n%s", c.describe())
			}
		}
		if arrive(40); w.started.IsZero() {
			c.fail("the gang starves\n%s", c.describe())
		}
	})
}

func TestAVariantOfAGangKeepsItsAntiAffinity(t *testing.T) {
	c := &site{steady: newSteady(t.Fatalf)}
	c.zones("host", 1)
	c.submit(onePod("blocker", "", 8, time.Hour, "n0"))
	shape := withGPUs(1, 8)
	shape.Repels = []gang.PodTerm{{TopologyKey: "host", Selector: gang.Term{{Key: "big", Operator: gang.Exists}}}}
	w := c.submit(workload{name: "gang", minimum: 4, replicas: 4, shape: shape, labels: map[string]string{"big": ""}})
	shape.Request = withGPUs(1, 2).Request
	for pods, want := range map[int]gang.Code{3: gang.Reserved, 4: gang.Vetoed} {
		p, _ := c.Machine.WhatIfInstead(w.id(), "", []gang.Role{{Min: pods, Max: pods, Expected: true, Shape: shape}})
		if p.Verdict.Code != want {
			t.Errorf("%d smaller pods: got %q, want %s", pods, p.Verdict, want)
		}
	}
}

// zones creates four nodes with the labels host and zone, and returns the function that reads one of these labels.
func (c *site) zones(key string, size int) (domain func(node string) string) {
	c.nodes(4, 32, 8)
	for i := range 4 {
		n := c.Nodes[fmt.Sprint("n", i)]
		n.Labels = map[string]string{"host": n.Name, "zone": fmt.Sprint(i / size)}
		c.SetNode(n)
	}
	return func(node string) string { return c.Nodes[node].Labels[key] }
}

// newRepellingSite returns a site whose workloads have one of three labels, and often anti-affinity to one of them.
func newRepellingSite(t *rapid.T) *site {
	c := newSite(t)
	for i, name := range slices.Sorted(maps.Keys(c.Nodes)) {
		n := c.Nodes[name]
		n.Labels = map[string]string{"host": name, "zone": fmt.Sprint(i / 2)}
		c.SetNode(n)
	}
	repels := func(a, b *core.Member, x, y string) bool {
		return slices.ContainsFunc(a.Shape.Repels, func(term gang.PodTerm) bool {
			_, has := b.Labels[term.Selector[0].Key]
			return has && c.Nodes[x].Labels[term.TopologyKey] == c.Nodes[y].Labels[term.TopologyKey]
		})
	}
	c.Conflict = func(a, b *core.Member, x, y string) bool { return repels(a, b, x, y) || repels(b, a, y, x) }
	c.constrain = func(w *workload) {
		color := rapid.SampledFrom([]string{"red", "green", "blue"})
		if w.labels, w.spark = map[string]string{color.Draw(t, "label"): ""}, false; c.chance("repels", 1) {
			key := rapid.SampledFrom([]string{"host", "zone"}).Draw(t, "topology")
			w.shape.Repels = []gang.PodTerm{{TopologyKey: key, Selector: gang.Term{{Key: color.Draw(t, "repelled"), Operator: gang.Exists}}}}
			w.shape.NeedsFullCycle, w.shape.HasPodAffinity = true, true
		}
		t.Logf("the next workload has %v and repels %v", w.labels, w.shape.Repels)
	}
	return c
}

func TestGuaranteeOfPromisesBesideAntiAffinity(t *testing.T) { checkPromises(t, newRepellingSite) }

func TestGuaranteeThatEvictionsEndBesideAntiAffinity(t *testing.T) {
	checkThatEvictionsEnd(t, newRepellingSite)
}
