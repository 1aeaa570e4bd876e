package alerts

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
)

// budget limits the notifications of each namespace in any hour. A notification counts once, for all its destinations
// and retries.
type budget struct {
	perHour int
	cache   client.Reader

	mu sync.Mutex
	// spent has the time at which each notification of a namespace was first allowed.
	spent map[string]map[charge]time.Time
}

// charge identifies a notification. A repeated message has the same ID, but another time.
type charge struct {
	id   string
	time int64
}

// allow reports whether the deliveries of a notification can start, and counts the notification if so.
func (b *budget) allow(ctx context.Context, namespace string, n *v1alpha1.AlertNotification, now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.spent[namespace] == nil {
		b.spent[namespace] = b.restore(ctx, namespace)
	}
	spent, key := b.spent[namespace], charge{n.ID, n.Time.Unix()}
	maps.DeleteFunc(spent, func(_ charge, at time.Time) bool { return now.Sub(at) >= time.Hour })
	if _, paid := spent[key]; paid || attempted(n) {
		return true
	}
	if len(spent) >= b.perHour {
		return false
	}
	spent[key] = now
	return true
}

// restore returns the notifications that an earlier leader has sent, as far as the statuses still list them.
func (b *budget) restore(ctx context.Context, namespace string) map[charge]time.Time {
	spent, list := map[charge]time.Time{}, &v1alpha1.AlertRuleList{}
	_ = b.cache.List(ctx, list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy) // The leader's cache has synced.
	for i := range list.Items {
		for _, n := range list.Items[i].Status.Notifications {
			if attempted(&n) {
				spent[charge{n.ID, n.Time.Unix()}] = n.Time.Time
			}
		}
	}
	return spent
}

// attempted reports whether a delivery was attempted since the notification was created or last extended.
func attempted(n *v1alpha1.AlertNotification) bool {
	return slices.ContainsFunc(n.Deliveries, func(d v1alpha1.AlertDelivery) bool { return d.Time != nil && !d.Time.Before(&n.Time) })
}
