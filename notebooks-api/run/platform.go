package run

import (
	"context"
	"net/http"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/logs"
	"muster.sh/muster/notebooks-api/spark/drivers"
	"muster.sh/muster/notebooks-api/tunnel"
)

// platform holds the dependencies that the parts of the API share.
type platform struct {
	Options
	// callerConfig and callerHTTP act as the caller of each request, and callerClients are built from them.
	callerConfig  *rest.Config
	callerHTTP    *http.Client
	callerClients jobs.Clients
	// pods connects to pods as the caller, and drivers connects to the UIs of Spark drivers.
	pods    *tunnel.Dialer
	drivers *drivers.Drivers
	// access authorizes callers, and sessions authenticates them.
	access   *auth.Access
	sessions *auth.Sessions
	jobs     *jobs.API
	watcher  *jobs.Watcher
	history  *historyService
	// metrics is nil if no metrics store is configured.
	metrics *workloadmetrics.Store
	// ownObjects lists objects, and ownNames lists object metadata, with the server's own permissions.
	ownObjects dynamic.Interface
	ownNames   metadata.Interface
	// background holds the tasks that run until the server stops.
	background []func(context.Context)
}

// addBackground adds tasks that run until the server stops.
func (p *platform) addBackground(run ...func(context.Context)) {
	p.background = append(p.background, run...)
}

func newPlatform(config *rest.Config, o Options) (*platform, error) {
	p := &platform{Options: o}
	if o.Prometheus != "" {
		var err error
		access := workloadmetrics.Access{URL: o.Prometheus, TokenFile: o.PrometheusTokenFile, Tenant: o.PrometheusTenant}
		if p.metrics, err = access.Store(); err != nil {
			return nil, flagError("--prometheus", err)
		}
	}
	for _, prepare := range []func(*rest.Config) error{p.setupClients, p.setupAuth, p.setupJobs} {
		if err := prepare(config); err != nil {
			return nil, err
		}
	}
	p.drivers = drivers.New(p.jobs, p.access, p.pods)
	return p, nil
}

// setupClients creates the clients that act as the caller of each request.
func (p *platform) setupClients(config *rest.Config) (err error) {
	if p.callerConfig, p.callerHTTP, err = auth.Client(config); err != nil {
		return err
	}
	charged := &http.Client{Transport: budget.Transport{Next: p.callerHTTP.Transport}} // These clients buffer whole responses.
	if p.callerClients.Cluster, err = kubernetes.NewForConfigAndClient(p.callerConfig, charged); err != nil {
		return err
	}
	warned := rest.CopyConfig(p.callerConfig)
	warned.WarningHandlerWithContext = request.ServerWarnings{}
	if p.callerClients.Objects, err = dynamic.NewForConfigAndClient(warned, charged); err != nil {
		return err
	}
	p.pods = tunnel.NewDialer(p.callerConfig, p.callerClients.Cluster)
	p.callerClients.Scheduler, err = schedulerclient.NewFor(p.callerConfig, charged)
	return err
}

// setupAuth sets up authentication and authorization.
func (p *platform) setupAuth(config *rest.Config) error {
	p.access = auth.NewAccess(p.callerClients.Cluster)
	issuer, err := auth.NewIssuer(p.OIDC, config)
	if err != nil {
		return err
	}
	reviewer, err := auth.NewReviewer(config)
	if err != nil {
		return err
	}
	p.sessions, err = auth.NewSessions(auth.NewTokens(reviewer, issuer, p.Homes...), p.Sessions)
	return err
}

// setupJobs creates the job index and its watcher, which use the server's own permissions, and the job API.
func (p *platform) setupJobs(config *rest.Config) error {
	own := rest.CopyConfig(config)
	own.QPS = -1
	objects, err := dynamic.NewForConfig(own)
	if err != nil {
		return err
	}
	p.ownObjects = objects
	scheduler, err := schedulerclient.New(own)
	if err != nil {
		return err
	}
	own.ContentType = runtime.ContentTypeProtobuf // Protobuf is cheaper to decode, and a cluster has many pods.
	cluster, err := kubernetes.NewForConfig(own)
	if err != nil {
		return err
	}
	if p.ownNames, err = metadata.NewForConfig(own); err != nil {
		return err
	}
	index := jobs.NewIndex()
	p.watcher = jobs.NewWatcher(index, objects, cluster, p.Log)
	if p.history, err = newHistoryService(&p.Options, p.metrics, index, p.watcher, p.ownNames); err != nil {
		return err
	}
	p.jobs, err = jobs.New(index, p.callerClients, p.access, joblog.Cluster{Cluster: p.callerClients.Cluster},
		jobs.Options{SchedulerName: p.SchedulerName, MusterImage: p.Kernels.Image, Templates: jobs.Templates(p.Templates)})
	if err != nil {
		return err
	}
	p.jobs.SetHistory(p.history.jobs())
	if p.LogStore != "" {
		store, err := logs.NewStore(p.LogStore)
		if err != nil {
			return err
		}
		p.jobs.SetLogStore(store)
	}
	p.addBackground(p.history.background(cluster, scheduler)...)
	p.addBackground(p.watcher.Run)
	return nil
}
