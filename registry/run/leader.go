package run

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"path/filepath"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/client-go/util/cert"

	"muster.sh/muster/registry/store"
)

const (
	leaseName     = "muster-registry"
	leaseDuration = 30 * time.Second
	// forwardedHeader prevents a loop while the replicas disagree about the leader.
	forwardedHeader = "Muster-Forwarded"
)

var errNoLeader = store.Refuse(http.StatusServiceUnavailable, "UNAVAILABLE", "the registry is restarting: try again in a minute")

// election chooses the one replica that writes. A replica's identity is the address of its API port.
type election struct {
	*leaderelection.LeaderElector
	// elected is closed when this replica becomes the leader. A replica that loses the Lease must exit.
	elected   chan struct{}
	transport http.RoundTripper
}

func (f *flags) newElection(client kubernetes.Interface, port string) (*election, error) {
	authorities, err := cert.NewPool(filepath.Join(f.apiCertDir, "ca.crt"))
	own, ownErr := cert.CertsFromFile(filepath.Join(f.apiCertDir, "tls.crt"))
	if err = errors.Join(err, ownErr); err != nil {
		return nil, fmt.Errorf("--api-cert-dir: %w", err)
	} else if len(own[0].DNSNames) == 0 {
		return nil, errors.New("--api-cert-dir: tls.crt must contain the DNS name of the Service")
	}
	e := &election{elected: make(chan struct{}), transport: &http.Transport{
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: authorities, ServerName: own[0].DNSNames[0]},
		DialContext:     (&net.Dialer{Timeout: 5 * time.Second}).DialContext, IdleConnTimeout: time.Minute, DisableCompression: true,
	}}
	e.LeaderElector, err = leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: leaseName}, Client: client.CoordinationV1(),
			LockConfig: resourcelock.ResourceLockConfig{Identity: net.JoinHostPort(f.advertiseIP, port)},
		},
		LeaseDuration: leaseDuration, RenewDeadline: 20 * time.Second, RetryPeriod: 2 * time.Second,
		Callbacks: leaderelection.LeaderCallbacks{OnStartedLeading: func(context.Context) { close(e.elected) }, OnStoppedLeading: func() {}},
	})
	return e, err
}

// release frees the Lease after this replica has stopped writing. The elector's own option would also delay the exit of a
// replica that has lost the Lease.
func (e *election) release(client kubernetes.Interface, namespace string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	leases := client.CoordinationV1().Leases(namespace)
	lease, err := leases.Get(ctx, leaseName, metav1.GetOptions{})
	if err == nil && e.IsLeader() && lease.Spec.HolderIdentity != nil && *lease.Spec.HolderIdentity == e.GetLeader() {
		lease.Spec.HolderIdentity = nil
		_, err = leases.Update(ctx, lease, metav1.UpdateOptions{})
	}
	return err
}

// forward implements server.Options.Forward. During an election, it waits for the new leader.
func (e *election) forward(w http.ResponseWriter, r *http.Request) (forwarded bool, err error) {
	const patience = 25 * time.Second
	if wait.PollUntilContextTimeout(r.Context(), 200*time.Millisecond, patience, true, func(context.Context) (bool, error) {
		select {
		case <-e.elected:
			return true, nil
		default:
		}
		if leader := e.GetLeader(); leader != "" && !e.IsLeader() && r.Header.Get(forwardedHeader) == "" {
			err = e.proxy(w, r, leader)
			if dial := (*net.OpError)(nil); errors.As(err, &dial) && dial.Op == "dial" { // The body is still unread.
				err = nil
			} else {
				forwarded = true
			}
		}
		return forwarded, nil
	}) != nil {
		return false, errNoLeader
	}
	return forwarded, err
}

func (e *election) proxy(w http.ResponseWriter, r *http.Request, leader string) (err error) {
	out := r.Clone(r.Context())
	out.Body = io.NopCloser(r.Body) // A failed attempt must not close the body.
	(&httputil.ReverseProxy{
		Transport: e.transport, FlushInterval: -1, ErrorHandler: func(_ http.ResponseWriter, _ *http.Request, failure error) { err = failure },
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "https", leader
			r.Out.Header.Set(forwardedHeader, "true")
		},
	}).ServeHTTP(w, out)
	return err
}
