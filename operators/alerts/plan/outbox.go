package plan

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/api/v1alpha1"
)

const (
	// maxWaiting is the number of notifications without any attempt at which no more are added. Later changes are then
	// combined in one notification.
	maxWaiting = 3
	// maxFinished and maxPending limit the notifications in a status that are complete, and that are still being retried.
	maxFinished, maxPending = 5, 15
	// The delay before a retry doubles from firstRetry to lastRetry. Retries end after giveUp.
	firstRetry, lastRetry, giveUp = 5 * time.Second, 5 * time.Minute, 24 * time.Hour
	// maxError limits the error of a delivery, in characters.
	maxError = 300
)

// Outbox changes the notifications in a status.
type Outbox struct {
	Status *v1alpha1.AlertRuleStatus
	// Subject identifies the rule and the condition that its messages state.
	Subject      string
	Destinations []v1alpha1.AlertDelivery
	Now          time.Time
}

func digest(text string, bytes int) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:bytes])
}

// idPrefix starts the ID of each notification with the current subject.
func (o *Outbox) idPrefix() string { return digest(o.Subject, 4) + "-" }

// Add adds a notification about some alerts, unless there are none. It replaces an earlier copy of the same message.
func (o *Outbox) Add(kind v1alpha1.AlertNotificationType, alerts []v1alpha1.Alert) {
	if len(alerts) == 0 {
		return
	}
	var content strings.Builder
	for _, a := range alerts {
		fmt.Fprintln(&content, a.UID, a.Since.Unix())
	}
	o.add(kind, content.String(), alerts)
}

func (o *Outbox) add(kind v1alpha1.AlertNotificationType, content string, alerts []v1alpha1.Alert) {
	n := v1alpha1.AlertNotification{
		ID: o.idPrefix() + digest(o.Subject+string(kind)+content, 8), Type: kind, Time: stamp(o.Now),
		Alerts: slices.Clone(alerts), Deliveries: slices.Clone(o.Destinations),
	}
	others := slices.DeleteFunc(o.Status.Notifications, func(other v1alpha1.AlertNotification) bool { return other.ID == n.ID })
	o.Status.Notifications = slices.Insert(others, 0, n)
}

// addTest adds a test notification if the counter has increased, as soon as the previous test is complete.
func (o *Outbox) addTest(counter int64) {
	if counter > o.Status.Test {
		if slices.ContainsFunc(o.Status.Notifications, func(n v1alpha1.AlertNotification) bool {
			return n.Type == v1alpha1.NotificationTest && slices.ContainsFunc(n.Deliveries, isPending)
		}) {
			return
		}
		o.add(v1alpha1.NotificationTest, fmt.Sprint(counter, o.Now.Unix()), nil)
	}
	o.Status.Test = counter
}

// withdraw removes the pending deliveries that no longer apply: to a removed destination, about an earlier condition, or
// during a silence. A test is sent even during a silence.
func (o *Outbox) withdraw(silenced bool) {
	kept := o.Status.Notifications[:0]
	for _, n := range o.Status.Notifications {
		obsolete := n.Type != v1alpha1.NotificationTest && (silenced || !strings.HasPrefix(n.ID, o.idPrefix()))
		before := len(n.Deliveries)
		n.Deliveries = slices.DeleteFunc(n.Deliveries, func(d v1alpha1.AlertDelivery) bool {
			return isPending(d) && (obsolete || !hasDestination(o.Destinations, d))
		})
		if len(n.Deliveries) > 0 || before == 0 {
			kept = append(kept, n)
		}
	}
	o.Status.Notifications = kept
}

// addNewDestinations extends the latest firing notification to the destinations that it lacks, if its alerts still fire.
// A corrected address therefore receives the message.
func (o *Outbox) addNewDestinations() {
	n := o.latestFiring()
	if n == nil || len(n.Deliveries) == 0 || !strings.HasPrefix(n.ID, o.idPrefix()) ||
		slices.ContainsFunc(n.Alerts, func(a v1alpha1.Alert) bool { return !contains(o.Status.Alerts, a) }) {
		return
	}
	for _, d := range o.Destinations {
		if !hasDestination(n.Deliveries, d) {
			n.Deliveries = append(slices.DeleteFunc(n.Deliveries, func(d v1alpha1.AlertDelivery) bool {
				return !hasDestination(o.Destinations, d)
			}), d)
			n.Time = stamp(o.Now)
		}
	}
}

func (o *Outbox) latestFiring() *v1alpha1.AlertNotification {
	return o.findFiring(func(*v1alpha1.AlertNotification) bool { return true })
}

