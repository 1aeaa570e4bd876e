package workloads

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/servicespec"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

var services = collection{"service", "/v1/services"}

// Service is a Microservice in a response.
type Service struct {
	Workload
	Image         string   `json:"image"`
	Ready         string   `json:"ready,omitempty" example:"2/3" doc:"The number of ready pods, and the desired number."`
	Version       int64    `json:"version,omitempty" doc:"The latest version that all pods have run."`
	CanaryVersion int64    `json:"canaryVersion,omitempty" doc:"The version of the current or failed canary rollout."`
	URL           string   `json:"url,omitempty" doc:"The service's URL at its first host. Without a host, its URL inside the cluster."`
	Addresses     []string `json:"addresses,omitempty" doc:"The addresses and ports of the service's load balancer."`

	Revision string           `json:"revision" doc:"Changes when a version is deployed, served or rolled back. Pass it to an action to guard against such changes."`
	Canary   *ServiceCanary   `json:"canary,omitempty" doc:"The current or failed canary rollout."`
	Settings *ServiceSettings `json:"settings,omitempty" doc:"The current values of common options. Omitted in lists."`
}

// ServiceList is the services of a namespace.
type ServiceList struct {
	Items []Service `json:"items"`
}

// NewService is the body of a request that creates a service.
type NewService struct {
	Identity
	servicespec.Options
}

// ServiceChange is the body of a request that changes a service.
type ServiceChange servicespec.Options

// ServiceVersion is a stored version of a service.
type ServiceVersion servicespec.VersionSummary

// ServiceVersionList lists the versions of a service, newest first.
type ServiceVersionList struct {
	Items []ServiceVersion `json:"items"`
}

type createServiceRequest struct{ Body NewService }

type changeServiceRequest struct {
	ObjectRequest
	Body ServiceChange
}

// RevisionRequest selects a service in the state in which the caller saw it.
type RevisionRequest struct {
	ObjectRequest
	Revision string `query:"revision" maxLength:"64" doc:"Fail with status 409 and the code ServiceChanged unless the service has this revision."`
}

type promoteStepRequest struct {
	RevisionRequest
	Step int32 `query:"step" minimum:"0" doc:"Fail with status 409 and the code ServiceChanged unless the canary is at this step."`
}

type rollbackRequest struct {
	RevisionRequest
	To int64 `query:"to" minimum:"0" doc:"The number of the version. Defaults to the last version that served successfully."`
}

func (a *API) registerServices(api huma.API) {
	op, one := server.Tagged("services"), services.path+"/{id}"
	create := op("create-service", http.MethodPost, services.path, "Create a service", 403, 404, 409)
	create.DefaultStatus = http.StatusCreated
	huma.Register(api, create, a.createService)
	huma.Register(api, op("list-services", http.MethodGet, services.path, "List services", 403, 404), a.listServices)
	huma.Register(api, op("get-service", http.MethodGet, one, "Get a service", 404), a.getService)
	huma.Register(api, op("change-service", http.MethodPatch, one, "Change or scale a service", 403, 404, 409), a.changeService)
	huma.Register(api, op("delete-service", http.MethodDelete, one, "Delete a service", 403, 404, 409), a.deleteService)
	huma.Register(api, op("list-service-versions", http.MethodGet, one+"/versions", "List the versions of a service", 403, 404),
		a.listVersions)
	huma.Register(api, op("rollback-service", http.MethodPost, one+":rollback", "Roll back to an earlier version", 403, 404, 409), a.rollback)
	huma.Register(api, op("promote-service", http.MethodPost, one+":promote", "Promote the canary immediately", 403, 404, 409), a.promote)
	huma.Register(api, op("promote-service-step", http.MethodPost, one+":promote-step", "End the current canary step", 403, 404, 409),
		a.promoteStep)
	huma.Register(api, op("retry-service", http.MethodPost, one+":retry", "Retry a failed or aborted canary", 403, 404, 409), a.retry)
	huma.Register(api, op("abort-service", http.MethodPost, one+":abort", "Abort the canary rollout", 403, 404, 409), a.abort)
}

func (a *API) services() servicespec.Client { return servicespec.Client{Objects: a.objects} }

func serviceOf(ms *v1alpha1.Microservice, seen *evidence) Service {
	s := &ms.Status
	view := Service{Workload: seen.describe(ms), Image: ms.Spec.Image, Ready: s.Ready, Version: s.Version, URL: s.URL, Addresses: s.Addresses}
	view.Revision = revisionOf(ms)
	if s.Rollout != nil {
		view.CanaryVersion, view.Canary = s.Rollout.Version, canaryOf(ms)
	}
	return view
}

func (a *API) serviceResponse(ctx context.Context, ms *v1alpha1.Microservice, warnings ...string) *Response[Service] {
	view := serviceOf(ms, a.observe(ctx, jobview.Microservice, ms.Namespace, ms.Name))
	view.Warnings, view.Settings = warnings, settingsOf(&ms.Spec)
	return &Response[Service]{view}
}

