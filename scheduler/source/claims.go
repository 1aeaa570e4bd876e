package source

import (
	"slices"
	"time"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/kube/deviceclaims"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// claimUsers holds the pods that refer to one ResourceClaim. The claim's devices count against quota only once, as part
// of the request of one bound pod. Until a pod is bound, the devices count for the oldest waiting pod of each gang,
// because any of those gangs could start first.
type claimUsers struct {
	pods []*pod
	// charged are the pods whose request includes the claim.
	charged []*pod
	// handoverAt is the time at which the claim stops counting for a waiting pod and starts counting for a bound pod of
	// the same gang. It is zero if no such handover is pending.
	handoverAt time.Time
}

// handoverDelay is the time allowed for all pods of a gang to be bound, before a shared claim is charged to a bound
// pod. Without the delay, the claim would count twice: for the first bound pod, and in the capacity reserved for the
// waiting pod whose planned request includes the claim.
const handoverDelay = 5 * time.Second

// wakeClaim requests a call of chargeClaim.
type wakeClaim struct {
	claim types.NamespacedName
	at    time.Time
}

func (wakeClaim) isTask() {}

func (c *collector) setClaim(claim *resourcev1.ResourceClaim) {
	c.countDevices(c.devices.SetClaim(claim))
	c.claimChanged(types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name})
}

func (c *collector) removeClaim(claim *resourcev1.ResourceClaim) {
	c.countDevices(c.devices.RemoveClaim(claim.Namespace, claim.Name))
	c.claimChanged(types.NamespacedName{Namespace: claim.Namespace, Name: claim.Name})
}

func (c *collector) claimChanged(key types.NamespacedName) {
	if users := c.devices.users[key]; users != nil {
		for _, p := range users.charged {
			c.emitPod(p)
		}
	}
}

// setClaimTemplate records the spec of a ResourceClaimTemplate, or its removal if spec is nil.
func (c *collector) setClaimTemplate(namespace, name string, spec *resourcev1.ResourceClaimSpec) {
	key := types.NamespacedName{Namespace: namespace, Name: name}
	if c.devices.templates[key] = spec; spec == nil {
		delete(c.devices.templates, key)
	}
	for _, id := range ordered.Keys(c.apps) {
		if a := c.apps[id]; a.driver.Namespace == namespace {
			c.declareApp(a)
		}
	}
}

// trackClaims replaces the set of ResourceClaims that a pod is recorded as using.
func (c *collector) trackClaims(p *pod, names []string) {
	before := p.claims
	p.claims = names
	all := slices.Concat(before, names)
	slices.Sort(all)
	all = slices.Compact(all)
	for _, name := range all {
		key := types.NamespacedName{Namespace: p.obj.Namespace, Name: name}
		if c.devices.users[key] == nil {
			c.devices.users[key] = &claimUsers{}
		}
		switch users := c.devices.users[key]; {
		case !slices.Contains(before, name):
			users.pods = append(users.pods, p)
		case !slices.Contains(names, name):
			isPod := func(other *pod) bool { return other == p }
			users.pods, users.charged = slices.DeleteFunc(users.pods, isPod), slices.DeleteFunc(users.charged, isPod)
		}
	}
	for _, name := range all {
		c.chargeClaim(types.NamespacedName{Namespace: p.obj.Namespace, Name: name}, p)
	}
}

// chargeClaim decides which pods include a ResourceClaim in their request, and emits an event for each pod whose
// request changes. It skips the pod except, which may be nil, because the caller emits the event for that pod.
func (c *collector) chargeClaim(key types.NamespacedName, except *pod) {
	users := c.devices.users[key]
	if users == nil || len(users.pods) == 0 {
		delete(c.devices.users, key)
		return
	}
	before := users.charged
	users.charged = c.podsToCharge(key, users)
	times := map[*pod]int{}
	both := slices.Concat(users.charged, before)
	for _, p := range both {
		times[p]++
	}
	for _, p := range both {
		if times[p] == 1 && p != except {
			c.emitPod(p)
		}
	}
}