// firingNotification returns the latest notification that an alert has started, or nil.
func (o *Outbox) firingNotification(a v1alpha1.Alert) *v1alpha1.AlertNotification {
	return o.findFiring(func(n *v1alpha1.AlertNotification) bool { return contains(n.Alerts, a) })
}

func (o *Outbox) findFiring(matches func(*v1alpha1.AlertNotification) bool) *v1alpha1.AlertNotification {
	for i := range o.Status.Notifications {
		if n := &o.Status.Notifications[i]; n.Type == v1alpha1.NotificationFiring && matches(n) {
			return n
		}
	}
	return nil
}

// announced reports whether an alert has a notification that states the current condition.
func (o *Outbox) announced(a v1alpha1.Alert) bool {
	n := o.firingNotification(a)
	return n != nil && strings.HasPrefix(n.ID, o.idPrefix())
}

func (o *Outbox) backlogged() bool {
	waiting := 0
	for _, n := range o.Status.Notifications {
		if len(n.Deliveries) > 0 && !slices.ContainsFunc(n.Deliveries, func(d v1alpha1.AlertDelivery) bool { return d.Attempts > 0 }) {
			waiting++
		}
	}
	return waiting >= maxWaiting
}

// Trim removes old notifications. If an old notification has announced an alert that still fires, it keeps that alert,
// but not its deliveries.
func (o *Outbox) Trim() {
	var kept []v1alpha1.AlertNotification
	finished, pending := 0, 0
	for i, n := range o.Status.Notifications {
		if slices.ContainsFunc(n.Deliveries, isPending) {
			if pending++; pending <= maxPending {
				kept = append(kept, n)
				continue
			}
		} else if finished++; finished <= maxFinished {
			kept = append(kept, n)
			continue
		}
		n.Deliveries, n.Alerts = nil, slices.DeleteFunc(slices.Clone(n.Alerts), func(a v1alpha1.Alert) bool {
			return !contains(o.Status.Alerts, a) || o.firingNotification(a) != &o.Status.Notifications[i]
		})
		if len(n.Alerts) > 0 {
			kept = append(kept, n)
		}
	}
	o.Status.Notifications = kept
}

// Attempt is the next attempt of a pending delivery. Its fields point into a status.
type Attempt struct {
	Notification *v1alpha1.AlertNotification
	Delivery     *v1alpha1.AlertDelivery
	// Due is the earliest time for the attempt.
	Due time.Time
}

// Attempts returns the next attempt for each destination, oldest first. A destination receives its notifications in
// order. Tests do not wait for other notifications.
func Attempts(status *v1alpha1.AlertRuleStatus) []Attempt {
	var attempts []Attempt
	var busy []v1alpha1.AlertDelivery
	for i := range slices.Backward(status.Notifications) {
		n := &status.Notifications[i]
		for j, d := range n.Deliveries {
			if !isPending(d) || n.Type != v1alpha1.NotificationTest && hasDestination(busy, d) {
				continue
			}
			if n.Type != v1alpha1.NotificationTest {
				busy = append(busy, d)
			}
			a := Attempt{Notification: n, Delivery: &n.Deliveries[j]}
			// A newer notification does not wait for the backoff, because the destination may have recovered.
			if d.Time != nil && !d.Time.Before(&status.Notifications[0].Time) {
				a.Due = d.Time.Add(min(firstRetry<<min(max(d.Attempts-1, 0), 10), lastRetry))
			}
			attempts = append(attempts, a)
		}
	}
	return attempts
}

// Record stores the result of the attempt. A test is not retried, so that its sender gets the result at once.
func (a Attempt) Record(at time.Time, err error, permanent bool) {
	d := a.Delivery
	d.Attempts++
	d.Time, d.Result, d.Message = new(stamp(at)), v1alpha1.DeliverySent, ""
	if err == nil {
		return
	}
	d.Result, d.Message = v1alpha1.DeliveryPending, fmt.Sprintf("%.*s", maxError, err)
	if permanent || a.Notification.Type == v1alpha1.NotificationTest || at.Sub(a.Notification.Time.Time) > giveUp {
		d.Result = v1alpha1.DeliveryFailed
	}
}

// Destination returns the channel of a delivery, and its recipient if it has one.
func Destination(d *v1alpha1.AlertDelivery) string {
	if d.Recipient == "" {
		return d.Channel
	}
	return d.Recipient + " through " + d.Channel
}

func isPending(d v1alpha1.AlertDelivery) bool { return d.Result == v1alpha1.DeliveryPending }

func hasDestination(deliveries []v1alpha1.AlertDelivery, d v1alpha1.AlertDelivery) bool {
	return slices.ContainsFunc(deliveries, func(e v1alpha1.AlertDelivery) bool { return e.Channel == d.Channel && e.Recipient == d.Recipient })
}
