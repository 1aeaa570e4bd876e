// Package livy implements the Apache Livy API for unmodified clients, such as Airflow's Livy operator and sparkmagic. A
// Livy batch is a SparkApplication that is submitted and read like any other job. Only the representation differs.
package livy

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/cache"

	sparkdefaults "muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/tunnel"
)

// Jobs submits and finds jobs with the permissions of the caller in the context.
type Jobs interface {
	Submit(ctx context.Context, manifest []byte, key string) (*jobs.Job, error)
	Select(context.Context, *jobs.Filter) ([]jobs.Labelled, error)
	Get(ctx context.Context, id string) (*jobs.Job, *unstructured.Unstructured, error)
	Log(ctx context.Context, id string, lines int64) (io.ReadCloser, error)
	Remove(ctx context.Context, id string) error
	SparkDefaults(ctx context.Context, namespace string) sparkdefaults.Set
}

// API serves the Livy endpoints.
type API struct {
	jobs     Jobs
	defaults map[string]string
	// publicURL is the URL at which browsers reach this server. If it is empty, links use the host of each request.
	publicURL string
	// drivers sends requests to the drivers of sessions, at the hosts that address returns.
	drivers http.RoundTripper
	address func(ctx context.Context, pod types.NamespacedName, run string, port int) string
	// known caches the job ID for each caller and Livy ID.
	known *cache.LRUExpireCache
}

var _ server.Dialect = &API{}

// idCacheTTL is how long the job of a Livy ID is cached. The mapping never changes.
const (
	idCacheTTL = 10 * time.Minute
	maxKnown   = 10_000
)

// New returns an API. drivers must reach pods like the transport of [tunnel.Dialer]. defaults holds the default Spark
// settings. publicURL is the base of links, and may be empty.
func New(jobs Jobs, drivers http.RoundTripper, defaults map[string]string, publicURL string) *API {
	return &API{
		jobs: jobs, drivers: drivers, address: tunnel.Address, defaults: defaults, publicURL: strings.TrimSuffix(publicURL, "/"),
		known: cache.NewLRUExpireCache(maxKnown),
	}
}

const (
	prefix = "/livy"
	tag    = "livy"
	// maxBody limits a request body. Hand-written code and settings stay far below it.
	maxBody = 1 << 20
	// contentType names the charset, because some clients otherwise assume Latin-1.
	contentType = "application/json; charset=utf-8"
)

// Route returns the canonical form of a Livy path. It removes redundant slashes, and the prefix that Airflow's
// deferrable operators repeat.
func (a *API) Route(requested string) string {
	rest, ok := strings.CutPrefix(path.Clean(requested), prefix)
	if !ok || rest != "" && rest[0] != '/' {
		return ""
	}
	for strings.HasPrefix(rest, prefix+"/") {
		rest = rest[len(prefix):]
	}
	return prefix + rest
}

// Message is the body of Livy's error and status responses.
type Message struct {
	Text string `json:"msg"`
}

// Refuse writes a problem in Livy's format. A GET request gets 503 instead of 429, because polling clients give up on
// the first 429.
func (a *API) Refuse(w http.ResponseWriter, r *http.Request, p *problem.Problem) {
	status := p.Status
	if status == http.StatusTooManyRequests && r.Method == http.MethodGet {
		status = http.StatusServiceUnavailable
	}
	message := refusal(p, w.Header().Set)
	w.Header().Set("Content-Type", contentType)
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(message) // The client may have disconnected.
}

// refusal converts a problem to Livy's format. With status 401 it offers basic authentication, because some clients
// send a password only when they are asked for one.
func refusal(p *problem.Problem, setHeader func(name, value string)) Message {
	if p.Status == http.StatusUnauthorized {
		setHeader("WWW-Authenticate", `Basic realm="Muster", charset="UTF-8"`)
		return Message{p.Title + `: Use any user name, and a Kubernetes token as the password, for example from "kubectl create token NAME".`}
	}
	return Message{withLivyFieldNames(p.Error())}
}

type serverURLKey struct{}

// withServerURL is a middleware that stores the value for serverURL.
func (a *API) withServerURL(c huma.Context, next func(huma.Context)) {
	scheme := "http://"
	if c.TLS() != nil || c.Header("X-Forwarded-Proto") == "https" {
		scheme = "https://"
	}
	next(huma.WithValue(c, serverURLKey{}, cmp.Or(a.publicURL, scheme+c.Host())))
}

// serverURL returns the URL at which the caller's browser reaches this server.
func serverURL(ctx context.Context) string {
	at, _ := ctx.Value(serverURLKey{}).(string)
	return at
}

// Register adds the batch and session routes to api.
func (a *API) Register(api huma.API) {
	group := huma.NewGroup(api, prefix)
	group.UseMiddleware(a.withServerURL)
	group.UseTransformer(func(ctx huma.Context, _ string, body any) (any, error) {
		ctx.SetHeader("Content-Type", contentType)
		if p, ok := body.(*problem.Problem); ok {
			return refusal(p, ctx.SetHeader), nil
		}
		return body, nil
	})
	huma.Register(group, operation("livy-version", http.MethodGet, "/version", "Get the version of Livy that this API emulates"), a.version)
	a.registerBatches(group)
	a.registerSessions(group)
	describe(api.OpenAPI())
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: path, Tags: []string{tag}, Summary: summary, MaxBodyBytes: maxBody,
		BodyReadTimeout: server.BodyTimeout}
}

// describe adds Livy's error format to the description of all Livy operations.
func describe(api *huma.OpenAPI) {
	message := &huma.Schema{Type: huma.TypeObject, Required: []string{"msg"},
		Properties: map[string]*huma.Schema{"msg": {Type: huma.TypeString, Description: "A description of the error and how to fix it."}}}
	for _, op := range server.Operations(api) {
		if strings.HasPrefix(op.Path, prefix+"/") {
			op.Responses["default"] = &huma.Response{Description: "Error",
				Content: map[string]*huma.MediaType{"application/json": {Schema: message}}}
		}
	}
}

// Version is the emulated Livy version, which clients use to choose their requests.
type Version struct {
	Body struct {
		Version string `json:"version"`
	} `nameHint:"ServerVersion"`
}

func (a *API) version(context.Context, *struct{}) (*Version, error) {
	v := &Version{}
	v.Body.Version = "0.9.0-incubating"
	return v, nil
}
