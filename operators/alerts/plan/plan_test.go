package plan

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// world is an AlertRule with a clock, and with the messages that its destinations have received.
type world struct {
	*testing.T
	rule      *v1alpha1.AlertRule
	now       time.Time
	workloads map[types.UID]Workload
	channels  []string
	// failure is the error of all deliveries, and paused stops them.
	failure error
	paused  bool
	sent    []v1alpha1.AlertNotification
}

func newWorld(t *testing.T, metric string) *world {
	w := &world{T: t, now: time.Unix(1_800_000_000, 0), workloads: map[types.UID]Workload{}, channels: []string{"chat"}}
	w.rule = &v1alpha1.AlertRule{
		ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "rule", UID: "r", CreationTimestamp: metav1.NewTime(w.now.Add(-24 * time.Hour))},
		Spec:       v1alpha1.AlertRuleSpec{Metric: metric},
	}
	if !workloadmetrics.Named(metric).IsEvent() {
		w.rule.Spec.For = "5m"
		w.setThreshold(cmp.Or(map[string]string{"requestRate": "50"}[metric], "50%"))
	}
	return w
}

func (w *world) setThreshold(text string) { w.rule.Spec.Threshold = new(intstr.FromString(text)) }

func (w *world) set(name string, value float64, firing bool) {
	w.workloads[types.UID(name)] = Workload{Name: "service/" + name, Value: value, HasValue: true, Firing: firing}
}

func (w *world) step() *Step {
	w.Helper()
	rule, err := workloadmetrics.Parse(w.rule)
	if err != nil {
		w.Fatal(err)
	}
	var destinations []v1alpha1.AlertDelivery
	for _, channel := range w.channels {
		destinations = append(destinations, v1alpha1.AlertDelivery{Channel: channel, Result: v1alpha1.DeliveryPending})
	}
	return NewStep(w.rule, rule, destinations, w.now)
}

func (w *world) observe() *Observation {
	return &Observation{Time: w.now, Settled: true, Workloads: maps.Clone(w.workloads)}
}

// poll lets 15 seconds pass, and makes the attempts that are due.
func (w *world) poll() {
	w.now = w.now.Add(15 * time.Second)
	w.step().Advance(w.observe(), "")
	for again := !w.paused; again; {
		again = false
		for _, a := range Attempts(&w.rule.Status) {
			if a.Due.After(w.now) {
				continue
			}
			if a.Record(w.now, w.failure, false); w.failure == nil {
				w.sent, again = append(w.sent, *a.Notification.DeepCopy()), true
			}
		}
	}
	w.step().Advance(w.observe(), "")
}

// expect polls, and checks the state and the messages since the last call.
func (w *world) expect(state v1alpha1.AlertState, want ...string) {
	w.Helper()
	w.poll()
	var got []string
	for _, n := range w.sent {
		text := string(n.Type)
		for _, a := range n.Alerts {
			text += " " + strings.TrimSpace(string(a.UID)+" "+a.Value)
		}
		got = append(got, text)
	}
	if w.sent = nil; w.rule.Status.State != state || !slices.Equal(got, want) {
		w.Fatalf("got %s (%s) and the messages %q, want %s and %q", w.rule.Status.State, w.rule.Status.Message, got, state, want)
	}
}

func firingWorld(t *testing.T) *world {
	w := newWorld(t, "memory")
	w.set("shop", 60, true)
	w.expect("Firing", "Firing shop 60%")
	return w
}

func TestAnAlertIsNotifiedOnceWhenItStartsAndOnceWhenItEnds(t *testing.T) {
	w := newWorld(t, "memory")
	w.set("shop", 40, false)
	w.set("cart", 10, false)
	w.expect("OK")
	if w.rule.Status.Value != "40%" {
		t.Errorf("the value is %s", w.rule.Status.Value)
	}
	w.set("shop", 60, false)
	w.expect("Pending")
	w.set("shop", 60, true)
	w.expect("Firing", "Firing shop 60%")
	w.set("cart", 70, true)
	w.expect("Firing", "Firing cart 70%")
	w.set("shop", 30, false)
	w.expect("Firing", "Resolved shop 30%")
	delete(w.workloads, "cart")
	w.expect("OK", "Resolved cart")
	w.expect("OK")
}

