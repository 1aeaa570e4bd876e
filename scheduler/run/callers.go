package run

import (
	"net/http"
	"sync"

	"k8s.io/apiserver/pkg/authentication/serviceaccount"
	"k8s.io/apiserver/pkg/authorization/authorizer"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/client-go/util/flowcontrol"
	"k8s.io/utils/clock"
	"k8s.io/utils/lru"

	"muster.sh/muster/internal/kube/outsideuser"
	"muster.sh/muster/scheduler/source"
)

// mayListPods returns a function that reports whether a caller may list pods in a namespace, or in all namespaces.
// Decisions are cached for a few seconds.
func mayListPods(may authorizer.Authorizer) func(*http.Request, string) (bool, error) {
	return func(r *http.Request, namespace string) (bool, error) {
		caller, known := apirequest.UserFrom(r.Context())
		if !known {
			return false, nil
		}
		decision, _, err := may.Authorize(r.Context(), authorizer.AttributesRecord{
			User: caller, Verb: "list", Namespace: namespace, APIVersion: "v1", Resource: "pods", ResourceRequest: true,
		})
		if decision == authorizer.DecisionAllow {
			return true, nil
		}
		return false, err
	}
}

// callerAsUser returns the function that names the user of the gangs that a caller submits.
func callerAsUser(identifiesUsers bool) func(*http.Request) string {
	return func(r *http.Request) string {
		caller, known := apirequest.UserFrom(r.Context())
		if !known || !identifiesUsers {
			return ""
		}
		if names := caller.GetExtra()[outsideuser.RealName]; caller.GetName() == outsideuser.Name && len(names) > 0 {
			return source.UserNamed(names[0])
		}
		return source.UserNamed(caller.GetName())
	}
}

const (
	// requestsPerSecond and requestBurst are the rate limit for each caller.
	requestsPerSecond = 5
	requestBurst      = 20
	// maxCallers is the maximum number of callers whose rate limiters are kept.
	maxCallers = 1024
)

// callers rate-limits each API caller, because the decision loop stops scheduling while it serves a query. All service
// accounts of a namespace count as one caller, because a tenant can create any number of service accounts.
type callers struct {
	clock clock.PassiveClock

	mu      sync.Mutex
	budgets *lru.Cache // by user name or service account group
}

func newCallers(c clock.PassiveClock) *callers {
	return &callers{clock: c, budgets: lru.New(maxCallers)}
}

// admits reports whether a caller is within the rate limit.
func (c *callers) admits(r *http.Request) bool {
	name := ""
	if caller, known := apirequest.UserFrom(r.Context()); known {
		name = caller.GetName()
	}
	if namespace, _, err := serviceaccount.SplitUsername(name); err == nil {
		name = serviceaccount.MakeNamespaceGroupName(namespace)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	budget, known := c.budgets.Get(name)
	if !known {
		budget = flowcontrol.NewTokenBucketPassiveRateLimiterWithClock(requestsPerSecond, requestBurst, c.clock)
		c.budgets.Add(name, budget)
	}
	return budget.(flowcontrol.PassiveRateLimiter).TryAccept()
}
