// Package sparksessions implements the HTTP endpoints that start Spark Connect servers, and proxies client calls to
// them. A client needs only a URL and a token.
//
// A session is a SparkConnect object. Its server listens only on its pod's loopback address, and is reached with the
// caller's permissions.
package sparksessions

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	sparkv1alpha1 "github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/spark/connect"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/spark/sparkimage"
	"muster.sh/muster/notebooks-api/tunnel"
)

// API serves the Spark session endpoints.
type API struct {
	objects  dynamic.Interface
	defaults map[string]string
	servers  http.RoundTripper
	// used holds the sessions whose last-used time was recently updated.
	used *cache.LRUExpireCache
}

// New returns an API. objects must act as the caller of each request. defaults holds the default Spark settings.
func New(objects dynamic.Interface, dialer *tunnel.Dialer, defaults map[string]string) *API {
	servers := dialer.Transport()
	servers.Protocols = &http.Protocols{}
	servers.Protocols.SetUnencryptedHTTP2(true) // Required by gRPC.
	return &API{objects: objects, defaults: defaults, servers: servers, used: cache.NewLRUExpireCache(maxUsed)}
}

const (
	path    = "/v1/spark-sessions"
	pathOne = path + "/{id}"
)

var operation = server.Tagged("spark-sessions")

// Register adds the session routes and the gRPC proxy to api.
func (a *API) Register(api huma.API) {
	create := operation("create-spark-session", http.MethodPost, path, "Start a Spark Connect server", 400, 403, 404, 409)
	create.DefaultStatus = http.StatusCreated
	create.Description = "The server and its executors start together. Clients can connect immediately, and wait until the " +
		"session is ready."
	huma.Register(api, create, a.create)
	huma.Register(api, operation("list-spark-sessions", http.MethodGet, path, "List sessions", 403), a.list)
	huma.Register(api, operation("get-spark-session", http.MethodGet, pathOne, "Get a session, and the URL at which clients connect", 404),
		a.get)
	remove := operation("delete-spark-session", http.MethodDelete, pathOne, "End a session", 403, 404)
	remove.DefaultStatus = http.StatusNoContent
	huma.Register(api, remove, a.delete)
	a.registerProxy(api)
}

// SparkSession is the API representation of a session.
type SparkSession struct {
	ID        string `json:"id" doc:"The session's ID, in the form NAMESPACE.NAME."`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	User      string `json:"user,omitempty" doc:"The user who started the session."`
	State     string `json:"state" enum:"Starting,Ready,Ended,Failed" doc:"The session's state. Ended means that it reached its idle timeout. Failed means that its server cannot start or has exited."`
	Message   string `json:"message,omitempty" doc:"A human-readable explanation of the state, such as the reason why the session is waiting."`
	URL       string `json:"url,omitempty" doc:"The URL for clients, as in SparkSession.builder.remote(url). It contains the token of the request, so keep it secret."`
	Idle      string `json:"idleTimeout,omitempty" example:"1h0m0s" doc:"The session ends after it has been idle for this long."`

	Created time.Time `json:"created,omitzero"`
}

var resource = sparkv1alpha1.SchemeGroupVersion.WithResource("sparkconnects")

// sessionID returns the ID of a session. It is unambiguous because namespaces contain no dots.
func sessionID(namespace, name string) string { return namespace + "." + name }

func notFound(id string) error {
	return problem.New(http.StatusNotFound, fmt.Sprintf("session %.100s does not exist, or you do not have permission to see it", id),
		"POST "+path+" starts one.")
}

// find returns the session with the given ID.
func (a *API) find(ctx context.Context, id string) (*sparkv1alpha1.SparkConnect, error) {
	namespace, name, isValid := server.SplitID(id)
	if !isValid {
		return nil, notFound(id)
	}
	o, err := a.objects.Resource(resource).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		return nil, notFound(id)
	}
	if err != nil {
		return nil, problem.Of(err)
	}
	conn := typed(o)
	if conn.Labels[v1alpha1.SparkSessionLabel] == "" { // This API did not create the SparkConnect.
		return nil, notFound(id)
	}
	return conn, nil
}

