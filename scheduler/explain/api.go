package explain

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// API serves the API that package api/explain/v1 defines. Unlike Handler, it is meant for tenants: gangs in namespaces
// that the caller cannot see appear only as counts.
type API struct {
	Querier
	// Leads reports whether this replica is the leader and has loaded the cluster state. If not, it also returns the
	// leader's identity, if known.
	Leads func() (leader string, leads bool)
	// UserOf, if set, returns the caller as the user of a gang.
	UserOf func(*http.Request) string
	// MayList reports whether the caller may list pods in a namespace. An empty namespace means all namespaces.
	MayList func(r *http.Request, namespace string) (bool, error)
	Now     func() time.Time
	// Shape returns the resource requests and placement constraints of the hypothetical pods in a what-if query.
	Shape func(*v1.WhatIf, *v1.Members) gang.Shape
	// Settings returns the settings that the template of hypothetical pods declares for its gang.
	Settings func(*v1.Members) (gang.Gang, error)
	// Priority describes a PriorityClass, or the default class for an empty name.
	Priority func(class string) (value int64, neverPreempts, exists bool)
	// PodsOf returns the pods that belong to an object, such as a Deployment, and the gangs of the object's pods that
	// have scheduling gates. An empty kind matches all kinds. PodsOf may be nil.
	PodsOf func(namespace, kind, name string) ([]gang.PodID, []gang.ID)
	// PrePull returns the progress of a gang's image pre-pull, or nil if the gang has none. PrePull may be nil.
	PrePull func(gang.ID) *v1.PrePull
	// Quarantine returns why a node is quarantined, or "". Quarantine may be nil.
	Quarantine func(node string) string
	// Window converts the spec of a hypothetical window. If the spec has no start and no schedule, the result has no start either.
	Window func(name string, spec *v1alpha1.NodeWindowSpec, now time.Time) window.Window
	// Estimates may be nil.
	Estimates *Estimates
	// Admits reports whether the caller is within the rate limit.
	Admits func(r *http.Request) bool

	// searchAllowance is the remaining time for what-if queries. Only the loop's goroutine accesses it.
	searchAllowance allowance
}

const (
	// requestTimeout is the maximum time that a caller waits for a response.
	requestTimeout = 5 * time.Second
	// maxReviews is the maximum number of namespaces for which one request checks the caller's access.
	maxReviews = 64
)

// Handler serves the paths of the API.
func (a *API) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/gangs", jsonHandler(a, a.Gangs))
	mux.HandleFunc("GET /v1/gangs/{namespace}/{name...}", jsonHandler(a, a.Gang))
	mux.HandleFunc("GET /v1/queues", jsonHandler(a, a.Queues))
	mux.HandleFunc("GET /v1/nodes", jsonHandler(a, a.Nodes))
	mux.HandleFunc("POST /v1/whatif", jsonHandler(a, a.whatIf))
	return mux
}

// jsonHandler returns a handler that writes the result of find as JSON, or a problem if find fails.
func jsonHandler[T any](a *API, find func(*http.Request) (T, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		found, problem := Answer(a, r, find)
		if problem != nil {
			writeProblem(w, problem)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(found)
	}
}

// Answer calls find for a request, if this replica is the leader and the caller is within the rate limit.
func Answer[T any](a *API, r *http.Request, find func(*http.Request) (T, error)) (found T, problem *v1.Problem) {
	if leader, leads := a.Leads(); !leads {
		return found, &v1.Problem{
			Title: "this replica is not the leader", Status: http.StatusServiceUnavailable,
			Detail: "send the request to the leader replica", Leader: leader,
		}
	}
	if !a.Admits(r) {
		return found, &v1.Problem{Title: "too many requests", Status: http.StatusTooManyRequests, Detail: "retry in a second"}
	}
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	found, err := find(r.WithContext(ctx))
	if err != nil {
		return found, problemOf(err)
	}
	return found, nil
}

func problemOf(err error) *v1.Problem {
	var p *v1.Problem
	switch {
	case errors.As(err, &p):
		return p
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return &v1.Problem{Title: "the scheduler is busy", Status: http.StatusServiceUnavailable, Detail: "retry in a moment"}
	}
	return &v1.Problem{
		Title: "cannot check the caller's permissions with the API server", Status: http.StatusServiceUnavailable, Detail: err.Error(),
	}
}

func writeProblem(w http.ResponseWriter, p *v1.Problem) {
	w.Header().Set("Content-Type", "application/problem+json")
	if p.Status == http.StatusServiceUnavailable || p.Status == http.StatusTooManyRequests {
		w.Header().Set("Retry-After", "1")
	}
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p)
}

