package core

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/numa"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
)

// Alternative is a variant of a waiting gang in which one role has a different number or size of members, together with
// the forecast for that variant.
type Alternative struct {
	Role string
	// In the variant, the role has Count members that each request Each. The original gang has Was members that each
	// request WasEach.
	Count, Was    int
	Each, WasEach resource.Vector
	Foretold      Prediction
	// Sooner is true if the variant is expected to start before the original gang.
	Sooner bool
	// Behind is the number of gangs that wait behind the original gang, and would be ahead of a resubmitted gang.
	Behind int
}

// cut describes how a role is resized: either one member is split into "more" members, or "fewer" members are merged
// into one.
type cut struct{ more, fewer int }

var cuts = []cut{{2, 1}, {4, 1}, {1, 2}}

// singleRoles lists the roles that must have exactly one member.
var singleRoles = []string{"driver", "chief", "master", "launcher", "evaluator"}

const (
	// alternativeLine limits the starts that the estimate for one variant simulates: the booked gang and the variant.
	alternativeLine = 2
	// minGain is how much earlier a variant must start to count as sooner.
	minGain = time.Minute
	// maxSmallerSizes bounds the search for a smaller member. It exceeds the number of CPUs of any node.
	maxSmallerSizes = 1 << 12
)

// Alternatives returns forecasts for variants of a waiting gang: the same resources divided among more or fewer
// members, only as many members as can start now, and smaller members that share the free capacity or the remaining
// quota. It returns nil if the gang is not waiting for capacity or quota, or if the gang's MinResources exceed the
// requests of its required members.
func (m *Machine) Alternatives(id gang.ID) []Alternative {
	g := m.groups[id]
	if g == nil || g.phase != Waiting || g.isUnplaceable() || g.exceedsMinimum() {
		return nil
	}
	code := g.verdictCode()
	if !waitsForTurn(code) && code != gang.TooBig && code != gang.NeverInQueue {
		return nil
	}
	v := variants{m: m, g: g, wants: wantsByTask(g.need())}
	if v.resized = resizable(v.wants, m.Capacity()); v.resized < 0 {
		return nil
	}
	was, current, behind := v.wants[v.resized], cmp.Or(m.Later(id).At, m.startOf(g).At), g.waitingBehind()
	var out []Alternative
	for _, w := range v.candidates(code) {
		f := m.predictVariant(g, g.withRoles(v.roles(w)), alternativeLine)
		out = append(out, Alternative{
			Role: w.Role, Count: w.Count, Was: was.Count, Each: w.Shape.Request, WasEach: was.Shape.Request,
			Foretold: f, Sooner: isSooner(&f, code, current), Behind: behind,
		})
	}
	return out
}

// waitingBehind returns the number of gangs that wait behind g, but would be ahead of g if it were created now.
func (g *group) waitingBehind() int {
	e := g.queueEntry()
	ahead := g.queues.Ahead(e)
	e.Created = g.now.Add(time.Second)
	return max(g.queues.Ahead(e)-ahead-1, 0)
}

// isSooner reports whether a variant starts before the original gang, which has the given verdict and expected start.
func isSooner(f *Prediction, code gang.Code, start time.Time) bool {
	switch {
	case f.Verdict.Code == gang.Reserved:
		return true
	case !waitsForTurn(code):
		return waitsForTurn(f.Verdict.Code)
	}
	return !f.Start.At.IsZero() && (start.IsZero() || start.Sub(f.Start.At) >= minGain)
}

// wantsByTask groups the required members by the role that the user gave them. It returns nil if members of one role
// differ in shape, because the role name would then be ambiguous.
func wantsByTask(n need) []planner.Want {
	var wants []planner.Want
	index, keys := map[string]int{}, map[string]string{}
	add := func(role, key string, s *gang.Shape, count int) bool {
		if _, known := index[role]; !known {
			index[role], keys[role] = len(wants), key
			wants = append(wants, planner.Want{Role: role, Shape: *s})
		}
		wants[index[role]].Count += count
		return keys[role] == key
	}
	for _, mem := range n.members {
		if !add(mem.task(), mem.want(), &mem.Shape, 1) {
			return nil
		}
	}
	for _, e := range n.expected {
		if !add(e.role.Name, wantKey(e.role.Name, &e.role.Shape), &e.role.Shape, e.count) {
			return nil
		}
	}
	return wants
}

// resizable returns the index of the role that requests the largest share of the cluster and may have any number of
// members, or -1 if there is no such role.
func resizable(wants []planner.Want, capacity resource.Vector) int {
	largest, most := -1, -1.0
	for i := range wants {
		share := wants[i].Shape.Request.Scale(int64(wants[i].Count)).Share(capacity)
		if share > most && !slices.Contains(singleRoles, wants[i].Role) {
			largest, most = i, share
		}
	}
	return largest
}

// variants finds other sizes for one role of a waiting gang.
type variants struct {
	m     *Machine
	g     *group
	wants []planner.Want
	// resized is the index of the role in wants.
	resized int
}

