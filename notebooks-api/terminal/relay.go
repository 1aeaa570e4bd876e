package terminal

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httputil"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// PodRequest selects a pod.
type PodRequest struct {
	Namespace string `path:"namespace" maxLength:"63" pattern:"^[a-z0-9-]+$"`
	Pod       string `path:"pod" maxLength:"253" pattern:"^[a-z0-9][a-z0-9.-]*$"`

	// The API server reads these parameters.
	Command   []string `query:"command,explode"`
	Container string   `query:"container"`
	Stdin     bool     `query:"stdin"`
	Stdout    bool     `query:"stdout"`
	Stderr    bool     `query:"stderr"`
	TTY       bool     `query:"tty"`
}

// registerRelays adds the subresources of the Kubernetes API that muster exec, cp and port-forward use.
func (a *API) registerRelays(api huma.API) {
	for subresource, summary := range map[string]string{"exec": "Run a command in", "portforward": "Forward ports to"} {
		for method, protocol := range map[string]string{http.MethodGet: "websocket", http.MethodPost: "spdy"} {
			path := "/v1/kubernetes/api/v1/namespaces/{namespace}/pods/{pod}/" + subresource
			op := server.LongRunning(server.Tagged("kubernetes")(subresource+"-"+protocol, method, path, summary+" a pod of a workload", 403, 404))
			op.Description = "The parameters and the protocol are the same as in the Kubernetes API."
			op.DefaultStatus, op.Hidden = http.StatusNoContent, method == http.MethodPost
			huma.Register(api, op, func(_ context.Context, r *PodRequest) (*huma.StreamResponse, error) {
				return &huma.StreamResponse{Body: func(ctx huma.Context) {
					request, w := humachi.Unwrap(ctx)
					server.SkipAudit(ctx.Context())
					if err := a.relay(w, request.WithContext(ctx.Context()), r, subresource); err != nil {
						server.Audit(ctx.Context(), "open-"+subresource, r.Namespace+"."+r.Pod, r.String(), statusOf(err))
						server.Refuse(w, err)
					}
				}}, nil
			})
		}
	}
}

// String returns the name of the pod in the audit trail.
func (r *PodRequest) String() string { return "Pod/" + r.Namespace + "/" + r.Pod }

// relay connects the caller to the API server, which checks the caller's permission. It returns an error only if it has not responded.
func (a *API) relay(w http.ResponseWriter, request *http.Request, r *PodRequest, subresource string) error {
	ctx := request.Context()
	if err := a.admitRelay(request, r); err != nil {
		return err
	}
	config := auth.Acting(ctx, a.Config)
	config.NextProtos = []string{"http/1.1"} // HTTP/2 has no upgrades.
	transport, err := rest.TransportFor(config)
	if err != nil {
		return err
	}
	to := a.Cluster.CoreV1().RESTClient().Get().Namespace(r.Namespace).Resource("pods").Name(r.Pod).SubResource(subresource).URL()
	to.RawQuery = request.URL.RawQuery
	audit := func(event string, status int) {
		server.Audit(ctx, event+"-"+subresource, r.Namespace+"."+r.Pod, r.String(), status)
	}
	opened := false
	defer server.DelayShutdown(ctx)()
	(&httputil.ReverseProxy{
		Transport: transport,
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL, p.Out.Host = to, ""
			for name := range p.Out.Header { // Other headers could change the caller's identity.
				isOfProtocol := name == "Connection" || name == "Upgrade" || name == "X-Stream-Protocol-Version"
				if !isOfProtocol && !strings.HasPrefix(name, "Sec-Websocket-") {
					p.Out.Header.Del(name)
				}
			}
		},
		ModifyResponse: func(response *http.Response) error {
			if opened = response.StatusCode == http.StatusSwitchingProtocols; opened {
				audit("open", http.StatusOK)
			} else {
				audit("open", response.StatusCode)
			}
			return nil
		},
		ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, failure error) { err = problem.Of(failure) },
	}).ServeHTTP(w, request)
	if opened {
		audit("close", http.StatusOK)
		return nil
	}
	return err
}

// admitRelay returns a problem unless a request comes from a program, and names a pod of a workload.
func (a *API) admitRelay(request *http.Request, r *PodRequest) error {
	// A browser sends its cookie with a WebSocket of any page. The API server would also read a token from a subprotocol.
	hasOtherToken := strings.Contains(strings.Join(request.Header.Values("Sec-Websocket-Protocol"), ","), "bearer")
	if request.Header.Get("Authorization") == "" || request.Header.Get("Upgrade") == "" || hasOtherToken {
		return problem.New(http.StatusBadRequest, "the request needs the headers Authorization and Upgrade",
			"Use muster exec or muster port-forward.")
	}
	pod, err := a.Cluster.CoreV1().Pods(r.Namespace).Get(request.Context(), r.Pod, metav1.GetOptions{})
	if err != nil {
		return problem.Of(err)
	}
	if len(jobview.GroupsOf(pod, jobview.All)) == 0 {
		return problem.New(http.StatusForbidden, fmt.Sprintf("pod %s does not belong to a workload", r.Pod), "Use a kubeconfig for other pods.")
	}
	return budget.From(request.Context()).Take(budget.Relay)
}
