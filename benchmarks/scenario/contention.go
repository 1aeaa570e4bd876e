package scenario

import (
	"fmt"
	"slices"
	"time"
)

// Priorities maps the PriorityClasses of contention scenarios to their values.
var Priorities = map[string]int32{"low": 100, "middle": 200, "high": 300}

// contest defines a scenario in which gangs compete for a full cluster.
type contest struct {
	name, about string
	// seconds is the period over which utilization is measured.
	seconds  int
	arrivals func(capacity int) []Arrival
	tenants  []string
	pools    []string
}

var contests = []contest{
	{
		"large", "a gang that needs 40 % of the cluster, while a stream of small gangs uses 70 %",
		90, largeAmongSmall, nil, nil,
	},
	{
		"tiers", "three priority tiers that are submitted five seconds apart and each request 60 % of the capacity",
		60, threeTiers, nil, nil,
	},
	{
		"tenants", "a tenant reclaims its half of the capacity from a tenant that has borrowed it",
		60, twoTenants, []string{"borrower", "owner"}, nil,
	},
	{
		"pools", "beside a backlog for one of two node pools, a tenant needs the other pool, and a third one its guarantee",
		60, twoPools, []string{"backlog", "neighbor", Guaranteed}, []string{"a", "b"},
	},
}

const contentionPrefix = "contention/"

// The tenant Guaranteed never lends GuaranteedPercent of the cluster.
const (
	Guaranteed        = "guaranteed"
	GuaranteedPercent = 20
)

// PoolLabel is the node label that names a pool.
const PoolLabel = "muster.sh/benchmark-pool"

// contention returns the contention scenarios.
func contention() []Scenario {
	var all []Scenario
	for _, c := range contests {
		all = append(all, Scenario{Name: contentionPrefix + c.name, Mode: Contention, Nodes: 20, Seconds: c.seconds})
	}
	return all
}

// contested returns the definition of a contention scenario.
func (s Scenario) contested() contest {
	i := slices.IndexFunc(contests, func(c contest) bool { return contentionPrefix+c.name == s.Name })
	if i < 0 {
		return contest{seconds: 1, arrivals: func(int) []Arrival { return nil }}
	}
	return contests[i]
}

// contending returns the gangs of a contention scenario. Their times are scaled to s.Seconds.
func (s Scenario) contending() []Arrival {
	c := s.contested()
	all := c.arrivals(s.Nodes * nodeCPUs)
	for i := range all {
		for _, d := range []*time.Duration{&all[i].At, &all[i].Runs} {
			*d = *d * time.Duration(s.Seconds) / time.Duration(c.seconds)
		}
	}
	return all
}

// Tenants returns the tenants that share the cluster equally. It is empty if the scenario has no per-tenant queues.
func (s Scenario) Tenants() []string { return s.contested().tenants }

// Pools returns the node pools, which are equally large. It is empty if pods can run on any node.
func (s Scenario) Pools() []string { return s.contested().pools }

// largeAmongSmall returns one large gang and a stream of four-pod gangs that keeps 70% of the capacity in use. The
// argument capacity is the number of one-CPU pods that fit in the cluster.
func largeAmongSmall(capacity int) []Arrival {
	const size, runs, stream = 4, 20 * time.Second, 90 * time.Second
	small := max(capacity*7/10/size, 1)
	every := runs / time.Duration(small)
	var all []Arrival
	for i := range small {
		all = append(all, Arrival{Name: fmt.Sprintf("first-%04d", i), Size: size, Runs: every * time.Duration(i+1)})
	}
	const comes = 15 * time.Second
	large := Arrival{At: comes, Name: "large", Size: capacity * 2 / 5, Runs: runs, Awaited: true}
	for i := 1; every*time.Duration(i) <= stream; i++ {
		at := every * time.Duration(i)
		if at > comes && all[len(all)-1].At <= comes {
			all = append(all, large)
		}
		all = append(all, Arrival{At: at, Name: fmt.Sprintf("small-%04d", i), Size: size, Runs: runs})
	}
	return all
}

// threeTiers returns gangs of three priorities, with the lowest priority arriving first.
func threeTiers(capacity int) []Arrival {
	var all []Arrival
	for i, tier := range []string{"low", "middle", "high"} {
		all = append(all, wave(capacity*6/10, Arrival{
			At: time.Duration(i) * 5 * time.Second, Name: tier, Runs: 30 * time.Second, Priority: tier, Awaited: tier == "high",
		})...)
	}
	return all
}

// twoTenants returns the gangs of two tenants. The first tenant borrows unused quota and oversubscribes the cluster.
// The second tenant owns that quota and submits its gangs later.
func twoTenants(capacity int) []Arrival {
	return append(
		wave(capacity*5/4, Arrival{Name: "borrower", Tenant: "borrower", Runs: time.Minute}),
		wave(capacity/2, Arrival{At: 10 * time.Second, Name: "owner", Tenant: "owner", Runs: 30 * time.Second, Awaited: true})...)
}

// twoPools returns a backlog of twice the capacity of one pool. All of the later gangs fit their tenants' shares.
func twoPools(capacity int) []Arrival {
	const runs = 30 * time.Second
	return slices.Concat(
		wave(capacity, Arrival{Name: "backlog", Tenant: "backlog", Pool: "a", Runs: runs}),
		wave(capacity*3/10, Arrival{At: 10 * time.Second, Name: "neighbor", Tenant: "neighbor", Pool: "b", Runs: runs, Awaited: true}),
		wave(capacity*GuaranteedPercent/100, Arrival{
			At: 15 * time.Second, Name: Guaranteed, Tenant: Guaranteed, Pool: "a", Runs: runs, Awaited: true,
		}))
}

// wave returns enough eight-pod gangs to reach the given number of pods. The argument "like" is the template for each
// gang.
func wave(pods int, like Arrival) []Arrival {
	const size = 8
	var all []Arrival
	for i := range max(pods/size, 1) {
		a := like
		a.Name, a.Size = fmt.Sprintf("%s-%04d", like.Name, i), size
		all = append(all, a)
	}
	return all
}
