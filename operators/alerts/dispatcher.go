package alerts

import (
	"context"
	"maps"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/operators/alerts/deliver"
	"muster.sh/muster/operators/alerts/plan"
)

// parallelSends limits the concurrent attempts for one channel in one namespace.
const parallelSends = 4

// dispatcher makes the attempts of deliveries in the background. It remembers each attempt until the stored status has the
// result, so a failed status update does not send a message twice.
type dispatcher struct {
	send func(context.Context, *v1alpha1.AlertDelivery, *deliver.Message) error
	now  func() time.Time
	// finished is called when an attempt has ended. The error is nil if the message was sent.
	finished func(ar *v1alpha1.AlertRule, to *v1alpha1.AlertDelivery, err error)

	mu       sync.Mutex
	attempts map[client.ObjectKey]map[attemptID]*attempt
	lanes    map[lane]chan struct{}
}

type lane struct{ namespace, channel string }

type attemptID struct {
	rule                             types.UID
	notification, channel, recipient string
	number                           int32
}

func identify(ar *v1alpha1.AlertRule, a plan.Attempt) attemptID {
	return attemptID{ar.UID, a.Notification.ID, a.Delivery.Channel, a.Delivery.Recipient, a.Delivery.Attempts}
}

type attempt struct {
	cancel context.CancelFunc
	// ended is zero until the attempt has a result.
	ended time.Time
	err   error
}

// collect records the results of attempts in the stored status of a rule. It cancels and forgets the attempts that the
// status no longer waits for.
func (c *dispatcher) collect(ar *v1alpha1.AlertRule) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := client.ObjectKeyFromObject(ar)
	known, awaited := c.attempts[key], map[attemptID]bool{}
	for _, a := range plan.Attempts(&ar.Status) {
		id := identify(ar, a)
		awaited[id] = true
		if made := known[id]; made != nil && !made.ended.IsZero() {
			a.Record(made.ended, made.err, deliver.IsPermanent(made.err))
		}
	}
	maps.DeleteFunc(known, func(id attemptID, made *attempt) bool {
		if !awaited[id] {
			made.cancel()
		}
		return !awaited[id]
	})
	if len(known) == 0 {
		delete(c.attempts, key)
	}
}

// start makes an attempt, unless it has been started before. The context must outlive the caller.
func (c *dispatcher) start(ctx context.Context, ar *v1alpha1.AlertRule, a plan.Attempt, message func() *deliver.Message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key, id, route := client.ObjectKeyFromObject(ar), identify(ar, a), lane{ar.Namespace, a.Delivery.Channel}
	if c.attempts[key][id] != nil {
		return
	}
	if c.attempts[key] == nil {
		c.attempts[key] = map[attemptID]*attempt{}
	}
	if c.lanes[route] == nil {
		c.lanes[route] = make(chan struct{}, parallelSends)
	}
	ctx, cancel := context.WithCancel(ctx)
	made, slots := &attempt{cancel: cancel}, c.lanes[route]
	c.attempts[key][id] = made
	go func() {
		defer cancel()
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		err := c.send(ctx, a.Delivery, message())
		<-slots
		if ctx.Err() != nil {
			return
		}
		c.mu.Lock()
		made.ended, made.err = c.now(), err
		c.mu.Unlock()
		c.finished(ar, a.Delivery, err)
	}()
}
