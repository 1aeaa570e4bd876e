package run

import (
	"context"
	"net/http"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/notebooks-api/alerts"
	"muster.sh/muster/notebooks-api/artifacts"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/capacity"
	"muster.sh/muster/notebooks-api/console"
	"muster.sh/muster/notebooks-api/details"
	"muster.sh/muster/notebooks-api/images"
	"muster.sh/muster/notebooks-api/metrics"
	"muster.sh/muster/notebooks-api/notebooks"
	"muster.sh/muster/notebooks-api/passthrough"
	"muster.sh/muster/notebooks-api/permissions"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/spark/livy"
	"muster.sh/muster/notebooks-api/spark/progress"
	"muster.sh/muster/notebooks-api/spark/sparksessions"
	"muster.sh/muster/notebooks-api/spark/ui"
	"muster.sh/muster/notebooks-api/usage"
	"muster.sh/muster/notebooks-api/workloads"
)

// parts lists the constructors of the API's parts, in alphabetical order. To add a part, add a line here and a function
// in its own file.
var parts = []func(context.Context, *platform) (server.Part, error){
	newAlerts,
	newArtifacts,
	newConsole,
	newDetails,
	newIdentity,
	newImages,
	newJobs,
	newKernels,
	newLivy,
	newMetrics,
	newNotebooks,
	newObjects,
	newPermissions,
	newPool,
	newProgress,
	newSessions,
	newSparkSessions,
	newTerminal,
	newUI,
	newUsage,
	newWorkloads,
}

func newAlerts(_ context.Context, p *platform) (server.Part, error) {
	return alerts.New(p.callerConfig, &http.Client{Transport: budget.Transport{Next: p.callerHTTP.Transport}})
}

func newArtifacts(ctx context.Context, p *platform) (server.Part, error) {
	o := p.Artifacts
	o.Cluster = p.ownObjects
	files, err := artifacts.Open(ctx, o)
	if err != nil {
		return nil, err
	}
	p.addBackground(func(ctx context.Context) { files.Expire(ctx, p.Log) })
	return artifacts.New(files, p.access), nil
}

func newConsole(context.Context, *platform) (server.Part, error) { return console.New() }

func newDetails(_ context.Context, p *platform) (server.Part, error) {
	api := details.New(p.jobs, p.callerClients)
	api.BindNamespaces = p.BindNamespaces
	return api, nil
}

func newIdentity(_ context.Context, p *platform) (server.Part, error) {
	return auth.NewIdentity(p.access, p.ownNames, jobview.BatchJob.Resource().GroupResource(), jobview.Spark.Resource().GroupResource(),
		jobview.TensorFlow.Resource().GroupResource()), nil
}

func newImages(_ context.Context, p *platform) (server.Part, error) {
	return images.New(registryapi.Client{REST: p.callerClients.Cluster.Discovery().RESTClient()}, p.access, p.history.store), nil
}

func newJobs(_ context.Context, p *platform) (server.Part, error) { return p.jobs, nil }

func newLivy(_ context.Context, p *platform) (server.Part, error) {
	return livy.New(p.jobs, p.pods.Transport(), p.SparkConf, p.Sessions.PublicURL), nil
}

func newMetrics(_ context.Context, p *platform) (server.Part, error) {
	return metrics.New(p.metrics, p.jobs, p.callerClients.Objects, p.access), nil
}

func newNotebooks(_ context.Context, p *platform) (server.Part, error) {
	o := p.Notebooks
	o.PublicURL, o.SchedulerName, o.Image = p.Sessions.PublicURL, p.SchedulerName, p.Kernels.Image
	var err error
	if o.Statuses, err = workloadsAPI(p); err != nil {
		return nil, err
	}
	return notebooks.New(p.callerClients.Objects, p.jobs, p.pods, p.sessions, o)
}

func newObjects(_ context.Context, p *platform) (server.Part, error) {
	return passthrough.New(p.callerConfig, p.callerHTTP)
}

func newPermissions(_ context.Context, p *platform) (server.Part, error) {
	return permissions.New(p.access, &permissions.Directory{Objects: p.ownObjects, Names: p.ownNames, BindNamespaces: p.BindNamespaces}), nil
}

func newPool(_ context.Context, p *platform) (server.Part, error) {
	pool := capacity.New(p.callerClients.Scheduler, p.access, p.history.store)
	pool.Pods = p.history.podsOn
	return pool, nil
}

func newProgress(_ context.Context, p *platform) (server.Part, error) {
	return progress.New(p.drivers), nil
}

func newSessions(_ context.Context, p *platform) (server.Part, error) { return p.sessions, nil }

func newSparkSessions(_ context.Context, p *platform) (server.Part, error) {
	return sparksessions.New(p.callerClients.Objects, p.pods, p.SparkConf), nil
}

func newUI(_ context.Context, p *platform) (server.Part, error) {
	return ui.New(p.drivers, p.HistoryServer, p.sessions)
}

func newUsage(_ context.Context, p *platform) (server.Part, error) {
	return usage.New(p.history.store, p.history.recorder, p.access), nil
}

func newWorkloads(_ context.Context, p *platform) (server.Part, error) { return workloadsAPI(p) }

func workloadsAPI(p *platform) (*workloads.API, error) {
	api, err := workloads.New(p.callerConfig, &http.Client{Transport: budget.Transport{Next: p.callerHTTP.Transport}})
	if err != nil {
		return nil, err
	}
	api.BindNamespaces = p.BindNamespaces
	return api, nil
}
