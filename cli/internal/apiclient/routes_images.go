package apiclient

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"muster.sh/muster/internal/registryapi"
)

const imagesPath = "/v1/images"

// Images has the methods of [registryapi.Client], which the server runs.
type Images struct{ *Server }

// Project returns the images of a namespace.
func (s Images) Project(ctx context.Context, namespace string) (*registryapi.ImageProject, error) {
	project := &registryapi.ImageProject{}
	return project, s.do(ctx, call{Path: imagesPath, Query: url.Values{"namespace": {namespace}}}, project)
}

// Delete deletes an image.
func (s Images) Delete(ctx context.Context, namespace string, image registryapi.Reference, force bool) (*registryapi.ImageDeletion, error) {
	deletion := &registryapi.ImageDeletion{}
	query := url.Values{"namespace": {namespace}, "image": {image.String()}, "force": {strconv.FormatBool(force)}}
	return deletion, s.do(ctx, call{Method: http.MethodDelete, Path: imagesPath, Query: query}, deletion)
}

// Login returns the user's credentials for the registry.
func (s Images) Login(ctx context.Context) (*registryapi.RegistryLogin, error) {
	login := &registryapi.RegistryLogin{}
	return login, s.act(ctx, imagesPath, "login", nil, login)
}
