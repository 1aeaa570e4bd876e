package admission

import (
	"slices"
	"strings"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// Class identifies the set of nodes that a gang waits for, or the limit of a queue for one resource.
//
// One hold for each class is enough. The first gang books the nodes that become free first, so the next gang could book
// only later nodes, which would then be idle for longer.
type Class struct {
	// nodes has one bit for each node. devices is true if the pods request devices.
	nodes   string
	devices bool
	// Queue and Resource name the limit. They are empty for a set of nodes.
	Queue, Resource string
}

// IsQuota reports whether the class waits for a limit instead of nodes.
func (c Class) IsQuota() bool { return c.Queue != "" }

// Overlaps reports whether two classes have a node in common.
func (c Class) Overlaps(other Class) bool {
	for i := range min(len(c.nodes), len(other.nodes)) {
		if c.nodes[i]&other.nodes[i] != 0 {
			return true
		}
	}
	return false
}

// Union returns the class that has the nodes of both classes.
func (c Class) Union(other Class) Class {
	nodes := make([]byte, max(len(c.nodes), len(other.nodes)))
	copy(nodes, c.nodes)
	for i := range len(other.nodes) {
		nodes[i] |= other.nodes[i]
	}
	return Class{nodes: string(nodes)}
}

// Nodes returns the names of the nodes in a class.
func (c Class) Nodes(book *ledger.Book) (names []string) {
	rows := book.Empty().Rows
	for i := range min(len(rows), 8*len(c.nodes)) {
		if c.nodes[i/8]&(1<<(i%8)) != 0 {
			names = append(names, rows[i].Node.Name)
		}
	}
	return names
}

// Classes computes the classes of requests. A result is valid until a node changes. The zero value is ready to use.
type Classes struct {
	known   map[shapeKey]sizedClass
	knownIn uint64
}

type shapeKey struct {
	shape  string
	pool   gang.Pool
	pooled bool
	// levels and count are set if that many pods need one topology domain.
	levels string
	count  int
}

type sizedClass struct {
	Class
	size int
}

// maxShapes bounds the cache of shapes, which tenants choose.
const maxShapes = 4096

// Of returns the nodes that suit the most confined pods of a request. keys identifies the shape of each want.
func (c *Classes) Of(book *ledger.Book, wants []planner.Want, keys []string, topology gang.Topology) Class {
	if now := book.Changes().Nodes; c.known == nil || c.knownIn != now || len(c.known) > maxShapes {
		c.known, c.knownIn = map[shapeKey]sizedClass{}, now
	}
	var narrowest sizedClass
	for i := range wants {
		s, key := &wants[i].Shape, shapeKey{shape: keys[i]}
		if s.Pool != nil {
			key.pool, key.pooled = *s.Pool, true
		}
		var levels []string
		if topology.Required {
			levels, key.levels, key.count = topology.Levels, strings.Join(topology.Levels, " "), wants[i].Count
		}
		class, known := c.known[key]
		if !known {
			class = classify(book.Empty().Rows, &wants[i], levels)
			c.known[key] = class
		}
		if i == 0 || class.size < narrowest.size || class.size == narrowest.size && class.devices {
			narrowest = class
		}
	}
	return narrowest.Class
}

// classify returns the nodes that suit a want. With levels, it omits the domains that are too small for all of its pods.
func classify(empty []cluster.Row, w *planner.Want, levels []string) sizedClass {
	type domain struct{ level, name string }
	s, capacity := &w.Shape, map[domain]int{}
	for _, level := range levels {
		for i := range empty {
			if name := empty[i].Node.Domain(level); name != "" && empty[i].Takes(s) {
				capacity[domain{level, name}] += int(s.Request.Times(&empty[i].Free, int64(w.Count)))
			}
		}
	}
	nodes, size := make([]byte, len(empty)/8+1), 0
	for i := range empty {
		isLargeEnough := func(level string) bool { return capacity[domain{level, empty[i].Node.Domain(level)}] >= w.Count }
		if s.Request.Times(&empty[i].Free, 1) > 0 && empty[i].Takes(s) && (len(levels) == 0 || slices.ContainsFunc(levels, isLargeEnough)) {
			nodes[i/8] |= 1 << (i % 8)
			size++
		}
	}
	return sizedClass{Class{nodes: string(nodes), devices: planner.AsksForDevices(s)}, size}
}
