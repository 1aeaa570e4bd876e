package schedulerclient

import (
	"context"
	"strings"
	"time"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/visibility/v1alpha1"
	"muster.sh/muster/internal/job/cause"
)

// startsTimeout limits how long a list of jobs waits for the scheduler.
const startsTimeout = 3 * time.Second

// Starts holds the likely starts of waiting gangs, under each name that can refer to them. It is nil if the request failed.
type Starts map[gangName]Estimate

// Estimate is a likely start, or the reason why there is none. Both can be empty.
type Estimate struct {
	Likely  *explainv1.Likely
	WhyNone string
}

type gangName struct{ namespace, kind, name string }

// Starts returns the starts in a namespace, or in all that the caller may see, as far as the scheduler reports them in time. It ignores
// errors, because a list of jobs is useful without starts.
func (c *Client) Starts(ctx context.Context, namespace string) Starts {
	ctx, cancel := context.WithTimeout(ctx, startsTimeout)
	defer cancel()
	starts, once := Starts{}, Client{rest: c.rest}
	for next, more := "", true; more; more = next != "" {
		request := c.rest.Get().NamespaceIfScoped(namespace, namespace != "").Resource("gangs")
		var list v1alpha1.GangList
		if once.send(ctx, request.Param("estimated", "true").Param("limit", "500").Param("continue", next), &list) != nil && next == "" {
			return nil
		}
		for i := range list.Items {
			starts.Add(&list.Items[i].Status)
		}
		next = list.Continue
	}
	return starts
}

// Add adds the estimate of a waiting gang.
func (s Starts) Add(g *explainv1.Gang) {
	if g.Start == nil {
		return
	}
	for _, name := range []gangName{
		{g.Namespace, g.Kind, g.Name}, {g.Namespace, strings.ToLower(g.Owner.Kind), g.Owner.Name}, {g.Namespace, "", g.Owner.Name},
	} {
		s[name] = sooner(s[name], Estimate{g.Start.Likely, g.Start.WhyNoEstimate})
	}
}

// Of returns the first likely start among the gangs of a queued job. The job is given as KIND/NAME, with the cause of its wait and the
// names of its pods.
func (s Starts) Of(namespace, job string, why cause.Code, pods []string) (first Estimate) {
	for _, c := range Candidates(job) {
		first = sooner(first, s[gangName{namespace, strings.ToLower(c.Kind), c.Name}])
	}
	for _, pod := range pods {
		first = sooner(first, s[gangName{namespace, "pod", pod}])
	}
	switch {
	case first != (Estimate{}):
	case why.IsFailure():
		first.WhyNone = "its next pods are not in the queue yet"
	case why != cause.WaitingForTurn && why != cause.InsufficientCapacity && why != cause.OverQuota:
	case s == nil:
		first.WhyNone = "the scheduler's estimates could not be read"
	default: // It lists only the gangs that it has simulated.
		first.WhyNone = explainv1.NotEstimatedYet
	}
	return first
}

func sooner(a, b Estimate) Estimate {
	if a == (Estimate{}) || b.Likely != nil && (a.Likely == nil || b.Likely.At.Before(a.Likely.At)) {
		return b
	}
	return a
}