func TestOnlyTheStoreEndsAnAlert(t *testing.T) {
	for name, o := range map[string]*Observation{
		"no observation":          nil,
		"an outage":               {Problem: "down"},
		"an incomplete store":     {},
		"a restarted evaluator":   {Settled: true, Workloads: map[types.UID]Workload{"shop": {Value: 60, HasValue: true}}},
		"a missing value":         {Settled: true, Workloads: map[types.UID]Workload{"shop": {}}},
		"a dip between two polls": {Settled: true, Workloads: map[types.UID]Workload{"shop": {Value: 40, HasValue: true, Firing: true}}},
		"an earlier observation":  {Settled: true, Time: time.Unix(1, 0)},
	} {
		t.Run(name, func(t *testing.T) {
			w := firingWorld(t)
			if w.now = w.now.Add(time.Minute); o != nil && o.Time.IsZero() {
				o.Time = w.now
			}
			w.step().Advance(o, "")
			w.expect("Firing")
		})
	}
	w := firingWorld(t)
	w.workloads["shop"] = Workload{Idle: true}
	w.expect("NoData", "Resolved shop")
}

func TestAnAlertOfAnEarlierRuleIsNotNotified(t *testing.T) {
	for name, change := range map[string]func(*world){
		"threshold":  func(w *world) { w.setThreshold("80%") },
		"target":     func(w *world) { w.rule.Spec.Target = v1alpha1.AlertTarget{Kind: "service", Name: "cart"} },
		"re-created": func(w *world) { w.rule.CreationTimestamp = metav1.NewTime(w.now.Add(-time.Minute)) },
	} {
		w := newWorld(t, "memory")
		w.set("shop", 60, true)
		change(w)
		w.step().Receive(w.observe(), w.now)
		if w.poll(); len(w.rule.Status.Alerts)+len(w.sent) > 0 {
			t.Errorf("%s: got %+v", name, w.rule.Status)
		}
	}
}

func TestACorrectedMistakeCausesNoMessage(t *testing.T) {
	w := firingWorld(t)
	Reject(w.rule, errors.New("spec.for: invalid"))
	w.expect("Firing")
}

func TestMessagesStateTheCurrentCondition(t *testing.T) {
	w := firingWorld(t)
	w.setThreshold("55%")
	w.expect("Firing", "Firing shop 60%")
	w.failure = errors.New("refused")
	w.set("cart", 70, true)
	w.expect("Firing")
	w.failure = nil
	w.setThreshold("80%")
	w.set("shop", 60, false)
	w.set("cart", 70, false)
	w.expect("OK", "Resolved shop 60%") // The other alert was never sent.
}

func TestALongerDurationStartsAgain(t *testing.T) {
	w := firingWorld(t)
	w.rule.Spec.For = "1h"
	w.set("shop", 60, false)
	w.expect("Pending")
	w.set("shop", 60, true)
	w.expect("Firing", "Firing shop 60%")
	w.rule.Spec.For = "2h"
	w.set("shop", 40, false)
	w.expect("OK", "Resolved shop 40%")
}

func TestARepeatedMessageHasTheSameID(t *testing.T) {
	w := firingWorld(t)
	started, id := w.now, w.rule.Status.Notifications[0].ID
	w.now = w.now.Add(10 * time.Minute)
	w.step().Receive(w.observe(), started)
	w.expect("Firing")
	w.now = w.now.Add(4 * time.Hour)
	w.step().Receive(w.observe(), w.now) // The evaluator has restarted.
	w.expect("Firing")
	w.step().Receive(w.observe(), started)
	w.expect("Firing", "Firing shop 60%")
	if all := w.rule.Status.Notifications; len(all) != 1 || all[0].ID != id {
		t.Errorf("got %+v, want the ID %s", all, id)
	}
}

