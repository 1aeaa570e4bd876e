// Package podexec runs commands in pods through the API server, like kubectl exec.
package podexec

import (
	"net/http"
	"net/url"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/streaming/pkg/httpstream"
)

// New returns an executor that uses a WebSocket, or SPDY if a proxy does not support WebSockets.
func New(config *rest.Config, namespace, pod string, options corev1.PodExecOptions) (remotecommand.Executor, error) {
	server, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, err
	}
	query, err := scheme.ParameterCodec.EncodeParameters(&options, corev1.SchemeGroupVersion)
	if err != nil {
		return nil, err
	}
	address := server.JoinPath("api/v1/namespaces", url.PathEscape(namespace), "pods", url.PathEscape(pod), "exec")
	if address.Path[0] != '/' { // JoinPath returns a relative path if the server's URL has no path.
		address.Path = "/" + address.Path
	}
	address.RawQuery = query.Encode()
	socket, err := remotecommand.NewWebSocketExecutor(config, http.MethodGet, address.String())
	if err != nil {
		return nil, err
	}
	spdy, err := remotecommand.NewSPDYExecutor(config, http.MethodPost, address)
	if err != nil {
		return nil, err
	}
	return remotecommand.NewFallbackExecutor(socket, spdy, func(err error) bool {
		return httpstream.IsUpgradeFailure(err) || httpstream.IsHTTPSProxyError(err)
	})
}
