package alerts

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/common/model"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/operators/alerts/deliver"
)

// rig runs the controller in simulated time, with a fake API server, store and Alertmanager. Each rule selects the
// workload service/shop of its namespace.
type rig struct {
	*testing.T
	*reconciler
	settings *config.OperatorsConfiguration
	server   client.WithWatch
	recorder *events.FakeRecorder
	// values has the value in each namespace. The evaluator fires for a value above 50.
	values                map[string]float64
	storeDown, writesFail bool
	silences              []silence
	writes, queries       int

	mu sync.Mutex
	// fail returns the error of a delivery.
	fail func(ctx context.Context, m *deliver.Message, channel string) error
	sent []string
}

func runRig(t *testing.T, configure func(*config.Alerts), test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		known := runtime.NewScheme()
		if err := errors.Join(scheme.AddToScheme(known), v1alpha1.AddToScheme(known)); err != nil {
			t.Fatal(err)
		}
		g := &rig{T: t, settings: config.NewOperatorsConfiguration(), values: map[string]float64{}, recorder: events.NewFakeRecorder(100)}
		g.server = fake.NewClientBuilder().WithScheme(known).WithStatusSubresource(&v1alpha1.AlertRule{}).Build()
		c, hook := g.settings, &config.AlertEndpoint{URLFile: "unused"}
		c.Metrics.URL, c.Alerts.AlertmanagerURL = "http://127.0.0.1:1", "http://127.0.0.1:1"
		c.Alerts.Channels = []config.AlertChannel{{Name: "chat", Default: true, Webhook: hook}, {Name: "pager", Webhook: hook}}
		if configure != nil {
			configure(&c.Alerts)
		}
		http.DefaultClient.Transport = g
		defer func() { http.DefaultClient.Transport = nil }()
		g.restart()
		test(g)
	})
}

// restart replaces the controller, which loses its memory.
func (g *rig) restart() {
	counted := interceptor.NewClient(g.server, interceptor.Funcs{
		SubResourceUpdate: func(ctx context.Context, c client.Client, _ string, o client.Object, _ ...client.SubResourceUpdateOption) error {
			if g.writes++; g.writesFail {
				return errors.New("etcd is down")
			}
			return c.Status().Update(ctx, o)
		},
	})
	var err error
	if g.reconciler, err = newReconciler(g.settings, g.server, counted, g, g.recorder, time.Now); err != nil {
		g.Fatal(err)
	}
	g.running, g.enqueue = g.Context(), func(client.ObjectKey) {}
	g.dispatcher.send = func(ctx context.Context, to *v1alpha1.AlertDelivery, m *deliver.Message) error {
		if g.fail != nil {
			if err := g.fail(ctx, m, to.Channel); err != nil {
				return err
			}
		}
		g.mu.Lock()
		defer g.mu.Unlock()
		g.sent = append(g.sent, fmt.Sprintf("%s %s/%s %s", m.Type, m.Namespace, m.Rule, to.Channel))
		return nil
	}
}

func (g *rig) acceptedRules() []*entry {
	var rules []*entry
	for _, entries := range g.catalog.namespaces {
		rules = slices.AppendSeq(rules, maps.Values(entries))
	}
	return slices.DeleteFunc(rules, func(e *entry) bool { return e.err != nil })
}

