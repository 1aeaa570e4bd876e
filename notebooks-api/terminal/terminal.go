// Package terminal connects a browser to a shell in a pod of a workload, over a WebSocket. The shell is started with
// the caller's own permission for pods/exec. The start and the end of each session are audited, but never its content.
// The package also relays the CLI's commands and forwarded ports to the Kubernetes API, with the same audit.
//
// Binary messages carry the terminal's input and output. Text messages are JSON: the client sends a [control], and the
// server sends a [notice] when the shell starts and when the session ends.
package terminal

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"
	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/podexec"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

const (
	// maxSessions is the number of terminals that one caller may have open on one replica.
	maxSessions = 10
	// passPurpose restricts a pass to the renewal of terminal sessions.
	passPurpose = "terminal renewal"
)

// Jobs finds jobs with the caller's permissions.
type Jobs interface {
	Open(ctx context.Context, id string) (*jobview.Job, error)
}

// Access authorizes callers. See [auth.Access].
type Access interface {
	May(ctx context.Context, verb string, resource schema.GroupResource, namespace string) (bool, error)
}

// Passes issues and redeems the credentials that extend a session. See [auth.Sessions.Pass].
type Passes interface {
	Pass(r *http.Request, purpose string) (string, error)
	Holder(ctx context.Context, pass, purpose string) (*auth.Caller, error)
}

// Options are the dependencies of an API. The clients must act as the caller; see [auth.Client].
type Options struct {
	Jobs    Jobs
	Access  Access
	Passes  Passes
	Cluster kubernetes.Interface
	Objects dynamic.Interface
	Config  *rest.Config
}

// API serves terminals.
type API struct {
	Options
	// executor returns the executor of a command in a container.
	executor func(context.Context, *target, corev1.PodExecOptions) (remotecommand.Executor, error)
	// checkInterval is how often a session checks that its client is connected and still has permission.
	checkInterval time.Duration

	mu sync.Mutex
	// open counts the sessions of each caller.
	open map[string]int
}

// New returns an API.
func New(o Options) *API {
	return &API{
		Options: o, checkInterval: 15 * time.Second, open: map[string]int{},
		executor: func(ctx context.Context, t *target, options corev1.PodExecOptions) (remotecommand.Executor, error) {
			options.Container = t.container
			return podexec.New(auth.Acting(ctx, o.Config), t.namespace, t.pod, options)
		},
	}
}

// Request selects a container of a workload.
type Request struct {
	ID        string `path:"id" maxLength:"320" doc:"The ID of a job, or NAMESPACE.NAME for other workloads."`
	Pod       string `query:"pod" maxLength:"253" doc:"The name of one of the workload's pods."`
	Container string `query:"container" maxLength:"63" doc:"Defaults to the pod's main container."`
}

// Register adds the routes.
func (a *API) Register(api huma.API) {
	a.registerRelays(api)
	for _, c := range collections {
		op, path := server.Tagged(c.noun+"s"), "/v1/"+c.noun+"s/{id}/terminal"
		open := server.LongRunning(op("open-"+c.noun+"-terminal", http.MethodGet, path, "Open a shell in a pod of a "+c.noun, 403, 404, 409))
		open.Description = "Upgrades to a WebSocket. A request without an upgrade only checks that a terminal can be opened, because " +
			"browsers do not reveal why a WebSocket was refused. The header " + renewalHeader + " of that response extends an open session."
		open.DefaultStatus = http.StatusNoContent
		huma.Register(api, open, func(_ context.Context, r *Request) (*huma.StreamResponse, error) {
			return &huma.StreamResponse{Body: func(ctx huma.Context) {
				request, w := humachi.Unwrap(ctx)
				if err := a.serve(w, request.WithContext(ctx.Context()), c, r); err != nil {
					server.Refuse(w, err)
				}
			}}, nil
		})
	}
}

// renewalHeader carries a pass for the caller's current token. An open WebSocket does not see a refreshed cookie.
const renewalHeader = "Muster-Renewal"