func TestASilenceDefersTheNotification(t *testing.T) {
	w := newWorld(t, "memory")
	w.rule.Spec.SilencedUntil = new(metav1.NewTime(w.now.Add(time.Hour)))
	w.set("shop", 60, true)
	w.set("cart", 60, true)
	w.expect("Firing")
	w.rule.Spec.Test++
	w.set("cart", 10, false)
	w.expect("Firing", "Test")
	if w.rule.Status.SilencedUntil == nil {
		t.Error("the status does not show the silence")
	}
	w.now = w.now.Add(time.Hour)
	w.workloads["shop"] = Workload{Name: "service/shop", Value: 60, HasValue: true, Firing: true, Suppressed: true}
	w.expect("Firing")
	w.set("shop", 60, true)
	w.expect("Firing", "Firing shop 60%")
	if w.rule.Status.SilencedUntil != nil {
		t.Error("the status still shows the silence")
	}
}

func TestADestinationReceivesItsMessagesInOrder(t *testing.T) {
	w := newWorld(t, "memory")
	w.failure = errors.New("refused")
	for range 4 {
		w.set("shop", 60, true)
		w.expect("Firing")
		w.set("shop", 40, false)
		w.expect("OK")
	}
	if got := w.rule.Status.Message; got != "cannot notify chat (refused)" {
		t.Errorf("the message is %q", got)
	}
	w.failure, w.now = nil, w.now.Add(lastRetry)
	w.expect("OK", "Firing shop 60%", "Resolved shop 40%", "Firing shop 60%", "Resolved shop 40%")
	if got := w.rule.Status.Message; got != "" {
		t.Errorf("the message is %q", got)
	}
}

func TestRetriesSlowDownAndEnd(t *testing.T) {
	w := newWorld(t, "memory")
	w.failure = errors.New("refused")
	w.set("shop", 60, true)
	for range 100 {
		w.poll()
	}
	if d := w.rule.Status.Notifications[0].Deliveries[0]; d.Result != v1alpha1.DeliveryPending || d.Attempts != 10 {
		t.Errorf("after 25 minutes: %+v", d)
	}
	w.now = w.now.Add(giveUp)
	if w.poll(); len(Attempts(&w.rule.Status)) > 0 {
		t.Errorf("after a day: %+v", w.rule.Status.Notifications)
	}
}

func TestANewDestinationReceivesTheCurrentAlert(t *testing.T) {
	w := firingWorld(t)
	w.channels = []string{"chat", "pager"}
	w.expect("Firing", "Firing shop 60%")
	w.expect("Firing")
}

func TestAMomentaryEventIsNotifiedOnce(t *testing.T) {
	w := newWorld(t, "jobFailed")
	w.expect("OK")
	w.set("etl", float64(w.now.Unix()), true)
	w.expect("Firing", "Firing etl")
	event := w.workloads["etl"]
	delete(w.workloads, "etl")
	w.expect("Firing")
	w.workloads["etl"] = event
	w.expect("Firing")
	w.now = w.now.Add(workloadmetrics.EventWindow)
	w.step().Receive(w.observe(), time.Time{})
	w.expect("OK")
	w.set("etl", float64(w.now.Unix()), true)
	w.expect("Firing", "Firing etl")
}

func TestALastingEventEndsWithTheEventOrWithALongerDuration(t *testing.T) {
	w := newWorld(t, "vmDown")
	w.rule.Spec.For = "5m"
	w.set("db", 60, false)
	w.expect("Pending")
	w.set("db", 360, true)
	w.expect("Firing", "Firing db 6m")
	w.set("db", 60, false)
	w.expect("Firing")
	w.rule.Spec.For = "10m"
	w.expect("Pending", "Resolved db 1m")
	w.set("db", 660, true)
	w.expect("Firing", "Firing db 11m")
	delete(w.workloads, "db")
	w.expect("OK", "Resolved db")
}

