package workloadmetrics

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/prometheus/client_golang/api"
	prometheus "github.com/prometheus/client_golang/api/prometheus/v1"
)

// TenantHeader selects the tenant in Mimir and Cortex.
const TenantHeader = "X-Scope-OrgID"

// Access describes how to reach a server with Prometheus's query API. Only the URL is required.
type Access struct {
	URL string
	// TokenFile holds a bearer token. It is read for each request, so that a rotated token takes effect.
	TokenFile string
	Tenant    string
}

// Client returns a client for the server.
func (a Access) Client() (prometheus.API, error) {
	client, err := a.connect()
	if err != nil {
		return nil, err
	}
	return prometheus.NewAPI(client), nil
}

func (a Access) connect() (api.Client, error) {
	server, err := url.Parse(a.URL)
	if err != nil || server.Host == "" || server.Scheme != "http" && server.Scheme != "https" {
		return nil, errors.New("invalid URL of the metrics store: use a URL such as http://prometheus.monitoring:9090")
	}
	return api.NewClient(api.Config{Address: a.URL, RoundTripper: credentials{a, server}})
}

// credentials adds the token and the tenant to requests, except after a redirect to another server.
type credentials struct {
	Access
	server *url.URL
}

// RoundTrip implements http.RoundTripper.
func (c credentials) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != c.server.Scheme || r.URL.Host != c.server.Host {
		return api.DefaultRoundTripper.RoundTrip(r)
	}
	if r = r.Clone(r.Context()); c.Tenant != "" {
		r.Header.Set(TenantHeader, c.Tenant)
	}
	if c.TokenFile != "" {
		token, err := os.ReadFile(c.TokenFile)
		if err != nil {
			return nil, fmt.Errorf("read the token: %w", err)
		}
		r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(strings.TrimPrefix(string(token), "\ufeff")))
	}
	return api.DefaultRoundTripper.RoundTrip(r)
}
