package core

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
)

// poolIndex groups the nodes into pools. It is empty unless some node has a flavor or shares its GPUs.
type poolIndex struct {
	book *ledger.Book
	// flavored counts the nodes on which the quota of a pod can differ from its request. stale is true if the index must be rebuilt.
	flavored int
	stale    bool
	// pools is sorted, and rows holds the positions of each pool's nodes in a view of all nodes.
	pools []gang.Pool
	rows  map[gang.Pool][]int
	// counted holds the resources other than GPUs that queues count in each flavor.
	counted map[string][]string
	// gpuSizes holds the sizes of the shared GPUs in each pool, in ascending order.
	gpuSizes map[gang.Pool][]int64
	// matching caches poolsMatching, and names caches nodesInPool.
	matching map[selector]matchingPools
	names    map[gang.Pool][]string
	// fitting caches fitsEmpty for the version of the nodes in fittingIn.
	fitting   map[string]bool
	fittingIn uint64
}

// selector holds the properties of a member that determine the pools in which it can run.
type selector struct {
	affinity string
	gpus     bool
}

type matchingPools struct {
	affinity []gang.Term
	pools    []gang.Pool
}

// maxSelectors bounds the cache of selectors, which tenants choose.
const maxSelectors = 4096

// notePools marks the index as stale if the change of a node affects it. Either version of the node can be nil.
func (m *Machine) notePools(old, n *cluster.Node) {
	x, was := &m.pools, m.pools.flavored
	if old != nil && (old.Flavor != "" || old.GPUMemory > 0) {
		x.flavored--
	}
	if n != nil && (n.Flavor != "" || n.GPUMemory > 0) {
		x.flavored++
	}
	if was+x.flavored == 0 || old != nil && n != nil && old.Pool(true) == n.Pool(true) && slices.Equal(old.Counted, n.Counted) &&
		maps.Equal(old.Labels, n.Labels) && old.Allocatable.HasGPUs() == n.Allocatable.HasGPUs() && old.GPUMemory == n.GPUMemory {
		return
	}
	x.stale = true
	if changed := cmp.Or(old, n); changed != nil {
		for _, s := range m.book.OnNode(changed.Name) { // The pool of a running member restricts the other members.
			if g := m.groups[s.Gang]; g != nil {
				m.touch(g)
			}
		}
	}
}

// refreshPools rebuilds a stale index, and reevaluates all gangs if their options may have changed.
func (m *Machine) refreshPools() {
	old := m.pools
	if !old.stale && len(old.matching) <= maxSelectors {
		return
	}
	m.pools.rebuild()
	same := len(old.matching) <= maxSelectors && maps.EqualFunc(old.counted, m.pools.counted, slices.Equal) &&
		maps.EqualFunc(old.gpuSizes, m.pools.gpuSizes, slices.Equal)
	for key, was := range old.matching {
		same = same && slices.Equal(was.pools, m.pools.poolsMatching(key, was.affinity))
	}
	if same {
		return
	}
	clear(m.pools.matching)
	for _, g := range m.groups {
		m.touch(g)
	}
}

func (x *poolIndex) rebuild() {
	if *x = (poolIndex{book: x.book, flavored: x.flavored}); x.flavored == 0 {
		return
	}
	x.rows, x.counted, x.gpuSizes = map[gang.Pool][]int{}, map[string][]string{}, map[gang.Pool][]int64{}
	x.matching, x.names = map[selector]matchingPools{}, map[gang.Pool][]string{}
	x.book.Read(func(v cluster.View) {
		for i := range v.Rows {
			n := v.Rows[i].Node
			x.rows[n.Pool(false)] = append(x.rows[n.Pool(false)], i)
			if n.Allocatable.HasGPUs() {
				x.rows[n.Pool(true)] = append(x.rows[n.Pool(true)], i)
			}
			if at, known := slices.BinarySearch(x.gpuSizes[n.Pool(true)], n.GPUMemory); n.GPUMemory > 0 && !known {
				x.gpuSizes[n.Pool(true)] = slices.Insert(x.gpuSizes[n.Pool(true)], at, n.GPUMemory)
			}
			counted := x.counted[n.Flavor]
			for _, name := range n.Counted { // Nodes differ only while an update is in progress.
				if !slices.Contains(counted, name) {
					counted = append(counted, name)
				}
			}
			x.counted[n.Flavor] = counted
		}
	})
	x.pools = slices.SortedFunc(maps.Keys(x.rows), func(a, b gang.Pool) int {
		return cmp.Or(cmp.Compare(a.Flavor, b.Flavor), cmp.Compare(a.GPUModel, b.GPUModel))
	})
}

// smallestGPU returns the size of the GPUs of a pool on which a pod's shares use the most quota, or 0 if there are none.
func (x *poolIndex) smallestGPU(p gang.Pool, d *gpupacking.Demand) int64 {
	if d != nil {
		if i, _ := slices.BinarySearch(x.gpuSizes[p], d.Largest()); i < len(x.gpuSizes[p]) {
			return x.gpuSizes[p][i]
		}
	}
	return 0
}