// serve handles a request. It returns an error only if it has not responded.
func (a *API) serve(w http.ResponseWriter, request *http.Request, c collection, r *Request) error {
	ctx := request.Context()
	t, err := a.admit(request, c, r)
	if !strings.EqualFold(request.Header.Get("Upgrade"), "websocket") {
		if err != nil {
			return err
		}
		return a.confirm(w, request)
	}
	if err == nil {
		err = budget.From(ctx).Take(budget.Relay)
	}
	if err != nil {
		server.Audit(ctx, "open-terminal", r.ID, r.Pod, statusOf(err))
		return err
	}
	defer server.DelayShutdown(ctx)()
	socket, err := websocket.Accept(w, request, &websocket.AcceptOptions{InsecureSkipVerify: true}) // admit has checked the origin.
	if err != nil {
		return nil //nolint:nilerr // Accept has sent the error response.
	}
	s := newSession(a, t, socket, auth.From(ctx))
	release, err := a.reserve(auth.From(ctx).Quota())
	if err != nil {
		server.Audit(ctx, "open-terminal", r.ID, t.String(), statusOf(err))
		s.close(err)
		return nil
	}
	server.Audit(ctx, "open-terminal", r.ID, t.String(), http.StatusOK)
	s.run(ctx, func(reason *problem.Problem) {
		release()
		server.Note(ctx, "reason", reason.Code)
		server.Audit(ctx, "close-terminal", r.ID, t.String(), http.StatusOK)
	})
	return nil
}

// confirm responds to a request without an upgrade.
func (a *API) confirm(w http.ResponseWriter, request *http.Request) error {
	pass, err := a.Passes.Pass(request, passPurpose)
	if err != nil {
		return err
	}
	if pass != "" {
		w.Header().Set(renewalHeader, pass)
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

var crossOrigin = http.NewCrossOriginProtection()

// admit returns the container that a request selects, if the caller may open a shell in it.
func (a *API) admit(request *http.Request, c collection, r *Request) (*target, error) {
	// Unlike other routes, a terminal rejects other origins with every credential, because CORS does not apply to
	// WebSockets. Check always allows GET.
	checked := *request
	checked.Method = http.MethodPost
	if err := crossOrigin.Check(&checked); err != nil {
		return nil, problem.New(http.StatusForbidden, "pages of other origins cannot open a terminal", "Open the terminal in the console.").
			WithCode("CrossOrigin").Because(err)
	}
	ctx := request.Context()
	workload, err := a.find(ctx, c, r.ID)
	if err != nil {
		return nil, err
	}
	if err := a.authorize(ctx, workload.Object.GetNamespace()); err != nil {
		return nil, err
	}
	return a.selectContainer(ctx, workload, r)
}

// authorize returns a problem unless the caller may exec into the pods of a namespace. The API server checks the
// permission too, but only when a shell starts.
func (a *API) authorize(ctx context.Context, namespace string) error {
	allowed, err := a.Access.May(ctx, "create", schema.GroupResource{Resource: "pods/exec"}, namespace)
	if err != nil || allowed {
		return err
	}
	return problem.New(http.StatusForbidden, "you do not have permission to run commands in the pods of namespace "+namespace,
		"Ask an administrator of the namespace for the permission pods/exec, for example through the Kubernetes role edit.").
		WithCode("Forbidden")
}

// reserve counts a session against the limit of its owner.
func (a *API) reserve(owner string) (release func(), err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.open[owner] >= maxSessions {
		return nil, problem.New(http.StatusTooManyRequests, fmt.Sprintf("you have reached the limit of %d open terminals", maxSessions),
			"Close a terminal in another browser tab, and connect again.").WithCode("TooManyTerminals")
	}
	a.open[owner]++
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.open[owner]--; a.open[owner] == 0 {
			delete(a.open, owner)
		}
	}, nil
}

// statusOf returns the HTTP status of an error.
func statusOf(err error) int {
	if p, ok := errors.AsType[*problem.Problem](err); ok {
		return p.Status
	}
	return http.StatusInternalServerError
}
