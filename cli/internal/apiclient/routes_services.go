package apiclient

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/servicespec"
)

const servicesPath = "/v1/services"

// Services has the methods of [servicespec.Client], which the server runs. They do not update their argument.
type Services struct{ *Server }

// Create creates a service.
func (s Services) Create(ctx context.Context, ms *v1alpha1.Microservice, o *servicespec.Options) error {
	return s.do(ctx, call{Method: http.MethodPost, Path: servicesPath, Body: struct {
		objectName
		*servicespec.Options
	}{nameOf(ms), o}}, nil)
}

// Change applies options to a service.
func (s Services) Change(ctx context.Context, ms *v1alpha1.Microservice, o *servicespec.Options) error {
	return s.do(ctx, call{Method: http.MethodPatch, Path: objectPath(servicesPath, ms), Body: o}, nil)
}

// Versions returns the stored versions of a service.
func (s Services) Versions(ctx context.Context, ms *v1alpha1.Microservice) ([]servicespec.VersionSummary, error) {
	var list struct{ Items []servicespec.VersionSummary }
	err := s.Get(ctx, objectPath(servicesPath, ms)+"/versions", &list)
	return list.Items, err
}

// Rollback restores a version.
func (s Services) Rollback(ctx context.Context, ms *v1alpha1.Microservice, number int64) (v servicespec.VersionSummary, err error) {
	query := url.Values{"to": {strconv.FormatInt(number, 10)}}
	err = s.do(ctx, call{Method: http.MethodPost, Path: objectPath(servicesPath, ms) + ":rollback", Query: query}, &v)
	return v, err
}

// Promote ends a canary's remaining steps.
func (s Services) Promote(ctx context.Context, ms *v1alpha1.Microservice) error {
	return s.act(ctx, objectPath(servicesPath, ms), "promote", nil, nil)
}

// PromoteStep ends a canary's current step.
func (s Services) PromoteStep(ctx context.Context, ms *v1alpha1.Microservice) error {
	return s.act(ctx, objectPath(servicesPath, ms), "promote-step", nil, nil)
}

// Retry rolls out a failed version again.
func (s Services) Retry(ctx context.Context, ms *v1alpha1.Microservice) (v servicespec.VersionSummary, err error) {
	err = s.act(ctx, objectPath(servicesPath, ms), "retry", nil, &v)
	return v, err
}

// Abort ends a rollout, and returns the restored version.
func (s Services) Abort(ctx context.Context, ms *v1alpha1.Microservice) (v servicespec.VersionSummary, err error) {
	err = s.act(ctx, objectPath(servicesPath, ms), "abort", nil, &v)
	return v, err
}

// Delete deletes a service.
func (s Services) Delete(ctx context.Context, ms *v1alpha1.Microservice) error {
	return s.do(ctx, call{Method: http.MethodDelete, Path: objectPath(servicesPath, ms)}, nil)
}
