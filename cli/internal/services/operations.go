package services

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/servicespec"
)

// operations has the methods of [servicespec.Client]. With a kubeconfig, the CLI performs the operations directly on
// the cluster. After "muster login", Muster's server performs the operations, and the Microservice passed as an
// argument is not updated.
type operations interface {
	Create(ctx context.Context, ms *v1alpha1.Microservice, o *servicespec.Options) error
	Change(ctx context.Context, ms *v1alpha1.Microservice, o *servicespec.Options) error
	Versions(ctx context.Context, ms *v1alpha1.Microservice) ([]servicespec.VersionSummary, error)
	Rollback(ctx context.Context, ms *v1alpha1.Microservice, number int64) (servicespec.VersionSummary, error)
	Promote(ctx context.Context, ms *v1alpha1.Microservice) error
	PromoteStep(ctx context.Context, ms *v1alpha1.Microservice) error
	Retry(ctx context.Context, ms *v1alpha1.Microservice) (servicespec.VersionSummary, error)
	Abort(ctx context.Context, ms *v1alpha1.Microservice) (servicespec.VersionSummary, error)
	Delete(ctx context.Context, ms *v1alpha1.Microservice) error
}

func operationsFor(c *apiclient.Cluster) operations {
	if s := c.Server; s != nil {
		return remoteServices{s}
	}
	return servicespec.Client{Objects: c}
}

const servicesPath = "/v1/services"

// remoteServices calls /v1/services.
type remoteServices struct{ *apiclient.Server }

// Create implements operations.
func (s remoteServices) Create(ctx context.Context, ms *v1alpha1.Microservice, o *servicespec.Options) error {
	return s.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: servicesPath, Body: struct {
		Namespace string `json:"namespace"`
		Name      string `json:"name"`
		*servicespec.Options
	}{ms.Namespace, ms.Name, o}}, nil)
}

// Change implements operations.
func (s remoteServices) Change(ctx context.Context, ms *v1alpha1.Microservice, o *servicespec.Options) error {
	return s.Do(ctx, apiclient.Request{Method: http.MethodPatch, Path: apiclient.ObjectPath(servicesPath, ms), Body: o}, nil)
}

// Versions implements operations.
func (s remoteServices) Versions(ctx context.Context, ms *v1alpha1.Microservice) ([]servicespec.VersionSummary, error) {
	var list struct{ Items []servicespec.VersionSummary }
	err := s.Get(ctx, apiclient.ObjectPath(servicesPath, ms)+"/versions", &list)
	return list.Items, err
}

// Rollback implements operations.
func (s remoteServices) Rollback(ctx context.Context, ms *v1alpha1.Microservice, number int64) (v servicespec.VersionSummary, err error) {
	query := url.Values{"to": {strconv.FormatInt(number, 10)}}
	err = s.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: apiclient.ObjectPath(servicesPath, ms) + ":rollback", Query: query}, &v)
	return v, err
}

// Promote implements operations.
func (s remoteServices) Promote(ctx context.Context, ms *v1alpha1.Microservice) error {
	return s.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: apiclient.ObjectPath(servicesPath, ms) + ":promote"}, nil)
}

// PromoteStep implements operations.
func (s remoteServices) PromoteStep(ctx context.Context, ms *v1alpha1.Microservice) error {
	return s.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: apiclient.ObjectPath(servicesPath, ms) + ":promote-step"}, nil)
}

// Retry implements operations.
func (s remoteServices) Retry(ctx context.Context, ms *v1alpha1.Microservice) (v servicespec.VersionSummary, err error) {
	err = s.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: apiclient.ObjectPath(servicesPath, ms) + ":retry"}, &v)
	return v, err
}

// Abort implements operations.
func (s remoteServices) Abort(ctx context.Context, ms *v1alpha1.Microservice) (v servicespec.VersionSummary, err error) {
	err = s.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: apiclient.ObjectPath(servicesPath, ms) + ":abort"}, &v)
	return v, err
}

// Delete implements operations.
func (s remoteServices) Delete(ctx context.Context, ms *v1alpha1.Microservice) error {
	return s.Do(ctx, apiclient.Request{Method: http.MethodDelete, Path: apiclient.ObjectPath(servicesPath, ms)}, nil)
}
