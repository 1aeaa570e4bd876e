// Package visibility serves the queries of package explain as an aggregated Kubernetes API. An APIService makes the API
// server forward requests together with the caller's identity. Every replica serves discovery, and forwards queries to
// the leader.
package visibility

import (
	"encoding/json"
	"net/http"
	"net/url"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/visibility/v1alpha1"
	"muster.sh/muster/scheduler/explain"
)

// API serves the group visibility.muster.sh.
type API struct {
	Explain *explain.API
	// Leader handles queries while this replica is not the leader. It is nil if there is only one replica.
	Leader http.Handler
}

// root is the path prefix of the API.
var root = "/apis/" + v1alpha1.GroupVersion.String()

// Handler serves the API and its discovery documents.
func (a *API) Handler() http.Handler {
	mux := http.NewServeMux()
	describe(mux)
	mux.HandleFunc("GET "+root+"/gangs", a.leaderHandler(a.gangs))
	mux.HandleFunc("GET "+root+"/namespaces/{namespace}/gangs", a.leaderHandler(a.gangs))
	mux.HandleFunc("GET "+root+"/namespaces/{namespace}/gangs/{name}", a.leaderHandler(a.gang))
	mux.HandleFunc("GET "+root+"/queues", a.leaderHandler(a.queues))
	mux.HandleFunc("GET "+root+"/queues/{name}", a.leaderHandler(a.queue))
	mux.HandleFunc("GET "+root+"/nodes", a.leaderHandler(a.nodes))
	mux.HandleFunc("GET "+root+"/nodes/{name}", a.leaderHandler(a.node))
	mux.HandleFunc("GET "+root+"/windows", a.leaderHandler(a.windows))
	mux.HandleFunc("GET "+root+"/windows/{name}", a.leaderHandler(a.window))
	mux.HandleFunc("POST "+root+"/windows", a.leaderHandler(a.checkWindow))
	mux.HandleFunc("POST "+root+"/namespaces/{namespace}/whatifs", a.leaderHandler(a.whatIf))
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		writeStatus(w, &explainv1.Problem{
			Title: "the server could not find the requested resource", Status: http.StatusNotFound,
			Detail: v1alpha1.GroupVersion.String() +
				" supports get and list for gangs, queues, nodes and windows, and create for whatifs and windows",
		})
	})
	return mux
}

// leaderHandler returns a handler for a query that only the leader can serve. Other replicas forward the request.
func (a *API) leaderHandler(find func(*http.Request) (response, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if _, leads := a.Explain.Leads(); !leads {
			if a.Leader == nil || r.Header.Get(passedOn) != "" {
				noLeader(w, "the leader is still loading the cluster state")
				return
			}
			a.Leader.ServeHTTP(w, r)
			return
		}
		found, problem := explain.Answer(a.Explain, r, find)
		switch {
		case problem != nil:
			writeStatus(w, problem)
		case wantsTable(r):
			reply(w, http.StatusOK, found.table(r.URL.Query().Get("includeObject") == "Object"))
		case r.Method == http.MethodPost:
			reply(w, http.StatusCreated, found)
		default:
			reply(w, http.StatusOK, found)
		}
	}
}

func (a *API) gangs(r *http.Request) (response, error) {
	list, err := a.Explain.Gangs(explainRequest(r))
	if err != nil {
		return nil, err
	}
	return gangsOf(list), nil
}

func (a *API) gang(r *http.Request) (response, error) {
	found, err := a.Explain.Gang(explainRequest(r))
	if err != nil {
		return nil, err
	}
	g := gangOf(found)
	return &g, nil
}

func (a *API) queues(r *http.Request) (response, error) {
	list, err := a.Explain.Queues(explainRequest(r))
	if err != nil {
		return nil, err
	}
	return queuesOf(list), nil
}

func (a *API) queue(r *http.Request) (response, error) {
	found, err := a.Explain.Queue(explainRequest(r))
	if err != nil {
		return nil, err
	}
	q := queueOf(found)
	return &q, nil
}

func (a *API) nodes(r *http.Request) (response, error) {
	list, err := a.Explain.Nodes(explainRequest(r))
	if err != nil {
		return nil, err
	}
	return nodesOf(list), nil
}

func (a *API) node(r *http.Request) (response, error) {
	found, err := a.Explain.Node(explainRequest(r))
	if err != nil {
		return nil, err
	}
	n := nodeOf(found)
	return &n, nil
}

// whatIf serves a what-if query for the namespace in the path.
func (a *API) whatIf(r *http.Request) (response, error) {
	w := &whatIf{}
	if err := explain.Decode(r, w); err != nil {
		return nil, err
	}
	w.Spec.Namespace = r.PathValue("namespace")
	prediction, err := a.Explain.WhatIf(r, &w.Spec)
	if err != nil {
		return nil, err
	}
	w.TypeMeta, w.Status = typeOf("WhatIf"), prediction
	return w, nil
}

// ignored lists the query parameters of Kubernetes clients that have no effect, because results are always current and
// returned quickly.
var ignored = []string{"includeObject", "pretty", "resourceVersion", "resourceVersionMatch", "timeout", "timeoutSeconds"}

// explainRequest converts a request for package explain. It removes the ignored parameters, and turns the namespace in
// a list path into a parameter.
func explainRequest(r *http.Request) *http.Request {
	query := r.URL.Query()
	for _, name := range ignored {
		query.Del(name)
	}
	if namespace := r.PathValue("namespace"); namespace != "" && r.PathValue("name") == "" {
		query.Set("namespace", namespace)
	}
	out := r.WithContext(r.Context())
	out.URL = &url.URL{RawQuery: query.Encode()}
	return out
}

func reply(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body)
}

// reasons maps HTTP status codes to Kubernetes status reasons.
var reasons = map[int]metav1.StatusReason{
	http.StatusBadRequest: metav1.StatusReasonBadRequest, http.StatusForbidden: metav1.StatusReasonForbidden,
	http.StatusNotFound: metav1.StatusReasonNotFound, http.StatusConflict: metav1.StatusReasonConflict,
	http.StatusTooManyRequests: metav1.StatusReasonTooManyRequests, http.StatusServiceUnavailable: metav1.StatusReasonServiceUnavailable,
}

// writeStatus writes a problem as a Kubernetes Status.
func writeStatus(w http.ResponseWriter, p *explainv1.Problem) {
	details := &metav1.StatusDetails{
		Group: v1alpha1.GroupVersion.Group, Causes: []metav1.StatusCause{{Type: v1alpha1.Cure, Message: p.Detail}},
	}
	if p.Code != "" {
		details.Causes = append(details.Causes, metav1.StatusCause{Type: v1alpha1.Code, Message: p.Code})
	}
	for _, choice := range p.Choices {
		details.Causes = append(details.Causes, metav1.StatusCause{Type: v1alpha1.Choice, Message: choice})
	}
	if p.Status == http.StatusServiceUnavailable || p.Status == http.StatusTooManyRequests {
		details.RetryAfterSeconds = 1
		w.Header().Set("Retry-After", "1")
	}
	reply(w, p.Status, metav1.Status{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}, Status: metav1.StatusFailure,
		Code: int32(p.Status), Reason: reasons[p.Status], Message: p.Error(), Details: details,
	})
}
