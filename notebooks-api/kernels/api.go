// Package kernels is the part of the HTTP API that runs the kernels of people's own Jupyter: it speaks the
// protocol of Jupyter's gateways, so that "jupyter lab --gateway-url=$URL/gateway" needs nothing else.
//
// A kernel is a Job with one pod, submitted like any other: it waits in a queue, is charged, and may be preempted. Its id
// is that of the job. All that is true of it is on that object or known to the agent in its pod (package agent), so
// any replica serves any kernel, also after a restart.
package kernels

import (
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
	"k8s.io/client-go/kubernetes"

	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/tunnel"
)

// Jobs submits and finds jobs with the rights of the caller in the context.
type Jobs interface {
	Submit(ctx context.Context, manifest []byte, key string) (*jobs.Job, error)
	Select(context.Context, *jobs.Filter) ([]jobs.Labelled, error)
	Look(ctx context.Context, id string) (*jobs.Job, *unstructured.Unstructured, error)
	Log(ctx context.Context, id string, lines int64) (io.ReadCloser, error)
	Remove(ctx context.Context, id string) error
}

// Options are the administrator's.
type Options struct {
	// Specs has the kernels that there are.
	Specs Specs
	// Image is that of Muster, which has the program muster-notebook.
	Image string
}

// API serves kernels.
type API struct {
	Options
	jobs    Jobs
	cluster Cluster
	agents  *http.Client
	address func(ctx context.Context, pod types.NamespacedName, run string, port int) string
	// found are the pods of kernels, by the ids of their jobs.
	found *cache.LRUExpireCache
	// pulse is how often a client has to show that it is there, and its token that it is good.
	pulse time.Duration
}

var _ server.Bearer = &API{}

// New returns an API. The client acts as the caller of each request, and the transport reaches pods as that of
// [tunnel.Dialer] does.
func New(jobs Jobs, cluster kubernetes.Interface, pods http.RoundTripper, o Options) *API {
	const (
		most  = 10_000
		pulse = 30 * time.Second
	)
	return &API{Options: o, jobs: jobs, cluster: objects{cluster}, agents: &http.Client{Transport: pods}, address: tunnel.Address, found: cache.NewLRUExpireCache(most), pulse: pulse}
}

const (
	prefix = "/gateway"
	tag    = "kernels"
	// maxBody bounds a request, which has variables of people's at most.
	maxBody = 1 << 20
)

// Route makes one path of all that clients make of a URL with and without a slash at its end.
func (a *API) Route(asked string) string {
	if _, rest := inPath(asked); rest != "" {
		return rest
	}
	asked = path.Clean(asked)
	if asked != prefix && !strings.HasPrefix(asked, prefix+"/") {
		return ""
	}
	return asked
}

// Token is the one in a path. Programs that run notebooks without a page, such as nbclient, can open a socket with
// no other.
func (a *API) Token(asked string) string {
	token, _ := inPath(asked)
	return token
}

// inPath returns the token in a path, if there is one, and the path without it.
func inPath(asked string) (token, rest string) {
	its, has := strings.CutPrefix(path.Clean(asked), prefix+"/token/")
	if !has {
		return "", ""
	}
	token, rest, _ = strings.Cut(its, "/")
	return token, path.Join(prefix, rest)
}

// Refusal is a problem as Jupyter's clients read it.
type Refusal struct {
	Message string `json:"message"`
	Reason  string `json:"reason"`
}

func refusalOf(p *problem.Problem) Refusal { return Refusal{p.Error(), p.Error()} }

// Refuse answers with a problem in Jupyter's form.
func (a *API) Refuse(w http.ResponseWriter, _ *http.Request, p *problem.Problem) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(refusalOf(p)) // Who asks may be gone.
}

// Register has the API serve kernels.
func (a *API) Register(api huma.API) {
	group := huma.NewGroup(api, prefix)
	group.UseTransformer(func(ctx huma.Context, _ string, answer any) (any, error) {
		if p, is := answer.(*problem.Problem); is {
			ctx.SetHeader("Content-Type", "application/json")
			return refusalOf(p), nil
		}
		return answer, nil
	})
	huma.Register(group, operation("kernels-version", http.MethodGet, "/api", "Say which version of Jupyter's protocol this is"), a.version)
	huma.Register(group, operation("list-kernelspecs", http.MethodGet, pathSpecs, "List the kernels that can be started"), a.listSpecs)
	huma.Register(group, operation("get-kernelspec", http.MethodGet, pathSpecs+"/{name}", "Get a kernel that can be started"), a.getSpec)
	a.registerKernels(group)
	a.registerSessions(group)
	huma.Register(group, server.Stream(operation("connect-kernel", http.MethodGet, pathKernel+"/channels", "Exchange messages with a kernel, by a WebSocket"), "application/octet-stream"), a.channels)
	describe(api.OpenAPI())
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{
		OperationID: id, Method: method, Path: path, Tags: []string{tag}, Summary: summary, MaxBodyBytes: maxBody, BodyReadTimeout: server.BodyTimeout,
		SkipValidateParams: true, // Clients add what they like.
	}
}

// describe says of all operations what their errors look like.
func describe(api *huma.OpenAPI) {
	text := &huma.Schema{Type: huma.TypeString, Description: "What is wrong, and how to mend it."}
	refusal := &huma.Schema{Type: huma.TypeObject, Required: []string{"message", "reason"}, Properties: map[string]*huma.Schema{"message": text, "reason": text}}
	for _, op := range server.Operations(api) {
		if strings.HasPrefix(op.Path, prefix+"/") {
			op.Responses["default"] = &huma.Response{Description: "Error", Content: map[string]*huma.MediaType{"application/json": {Schema: refusal}}}
		}
	}
}

// Version is that of Jupyter's server whose protocol this is.
type Version struct {
	Body struct {
		Version string `json:"version"`
	} `nameHint:"ServerVersion"`
}

func (a *API) version(context.Context, *struct{}) (*Version, error) {
	v := &Version{}
	v.Body.Version = "2.21.3"
	return v, nil
}

// moment is a time as Jupyter's clients read it, with microseconds and a Z at its end. Others break their lists.
func moment(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000000Z") }
