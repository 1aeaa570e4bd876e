// Package permissions reports the namespaces that callers can see, and the actions and queues that they may use there, so
// that a client can offer only those. The responses are advice: Kubernetes and the scheduler still check each request.
package permissions

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"
	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

const (
	// maxNamespaces is the maximum number of namespaces that are checked for a caller.
	maxNamespaces = 1000
	// maxConcurrentReviews limits the concurrent access reviews of one request.
	maxConcurrentReviews = 16
)

// API serves the permissions of the caller.
type API struct {
	access    *auth.Access
	directory *Directory
}

// New returns an API.
func New(access *auth.Access, directory *Directory) *API { return &API{access, directory} }

// Register adds the routes.
func (a *API) Register(api huma.API) {
	op := server.Tagged("me")
	huma.Register(api, op("get-permissions", http.MethodGet, "/v1/permissions",
		"Get the actions and queues that you may use in a namespace", 403), a.permissions)
	huma.Register(api, op("list-namespaces", http.MethodGet, "/v1/namespaces", "List the namespaces whose workloads you may see", 403),
		a.namespaces)
}

// NamespacePermissions lists the actions and queues that the caller may use in one namespace.
type NamespacePermissions struct {
	Namespace string   `json:"namespace"`
	Create    []string `json:"create" nullable:"false" doc:"The kinds that you may create, such as Job, LightVM or AlertRule. Image means that you may push images."`
	Change    []string `json:"change" nullable:"false" doc:"The kinds that you may change, for example to suspend, cancel, stop or scale them."`
	Delete    []string `json:"delete" nullable:"false" doc:"The kinds that you may delete."`

	Exec        bool `json:"exec" doc:"Whether you may run commands in pods."`
	PortForward bool `json:"portForward" doc:"Whether you may connect to the ports of pods, which you need to open a notebook."`
	Logs        bool `json:"logs" doc:"Whether you may read the logs of pods."`

	Queues       []string `json:"queues" nullable:"false" doc:"The open queues that workloads in the namespace may be charged to."`
	DefaultQueue string   `json:"defaultQueue" doc:"The queue that is charged if a workload names none. It is missing from queues if it cannot be used."`
}

// NamespaceList lists the namespaces whose workloads the caller may see.
type NamespaceList struct {
	Items []string `json:"items" nullable:"false"`
	More  bool     `json:"more,omitempty" doc:"True if the cluster has more namespaces than were checked, so the list may be incomplete."`
}

type permissionsRequest struct {
	Namespace string `query:"namespace" maxLength:"63" doc:"Defaults to your default namespace."`
}

type response[T any] struct{ Body T }

var (
	pods = schema.GroupResource{Resource: "pods"}

	// resources maps each kind that users manage to its resource.
	resources = func() map[string]schema.GroupResource {
		all := map[string]schema.GroupResource{"AlertRule": v1alpha1.AlertRuleResource.GroupResource(), "Image": registryapi.Repositories}
		for _, kind := range jobview.All {
			all[kind.API] = kind.Resource().GroupResource()
		}
		return all
	}()
)

func (a *API) permissions(ctx context.Context, r *permissionsRequest) (*response[NamespacePermissions], error) {
	p := NamespacePermissions{Namespace: cmp.Or(r.Namespace, auth.From(ctx).Home())}
	visible, err := a.maySee(ctx, p.Namespace)
	if err != nil {
		return nil, err
	}
	for verb, kinds := range map[string]*[]string{"create": &p.Create, "patch": &p.Change, "delete": &p.Delete} {
		if *kinds, err = a.allowedKinds(ctx, verb, p.Namespace); err != nil {
			return nil, err
		}
	}
	if !visible && len(p.Create) == 0 { // The queues of a namespace are not shown to other tenants.
		return nil, problem.New(http.StatusForbidden, fmt.Sprintf("you do not have access to namespace %q", p.Namespace),
			"Choose another namespace, or ask an administrator for the role view or edit.")
	}
	for _, check := range []struct {
		allowed        *bool
		verb, resource string
	}{{&p.Exec, "create", "pods/exec"}, {&p.PortForward, "create", "pods/portforward"}, {&p.Logs, "get", "pods/log"}} {
		if *check.allowed, err = a.access.May(ctx, check.verb, schema.GroupResource{Resource: check.resource}, p.Namespace); err != nil {
			return nil, err
		}
	}
	p.Queues, p.DefaultQueue, err = a.directory.queuesOf(ctx, p.Namespace)
	return &response[NamespacePermissions]{p}, err
}

func (a *API) allowedKinds(ctx context.Context, verb, namespace string) ([]string, error) {
	return filter(ctx, slices.Sorted(maps.Keys(resources)), func(ctx context.Context, kind string) (bool, error) {
		return a.access.May(ctx, verb, resources[kind], namespace)
	})
}

// maySee reports whether the caller may list Jobs or pods in a namespace. Checking every kind would multiply the access
// reviews for each namespace of the cluster.
func (a *API) maySee(ctx context.Context, namespace string) (bool, error) {
	if allowed, err := a.access.May(ctx, "list", resources[jobview.BatchJob.API], namespace); allowed || err != nil {
		return allowed, err
	}
	return a.access.May(ctx, "list", pods, namespace)
}

func (a *API) namespaces(ctx context.Context, _ *struct{}) (*response[NamespaceList], error) {
	everywhere, err := a.maySee(ctx, "")
	if err != nil {
		return nil, err
	}
	names, err := a.directory.namespaceNames(ctx)
	if err != nil || everywhere {
		return &response[NamespaceList]{NamespaceList{Items: append([]string{}, names...)}}, err
	}
	list := NamespaceList{More: len(names) > maxNamespaces}
	list.Items, err = filter(ctx, names[:min(len(names), maxNamespaces)], a.maySee)
	return &response[NamespaceList]{list}, err
}

// filter returns the names that pass a check, in their original order. It runs the checks concurrently.
func filter(ctx context.Context, names []string, check func(context.Context, string) (bool, error)) ([]string, error) {
	passed := make([]bool, len(names))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentReviews)
	for i, name := range names {
		group.Go(func() (err error) {
			passed[i], err = check(ctx, name)
			return err
		})
	}
	err := group.Wait()
	kept := []string{}
	for i, name := range names {
		if passed[i] {
			kept = append(kept, name)
		}
	}
	return kept, err
}
