package planner

import (
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// A pod goes to its most preferred nodes first, and the placement strategy chooses among equally preferred nodes.
// Preference scores match kube-scheduler's plugins: each plugin gives 0 to 100 points relative to the other usable
// nodes, and the points are summed with the weights of the default profile (DefaultNormalizeScore in
// pkg/scheduler/framework/plugins/helper, getDefaultPlugins in pkg/scheduler/apis/config/v1).
const (
	maxPoints      = 100
	taintWeight    = 3 // TaintToleration
	affinityWeight = 2 // NodeAffinity
)

// preferences holds the preference scores of the nodes that the pods of one Want can use.
type preferences struct {
	// rows holds the score of each node. It is empty if all nodes have the same score.
	rows    []rawScore
	highest rawScore // the maximum of each field over all rows
	// images is the highest number of the pod's container images that any one node has, or zero if all nodes have the
	// same number.
	images int
}

// rawScore holds a node's total weight of matching preferred affinity terms, and the node's number of untolerated
// PreferNoSchedule taints.
type rawScore struct{ preferred, taints int64 }

func scoreOf(n *cluster.Node, s *gang.Shape) rawScore {
	return rawScore{preferred: s.PreferredWeight(n.Name, n.Labels), taints: cluster.Discourages(n, s)}
}

// loadPreferences computes the preference scores of the nodes that the pods of Want w can use.
func (p *plan) loadPreferences(w int) {
	prefs, s := &p.preferences[w], &p.wants[w].Shape
	*prefs = preferences{rows: prefs.rows[:0]}
	if !p.view.Images.Alike(s.Images) {
		prefs.images = p.warmest(w)
	}
	if len(s.Preferred) == 0 && !p.view.Soft {
		return
	}
	prefs.rows = slices.Grow(prefs.rows, len(p.view.Rows))[:len(p.view.Rows)]
	differ, first := false, rawScore{}
	for k, i := range p.usable[w] {
		o := scoreOf(p.view.Rows[i].Node, s)
		prefs.rows[i], prefs.highest = o, rawScore{max(prefs.highest.preferred, o.preferred), max(prefs.highest.taints, o.taints)}
		if k == 0 {
			first = o
		}
		differ = differ || o != first
	}
	if !differ {
		prefs.rows = prefs.rows[:0]
	}
}

// points returns the preference score of usable node i for the pods of Want w.
func (p *plan) points(w, i int) int {
	prefs := &p.preferences[w]
	if len(prefs.rows) == 0 {
		return 0
	}
	o, sum := prefs.rows[i], int64(taintWeight*maxPoints)
	if prefs.highest.taints > 0 {
		sum -= taintWeight * (maxPoints * o.taints / prefs.highest.taints)
	}
	if prefs.highest.preferred > 0 {
		sum += affinityWeight * (maxPoints * o.preferred / prefs.highest.preferred)
	}
	return int(sum)
}

// fill places up to count pods of Want w. Under an Even rule, each pod can make room in the other domains.
func (p *plan) fill(w, count int) (placed int) {
	for {
		more := p.fillOnce(w, count-placed)
		if placed += more; placed == count || more == 0 || len(p.wants[w].Obeys) == 0 {
			return placed
		}
	}
}

// fillOnce uses the placement strategy to place up to count pods of Want w, starting with the most preferred nodes.
func (p *plan) fillOnce(w, count int) int {
	if len(p.preferences[w].rows) == 0 {
		return p.strategy.fill(p, w, count)
	}
	all, placed := p.usable[w], 0
	for below := maxPoints*(taintWeight+affinityWeight) + 1; placed < count; {
		best := -1
		for _, i := range all {
			if points := p.points(w, i); points < below && points >= best {
				if points > best {
					best, p.equals = points, p.equals[:0]
				}
				p.equals = append(p.equals, i)
			}
		}
		if best < 0 {
			break
		}
		p.usable[w], below = p.equals, best
		placed += p.strategy.fill(p, w, count-placed)
	}
	p.usable[w] = all
	return placed
}

// clearPreferences removes all node preferences from the plan, because preferences must not prevent a gang from
// starting. It reports whether the plan had any preferences.
func (p *plan) clearPreferences() bool {
	had := false
	for w := range p.wants {
		had = had || len(p.preferences[w].rows) > 0
		p.preferences[w].rows = p.preferences[w].rows[:0]
	}
	return had
}

// warmest returns the highest number of the container images of Want w that any one node has, or zero if all nodes have
// the same number.
func (p *plan) warmest(w int) int {
	most, least := 0, manyPods
	for _, i := range p.usable[w] {
		n := p.imagesOn(w, i)
		most, least = max(most, n), min(least, n)
	}
	if most == least {
		return 0
	}
	return most
}

func (p *plan) imagesOn(w, i int) int {
	count := 0
	for _, image := range p.wants[w].Shape.Images {
		if has(p.view.Rows[i].Node.Images, image) {
			count++
		}
	}
	return count
}

func has(images []gang.Image, image gang.Image) bool {
	_, found := slices.BinarySearch(images, image)
	return found
}

// isCold reports whether node i has fewer of the container images of Want w than the node that has the most.
func (p *plan) isCold(w, i int) bool {
	most := p.preferences[w].images
	return most > 0 && p.imagesOn(w, i) < most
}
