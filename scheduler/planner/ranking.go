package planner

import (
	"slices"

	"github.com/google/btree"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

// ranking orders the nodes that can take a pod of one shape, and counts why the other nodes cannot.
type ranking struct {
	// probe is a plan whose only row is the node that is being ranked.
	probe    *plan
	usable   map[nodeClass]*btree.BTreeG[rankedNode]
	unusable reasons
	// aligned counts the usable nodes on which the pods need NUMA alignment.
	aligned int
}

// nodeClass holds everything other than emptiness that Pack compares. Within a class, Pack takes the fullest nodes first.
type nodeClass struct {
	score  rawScore
	images int
	// pods and fillUp are set only if the shape requests devices: see plan.together.
	pods   int
	fillUp bool
}

type rankedNode struct {
	level int
	name  string
	// pods is the number of pods that fit on the node.
	pods int
}

func fuller(a, b rankedNode) bool { return a.level < b.level || a.level == b.level && a.name < b.name }

const treeDegree = 16

func newRanking(v cluster.View, shape *gang.Shape) *ranking {
	probe := &plan{scratch: &scratch{}, view: cluster.View{Rows: make([]cluster.Row, 1)}, wants: []Want{{Shape: *shape}}}
	probe.fit(1, 1)
	probe.reset()
	k := &ranking{probe: probe, usable: map[nodeClass]*btree.BTreeG[rankedNode]{}, unusable: probe.newReasons(0)}
	for i := range v.Rows {
		k.count(&v.Rows[i], 1)
	}
	return k
}

// count adds a row to the ranking, or removes it if by is -1.
func (k *ranking) count(row *cluster.Row, by int) {
	p := k.probe
	p.view.Rows[0] = *row
	pods := p.fits(0, 0, manyPods)
	switch {
	case pods == 0 || !p.suits(0, 0):
		p.countReasons(0, 0, &k.unusable, by)
	case p.wants[0].Shape.Aligned != nil && row.Zones != nil:
		k.aligned += by
	case by > 0:
		class, node := k.classify(pods)
		if k.usable[class] == nil {
			k.usable[class] = btree.NewG(treeDegree, fuller)
		}
		k.usable[class].ReplaceOrInsert(node)
	default:
		class, node := k.classify(pods)
		if k.usable[class].Delete(node); k.usable[class].Len() == 0 {
			delete(k.usable, class)
		}
	}
}

// classify describes the probe's node, on which the given number of pods fit.
func (k *ranking) classify(pods int) (nodeClass, rankedNode) {
	p := k.probe
	s, n := &p.wants[0].Shape, p.view.Rows[0].Node
	class := nodeClass{score: scoreOf(n, s), images: p.imagesOn(0, 0)}
	if hasDevices(&s.Request) {
		class.pods, class.fillUp = pods, p.fillUp(0, 0, pods)
	}
	return class, rankedNode{level: p.emptiness(0, 0), name: n.Name, pods: pods}
}

// shortlist returns a view that has every node that Pack might choose. If the request does not fit, these are all usable nodes.
func (k *ranking) shortlist(v cluster.View, r *Request) cluster.View {
	var names []string
	for _, nodes := range k.usable {
		var level int
		names, level = appendFullest(names, nodes, 0, r)
		if len(r.Wants[0].Shape.Images) > 0 { // A preference for images makes two adjacent levels equal.
			names, _ = appendFullest(names, nodes, level, r)
			names, _ = appendFullest(names, nodes, level+1, r)
		}
	}
	slices.Sort(names)
	short := cluster.View{Rows: make([]cluster.Row, 0, len(names)), Soft: v.Soft, Images: v.Images}
	for _, name := range slices.Compact(names) {
		i, _ := v.Find(name)
		short.Rows = append(short.Rows, v.Rows[i])
	}
	return short
}

// appendFullest appends nodes from the given level on, until they can hold the request. It also returns the last node's level.
func appendFullest(names []string, nodes *btree.BTreeG[rankedNode], level int, r *Request) ([]string, int) {
	left := r.Wants[0].Count
	nodes.AscendGreaterOrEqual(rankedNode{level: level}, func(n rankedNode) bool {
		if !r.Excludes(&r.Wants[0].Shape, n.name) {
			names, level, left = append(names, n.name), n.level, left-n.pods
		}
		return left > 0
	})
	return names, level
}