// Instant is the fake store.
func (g *rig) Instant(_ context.Context, query string, _ time.Time) (model.Vector, error) {
	if g.storeDown {
		return nil, errors.New("connection refused")
	}
	var samples model.Vector
	if query == selectionQuery {
		samples = append(samples, &model.Sample{Value: 1})
	} else if !strings.Contains(query, "muster_alert_threshold") {
		return nil, nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.queries++
	for _, e := range g.acceptedRules() {
		if query == selectionQuery || strings.Contains(query, e.Key()) {
			samples = append(samples, &model.Sample{Value: model.SampleValue(g.values[e.Object.Namespace]), Metric: model.Metric{
				"namespace": model.LabelValue(e.Object.Namespace), "rule": model.LabelValue(e.Object.Name), "condition": model.LabelValue(e.Key()),
				"kind": "service", "workload": "shop", "uid": "shop",
			}})
		}
	}
	return samples, nil
}

// RoundTrip is the fake Alertmanager.
func (g *rig) RoundTrip(request *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	var err error
	switch id, deletes := strings.CutPrefix(request.URL.Path, "/api/v2/silence/"); {
	case deletes:
		g.silences = slices.DeleteFunc(g.silences, func(s silence) bool { return s.ID == id })
	case request.Method == http.MethodPost:
		s := silence{ID: fmt.Sprint(time.Now().Unix())}
		err = json.NewDecoder(request.Body).Decode(&s)
		g.silences = append(g.silences, s)
	case request.URL.Path == "/api/v2/silences":
		err = json.NewEncoder(w).Encode(g.silences)
	default:
		alerts := []activeAlert{{Labels: alertLabels{Name: watchdogAlert}}}
		for _, e := range g.acceptedRules() {
			if g.values[e.Object.Namespace] > 50 {
				alerts = append(alerts, activeAlert{Labels: alertLabels{ruleAlert, e.Object.Namespace, e.Object.Name, e.Key(), "shop"}})
			}
		}
		err = json.NewEncoder(w).Encode(alerts)
	}
	return w.Result(), err
}

func (g *rig) create(namespace, name string, change func(*v1alpha1.AlertRuleSpec)) {
	g.Helper()
	ar := &v1alpha1.AlertRule{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: name, UID: types.UID(namespace + name), CreationTimestamp: metav1.NewTime(time.Now().Add(-time.Hour)),
		},
		Spec: v1alpha1.AlertRuleSpec{Metric: "memory", Threshold: new(intstr.FromString("50%"))},
	}
	if change != nil {
		change(&ar.Spec)
	}
	if err := g.server.Create(g.Context(), ar); err != nil {
		g.Fatal(err)
	}
	g.values[namespace] = cmp.Or(g.values[namespace], 10)
}

func (g *rig) get(namespace, name string) *v1alpha1.AlertRule {
	g.Helper()
	ar := &v1alpha1.AlertRule{}
	if err := g.server.Get(g.Context(), client.ObjectKey{Namespace: namespace, Name: name}, ar); err != nil {
		g.Fatal(err)
	}
	return ar
}

func (g *rig) require(namespace, name string, state v1alpha1.AlertState, message string) {
	g.Helper()
	if status := g.get(namespace, name).Status; status.State != state || !strings.Contains(status.Message, message) {
		g.Errorf("%s/%s is %s (%s), want %s (%s)", namespace, name, status.State, status.Message, state, message)
	}
}

// run polls and reconciles for some time, and checks the messages that were sent, in any order.
func (g *rig) run(span time.Duration, want ...string) {
	g.Helper()
	for range span / pollInterval {
		time.Sleep(pollInterval)
		var keys []client.ObjectKey
		g.enqueue = func(key client.ObjectKey) { keys = append(keys, key) }
		g.poll(g.Context())
		g.enqueue = func(client.ObjectKey) {}
		for _, key := range keys {
			for range 3 { // One reconciliation stores a notification, one sends it, and one stores the result.
				if _, err := g.Reconcile(g.Context(), ctrl.Request{NamespacedName: key}); err != nil && !g.writesFail {
					g.Fatal(err)
				}
				synctest.Wait()
			}
		}
	}
	if slices.Sort(g.sent); !slices.Equal(g.sent, want) {
		g.Fatalf("got the messages %q, want %q", g.sent, want)
	}
	g.sent = nil
}

