package alerts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/operators/alerts/deliver"
	"muster.sh/muster/operators/alerts/export"
)

// maxConditions limits the different conditions in a namespace, because each condition is a query over all namespaces.
const maxConditions = 25

// entry is the verdict on one generation of an AlertRule. It is immutable.
type entry struct {
	export.Rule
	destinations []v1alpha1.AlertDelivery
	// err is the reason why the rule is rejected.
	err error
}

func (e *entry) describes(ar *v1alpha1.AlertRule) bool {
	return e != nil && e.Object.UID == ar.UID && e.Object.Generation == ar.Generation
}

// catalog accepts or rejects the AlertRules in a cache. All replicas come to the same verdicts.
type catalog struct {
	// cache blocks or fails until it has synced.
	cache    client.Reader
	sender   *deliver.Sender
	maxRules int

	mu         sync.Mutex
	namespaces map[string]map[string]*entry
}

// all returns the verdicts on all AlertRules. It judges a namespace again only if its rules have changed.
func (c *catalog) all(ctx context.Context) ([]*entry, error) {
	list := &v1alpha1.AlertRuleList{}
	if err := c.cache.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list the AlertRules: %w", err)
	}
	byNamespace := map[string][]*v1alpha1.AlertRule{}
	for i := range list.Items {
		ar := &list.Items[i]
		byNamespace[ar.Namespace] = append(byNamespace[ar.Namespace], ar)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	all, namespaces := make([]*entry, 0, len(list.Items)), map[string]map[string]*entry{}
	for namespace, rules := range byNamespace {
		entries := c.namespaces[namespace]
		changed := func(ar *v1alpha1.AlertRule) bool { return !entries[ar.Name].describes(ar) }
		if len(entries) != len(rules) || slices.ContainsFunc(rules, changed) {
			entries = c.judge(rules)
		}
		namespaces[namespace] = entries
		for _, e := range entries {
			all = append(all, e)
		}
	}
	c.namespaces = namespaces
	return all, nil
}

// accepted returns the accepted AlertRules.
func (c *catalog) accepted(ctx context.Context) ([]*entry, error) {
	all, err := c.all(ctx)
	return slices.DeleteFunc(all, func(e *entry) bool { return e.err != nil }), err
}

// errCacheBehind means that the cache has another generation of an AlertRule than the caller.
var errCacheBehind = errors.New("the AlertRule has just changed")

// lookup returns the verdict on an AlertRule. A verdict that depends on other rules is as old as the last call of all.
func (c *catalog) lookup(ctx context.Context, ar *v1alpha1.AlertRule) (*entry, error) {
	known := func() *entry {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.namespaces[ar.Namespace][ar.Name]
	}
	if e := known(); e.describes(ar) {
		return e, nil
	}
	if _, err := c.all(ctx); err != nil {
		return nil, err
	}
	if e := known(); e.describes(ar) {
		return e, nil
	}
	return nil, errCacheBehind
}

// judge returns the verdicts on the rules of one namespace, by name. The oldest valid rules fill the limits.
func (c *catalog) judge(rules []*v1alpha1.AlertRule) map[string]*entry {
	slices.SortFunc(rules, func(a, b *v1alpha1.AlertRule) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
	})
	entries, conditions, accepted := map[string]*entry{}, map[workloadmetrics.Condition]bool{}, 0
	for _, ar := range rules {
		e := c.parse(ar)
		switch entries[ar.Name] = e; {
		case e.err != nil:
		case accepted >= c.maxRules:
			e.err = fmt.Errorf("the namespace already has %d AlertRules, which is the limit (alerts.maxRules); "+
				"delete a rule, or cover several workloads with a selector", c.maxRules)
		case len(conditions) >= maxConditions && !conditions[e.Condition]:
			e.err = fmt.Errorf("spec.for: the namespace already has %d different combinations of metric, aggregation, comparison, "+
				"unit and duration, which is the limit; use the same duration as a similar rule, or delete a rule", maxConditions)
		default:
			accepted++
			conditions[e.Condition] = true
		}
	}
	return entries
}

func (c *catalog) parse(ar *v1alpha1.AlertRule) *entry {
	e := &entry{Rule: export.Rule{Object: &v1alpha1.AlertRule{ObjectMeta: ar.ObjectMeta, Spec: ar.Spec}}}
	if problem := lenient.Problem(ar); problem != "" {
		e.err = errors.New(problem)
	} else if e.Rule.Rule, e.err = workloadmetrics.Parse(ar); e.err == nil {
		e.destinations, e.err = c.sender.Destinations(ar.Namespace, ar.Spec.Recipients, ar.Spec.Channels)
	}
	return e
}

// conditionsOf returns the different conditions of accepted rules, by key.
func conditionsOf(rules []*entry) map[string]workloadmetrics.Condition {
	conditions := map[string]workloadmetrics.Condition{}
	for _, e := range rules {
		conditions[e.Key()] = e.Condition
	}
	return conditions
}