// candidates returns the sizes that could help a gang with the given verdict.
func (v *variants) candidates(code gang.Code) []planner.Want {
	var out []planner.Want
	was := v.wants[v.resized]
	lacks := v.refusal(was)
	if lacks == nil { // The same total in other pieces cannot help a gang that lacks quota.
		for _, c := range cuts {
			if shape, ok := c.shape(was.Shape); ok && was.Count*c.more%c.fewer == 0 {
				out = append(out, planner.Want{Role: was.Role, Count: was.Count * c.more / c.fewer, Shape: shape})
			}
		}
		if smaller, ok := v.sharingCapacity(); ok {
			out = append(out, smaller)
		}
	} else if smaller, ok := sharingQuota(was, lacks); ok {
		out = append(out, smaller)
	}
	fewer := v.most(func(w planner.Want) bool { return v.refusal(w) == nil && v.fits(w) })
	switch {
	case fewer.Count > 0:
	case code == gang.NeverInQueue:
		fewer = v.most(func(w planner.Want) bool { r := v.refusal(w); return r == nil || !r.Never })
	case lacks != nil:
		fewer = v.most(func(w planner.Want) bool { return v.refusal(w) == nil })
	}
	if fewer.Count > 0 && fewer.Count < was.Count {
		out = append(out, fewer)
	}
	return out
}

// most returns the role with the largest acceptable number of members, which can be zero.
func (v *variants) most(acceptable func(planner.Want) bool) planner.Want {
	w := v.wants[v.resized]
	w.Count = sort.Search(w.Count, func(n int) bool { return !acceptable(planner.Want{Role: w.Role, Shape: w.Shape, Count: n + 1}) })
	return w
}

// roles returns the gang's roles, with w in place of the resized role.
func (v *variants) roles(w planner.Want) []gang.Role {
	wants := slices.Clone(v.wants)
	wants[v.resized] = w
	return rolesOf(wants)
}

// refusal returns the limit that a variant exceeds, or nil.
func (v *variants) refusal(w planner.Want) *queue.Refusal {
	variant := v.g.withRoles(v.roles(w))
	v.m.supposePools(variant)
	return v.m.queues.CheckLimits(v.g.queueName(), queue.Demand{All: variant.quotaFor(variant.need())})
}

// fits reports whether the nodes have capacity for a variant now.
func (v *variants) fits(w planner.Want) bool {
	variant := v.g.withRoles(v.roles(w))
	v.m.supposePools(variant)
	_, verdict := v.m.plan(variant, v.m.request(variant, variant.need()).Request)
	return verdict.Code == ""
}

// sharingCapacity returns the same number of members, each with the most whole devices or CPUs that fit now. It reduces
// CPUs only if the members request no devices.
func (v *variants) sharingCapacity() (planner.Want, bool) {
	w := v.wants[v.resized]
	name, unit := resource.CPU, int64(1000)
	for _, extra := range w.Shape.Request.Extra {
		if resource.IsDevice(extra.Name) {
			name, unit = extra.Name, resource.Unit(extra.Name)
		}
	}
	if w.Shape.GPUs != nil || w.Shape.Aligned != nil && len(w.Shape.Aligned.Containers) != 1 {
		return w, false
	}
	smallerSizes := int(min((w.Shape.Request.Get(name)-1)/unit, maxSmallerSizes))
	units := sort.Search(max(smallerSizes, 0), func(n int) bool { return !v.fits(withAtMost(w, name, int64(n+1)*unit)) })
	return withAtMost(w, name, int64(units)*unit), units > 0
}

// withAtMost returns the role with members that request at most the given amount of a resource.
func withAtMost(w planner.Want, name string, most int64) planner.Want {
	w.Shape = resize(w.Shape, func(v resource.Vector) resource.Vector { return v.With(name, min(most, v.Get(name))) })
	return w
}

// sharingQuota returns the same number of members, with the remaining quota divided among them in whole devices or
// CPUs. It returns false for other resources, because a program fails if it gets too little memory or storage.
func sharingQuota(w planner.Want, lacks *queue.Refusal) (planner.Want, bool) {
	name, unit := lacks.Resource, resource.Unit(lacks.Resource)
	if name != resource.CPU && !resource.IsDevice(name) || w.Shape.GPUs != nil {
		return w, false
	}
	count := int64(w.Count)
	left := w.Shape.Request.Get(name)*count - (lacks.Used + lacks.Asked - lacks.Limit)
	each := left / count / unit * unit
	if each <= 0 || w.Shape.Aligned != nil && len(w.Shape.Aligned.Containers) != 1 {
		return w, false
	}
	return withAtMost(w, name, each), true
}

func rolesOf(wants []planner.Want) []gang.Role {
	roles := make([]gang.Role, len(wants))
	for i, w := range wants {
		roles[i] = gang.Role{Name: w.Role, Min: w.Count, Max: w.Count, Expected: true, Shape: w.Shape}
	}
	return roles
}

// shape returns the shape of a member after its role is split or merged. It returns false if the shape cannot be
// divided, for example into fractions of a device.
func (c cut) shape(s gang.Shape) (gang.Shape, bool) {
	if len(s.HostPorts) > 0 || s.GPUs != nil {
		return s, false
	}
	whole := true
	each := func(v resource.Vector) resource.Vector {
		out := v
		v.Each(func(name string, value int64) {
			if name == resource.Pods {
				return
			}
			part := resource.RoundGPUs(name, value*int64(c.fewer)/int64(c.more))
			whole = whole && (part*int64(c.more) == value*int64(c.fewer) || name == resource.Memory)
			out = out.With(name, part)
		})
		return out
	}
	s = resize(s, each)
	return s, whole
}

// resize returns a shape in which change is applied to the request and to the aligned requests of the containers.
func resize(s gang.Shape, change func(resource.Vector) resource.Vector) gang.Shape {
	s.Request = change(s.Request)
	if s.Aligned != nil {
		aligned := *s.Aligned
		aligned.Containers = make([]numa.Claim, len(s.Aligned.Containers))
		for i, claim := range s.Aligned.Containers {
			aligned.Containers[i] = numa.Claim{Role: claim.Role, Asks: change(claim.Asks)}
		}
		s.Aligned = &aligned
	}
	return s
}