func TestAStoreOutageNotifiesOnlyTheAdministrators(t *testing.T) {
	runRig(t, func(c *config.Alerts) { c.Administrators.Channels = []string{"pager"} }, func(g *rig) {
		g.create("a", "rule", nil)
		g.create("b", "rule", nil)
		g.values["a"] = 60
		g.run(time.Minute, "Firing a/rule chat")

		g.storeDown = true
		g.run(30 * time.Second)
		g.storeDown = false
		g.run(time.Minute)

		g.storeDown = true
		g.run(3*time.Minute, "Firing /alerting-outage pager")
		g.restart()
		g.run(2 * time.Minute)
		g.require("a", "rule", "Unavailable", storeDown)
		g.require("b", "rule", "Unavailable", storeDown)
		g.storeDown = false
		g.run(time.Minute, "Resolved /alerting-outage pager")
		g.require("a", "rule", "Firing", "service/shop")
		g.require("b", "rule", "OK", "")

		// The first values after a restart may be incomplete.
		g.restart()
		g.values["a"] = 10
		g.run(30 * time.Second)
		g.run(pollInterval, "Resolved a/rule chat")
	})
}

func TestOnlyTheFailedDestinationIsRetried(t *testing.T) {
	runRig(t, nil, func(g *rig) {
		g.create("a", "rule", func(s *v1alpha1.AlertRuleSpec) { s.Channels = []string{"chat", "pager"} })
		ids := map[string]bool{}
		g.fail = func(_ context.Context, m *deliver.Message, channel string) error {
			if channel == "chat" {
				return nil
			}
			ids[m.ID] = true
			return errors.New("the server returned 500")
		}
		g.values["a"] = 60
		g.run(time.Minute, "Firing a/rule chat")
		g.restart()
		g.run(time.Minute)
		g.require("a", "rule", "Firing", "cannot notify pager (the server returned 500)")
		if len(ids) != 1 || len(g.recorder.Events) != 1 {
			g.Fatalf("the attempts had the IDs %v, and caused %d events", ids, len(g.recorder.Events))
		}
		if event := <-g.recorder.Events; !strings.Contains(event, "DeliveryFailed Cannot notify pager: the server returned 500") {
			g.Errorf("the event is %q", event)
		}

		// A result that cannot be stored does not cause another attempt.
		g.fail, g.writesFail = nil, true
		g.run(5*time.Minute, "Firing a/rule pager")
		g.writesFail = false
		g.run(time.Minute)
	})
}

func TestASlowDestinationDelaysNoOtherNamespace(t *testing.T) {
	runRig(t, nil, func(g *rig) {
		for i := range 2 * parallelSends {
			g.create("a", fmt.Sprint("rule", i), nil)
		}
		g.create("b", "rule", nil)
		g.fail = func(ctx context.Context, m *deliver.Message, _ string) error {
			if m.Namespace == "a" {
				<-ctx.Done()
			}
			return ctx.Err()
		}
		g.values["a"], g.values["b"] = 60, 60
		g.run(pollInterval, "Firing b/rule chat")
	})
}

func TestNotificationsAreLimitedPerNamespace(t *testing.T) {
	runRig(t, func(c *config.Alerts) { c.MaxNotificationsPerHour = 2 }, func(g *rig) {
		g.create("a", "1", func(s *v1alpha1.AlertRuleSpec) { s.Channels, s.Test = []string{"chat", "pager"}, 1 })
		g.run(pollInterval, "Test a/1 chat", "Test a/1 pager")
		g.create("a", "2", func(s *v1alpha1.AlertRuleSpec) { s.Test = 1 })
		g.run(pollInterval, "Test a/2 chat")
		g.restart()
		g.create("a", "3", func(s *v1alpha1.AlertRuleSpec) { s.Test = 1 })
		g.create("b", "1", func(s *v1alpha1.AlertRuleSpec) { s.Test = 1 })
		g.run(time.Minute, "Test b/1 chat")
		g.require("a", "3", "OK", "limit of 2 per hour")
		time.Sleep(time.Hour)
		g.run(pollInterval, "Test a/3 chat")
	})
}

