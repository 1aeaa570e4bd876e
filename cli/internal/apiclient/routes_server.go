package apiclient

import (
	"context"
	"io"
	"net/http"
	"net/url"
)

// Identity is the user of a token, and that user's default namespace.
type Identity struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
	// Namespaces lists the namespaces in which the user may submit jobs.
	Namespaces []string `json:"namespaces"`
}

// Me returns the identity of the login's token.
func (s *Server) Me(ctx context.Context) (me Identity, err error) {
	err = s.Get(ctx, "/v1/me", &me)
	return me, err
}

// Version returns the server's version.
func (s *Server) Version(ctx context.Context) (string, error) {
	var description struct{ Info struct{ Version string } }
	err := s.Get(ctx, "/openapi.json", &description)
	return description.Info.Version, err
}

// Issuers returns the identity providers at which users sign in with a browser.
func (s *Server) Issuers(ctx context.Context) ([]string, error) {
	var metadata struct {
		Issuers []string `json:"authorization_servers"`
	}
	err := s.Get(ctx, "/.well-known/oauth-protected-resource", &metadata)
	return metadata.Issuers, err
}

// ExchangeCode returns the tokens for an authorization code and its PKCE verifier.
func (s *Server) ExchangeCode(ctx context.Context, code, verifier string) (tokens TokenPair, err error) {
	err = s.do(ctx, call{Method: http.MethodPost, Path: "/login/token", Body: map[string]string{"code": code, "verifier": verifier}}, &tokens)
	return tokens, err
}

// Usage returns a usage report in the format that the query selects. The caller must close it.
func (s *Server) Usage(ctx context.Context, query url.Values) (io.ReadCloser, error) {
	return s.open(ctx, call{Path: "/v1/usage", Query: query})
}