func TestThousandsOfWorkloadsAreEachNotifiedOnce(t *testing.T) {
	for _, metric := range []string{"jobFailed", "memory"} {
		w := newWorld(t, metric)
		for i := range 1000 {
			w.set(fmt.Sprint("w", i), float64(w.now.Unix()-int64(i%7)), true)
		}
		notified := map[types.UID]int{}
		for round := range 40 {
			w.paused = round < 10 // The namespace has reached its limit.
			w.poll()
			for _, n := range w.sent {
				for _, a := range n.Alerts {
					if n.Type == v1alpha1.NotificationFiring {
						notified[a.UID]++
					}
					if metric == "memory" {
						delete(w.workloads, a.UID)
					}
				}
			}
			w.sent = nil
			if text, _ := json.Marshal(w.rule.Status); len(text) > 100_000 {
				t.Fatalf("%s: the status has %d bytes", metric, len(text))
			}
		}
		if counts := slices.Compact(slices.Sorted(maps.Values(notified))); len(notified) != 1000 || !slices.Equal(counts, []int{1}) {
			t.Errorf("%s: %d workloads were notified, %v times", metric, len(notified), counts)
		}
	}
}

func TestOldNotificationsAreRemovedWithoutNotifyingAgain(t *testing.T) {
	w := firingWorld(t)
	for range 20 {
		w.rule.Spec.Test++
		w.expect("Firing", "Test")
	}
	if got := len(w.rule.Status.Notifications); got != maxFinished+1 {
		t.Errorf("the status has %d notifications", got)
	}
	w.set("shop", 40, false)
	w.expect("OK", "Resolved shop 40%")
}

func TestNoDataNamesTheReason(t *testing.T) {
	one := func(w Workload) map[types.UID]Workload { return map[types.UID]Workload{"shop": w} }
	for _, c := range []struct {
		metric string
		o      Observation
		want   string
	}{
		{"memory", Observation{TargetMissing: true}, "service/shop does not exist"},
		{"rolloutAborted", Observation{TargetMissing: true}, "service/shop does not exist"},
		{"memory", Observation{Workloads: one(Workload{Idle: true})}, "service/shop has no running pods"},
		{"memory", Observation{Workloads: one(Workload{})}, "no container is running, or the containers have no memory limit or request"},
		{"memory", Observation{Workloads: one(Workload{Outdated: true})}, startupMessage},
		{"requestRate", Observation{Workloads: one(Workload{})}, "after the service's first request"},
		{"memory", Observation{Workloads: one(Workload{Limited: true})}, "daily limit of metric series"},
		{"errorRate", Observation{Workloads: one(Workload{Idle: true})}, "no requests"},
	} {
		w := newWorld(t, c.metric)
		w.rule.Spec.Target = v1alpha1.AlertTarget{Kind: "service", Name: "shop"}
		w.step().Advance(&c.o, "")
		if status := w.rule.Status; status.State != v1alpha1.AlertNoData || !strings.Contains(status.Message, c.want) {
			t.Errorf("got %s (%s), want %q", status.State, status.Message, c.want)
		}
	}
}

func TestARuleWithValuesNamesTheLimitThatHidesAnotherWorkload(t *testing.T) {
	w := newWorld(t, "memory")
	w.step().Advance(&Observation{Workloads: map[types.UID]Workload{"old": {HasValue: true}, "new": {Limited: true}}}, "")
	if status := w.rule.Status; status.State != v1alpha1.AlertOK || strings.Count(status.Message, "daily limit of metric series") != 1 {
		t.Errorf("got %s (%s)", status.State, status.Message)
	}
}

func TestAWorkloadWithSeveralEventsIsListedOnce(t *testing.T) {
	if got := abbreviate([]string{"a", "b", "a", "c", "a"}); got != "a, b, c" {
		t.Errorf("got %q", got)
	}
}
