package planner

import (
	"reflect"
	"slices"

	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
)

const (
	// maxShapes limits the number of shapes that an Index tracks.
	maxShapes = 16
	// scansBeforeRanking is the number of plans for a shape that cost about as much as ranking all nodes.
	scansBeforeRanking = 8
)

// Index keeps the nodes ranked for the shapes that are planned most often, so that a plan reads only the nodes that it might
// use. Plans have the same result with and without an Index.
//
// An Index serves requests with one shape, the strategy Pack, and no topology constraints, NUMA alignment or GPU shares. Other
// requests read all nodes.
type Index struct {
	// MinNodes is the number of nodes below which reading all nodes is cheaper.
	MinNodes int
	shapes   []*trackedShape // the most recently planned shape is last
}

type trackedShape struct {
	shape gang.Shape
	scans int
	// updates is the number of row changes after which the shape is dropped, unless it is planned again. Further updates
	// would cost more than a new ranking.
	updates int
	ranking *ranking
}

// Count implements cluster.Index.
func (x *Index) Count(row *cluster.Row, by int) {
	x.shapes = slices.DeleteFunc(x.shapes, func(s *trackedShape) bool {
		if s.ranking != nil {
			s.ranking.count(row, by)
		}
		s.updates--
		return s.updates < 0
	})
}

// rankingFor returns the ranking of a view's nodes for a request, or nil if the plan must read all nodes.
func rankingFor(v cluster.View, r *Request) *ranking {
	x, indexed := v.Index.(*Index)
	if !indexed || len(v.Rows) < x.MinNodes || !r.isIndexable() {
		return nil
	}
	s := x.track(&r.Wants[0].Shape)
	s.updates = len(v.Rows)
	if s.scans++; s.ranking == nil && s.scans > scansBeforeRanking {
		s.ranking = newRanking(v, &s.shape)
	}
	if s.ranking == nil || s.ranking.aligned > 0 {
		return nil
	}
	return s.ranking
}

func (r *Request) isIndexable() bool {
	_, packs := r.Strategy.(Pack)
	return (packs || r.Strategy == nil) && len(r.Wants) == 1 && r.Wants[0].Shape.GPUs == nil &&
		len(r.Near.Levels)+len(r.NearByRole) == 0 && !r.HasRules()
}

// track returns the entry of a shape, and marks it as the most recently planned.
func (x *Index) track(shape *gang.Shape) *trackedShape {
	for i, s := range slices.Backward(x.shapes) {
		if s.shape.Request.Equal(shape.Request) && reflect.DeepEqual(&s.shape, shape) {
			x.shapes = append(slices.Delete(x.shapes, i, i+1), s)
			return s
		}
	}
	if len(x.shapes) == maxShapes {
		x.shapes = slices.Delete(x.shapes, 0, 1)
	}
	s := &trackedShape{shape: *shape}
	if shape.Pool != nil { // The pool can point into a list that changes.
		pool := *shape.Pool
		s.shape.Pool = &pool
	}
	x.shapes = append(x.shapes, s)
	return s
}
