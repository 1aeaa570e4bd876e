// Package alerts is the controller for AlertRules.
//
// Every replica compiles the rules for the evaluator, and records the alerts that Alertmanager posts. The leader polls the
// metrics store and Alertmanager, computes each rule's status with the package plan, and delivers the notifications.
package alerts

import (
	"context"
	"net"
	"net/http"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/source"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/operators/alerts/deliver"
	"muster.sh/muster/operators/alerts/export"
	"muster.sh/muster/operators/view"
)

const workers = 4

// AddToManager adds the AlertRule controller, its HTTP endpoints, and the export of the workloads' series. If the CRD is
// not installed, it adds only the export, which charts also need.
func AddToManager(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
	known, err := view.HasCRD(mgr, v1alpha1.GroupVersion.WithKind("AlertRule"))
	if err != nil {
		return err
	}
	var metrics interface {
		store
		export.Store
		export.LimitedStore
	}
	if c.Metrics.URL != "" {
		if metrics, err = workloadmetrics.Access(c.Metrics).Store(); err != nil {
			return err
		}
	}
	rules := func() []export.Rule { return nil }
	if known {
		r, err := addController(mgr, c, metrics)
		if err != nil {
			return err
		}
		if r.monitor.enabled() {
			rules = r.exportedRules
		}
	}
	if metrics == nil {
		return nil
	}
	var limit *export.Limit
	if c.DailySeriesLimit > 0 {
		limit = &export.Limit{
			Daily: c.DailySeriesLimit, Namespace: c.LeaderElection.ResourceNamespace, Store: metrics,
			Events: mgr.GetEventRecorder(jobview.Operator),
		}
	}
	return export.AddToManager(mgr, c.Namespaces, rules, metrics, limit)
}

func addController(mgr ctrl.Manager, c *config.OperatorsConfiguration, metrics store) (*reconciler, error) {
	if err := v1alpha1.AddToScheme(mgr.GetScheme()); err != nil {
		return nil, err
	}
	own, err := view.New(mgr, string(config.AlertsController), c.Namespaces, nil)
	if err != nil {
		return nil, err
	}
	// All replicas need the rules, so the informer must not wait for the leader's controller.
	if _, err := own.GetCache().GetInformer(context.Background(), &v1alpha1.AlertRule{}); err != nil {
		return nil, err
	}
	live, err := client.New(mgr.GetConfig(), client.Options{
		Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper(), HTTPClient: mgr.GetHTTPClient(),
	})
	if err != nil {
		return nil, err
	}
	r, err := newReconciler(c, own.GetCache(), lenient.Client{Client: live}, metrics, mgr.GetEventRecorder(jobview.Operator), time.Now)
	if err != nil {
		return nil, err
	}
	if err := r.addEndpoints(mgr); err != nil {
		return nil, err
	}
	return r, ctrl.NewControllerManagedBy(mgr).Named(string(config.AlertsController)).
		WithOptions(controller.Options{
			MaxConcurrentReconciles: workers,
			RateLimiter:             workqueue.NewTypedItemExponentialFailureRateLimiter[ctrl.Request](100*time.Millisecond, pollInterval),
		}).
		WatchesRawSource(source.Kind(own.GetCache(), &v1alpha1.AlertRule{}, &handler.TypedEnqueueRequestForObject[*v1alpha1.AlertRule]{})).
		WatchesRawSource(source.Func(func(ctx context.Context, queue workqueue.TypedRateLimitingInterface[ctrl.Request]) error {
			r.running, r.enqueue = ctx, func(key client.ObjectKey) { queue.Add(ctrl.Request{NamespacedName: key}) }
			go wait.NonSlidingUntilWithContext(ctx, r.poll, pollInterval)
			return nil
		})).
		Complete(r)
}

func newReconciler(
	c *config.OperatorsConfiguration, cache client.Reader, live client.Client, metrics store, recorder events.EventRecorder,
	now func() time.Time,
) (*reconciler, error) {
	sender, err := deliver.New(&c.Alerts)
	if err != nil {
		return nil, err
	}
	r := &reconciler{
		config: c, client: live, events: recorder, now: now,
		catalog: &catalog{cache: cache, sender: sender, maxRules: c.Alerts.MaxRules},
		monitor: newMonitor(c, metrics, live),
		budget:  &budget{perHour: c.Alerts.MaxNotificationsPerHour, cache: cache, spent: map[string]map[charge]time.Time{}},
	}
	r.dispatcher = &dispatcher{
		send: sender.Send, now: now, finished: r.finished,
		attempts: map[client.ObjectKey]map[attemptID]*attempt{}, lanes: map[lane]chan struct{}{},
	}
	to := c.Alerts.Administrators
	if r.administrators, err = sender.Destinations("", to.Recipients, to.Channels); err != nil && r.monitor.enabled() {
		ctrl.Log.WithName("alerts").Info("administrators are not notified of outages; set alerts.administrators", "reason", err)
	}
	return r, nil
}

// addEndpoints adds the webhook to the metrics server, which authenticates and authorizes callers, and serves the rules.
func (r *reconciler) addEndpoints(mgr ctrl.Manager) error {
	if r.monitor.enabled() {
		if err := mgr.AddMetricsServerExtraHandler("/alerts", http.HandlerFunc(r.receive)); err != nil {
			return err
		}
	}
	if r.config.Alerts.RulesPort == 0 {
		return nil
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /rules.yaml", r.catalog.serveRules)
	return mgr.Add(&manager.Server{Name: "alert rules", Server: &http.Server{
		Addr:    net.JoinHostPort(r.config.Serving.BindAddress, strconv.Itoa(int(r.config.Alerts.RulesPort))),
		Handler: mux, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute,
	}})
}

func (r *reconciler) exportedRules() []export.Rule {
	accepted, _ := r.catalog.accepted(context.Background()) // The leader's cache has synced.
	rules := make([]export.Rule, len(accepted))
	for i, e := range accepted {
		rules[i] = e.Rule
	}
	return rules
}
