// Package passthrough proxies read requests for jobs to the Kubernetes API: lists, watches and logs, with the caller's
// own permissions. With it, the muster CLI shows the same output as with a kubeconfig.
//
// The proxy is read-only, and is limited to jobs, their pods, events, logs, alert rules and Spark defaults, and the
// scheduler's records.
// A caller who may read Secrets still cannot read them through this server.
package passthrough

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	"k8s.io/client-go/rest"

	"muster.sh/muster/api/visibility/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// prefix is the path under which the Kubernetes API is proxied.
const prefix = "/v1/kubernetes"

// API proxies the allowed read requests.
type API struct {
	cluster  *url.URL
	client   *http.Client
	readable map[string]bool
}

// New returns an API. config and client must come from auth.Client.
func New(config *rest.Config, client *http.Client) (*API, error) {
	cluster, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, err
	}
	readable := map[string]bool{
		"/pods": true, "/pods/log": true, "/events": true, "/namespaces": true, "muster.sh/alertrules": true, "muster.sh/flavors": true,
		v1alpha1.GroupVersion.Group + "/gangs": true, v1alpha1.GroupVersion.Group + "/queues": true, v1alpha1.GroupVersion.Group + "/nodes": true,
		v1alpha1.GroupVersion.Group + "/windows": true,
	}
	for _, resource := range []string{"/nodes", "topology.node.k8s.io/noderesourcetopologies", "muster.sh/networkstates"} {
		readable[resource] = true
	}
	for _, kind := range jobview.All {
		resource := kind.Resource()
		readable[resource.Group+"/"+resource.Resource] = true
	}
	return &API{cluster, client, readable}, nil
}

// Register adds the proxy route to api.
func (a *API) Register(api huma.API) {
	op := server.Stream(huma.Operation{
		OperationID: "read-objects", Method: http.MethodGet, Path: prefix + "/{path}", Tags: []string{"kubernetes"},
		Summary: "Read jobs, pods, events and logs through the Kubernetes API",
		Description: "The path and the parameters are the same as in the Kubernetes API, such as " +
			"apis/batch/v1/namespaces/team/jobs?watch=true. To read jobs with kubectl, pass this endpoint as --server.",
		Parameters: []*huma.Param{{Name: "path", In: "path", Required: true, Schema: &huma.Schema{Type: huma.TypeString}}},
	}, "application/json")
	object := &huma.MediaType{Schema: &huma.Schema{}}
	refused := &huma.MediaType{Schema: api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[problem.Problem](), true, "")}
	op.Responses["200"].Content = map[string]*huma.MediaType{"application/json": object, "text/plain": object}
	op.Responses["default"] = &huma.Response{Description: "Error",
		Content: map[string]*huma.MediaType{"application/json": object, "application/problem+json": refused}}
	api.OpenAPI().AddOperation(&op)
	wildcard := op
	wildcard.Path = prefix + "/*"
	api.Adapter().Handle(&wildcard, api.Middlewares().Handler(a.serve))
}

// parseResource returns the group, resource and subresource of a Kubernetes API path. The result is empty for discovery
// paths.
func parseResource(path string) (resource string, ok bool) {
	parts := strings.Split(strings.Trim(path, "/"), "/")
	if slices.ContainsFunc(parts, func(part string) bool { return part == "" || part == "." || part == ".." }) {
		return "", false
	}
	group := ""
	switch parts[0] {
	case "version":
		return "", len(parts) == 1
	case "api":
		parts = parts[1:]
	case "apis":
		if parts = parts[1:]; len(parts) > 0 {
			group, parts = parts[0], parts[1:]
		}
	default:
		return "", false
	}
	if len(parts) < 2 {
		return "", true
	}
	if parts = parts[1:]; parts[0] == "namespaces" && len(parts) > 2 {
		parts = parts[2:]
	}
	resource = group + "/" + parts[0]
	if len(parts) > 2 { // The subresource follows the name.
		resource += "/" + strings.Join(parts[2:], "/")
	}
	return resource, true
}

// isAllowed reports whether a path may be proxied.
func (a *API) isAllowed(path string) bool {
	resource, ok := parseResource(path)
	isPublished := strings.HasSuffix(path, "/"+defaults.ConfigMap) || path == "/api/v1/namespaces/kube-public/configmaps/muster-scheduler"
	if resource == "/configmaps" {
		return isPublished
	}
	return ok && (resource == "" || a.readable[resource])
}

func (a *API) serve(c huma.Context) {
	request, w := humachi.Unwrap(c)
	path := strings.TrimPrefix(request.URL.Path, prefix)
	if !a.isAllowed(path) {
		server.Refuse(w, problem.New(http.StatusForbidden, fmt.Sprintf("Muster's server does not proxy %.200q", path),
			"It serves only jobs, their pods, events and logs. Use a kubeconfig to read other resources."))
		return
	}
	if err := budget.From(c.Context()).Take(budget.Relay); err != nil {
		server.Refuse(w, err)
		return
	}
	resp, err := a.forward(c.Context(), path, request)
	if err != nil {
		server.Refuse(w, problem.Of(err))
		return
	}
	defer func() { _ = resp.Body.Close() }() // It was only read.
	for _, name := range []string{"Content-Type", "Content-Encoding", "Retry-After", "Warning"} {
		if values := resp.Header.Values(name); len(values) > 0 {
			w.Header()[name] = values
		}
	}
	w.WriteHeader(resp.StatusCode)
	_, _ = io.Copy(server.Flushing(c), resp.Body) // The client sees that the stream has ended.
}

// forward sends the request to the API server as the caller. It copies only content negotiation headers and User-Agent,
// because other headers could change the caller's identity.
func (a *API) forward(ctx context.Context, path string, from *http.Request) (*http.Response, error) {
	//nolint:gosec // The path is escaped.
	to := a.cluster.JoinPath((&url.URL{Path: path}).EscapedPath())
	to.RawQuery = from.URL.RawQuery
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, to.String(), http.NoBody)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"Accept", "Accept-Encoding", "User-Agent"} {
		if value := from.Header.Get(name); value != "" {
			request.Header.Set(name, value)
		}
	}
	return a.client.Do(request)
}