// poolsMatching returns the pools that have a node for a selector, whose node affinity is given. The result is shared.
func (x *poolIndex) poolsMatching(key selector, affinity []gang.Term) []gang.Pool {
	found, known := x.matching[key]
	if known || len(x.pools) == 0 {
		return found.pools
	}
	shape := gang.Shape{Affinity: affinity}
	x.book.Read(func(v cluster.View) {
		admits := func(i int) bool { return shape.Admits(v.Rows[i].Node.Name, v.Rows[i].Node.Labels) }
		for _, p := range x.pools {
			if p.OneModel == key.gpus && slices.ContainsFunc(x.rows[p], admits) {
				found.pools = append(found.pools, p)
			}
		}
	})
	x.matching[key] = matchingPools{affinity, found.pools}
	return found.pools
}

// keepSelectors lets a query add selectors until restore is called. The cached selectors affect later steps, and a journal
// has no queries.
func (x *poolIndex) keepSelectors() (restore func()) {
	kept := x.matching
	x.matching = maps.Clone(kept)
	return func() { x.matching = kept }
}

// nodesIn returns the sorted names of a pool's nodes. The result is shared.
func (x *poolIndex) nodesIn(p gang.Pool) []string {
	if x.names[p] == nil {
		x.book.Read(func(v cluster.View) {
			for _, i := range x.rows[p] {
				x.names[p] = append(x.names[p], v.Rows[i].Node.Name)
			}
		})
	}
	return x.names[p]
}

// isCounted reports whether a shape requests a resource other than GPUs that queues count in some flavor.
func (x *poolIndex) isCounted(s *gang.Shape) bool {
	for _, names := range x.counted {
		if slices.ContainsFunc(names, func(name string) bool { return s.Request.Get(name) > 0 }) {
			return true
		}
	}
	return false
}

// fitsEmpty reports whether a request fits the empty cluster. Results are cached until a node changes, because every
// gang that waits for quota asks for each of its assignments.
func (x *poolIndex) fitsEmpty(r planner.Request) bool {
	if r.Closed != nil {
		_, isTooBig := x.exceedsEmptyCluster(r)
		return !isTooBig
	}
	if now := x.book.Changes().Nodes; x.fitting == nil || x.fittingIn != now || len(x.fitting) > maxSelectors {
		x.fitting, x.fittingIn = map[string]bool{}, now
	}
	key := fmt.Sprint(r.MinFree, r.Near, r.NearByRole)
	for i := range r.Wants {
		w := &r.Wants[i]
		key += fmt.Sprint(wantKey(w.Role, &w.Shape), w.Count, w.Shape.Pool)
	}
	fits, known := x.fitting[key]
	if !known {
		_, v := planner.Plan(x.book.Empty(), r)
		fits = v.Code == ""
		x.fitting[key] = fits
	}
	return fits
}

// mightFit reports whether a pool has capacity for each kind of member of a part, optionally without its suspected nodes. v must
// have all nodes.
func (x *poolIndex) mightFit(v cluster.View, c *choice, pool gang.Pool, avoidSuspected bool) bool {
	return !slices.ContainsFunc(c.wants, func(w planner.Want) bool {
		for _, i := range x.rows[pool] {
			if row := &v.Rows[i]; w.Shape.Request.Times(&row.Free, 1) > 0 && (!avoidSuspected || !row.Node.Suspected) {
				if w.Count -= row.Times(&w.Shape, w.Count); w.Count == 0 {
					return false
				}
			}
		}
		return true
	})
}

func (x *poolIndex) mightFitNow(c *choice, pool gang.Pool) (fits bool) {
	x.book.Read(func(v cluster.View) { fits = x.mightFit(v, c, pool, false) })
	return fits
}

func (x *poolIndex) mightFitLater(c *choice, pool gang.Pool) bool {
	return x.mightFit(x.book.Empty(), c, pool, false)
}

func (x *poolIndex) fitsEmptyPools(r planner.Request) bool {
	if r = r.Unvetoed(); len(r.Wants) == 1 && r.Anywhere() && r.Closed == nil && r.MinFree.IsZero() {
		return x.mightFitLater(&choice{wants: r.Wants}, *r.Wants[0].Shape.Pool)
	}
	return x.fitsEmpty(r)
}

// lacksCapacity reports whether a pool is too full for a request. It is much cheaper than a failed plan.
func (x *poolIndex) lacksCapacity(r *planner.Request) bool {
	for i := range r.Wants {
		if pool := r.Wants[i].Shape.Pool; pool != nil && !x.mightFitNow(&choice{wants: r.Wants[i : i+1]}, *pool) {
			return true
		}
	}
	return false
}