func TestARejectedRuleAffectsNoOther(t *testing.T) {
	runRig(t, func(c *config.Alerts) { c.MaxRules = 2 }, func(g *rig) {
		g.create("a", "channel", func(s *v1alpha1.AlertRuleSpec) { s.Channels = []string{"fax"} })
		g.create("a", "duration", func(s *v1alpha1.AlertRuleSpec) { s.For = "soon" })
		for _, name := range []string{"old", "middle", "new"} {
			time.Sleep(time.Second)
			g.create("a", name, nil)
		}
		g.run(pollInterval)
		g.require("a", "channel", "Invalid", "spec.channels")
		g.require("a", "duration", "Invalid", "spec.for")
		g.require("a", "middle", "OK", "")
		g.require("a", "new", "Invalid", "already has 2 AlertRules")
		if err := g.server.Delete(g.Context(), g.get("a", "old")); err != nil {
			g.Fatal(err)
		}
		g.run(pollInterval)
		g.require("a", "new", "OK", "")
	})
}

func TestQueriesAndValueUpdatesAreBounded(t *testing.T) {
	runRig(t, nil, func(g *rig) {
		for i := range 100 {
			g.create("a", fmt.Sprintf("%03d", i), func(s *v1alpha1.AlertRuleSpec) { s.For = fmt.Sprint(i%(maxConditions+1), "m") })
		}
		g.run(pollInterval)
		g.require("a", "025", "Invalid", "spec.for: the namespace already has 25 different")
		g.require("a", "026", "OK", "")
		g.values["a"], g.writes, g.queries = 20, 0, 0
		g.run(pollInterval)
		if g.writes == 0 || g.writes > 2*refreshesPerPoll || g.queries != maxConditions+1 {
			g.Errorf("a poll made %d writes and %d queries", g.writes, g.queries)
		}
		g.run(4 * pollInterval)
		if g.writes != 97 {
			g.Errorf("%d values were refreshed", g.writes)
		}
	})
}

func TestTheWebhookChecksEachAlert(t *testing.T) {
	runRig(t, nil, func(g *rig) {
		g.create("a", "rule", nil)
		g.run(pollInterval)
		key := g.acceptedRules()[0].Key()
		post := func(labels alertLabels, wantCode, wantAlerts int) {
			g.Helper()
			body, _ := json.Marshal(map[string]any{"alerts": []postedAlert{{Status: "firing", Labels: labels, StartsAt: time.Now()}}})
			w := httptest.NewRecorder()
			g.receive(w, httptest.NewRequest(http.MethodPost, "/alerts", strings.NewReader(string(body))))
			if status := g.get("a", "rule").Status; w.Code != wantCode || len(status.Alerts) != wantAlerts || len(status.Notifications) != wantAlerts {
				g.Errorf("%+v: got %d and %+v", labels, w.Code, status)
			}
		}
		valid := alertLabels{ruleAlert, "a", "rule", key, "shop"}
		post(valid, http.StatusOK, 0) // The value is below the threshold.
		g.values["a"] = 60
		post(alertLabels{ruleAlert, "a", "deleted", key, "shop"}, http.StatusOK, 0)
		post(alertLabels{ruleAlert, "b", "rule", key, "shop"}, http.StatusOK, 0)
		post(alertLabels{ruleAlert, "a", "rule", "cpu", "shop"}, http.StatusOK, 0)
		post(alertLabels{ruleAlert, "a", "rule", key, "another"}, http.StatusOK, 0)
		g.writesFail = true
		post(valid, http.StatusServiceUnavailable, 0)
		g.writesFail = false
		post(valid, http.StatusOK, 1)
		post(valid, http.StatusOK, 1)
		g.run(time.Minute, "Firing a/rule chat")
	})
}

