// Package auth authenticates requests, and runs them with the caller's own permissions.
//
// If the cluster accepts the caller's token, Client forwards that token with each request to the API server, which
// authorizes the request. The client has no credential of its own, so it rejects requests without a caller. Users of an
// OpenID Connect issuer that the cluster does not trust are impersonated with the permissions of their groups, if the
// administrator has listed those groups.
package auth

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/transport"

	"muster.sh/muster/notebooks-api/budget"
)

// Caller is the authenticated sender of a request.
type Caller struct {
	// Name is the Kubernetes user name, such as system:serviceaccount:team:airflow.
	Name string
	// Groups are the groups whose permissions the caller has.
	Groups []string
	// home is the default namespace of one of the groups, if any has one.
	home string
	// id identifies the caller in caches. It is not secret.
	id string
	// authorize adds the caller's credentials to a request to the API server.
	authorize func(http.Header) error
	// external is true if the cluster cannot authenticate the caller itself.
	external bool
	// ignoredGroups are the groups of an external caller that the server may not impersonate.
	ignoredGroups []string
}

type key struct{}

// With returns a copy of ctx that carries the caller c.
func With(ctx context.Context, c *Caller) context.Context { return context.WithValue(ctx, key{}, c) }

// From returns the caller that ctx carries, or nil.
func From(ctx context.Context) *Caller {
	c, _ := ctx.Value(key{}).(*Caller)
	return c
}

// ID returns a string that identifies the caller in caches. It is not secret.
func (c *Caller) ID() string { return c.id }

const serviceAccountPrefix = "system:serviceaccount:"

// Home returns the caller's default namespace: a service account's own namespace, the namespace of a user's team, or "default".
func (c *Caller) Home() string {
	if account, found := strings.CutPrefix(c.Name, serviceAccountPrefix); found {
		namespace, _, _ := strings.Cut(account, ":")
		return namespace
	}
	return cmp.Or(c.home, metav1.NamespaceDefault)
}

// Quota returns the key under which the caller is rate limited. All service accounts of a namespace share one key,
// because the owner of a namespace can create any number of them.
func (c *Caller) Quota() string {
	if account, found := strings.CutPrefix(c.Name, serviceAccountPrefix); found {
		namespace, _, _ := strings.Cut(account, ":")
		return serviceAccountPrefix + namespace
	}
	return c.Name
}

// Client returns a configuration and a client for the API server that act as the caller of each
// request's context. All callers share its connections.
func Client(config *rest.Config) (*rest.Config, *http.Client, error) {
	anonymous := rest.AnonymousClientConfig(config)
	anonymous.QPS = -1 // The API server has its own fairness. A client-side limit would make callers wait for each other.
	settings, err := anonymous.TransportConfig()
	if err != nil {
		return nil, nil, err
	}
	if settings.Proxy == nil {
		settings.Proxy = http.ProxyFromEnvironment // With a proxy function, client-go does not share the transport.
	}
	settings.Wrap(limitWindow)
	to, err := transport.New(settings)
	if err != nil {
		return nil, nil, err
	}
	return anonymous, &http.Client{Transport: asCaller{to}}, nil
}

// limitWindow reduces the HTTP/2 receive window of a transport. By default, each log or watch that a client reads
// slowly buffers 4 MiB in this server.
func limitWindow(outer http.RoundTripper) http.RoundTripper {
	for inner := outer; ; {
		switch t := inner.(type) {
		case *http.Transport:
			t.HTTP2 = &http.HTTP2Config{MaxReceiveBufferPerStream: budget.Window}
			return outer
		case utilnet.RoundTripperWrapper:
			inner = t.WrappedRoundTripper()
		default:
			return outer
		}
	}
}

// Acting returns a copy of a configuration that Client returned. The copy always acts as the caller in ctx. Use Acting
// for clients that send requests without a context.
func Acting(ctx context.Context, anonymous *rest.Config) *rest.Config {
	caller, config := From(ctx), rest.CopyConfig(anonymous)
	config.Wrap(func(to http.RoundTripper) http.RoundTripper { return asFixedCaller{caller, asCaller{to}} })
	return config
}

type asFixedCaller struct {
	caller *Caller
	to     http.RoundTripper
}

// RoundTrip sends a request as the fixed caller.
func (t asFixedCaller) RoundTrip(request *http.Request) (*http.Response, error) {
	return t.to.RoundTrip(request.WithContext(With(request.Context(), t.caller)))
}

type asCaller struct{ to http.RoundTripper }

var errNoCaller = errors.New("a request to the cluster has no caller")

// RoundTrip sends a request with the caller's credential.
func (t asCaller) RoundTrip(request *http.Request) (*http.Response, error) {
	caller := From(request.Context())
	if caller == nil {
		return nil, errNoCaller
	}
	request = request.Clone(request.Context())
	if err := caller.authorize(request.Header); err != nil {
		return nil, err
	}
	response, err := t.to.RoundTrip(request)
	if err == nil && len(caller.ignoredGroups) > 0 && response.StatusCode == http.StatusForbidden {
		caller.explainRefusal(response)
	}
	return response, err
}
