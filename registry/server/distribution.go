package server

import (
	"context"
	"net/http"

	"github.com/distribution/distribution/v3"
	"github.com/distribution/distribution/v3/configuration"
	"github.com/distribution/distribution/v3/registry/handlers"
	middleware "github.com/distribution/distribution/v3/registry/middleware/registry"
	"github.com/distribution/distribution/v3/registry/storage/driver"
	_ "github.com/distribution/distribution/v3/registry/storage/driver/inmemory" // the handlers require a driver of their own
	"github.com/distribution/reference"
)

type repositoryKey struct{}

// chosenRepository makes distribution's handlers serve the repository that the request was authorized for, and no other.
type chosenRepository struct{ distribution.Namespace }

// Repository returns the repository in the context.
func (chosenRepository) Repository(ctx context.Context, _ reference.Named) (distribution.Repository, error) {
	return ctx.Value(repositoryKey{}).(distribution.Repository), nil
}

func init() {
	_ = middleware.Register("muster", // The name is unique.
		func(_ context.Context, n distribution.Namespace, _ driver.StorageDriver, _ map[string]any) (distribution.Namespace, error) {
			return chosenRepository{n}, nil
		})
}

func newDistribution(ctx context.Context, secret string) http.Handler {
	config := &configuration.Configuration{
		Storage:    configuration.Storage{"inmemory": {}, "maintenance": {"uploadpurging": map[any]any{"enabled": false}}},
		Middleware: map[string][]configuration.Middleware{"registry": {{Name: "muster"}}},
	}
	config.HTTP.Secret, config.HTTP.RelativeURLs = secret, true
	return handlers.NewApp(ctx, config)
}

// delegate passes a request to distribution's handlers.
func (s *Server) delegate(w http.ResponseWriter, r *http.Request, repository distribution.Repository) {
	s.distribution.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), repositoryKey{}, repository)))
}
