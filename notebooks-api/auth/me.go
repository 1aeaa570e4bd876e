package auth

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/metadata"

	"muster.sh/muster/notebooks-api/problem"
)

// Me describes the caller, and the namespaces in which the caller may submit jobs.
type Me struct {
	Name      string   `json:"name" doc:"Your user name, as recorded on the jobs that you submit."`
	Groups    []string `json:"groups" doc:"The groups whose permissions you have."`
	KnownBy   string   `json:"knownBy" enum:"cluster,issuer" doc:"How you are authenticated. With cluster, Kubernetes accepts your token and you have your own permissions. With issuer, only the token's issuer is trusted and you have the permissions of your groups."`
	Namespace string   `json:"namespace" doc:"Your default namespace. It is your service account's or your team's namespace, or else default."`

	Everywhere bool     `json:"everywhere,omitempty" doc:"True if you may submit jobs in all namespaces."`
	Namespaces []string `json:"namespaces" doc:"The namespaces in which you may submit jobs."`
	More       bool     `json:"more,omitempty" doc:"True if the cluster has more namespaces than were checked, so the list may be incomplete."`
}

// Identity serves GET /v1/me.
type Identity struct {
	access *Access
	own    metadata.Interface
	kinds  []schema.GroupResource

	mu    sync.Mutex
	names []string
	until time.Time
}

// NewIdentity returns an Identity that checks in which namespaces a caller may create any of the given kinds. It lists
// namespaces with the server's own permissions, and shows a caller only the namespaces that pass this check.
func NewIdentity(access *Access, own metadata.Interface, kinds ...schema.GroupResource) *Identity {
	return &Identity{access: access, own: own, kinds: kinds}
}

// Register adds GET /v1/me to api.
func (i *Identity) Register(api huma.API) {
	huma.Register(api, huma.Operation{
		OperationID: "get-me", Method: http.MethodGet, Path: "/v1/me", Tags: []string{"me"},
		Summary: "Get the current user and the namespaces in which they may submit jobs", Errors: problem.Statuses(403),
	}, func(ctx context.Context, _ *struct{}) (*struct{ Body Me }, error) {
		me, err := i.me(ctx)
		return &struct{ Body Me }{me}, err
	})
}

func (i *Identity) me(ctx context.Context) (Me, error) {
	caller := From(ctx)
	me := Me{Name: caller.Name, Groups: slices.Concat([]string{}, caller.Groups), KnownBy: "cluster", Namespace: caller.Home()}
	if caller.external {
		me.KnownBy = "issuer"
	}
	var err error
	if me.Everywhere, err = i.maySubmit(ctx, metav1.NamespaceAll); err != nil {
		return me, err
	}
	all, err := i.namespaces(ctx)
	if err != nil {
		return me, problem.Of(err)
	}
	if me.More = len(all) > maxNamespaces; me.More {
		all = all[:maxNamespaces]
	}
	allowed := make([]bool, len(all))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentReviews)
	for n, name := range all {
		group.Go(func() (err error) {
			allowed[n] = me.Everywhere
			if !me.Everywhere {
				allowed[n], err = i.maySubmit(ctx, name)
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return me, err
	}
	me.Namespaces = []string{}
	for n, name := range all {
		if allowed[n] {
			me.Namespaces = append(me.Namespaces, name)
		}
	}
	return me, nil
}

const (
	// maxNamespaces is the maximum number of namespaces that are checked for a caller, and maxConcurrentReviews limits
	// the concurrent checks.
	maxNamespaces        = 1000
	maxConcurrentReviews = 16
)

func (i *Identity) maySubmit(ctx context.Context, namespace string) (bool, error) {
	for _, kind := range i.kinds {
		if allowed, err := i.access.May(ctx, "create", kind, namespace); allowed || err != nil {
			return allowed, err
		}
	}
	return false, nil
}

// namespaces returns the sorted names of all namespaces.
func (i *Identity) namespaces(ctx context.Context) ([]string, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if time.Now().Before(i.until) {
		return i.names, nil
	}
	list, err := i.own.Resource(schema.GroupVersionResource{Version: "v1", Resource: "namespaces"}).
		List(ctx, metav1.ListOptions{ResourceVersion: "0"}) // The API server's cache is recent enough.
	if err != nil {
		return nil, err
	}
	i.names = make([]string, len(list.Items))
	for n := range list.Items {
		i.names[n] = list.Items[n].Name
	}
	slices.Sort(i.names)
	i.until = time.Now().Add(accessCacheTTL)
	return i.names, nil
}
