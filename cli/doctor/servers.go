package doctor

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/metrics/workloadmetrics"
)

const (
	serverTimeout   = 15 * time.Second
	maxResponseSize = 1 << 20
)

// errOutside marks a failure to reach a server outside the cluster. Muster's pods may still be able to reach the server.
var errOutside = errors.New("from this machine")

// errRefused marks a response that asks for credentials.
var errRefused = errors.New("the request was refused")

// get requests a URL that Muster's pods in a namespace use. It reaches a Service through a forwarded port of one of the
// Service's pods, because NetworkPolicies may block the API server's proxy. The tenant can be empty.
func (e *examination) get(ctx context.Context, namespace, address, tenant string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, errors.New("invalid URL") // The error would contain the URL's password.
	}
	if tenant != "" {
		request.Header.Set(workloadmetrics.TenantHeader, tenant)
	}
	dial := func(ctx context.Context, _, hostPort string) (net.Conn, error) {
		return e.dial(ctx, namespace, hostPort)
	}
	response, err := (&http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}).Do(request)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return nil, failed.Err
	}
	defer func() { _ = response.Body.Close() }() // The body is only read.
	if response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden {
		return nil, fmt.Errorf("%w, with the status %s", errRefused, response.Status)
	} else if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the response has the status %s", response.Status)
	}
	return io.ReadAll(io.LimitReader(response.Body, maxResponseSize))
}

// dial connects to a host and port as a pod in the namespace would.
func (e *examination) dial(ctx context.Context, namespace, address string) (net.Conn, error) {
	host, port, _ := net.SplitHostPort(address) // The HTTP client always adds a port.
	ip, labels := net.ParseIP(host), strings.Split(host, ".")
	if ip.IsLoopback() { // A local cluster has the same loopback ports as its host.
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if ip == nil && (len(labels) <= 2 || labels[2] == "svc") {
		service, err := e.Kube.CoreV1().Services(append(labels, namespace)[1]).Get(ctx, labels[0], metav1.GetOptions{})
		switch {
		case err == nil && service.Spec.Type != corev1.ServiceTypeExternalName:
			return e.dialService(ctx, service, port)
		case err != nil && (len(labels) != 2 || !e.lacksNamespace(ctx, labels[1])): // example.com is not a Service.
			return nil, err
		}
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errOutside, err)
	}
	return conn, nil
}

func (e *examination) lacksNamespace(ctx context.Context, name string) bool {
	_, err := e.Kube.CoreV1().Namespaces().Get(ctx, name, metav1.GetOptions{})
	return apierrors.IsNotFound(err)
}

func (e *examination) dialService(ctx context.Context, service *corev1.Service, port string) (net.Conn, error) {
	all, err := e.Kube.DiscoveryV1().EndpointSlices(service.Namespace).List(ctx,
		metav1.ListOptions{LabelSelector: discoveryv1.LabelServiceName + "=" + service.Name})
	if err != nil {
		return nil, err
	}
	for _, p := range service.Spec.Ports {
		if strconv.Itoa(int(p.Port)) != port {
			continue
		}
		for i := range all.Items {
			if pod, target := readyPod(&all.Items[i], p.Name); pod != "" {
				return e.DialPod(ctx, service.Namespace, pod, target)
			}
		}
	}
	return nil, fmt.Errorf("no ready pod serves port %s of Service %s/%s", port, service.Namespace, service.Name)
}

// readyPod returns a ready pod of an EndpointSlice and the number of the named port, or "" if there is none.
func readyPod(slice *discoveryv1.EndpointSlice, portName string) (pod string, port int32) {
	for _, p := range slice.Ports {
		for i := range slice.Endpoints {
			if to := &slice.Endpoints[i]; ptr.Deref(p.Name, "") == portName && to.TargetRef != nil && ptr.Deref(to.Conditions.Ready, true) {
				return to.TargetRef.Name, ptr.Deref(p.Port, 0)
			}
		}
	}
	return "", 0
}

// requestFailed returns the finding for a failed request to a server.
func requestFailed(server, address string, err error, fix string) Finding {
	if apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) {
		return notChecked(err)
	}
	if parsed, invalid := url.Parse(address); invalid == nil {
		server += " at " + parsed.Redacted()
	}
	if errors.Is(err, errOutside) {
		return Finding{
			Level: Warning, Problem: fmt.Sprintf("%s is unreachable %v.", server, err),
			Fix: "Ignore this warning if Muster's pods can reach the server. Otherwise: " + fix,
		}
	}
	return Finding{Level: Fault, Problem: fmt.Sprintf("%s is unreachable: %v.", server, err), Fix: fix}
}
