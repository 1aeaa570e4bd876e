package run

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apiserver/pkg/authorization/authorizer"
	"k8s.io/apiserver/pkg/server/healthz"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/klog/v2"
	"k8s.io/utils/clock"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/scheduler/explain"
	"muster.sh/muster/scheduler/source"
	"muster.sh/muster/scheduler/visibility"
)

// Options holds the settings that exist only as command-line flags.
type Options struct {
	// FeatureGates sets kube-scheduler's feature gates.
	FeatureGates map[string]bool
	// OpenPaths lists the HTTP paths that skip authorization, in addition to the health endpoints.
	OpenPaths []string
	// VisibilityPort is a second port that serves the same paths as the serving port. Zero opens no second port.
	VisibilityPort uint16
}

// Run schedules until ctx is canceled. If it stops for any other reason, it returns an error, and the process must
// exit.
func Run(ctx context.Context, c *config.SchedulerConfiguration, o Options) error {
	server, err := connect(&c.ClientConnection)
	if err != nil {
		return err
	}
	lease, err := newLock(&c.LeaderElection, server, addressLabels(&c.Serving))
	if err != nil {
		return err
	}
	lock, fenced := fenceIn(&c.LeaderElection, lease, server)
	clients, err := newClients(fenced)
	if err != nil {
		return err
	}
	e, on, err := build(ctx, c, fenced, clients, o.FeatureGates)
	if err != nil {
		return err
	}
	ready, watchdog := make(chan struct{}), newWatchdog(&c.LeaderElection)
	if err := serve(ctx, c, server, o, e.endpoints(ready, watchdog, lease)); err != nil {
		return err
	}
	if err := e.sync(ctx, on); err != nil {
		return unlessEnded(ctx, err)
	}
	close(ready)
	go warnOfVolcano(ctx, c, clients.Kubernetes)
	return e.compete(ctx, &c.LeaderElection, lock, watchdog, func(ctx context.Context) error {
		go makeVolcanoQueues(ctx, c, clients.Dynamic)
		return e.act(ctx)
	})
}

// endpoints returns the HTTP endpoints that an engine serves.
func (e *engine) endpoints(ready <-chan struct{}, watchdog *leaderelection.HealthzAdaptor, lease *resourcelock.LeaseLock) endpoints {
	records := explain.Handler(e.loop, time.Now)
	p := endpoints{
		ready: []healthz.HealthChecker{synced(ready)},
		more: func(may authorizer.Authorizer, replicas *visibility.Replicas) map[string]http.Handler {
			api := &explain.API{
				Querier: e.loop, Leads: e.leads, MayList: mayListPods(may), Admits: newCallers(clock.RealClock{}).admits,
				UserOf: e.userOf, Window: source.SupposeWindow, Estimates: e.estimates,
				Now: time.Now, Shape: e.shapeOf, Settings: settingsOf, PodsOf: e.podsOf, PrePull: e.prePull, Quarantine: e.quarantine,
				Priority: func(class string) (int64, bool, bool) { return e.priority(class) },
			}
			cluster := &visibility.API{Explain: api}
			if lease != nil {
				cluster.Leader = visibility.PassOn((&leaderAddress{lock: lease, holder: e.holder}).find, replicas)
			}
			direct, byServer := api.Handler(), cluster.Handler()
			return map[string]http.Handler{
				"/gangs": records, "/queues": records, "/v1/gangs": direct, "/v1/queues": direct, "/v1/whatif": direct,
				"/apis": byServer, "/openapi": byServer,
			}
		},
	}
	if watchdog != nil {
		p.live = append(p.live, watchdog)
	}
	return p
}

// leads reports whether this replica is the leader and has loaded the cluster state. It also returns the last observed
// leader.
func (e *engine) leads() (leader string, leads bool) { return e.holder(), isClosed(e.recovered) }

// holder returns the last observed holder of the lease.
func (e *engine) holder() string {
	if identity := e.leader.Load(); identity != nil {
		return *identity
	}
	return ""
}

// sync starts the informers and waits for their caches. Standby replicas also keep their caches current, so that they
// can take over immediately.
func (e *engine) sync(ctx context.Context, on cluster) error {
	on.informers.StartWithContext(ctx)
	if err := e.feed.Watch(ctx); err != nil {
		return err
	}
	on.informers.WaitForCacheSyncWithContext(ctx)
	return e.kube.WaitForHandlersSync(ctx)
}

// unlessEnded returns err, or nil if ctx is canceled.
func unlessEnded(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// compete calls act when this replica becomes the leader, or immediately if there is no lock.
func (e *engine) compete(
	ctx context.Context, c *config.LeaderElection, lock resourcelock.Interface, watchdog *leaderelection.HealthzAdaptor,
	act func(context.Context) error,
) error {
	if lock == nil {
		return act(ctx)
	}
	klog.FromContext(ctx).Info("Waiting to lead", "lease", c.ResourceNamespace+"/"+c.ResourceName, "identity", lock.Identity())
	return lead(ctx, c, lock, watchdog, func(identity string) { e.leader.Store(&identity) }, act)
}

// connect returns the client configuration. Built-in objects use protobuf, which is several times cheaper to decode.
func connect(c *config.ClientConnection) (*rest.Config, error) {
	server, err := clientcmd.BuildConfigFromFlags("", c.Kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("find the API server: %w; outside a cluster, provide a kubeconfig file", err)
	}
	server.QPS, server.Burst = c.QPS, int(c.Burst)
	server.UserAgent = "muster-scheduler"
	server.DisableCompression = true
	server.AcceptContentTypes = runtime.ContentTypeProtobuf + "," + runtime.ContentTypeJSON
	server.ContentType = runtime.ContentTypeProtobuf
	server.Wrap(func(next http.RoundTripper) http.RoundTripper { return countWrites{next} })
	return server, nil
}