// typed decodes a session, without the fields that do not fit its type.
func typed(o *unstructured.Unstructured) *sparkv1alpha1.SparkConnect {
	conn := &sparkv1alpha1.SparkConnect{}
	lenient.Decode(o, conn)
	return conn
}

// requestFields replaces SparkConnect field paths in messages with the fields of a request. The first match wins.
var requestFields = strings.NewReplacer(
	"spec.server.memory or memoryOverhead", "serverMemory", "spec.server.memory", "serverMemory", "spec.server.cores", "serverCores",
	"spec.executor.memory", "executorMemory", "spec.executor.cores", "executorCores", "spec.executor.instances", "executors",
	"spec.sparkConf", "conf", "spec.image", sparkimage.Key,
)

// newView returns the API representation of a session.
func newView(conn *sparkv1alpha1.SparkConnect) SparkSession {
	s := SparkSession{
		ID: sessionID(conn.Namespace, conn.Name), Namespace: conn.Namespace, Name: conn.Name, Created: conn.CreationTimestamp.UTC(),
		User: conn.Annotations[v1alpha1.SubmittedByAnnotation], Idle: conn.Annotations[v1alpha1.IdleTimeoutAnnotation], State: "Starting",
	}
	if ready := meta.FindStatusCondition(conn.Status.Conditions, string(sparkv1alpha1.SparkConnectConditionServerPodReady)); ready != nil {
		s.Message = requestFields.Replace(ready.Message)
	}
	switch expired, _ := connect.Idle(conn, time.Now()); {
	case expired:
		s.State, s.Message = "Ended", connect.IdleMessage(conn)
	case conn.Status.State == sparkv1alpha1.SparkConnectStateReady:
		s.State = "Ready"
	case conn.Status.State == sparkv1alpha1.SparkConnectStateFailed:
		s.State = "Failed"
	}
	s.Message = cmp.Or(lenient.Problem(conn), s.Message)
	return s
}

// Address holds the host and token of a request, from which a session's URL is built.
type Address struct {
	host   string
	secure bool
	token  string
}

// Resolve reads the host and token from the request.
func (a *Address) Resolve(ctx huma.Context) []error {
	a.host, a.secure = ctx.Host(), ctx.TLS() != nil || ctx.Header("X-Forwarded-Proto") == "https"
	_, a.token, _ = strings.Cut(ctx.Header("Authorization"), " ")
	return nil
}

var _ huma.Resolver = &Address{}

// One holds the session ID of a request path.
type One struct {
	Address
	ID string `path:"id" maxLength:"320"`
}

// SessionResponse is a response that contains one session.
type SessionResponse struct {
	Location string `header:"Location"`
	Body     SparkSession
}

func (a *API) get(ctx context.Context, r *One) (*SessionResponse, error) {
	conn, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	resp := &SessionResponse{Body: newView(conn)}
	resp.Body.URL = r.url(resp.Body.ID)
	return resp, nil
}

// SparkSessions is a response that contains a list of sessions.
type SparkSessions struct {
	Body struct {
		Items []SparkSession `json:"items"`
	} `nameHint:"SparkSessionList"`
}

// ListRequest selects the namespace to list.
type ListRequest struct {
	Namespace string `query:"namespace" doc:"The namespace to list. Defaults to your default namespace."`
}

func (a *API) list(ctx context.Context, r *ListRequest) (*SparkSessions, error) {
	if r.Namespace == "" {
		r.Namespace = auth.From(ctx).Home()
	}
	found, err := a.objects.Resource(resource).Namespace(r.Namespace).List(ctx, metav1.ListOptions{LabelSelector: v1alpha1.SparkSessionLabel})
	if err != nil {
		return nil, problem.Of(err)
	}
	list := &SparkSessions{}
	list.Body.Items = []SparkSession{}
	for i := range found.Items {
		conn := typed(&found.Items[i])
		list.Body.Items = append(list.Body.Items, newView(conn))
	}
	return list, nil
}

func (a *API) delete(ctx context.Context, r *One) (*struct{}, error) {
	conn, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	server.Note(ctx, "session", r.ID)
	err = a.objects.Resource(resource).Namespace(conn.Namespace).Delete(ctx, conn.Name,
		metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(string(conn.UID))})
	if apierrors.IsNotFound(err) {
		return nil, nil // It was already deleted.
	}
	return nil, problem.Of(err)
}