func (a *API) createService(ctx context.Context, r *createServiceRequest) (*Created[Service], error) {
	ms := &v1alpha1.Microservice{ObjectMeta: r.Body.metadata(ctx)}
	if err := create(ctx, services, ms, func() error { return a.services().Create(ctx, ms, &r.Body.Options) }); err != nil {
		return nil, locate(err, invalidServiceField(&r.Body.Options))
	}
	return &Created[Service]{services.path + "/" + idOf(ms), a.serviceResponse(ctx, ms, r.Body.Warnings()...).Body}, nil
}

func (a *API) listServices(ctx context.Context, r *ListRequest) (*Response[ServiceList], error) {
	namespace, list := namespaceOrHome(ctx, r.Namespace), &v1alpha1.MicroserviceList{}
	if err := a.objects.List(ctx, list, client.InNamespace(namespace)); err != nil {
		return nil, problem.Of(err)
	}
	seen, items := a.observe(ctx, jobview.Microservice, namespace, ""), make([]Service, len(list.Items))
	for i := range items {
		items[i] = serviceOf(&list.Items[i], seen)
	}
	return &Response[ServiceList]{ServiceList{items}}, nil
}

func (a *API) getService(ctx context.Context, r *ObjectRequest) (*Response[Service], error) {
	ms := &v1alpha1.Microservice{}
	if err := a.find(ctx, services, r, ms); err != nil {
		return nil, err
	}
	return a.serviceResponse(ctx, ms), nil
}

func (a *API) changeService(ctx context.Context, r *changeServiceRequest) (*Response[Service], error) {
	ms, options := &v1alpha1.Microservice{}, (*servicespec.Options)(&r.Body)
	if err := a.change(ctx, services, &r.ObjectRequest, ms, func() error { return a.services().Change(ctx, ms, options) }); err != nil {
		return nil, locate(err, invalidServiceField(options))
	}
	return a.serviceResponse(ctx, ms, options.Warnings()...), nil
}

func (a *API) deleteService(ctx context.Context, r *ObjectRequest) (*struct{}, error) {
	ms := &v1alpha1.Microservice{}
	return nil, a.change(ctx, services, r, ms, func() error { return a.services().Delete(ctx, ms) })
}

func (a *API) listVersions(ctx context.Context, r *ObjectRequest) (*Response[ServiceVersionList], error) {
	ms := &v1alpha1.Microservice{}
	if err := a.find(ctx, services, r, ms); err != nil {
		return nil, err
	}
	versions, err := a.services().Versions(ctx, ms)
	items := make([]ServiceVersion, len(versions))
	for i := range items {
		items[i] = ServiceVersion(versions[i])
	}
	return &Response[ServiceVersionList]{ServiceVersionList{items}}, problem.Of(err)
}

// toVersion runs an operation that selects a version, and returns that version.
func (a *API) toVersion(
	ctx context.Context, r *ObjectRequest, operation func(context.Context, *v1alpha1.Microservice) (servicespec.VersionSummary, error),
) (*Response[ServiceVersion], error) {
	ms, version := &v1alpha1.Microservice{}, servicespec.VersionSummary{}
	err := a.change(ctx, services, r, ms, func() (err error) {
		version, err = operation(ctx, ms)
		return err
	})
	return &Response[ServiceVersion]{ServiceVersion(version)}, err
}

func (a *API) rollback(ctx context.Context, r *rollbackRequest) (*Response[ServiceVersion], error) {
	return a.toVersion(ctx, &r.ObjectRequest, func(ctx context.Context, ms *v1alpha1.Microservice) (servicespec.VersionSummary, error) {
		return a.servicesAt(r.Revision, 0).Rollback(ctx, ms, r.To)
	})
}

func (a *API) abort(ctx context.Context, r *RevisionRequest) (*Response[ServiceVersion], error) {
	return a.toVersion(ctx, &r.ObjectRequest, a.servicesAt(r.Revision, 0).Abort)
}

func (a *API) retry(ctx context.Context, r *RevisionRequest) (*Response[ServiceVersion], error) {
	return a.toVersion(ctx, &r.ObjectRequest, a.servicesAt(r.Revision, 0).Retry)
}

func (a *API) promote(ctx context.Context, r *RevisionRequest) (*Response[Service], error) {
	return a.promoteWith(ctx, &r.ObjectRequest, a.servicesAt(r.Revision, 0).Promote)
}

func (a *API) promoteStep(ctx context.Context, r *promoteStepRequest) (*Response[Service], error) {
	return a.promoteWith(ctx, &r.ObjectRequest, a.servicesAt(r.Revision, r.Step).PromoteStep)
}

func (a *API) promoteWith(
	ctx context.Context, r *ObjectRequest, operation func(context.Context, *v1alpha1.Microservice) error,
) (*Response[Service], error) {
	ms := &v1alpha1.Microservice{}
	if err := a.change(ctx, services, r, ms, func() error { return operation(ctx, ms) }); err != nil {
		return nil, err
	}
	return a.serviceResponse(ctx, ms), nil
}