func (c *collector) podsToCharge(key types.NamespacedName, users *claimUsers) []*pod {
	if slices.ContainsFunc(users.charged, (*pod).isBound) {
		users.handoverAt = time.Time{}
		return []*pod{users.charged[slices.IndexFunc(users.charged, (*pod).isBound)]}
	}
	if i := slices.IndexFunc(users.pods, (*pod).isBound); i >= 0 {
		bound := users.pods[i]
		planned := slices.IndexFunc(users.charged, func(p *pod) bool { return p.gang == bound.gang })
		if planned >= 0 && users.handoverAt.IsZero() {
			users.handoverAt = c.now.Add(handoverDelay)
			c.request(wakeClaim{key, users.handoverAt})
		}
		if planned >= 0 && c.now.Before(users.handoverAt) {
			return []*pod{users.charged[planned]}
		}
		users.handoverAt = time.Time{}
		return []*pod{bound}
	}
	users.handoverAt = time.Time{}
	var oldest []*pod
	gangs := map[gang.ID]bool{"": true}
	for _, p := range users.pods {
		if !gangs[p.gang] && !gated(p.obj) && p.obj.DeletionTimestamp == nil {
			gangs[p.gang], oldest = true, append(oldest, p)
		}
	}
	return oldest
}

// awaitsClaims reports whether a ResourceClaim that was created for a pod is still missing from the cache. Claims and
// pods arrive through separate watches, and without the claim the pod would seem to need no device.
func (c *collector) awaitsClaims(p *v1.Pod) bool {
	return c.watchesDevices && slices.ContainsFunc(p.Status.ResourceClaimStatuses, func(s v1.PodResourceClaimStatus) bool {
		return s.ResourceClaimName != nil && c.devices.Claim(p.Namespace, *s.ResourceClaimName) == nil
	})
}

// claimed returns the devices from ResourceClaims that count as part of a pod's request. For a waiting pod, the amounts
// come from the claim specs, even if the claims are already allocated. The reason is that kube-scheduler allocates
// claims while the gang is starting, and a change to the pod's request would abort the start.
func (c *collector) claimed(p *pod) (demand deviceclaims.Demand) {
	if len(p.claims) == 0 {
		return demand
	}
	for _, name := range p.claims {
		claim := c.devices.Claim(p.obj.Namespace, name)
		if claim == nil || !slices.Contains(c.devices.users[types.NamespacedName{Namespace: p.obj.Namespace, Name: name}].charged, p) {
			continue
		}
		if held, allocated := c.devices.AllocatedDemand(claim); allocated && p.isBound() {
			demand = demand.Add(held)
		} else {
			demand = demand.Add(c.devices.Demand(&claim.Spec))
		}
	}
	return c.amountsOf(demand, c.queueOf(p))
}

// expectedClaims returns the devices that a pod will claim once it is created. Claims that exist already are left
// out, because several pods can share them.
func (c *collector) expectedClaims(p *v1.Pod, queue string) deviceclaims.Demand {
	var demand deviceclaims.Demand
	for _, claim := range p.Spec.ResourceClaims {
		if name := claim.ResourceClaimTemplateName; name != nil {
			if spec := c.devices.templates[types.NamespacedName{Namespace: p.Namespace, Name: *name}]; spec != nil {
				demand = demand.Add(c.devices.Demand(spec))
			}
		}
	}
	return c.amountsOf(demand, queue)
}

// amountsOf converts a device demand that can be met in several ways into fixed amounts. For a resource that the
// queue's capability limits, it uses the largest possible amount, so that the limit is never exceeded. For other
// resources it uses the smallest amount, so that the planner considers every node on which the pod could run.
func (c *collector) amountsOf(d deviceclaims.Demand, queue string) deviceclaims.Demand {
	if d.Least.Equal(d.Most) {
		return d
	}
	for name := range c.ancestry(queue) {
		for _, limit := range c.devices.canonicalLimits(c.queues[name].Capability) {
			d.Least = d.Least.With(limit.Name, d.Most.Get(limit.Name))
		}
	}
	d.Most = d.Least
	return d
}

// withDevices adds claimed devices to a shape, and marks the shape if kube-scheduler may create a claim for
// its extended resources.
func (c *collector) withDevices(s gang.Shape, claimed deviceclaims.Demand) gang.Shape {
	for _, a := range s.Request.Extra {
		s.NeedsFullCycle = s.NeedsFullCycle || c.devices.Provides(a.Name)
	}
	s.Request = c.devices.Resolve(s.Request).Add(claimed.Least)
	s.GPUs = claimed.GPUs(s.Request)
	return s
}
