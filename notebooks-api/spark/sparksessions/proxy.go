package sparksessions

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	sparkv1alpha1 "github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/tunnel"
)

const (
	// service is the path prefix of all Spark Connect calls.
	service = "/spark.connect.SparkConnectService/"
	// sessionKey is the parameter that names the session in its URL. Clients send unknown parameters as headers.
	sessionKey = "muster-session"
)

var _ server.Conversation = &API{}

// Converses marks the API as a server.Conversation: Spark clients send many requests for each query.
func (a *API) Converses() {}

// Route returns Spark Connect paths unchanged, and an empty string for other paths.
func (a *API) Route(path string) string {
	if !strings.HasPrefix(path, service) {
		return ""
	}
	return path
}

// callRequest is a call of a Spark Connect method.
type callRequest struct {
	Method  string `path:"method" maxLength:"100"`
	Session string `header:"muster-session" maxLength:"320"`
}

func (a *API) registerProxy(api huma.API) {
	op := server.Stream(huma.Operation{OperationID: "spark-connect", Method: http.MethodPost, Path: service + "{method}", Hidden: true},
		"application/grpc")
	huma.Register(api, op, func(_ context.Context, r *callRequest) (*huma.StreamResponse, error) {
		return &huma.StreamResponse{Body: func(c huma.Context) {
			request, w := humachi.Unwrap(c)
			request = request.WithContext(c.Context())
			if err := a.forward(w, request, r.Session); err != nil {
				server.Refuse(w, err)
			}
		}}, nil
	})
}

// forward proxies a call to the server of a session.
func (a *API) forward(w http.ResponseWriter, r *http.Request, id string) error {
	if err := budget.From(r.Context()).Take(budget.Relay); err != nil {
		return err
	}
	conn, err := a.find(r.Context(), id)
	if err != nil {
		return err
	}
	switch view := newView(conn); view.State {
	case "Ready":
	case "Starting":
		return problem.Later(http.StatusServiceUnavailable, time.Second, "the session is starting", view.Message)
	default:
		return problem.New(http.StatusGone, "the session has ended: "+view.Message, "POST "+path+" starts another one.")
	}
	a.touch(r.Context(), conn)
	defer a.touch(context.WithoutCancel(r.Context()), conn)
	pod := types.NamespacedName{Namespace: conn.Namespace, Name: conn.Status.Server.PodName}
	to := &url.URL{Scheme: "http", Host: tunnel.Address(r.Context(), pod, conn.Status.Server.PodIP, connectPort)}
	proxy := &httputil.ReverseProxy{
		Transport: a.servers,
		Rewrite: func(p *httputil.ProxyRequest) {
			p.SetURL(to)
			p.Out.Host = "localhost"
			for _, header := range []string{"Authorization", sessionKey} { // The server is a tenant's program.
				p.Out.Header.Del(header)
			}
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			server.Refuse(w, problem.Later(http.StatusServiceUnavailable, time.Second, "the session's server is not responding", err.Error()))
		},
	}
	proxy.ServeHTTP(w, r)
	return nil
}

const (
	// touchInterval is the minimum time between two updates of a session's last-used time.
	touchInterval = 15 * time.Second
	maxUsed       = 10_000
)

// touch updates a session's last-used time. The operators end a session when that time is too old.
func (a *API) touch(ctx context.Context, conn *sparkv1alpha1.SparkConnect) {
	if _, recent := a.used.Get(conn.UID); recent {
		return
	}
	a.used.Add(conn.UID, true, touchInterval)
	annotations := map[string]string{v1alpha1.LastUsedAnnotation: time.Now().UTC().Format(time.RFC3339)}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": annotations}})
	if err == nil {
		_, err = a.objects.Resource(resource).Namespace(conn.Namespace).Patch(ctx, conn.Name, types.MergePatchType, patch,
			metav1.PatchOptions{FieldManager: "muster-api"})
	}
	if err != nil {
		a.used.Remove(conn.UID) // The next call tries again.
	}
}

// grpcCodes maps HTTP statuses to gRPC codes. Clients retry calls that fail with Unavailable.
var grpcCodes = map[int]codes.Code{
	http.StatusUnauthorized: codes.Unauthenticated, http.StatusForbidden: codes.PermissionDenied, http.StatusNotFound: codes.NotFound,
	http.StatusGone:            codes.NotFound,
	http.StatusTooManyRequests: codes.Unavailable, http.StatusServiceUnavailable: codes.Unavailable, http.StatusBadGateway: codes.Unavailable,
}

// Refuse writes a problem as a gRPC error. A missing session is reported as SESSION_CHANGED, which makes Spark clients
// continue with a new session. The method Config is an exception: before its first query, PySpark calls Config and
// ignores the error. If that call closed the client, the query would fail without the reason.
func (a *API) Refuse(w http.ResponseWriter, r *http.Request, p *problem.Problem) {
	code, known := grpcCodes[p.Status]
	if !known {
		code = codes.Internal
	}
	grpcStatus := status.New(code, p.Error())
	if code == codes.NotFound && r.URL.Path != service+"Config" {
		if detailed, err := grpcStatus.WithDetails(&errdetails.ErrorInfo{Reason: "muster",
			Metadata: map[string]string{"errorClass": "INVALID_HANDLE.SESSION_CHANGED"}}); err == nil {
			grpcStatus = detailed
		}
	}
	head := w.Header()
	if details, err := proto.Marshal(grpcStatus.Proto()); err == nil {
		head.Set("Grpc-Status-Details-Bin", base64.RawStdEncoding.EncodeToString(details))
	}
	head.Set("Content-Type", "application/grpc")
	head.Set("Grpc-Status", strconv.Itoa(int(code)))
	head.Set("Grpc-Message", url.PathEscape(grpcStatus.Message()))
	w.WriteHeader(http.StatusOK)
}
