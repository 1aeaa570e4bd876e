package registryapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/distribution/reference"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"
)

// Errors that a Client returns if the API server cannot reach a registry.
var (
	ErrNotInstalled = errors.New("the cluster has no image registry: an administrator can install it with the chart value registry.enabled")
	ErrUnavailable  = errors.New("the image registry is unavailable: try again, or ask an administrator to check its pods")
)

// Client calls the registry through the Kubernetes API server. Other errors than ErrNotInstalled and ErrUnavailable are
// Kubernetes status errors.
type Client struct {
	// REST is any REST client of the cluster, such as the RESTClient of a discovery client.
	REST rest.Interface
}

// Project returns the images of a namespace.
func (c Client) Project(ctx context.Context, namespace string) (*ImageProject, error) {
	return call[ImageProject](ctx, c, c.REST.Get().Namespace(namespace).Resource(Repositories.Resource))
}

// Delete deletes a tag or a digest, and the image if no tag remains. Unless force is true, Delete fails with a conflict
// if pods use the image.
func (c Client) Delete(ctx context.Context, namespace string, image Reference, force bool) (*ImageDeletion, error) {
	return call[ImageDeletion](ctx, c, c.REST.Delete().Namespace(namespace).Resource(Repositories.Resource).
		Name(ResourceName(image.Repository)).Param("reference", image.Version).Param("force", strconv.FormatBool(force)))
}

// Login returns credentials for the caller.
func (c Client) Login(ctx context.Context) (*RegistryLogin, error) {
	return call[RegistryLogin](ctx, c, c.REST.Post().Resource(Logins.Resource))
}

var apiPath = "/apis/" + GroupVersion.String()

func call[T any](ctx context.Context, c Client, request *rest.Request) (*T, error) {
	result := request.AbsPath(apiPath).SetHeader("Accept", "application/json").Do(ctx)
	// The registry's own errors are Status objects. The API server responds in plain text.
	switch err := result.Error(); {
	case apierrors.IsNotFound(err) && apierrors.IsUnexpectedServerError(err):
		return nil, ErrNotInstalled
	// The API server checks permissions first, and without a registry no role grants them. All users may read discovery.
	case apierrors.IsForbidden(err) && apierrors.IsNotFound(c.REST.Get().AbsPath(apiPath).Do(ctx).Error()):
		return nil, ErrNotInstalled
	case apierrors.IsServiceUnavailable(err) && apierrors.IsUnexpectedServerError(err):
		return nil, ErrUnavailable
	case err != nil:
		return nil, err
	}
	body, _ := result.Raw()
	response := new(T)
	return response, json.Unmarshal(body, response)
}

// Reference names a tag or a digest within a project.
type Reference struct {
	Repository string
	// Version is a tag or a digest.
	Version string
}

// IsDigest reports whether the version is a digest.
func (r Reference) IsDigest() bool { return strings.Contains(r.Version, ":") }

// String returns REPOSITORY:TAG or REPOSITORY@DIGEST.
func (r Reference) String() string {
	switch {
	case r.Version == "":
		return r.Repository
	case r.IsDigest():
		return r.Repository + "@" + r.Version
	}
	return r.Repository + ":" + r.Version
}

// ParseReference parses REPOSITORY:TAG or REPOSITORY@DIGEST. If the text has both, the digest applies.
func ParseReference(text string) (Reference, error) {
	const project = "host.invalid/project/"
	parsed, err := reference.Parse(project + text)
	switch image := parsed.(type) {
	case reference.Canonical:
		return Reference{strings.TrimPrefix(image.Name(), project), image.Digest().String()}, nil
	case reference.NamedTagged:
		return Reference{strings.TrimPrefix(image.Name(), project), image.Tag()}, nil
	case reference.Named:
		err = errors.New("no tag or digest")
	}
	return Reference{}, fmt.Errorf("invalid image %.200q: %w; use REPOSITORY:TAG or REPOSITORY@DIGEST, such as trainer:v2", text, err)
}