func TestSilencesFollowTheRules(t *testing.T) {
	runRig(t, nil, func(g *rig) {
		g.create("a", "rule", func(s *v1alpha1.AlertRuleSpec) { s.SilencedUntil = new(metav1.NewTime(time.Now().Add(time.Hour))) })
		want := []matcher{{Name: "alertname", Value: ruleAlert}, {Name: "namespace", Value: "a"}, {Name: "rule", Value: "rule"}}
		for range 2 {
			g.silences = []silence{{ID: "maintenance", CreatedBy: "admin"}}
			if g.run(time.Minute); len(g.silences) != 2 || !slices.Equal(g.silences[1].Matchers, want) {
				g.Fatalf("got %+v", g.silences)
			}
		}
		if err := g.server.Delete(g.Context(), g.get("a", "rule")); err != nil {
			g.Fatal(err)
		}
		if g.run(pollInterval); len(g.silences) != 1 || g.silences[0].ID != "maintenance" {
			g.Errorf("got %+v", g.silences)
		}
	})
}

func TestCompiledRulesAreStableAndHaveNoTenantText(t *testing.T) {
	target := &config.AlertPrometheusRule{Namespace: "monitoring", Name: "muster", Labels: map[string]string{"release": "p"}}
	runRig(t, func(c *config.Alerts) { c.PrometheusRule = target }, func(g *rig) {
		fetch := func() *httptest.ResponseRecorder {
			w := httptest.NewRecorder()
			g.catalog.serveRules(w, httptest.NewRequest(http.MethodGet, "/rules.yaml", http.NoBody))
			return w
		}
		g.create("secret-a", "secret", func(s *v1alpha1.AlertRuleSpec) { s.Description, s.For = "secret", "5m" })
		before := fetch().Body.String()
		g.create("secret-b", "secret", func(s *v1alpha1.AlertRuleSpec) { s.For = "300s" })
		g.create("secret-b", "other", func(s *v1alpha1.AlertRuleSpec) { s.For = "6m" })
		after := fetch().Body.String()
		if !strings.HasPrefix(after, before) || strings.Count(after, ruleAlert) != 2 || strings.Contains(after, "secret") {
			g.Errorf("got\n%s\nafter\n%s", after, before)
		}

		g.run(pollInterval)
		object := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "monitoring.coreos.com/v1", "kind": "PrometheusRule"}}
		if err := g.server.Get(g.Context(), client.ObjectKey{Namespace: target.Namespace, Name: target.Name}, object); err != nil {
			g.Fatal(err)
		}
		want := strings.ReplaceAll(after, "- eval_alignment: false\n ", "-") // Only vmalert knows this field.
		if spec, _ := yaml.Marshal(object.Object["spec"]); string(spec) != want || want == after || object.GetLabels()["release"] != "p" {
			g.Errorf("the PrometheusRule is %v", object)
		}

		g.catalog.cache = interceptor.NewClient(g.server, interceptor.Funcs{
			List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
				return &cache.ErrCacheNotStarted{}
			},
		})
		if w := fetch(); w.Code != http.StatusServiceUnavailable {
			g.Errorf("before the cache has synced, the response is %d", w.Code)
		}
	})
}

func TestRulesAreUnavailableWithoutAlertmanager(t *testing.T) {
	runRig(t, func(c *config.Alerts) { c.AlertmanagerURL = "" }, func(g *rig) {
		g.create("a", "rule", nil)
		g.run(pollInterval)
		g.require("a", "rule", "Unavailable", "alerts.enabled")
	})
}

func TestDeletingAFiringRuleResolvesItsAlertsOnce(t *testing.T) {
	runRig(t, nil, func(g *rig) {
		g.create("a", "rule", nil)
		g.values["a"] = 60
		g.run(time.Minute, "Firing a/rule chat")
		rule := g.get("a", "rule")
		err := g.server.Delete(g.Context(), rule)
		for range 3 {
			_, failed := g.Reconcile(g.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(rule)})
			if synctest.Wait(); errors.Join(err, failed) != nil {
				g.Fatal(err, failed)
			}
		}
		g.run(time.Minute, "Resolved a/rule chat")
	})
}