// Gangs lists the gangs that the caller may see, and counts the others.
func (a *API) Gangs(r *http.Request) (*v1.GangList, error) {
	q, err := readQuery(r, "queue", "namespace", "verdict", "estimated", "limit", "continue")
	if err != nil {
		return nil, err
	}
	selected := core.Selection{Queue: q.Get("queue"), Namespace: q.Get("namespace"), Code: gang.Code(q.Get("verdict"))}
	starts := sync.OnceValue(func() *Starts { return a.Estimates.Current(r.Context()) })
	if text := q.Get("estimated"); text == "true" {
		selected.Includes = starts().has
	} else if text != "" {
		return nil, invalid("estimated=%.20s is not supported; use estimated=true, or omit the parameter", text)
	}
	var census core.Census
	if err := a.Query(r.Context(), func(m *core.Machine) { census = m.Census(selected) }); err != nil {
		return nil, err
	}
	sees, err := a.visibleNamespaces(r, selected.Namespace, census)
	if err != nil {
		return nil, err
	}
	var records []core.Record
	if err := a.Query(r.Context(), func(m *core.Machine) { records = m.Page(selected, sees, gang.ID(q.after), q.limit+1) }); err != nil {
		return nil, err
	}
	list := &v1.GangList{Items: []v1.Gang{}, Others: others(census, sees)}
	if len(records) > q.limit {
		records = records[:q.limit]
		list.Continue = token(string(records[q.limit-1].Gang))
	}
	list.Items = append(list.Items, a.gangsOf(starts, records...)...)
	return list, nil
}

// gangsOf converts records, and adds the likely starts of the waiting gangs.
func (a *API) gangsOf(current func() *Starts, records ...core.Record) []v1.Gang {
	var starts *Starts
	if slices.ContainsFunc(records, func(r core.Record) bool { return r.Start != nil && core.AwaitsTurn(r.Verdict.Code) }) {
		starts = current()
	}
	gangs := make([]v1.Gang, len(records))
	for i := range records {
		gangs[i] = gangOf(&records[i])
		starts.addTo(gangs[i].Start, &records[i], a.Now())
	}
	return gangs
}

// visibleNamespaces returns a function that reports whether the caller may see a namespace, which requires permission
// to list its pods.
func (a *API) visibleNamespaces(r *http.Request, only string, census core.Census) (func(namespace string) bool, error) {
	if only != "" {
		return func(string) bool { return true }, a.mustList(r, only)
	}
	all, err := a.MayList(r, "")
	if err != nil || all {
		return func(string) bool { return true }, err
	}
	may := map[string]bool{}
	namespaces := ordered.Keys(census)
	for _, n := range namespaces[:min(len(namespaces), maxReviews)] {
		if may[n], err = a.MayList(r, n); err != nil {
			return nil, err
		}
	}
	return func(namespace string) bool { return may[namespace] }, nil
}

// mustList returns an error if the caller may not list pods in the namespace.
func (a *API) mustList(r *http.Request, namespace string) error {
	may, err := a.MayList(r, namespace)
	if err != nil || may {
		return err
	}
	return &v1.Problem{
		Title: "access to the gangs of namespace " + namespace + " is denied", Status: http.StatusForbidden,
		Detail: "viewing gangs requires permission to list pods in the namespace; ask an administrator for it",
	}
}

// others counts the gangs that the caller does not see.
func others(census core.Census, sees func(namespace string) bool) v1.Others {
	var o v1.Others
	for namespace, counts := range census {
		if sees(namespace) {
			continue
		}
		if o.Verdicts == nil {
			o.Verdicts = map[string]int{}
		}
		for code, count := range counts {
			o.Gangs += count
			o.Verdicts[string(code)] += count
		}
	}
	return o
}

// Queues lists the queues that have a Queue object, and the default queue. Other queue names are omitted, because those
// names appear only on a tenant's pods and are private to that tenant.
func (a *API) Queues(r *http.Request) (*v1.QueueList, error) {
	q, err := readQuery(r, "limit", "continue")
	if err != nil {
		return nil, err
	}
	list, err := a.allQueues(r)
	if err != nil {
		return nil, err
	}
	all := list.Items
	list.Items = []v1.Queue{}
	for i := range all {
		switch {
		case all[i].Name <= q.after:
		case len(list.Items) == q.limit:
			list.Continue = token(list.Items[q.limit-1].Name)
			return list, nil
		default:
			list.Items = append(list.Items, all[i])
		}
	}
	return list, nil
}

// Queue returns one queue.
func (a *API) Queue(r *http.Request) (*v1.Queue, error) {
	if _, err := readQuery(r); err != nil {
		return nil, err
	}
	all, err := a.allQueues(r)
	if err != nil {
		return nil, err
	}
	name := r.PathValue("name")
	if i := slices.IndexFunc(all.Items, func(q v1.Queue) bool { return q.Name == name }); i >= 0 {
		return &all.Items[i], nil
	}
	return nil, &v1.Problem{
		Title: "queue " + name + " not found", Status: http.StatusNotFound,
		Detail: "the API serves only declared queues and the queue " + queue.Default,
	}
}

func (a *API) allQueues(r *http.Request) (*v1.QueueList, error) {
	var records []core.QueueRecord
	var pending, blocked map[string]resource.Vector
	var capacity, unavailable resource.Vector
	if err := a.Query(r.Context(), func(m *core.Machine) {
		records, pending, blocked = m.QueueRecords(), m.Pending(), m.Blocked()
		capacity, unavailable = m.Capacity(), m.Unavailable()
	}); err != nil {
		return nil, err
	}
	list := &v1.QueueList{Total: amountsOf(capacity.Positive()), Unavailable: amountsOf(unavailable)}
	for i := range records {
		if r := &records[i]; r.Declared || r.Name == queue.Default || !r.Used.IsZero() { // A deleted queue can still have pods.
			q := queueOf(r, pending[r.Name])
			q.Blocked = amountsOf(blocked[r.Name])
			list.Items = append(list.Items, q)
		}
	}
	return list, nil
}
