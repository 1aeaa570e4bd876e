// Package images serves the images of muster-registry under /v1/images, and stores the registry's audit log. The
// registry is an aggregated Kubernetes API, and every request to it has the caller's permissions.
package images

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

const path = "/v1/images"

// The codes of the problems that clients can distinguish.
const (
	CodeNotInstalled = "RegistryNotInstalled"
	CodeUnavailable  = "RegistryUnavailable"
	CodeNoDatabase   = "NoDatabase"
)

// API serves images and their audit log.
type API struct {
	registry registryapi.Client
	access   *auth.Access
	store    *history.Store
}

// New returns an API. The registry client must act as the caller. store is nil if the server has no database.
func New(registry registryapi.Client, access *auth.Access, store *history.Store) *API {
	return &API{registry, access, store}
}

// Register adds the routes.
func (a *API) Register(api huma.API) {
	op := server.Tagged("images")
	huma.Register(api, op("list-images", http.MethodGet, path, "List the images of a namespace, with its quota", 403, 404), a.list)
	huma.Register(api, op("delete-image", http.MethodDelete, path, "Delete a tag or an image", 403, 404, 409), a.delete)
	huma.Register(api, op("create-registry-login", http.MethodPost, path+":login", "Get a password for the image registry", 403, 404), a.login)
	huma.Register(api, op("list-image-audit", http.MethodGet, registryapi.AuditPath, "List pushes, pulls and deletions of images", 403),
		a.listEvents)
	record := op("record-image-audit", http.MethodPost, registryapi.AuditPath, "Add events to the audit log of images", 403, 413)
	record.Description = "The registry calls this operation. An event is ignored if its ID is already stored."
	record.MaxBodyBytes = maxBatchBytes
	huma.Register(api, record, a.recordEvents)
}

type listRequest struct {
	Namespace string `query:"namespace" maxLength:"63" doc:"Defaults to your default namespace."`
}

type deleteRequest struct {
	Namespace string `query:"namespace" maxLength:"63" doc:"Defaults to your default namespace."`
	Image     string `query:"image" required:"true" maxLength:"1024" example:"trainer:v2" doc:"REPOSITORY:TAG deletes a tag, and also the image if no other tag remains. REPOSITORY@DIGEST deletes an image with all of its tags."`
	Force     bool   `query:"force" doc:"Delete the image even if pods use it."`
}

type response[T any] struct{ Body *T }

func (a *API) list(ctx context.Context, r *listRequest) (*response[registryapi.ImageProject], error) {
	return respond(a.registry.Project(ctx, cmp.Or(r.Namespace, auth.From(ctx).Home())))
}

func (a *API) delete(ctx context.Context, r *deleteRequest) (*response[registryapi.ImageDeletion], error) {
	namespace := cmp.Or(r.Namespace, auth.From(ctx).Home())
	server.Note(ctx, "image", namespace+"/"+r.Image)
	image, err := registryapi.ParseReference(r.Image)
	if err != nil {
		return nil, problem.New(http.StatusBadRequest, err.Error(), "")
	}
	return respond(a.registry.Delete(ctx, namespace, image, r.Force))
}

func (a *API) login(ctx context.Context, _ *struct{}) (*response[registryapi.RegistryLogin], error) {
	return respond(a.registry.Login(ctx))
}

// respond converts the result of a call to the registry to a response or a problem.
func respond[T any](body *T, err error) (*response[T], error) {
	switch {
	case errors.Is(err, registryapi.ErrNotInstalled):
		return nil, problem.New(http.StatusNotFound, "the cluster has no image registry",
			"An administrator can install the registry with the chart value registry.enabled.").WithCode(CodeNotInstalled)
	case errors.Is(err, registryapi.ErrUnavailable):
		return nil, problem.Later(http.StatusServiceUnavailable, time.Second, "the image registry is unavailable",
			"Try again. If the error persists, ask an administrator to check the registry's pods.").WithCode(CodeUnavailable)
	case err != nil:
		return nil, problem.Of(err)
	}
	return &response[T]{body}, nil
}
