// Package capacity reports cluster utilization: the current resources and allocations of each node, and the usage of
// queues and job kinds during the last day.
package capacity

import (
	"context"
	"net/http"
	"net/url"

	"github.com/danielgtaylor/huma/v2"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/notebooks-api/problem"
)

// API serves the node and load endpoints. It queries the scheduler as the caller, so callers see only data that they
// are permitted to see.
type API struct {
	scheduler *schedulerclient.Client
	access    *auth.Access
	store     *history.Store
	// Pods returns the pods of workloads that run on the given nodes. If it is nil, nodes list only gangs.
	Pods func(nodes map[string]bool) []Pod
}

// New returns an API. If store is nil, the load history is unavailable.
func New(scheduler *schedulerclient.Client, access *auth.Access, store *history.Store) *API {
	return &API{scheduler: scheduler, access: access, store: store}
}

// Register adds the node, load and window routes to api.
func (a *API) Register(api huma.API) {
	errors := problem.Statuses(403)
	huma.Register(api, huma.Operation{
		OperationID: "list-nodes", Method: http.MethodGet, Path: "/v1/nodes", Tags: []string{"pool"},
		Summary:     "List nodes with their capacity, free resources and allocations",
		Description: "Allocations in namespaces where you may not list pods are shown only as a total.", Errors: errors,
	}, a.nodes)
	huma.Register(api, huma.Operation{
		OperationID: "get-load", Method: http.MethodGet, Path: "/v1/load", Tags: []string{"pool"},
		Summary: "Get the cluster's utilization during the last day, by queue and by job kind", Errors: errors,
	}, a.load)
	huma.Register(api, huma.Operation{
		OperationID: "list-windows", Method: http.MethodGet, Path: "/v1/windows", Tags: []string{"pool"},
		Summary:     "List maintenance windows, advance reservations and booked starts",
		Description: "Bookings in namespaces where you may not list pods have no name.", Errors: errors,
	}, a.windows)
}

// Windows is the response that lists all windows.
type Windows struct{ Body explainv1.WindowList }

func (a *API) windows(ctx context.Context, _ *struct{}) (*Windows, error) {
	list, err := a.scheduler.Windows(ctx)
	if err != nil {
		return nil, problem.Of(err)
	}
	return &Windows{*list}, nil
}

// NodesRequest selects a page of nodes.
type NodesRequest struct {
	Limit  string `query:"limit" pattern:"^[1-9][0-9]{0,3}$" default:"500" doc:"The maximum number of nodes on a page. Values above 500 are treated as 500."`
	Cursor string `query:"cursor" maxLength:"400" doc:"The value of next from the previous page."`
}

// Nodes is a page of nodes, sorted by name.
type Nodes struct {
	Body struct {
		Items []explainv1.Node `json:"items"`
		Next  string           `json:"next,omitempty" doc:"The cursor of the next page. Omitted on the last page."`
	} `nameHint:"NodeList"`
}

func (a *API) nodes(ctx context.Context, r *NodesRequest) (*Nodes, error) {
	query := url.Values{"limit": {r.Limit}}
	if r.Cursor != "" {
		query.Set("continue", r.Cursor)
	}
	page, err := a.scheduler.Nodes(ctx, query)
	if err != nil {
		return nil, problem.Of(err)
	}
	if err := a.nameWorkloads(ctx, page.Items); err != nil {
		return nil, err
	}
	resp := &Nodes{}
	resp.Body.Items, resp.Body.Next = page.Items, page.Continue
	return resp, nil
}
