package run

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apiserver/pkg/authentication/authenticatorfactory"
	"k8s.io/apiserver/pkg/authorization/authorizer"
	genericfilters "k8s.io/apiserver/pkg/endpoints/filters"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"
	"k8s.io/apiserver/pkg/server"
	"k8s.io/apiserver/pkg/server/dynamiccertificates"
	serverfilters "k8s.io/apiserver/pkg/server/filters"
	"k8s.io/apiserver/pkg/server/healthz"
	"k8s.io/apiserver/pkg/server/mux"
	serveroptions "k8s.io/apiserver/pkg/server/options"
	"k8s.io/apiserver/pkg/server/routes"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/component-base/metrics/legacyregistry"
	netutils "k8s.io/utils/net"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/scheduler/visibility"
)

// endpoints describes the HTTP endpoints to serve.
type endpoints struct {
	// live holds the liveness checks. ready holds the readiness checks, which fail while the replica cannot take over.
	live, ready []healthz.HealthChecker
	// more returns additional handlers by path prefix, given the authorizer and the set of replicas.
	more func(authorizer.Authorizer, *visibility.Replicas) map[string]http.Handler
}

// serve serves the endpoints over HTTPS until ctx is canceled. It returns once it is listening. Authorization is
// delegated to the API server, except for open paths.
func serve(ctx context.Context, c *config.SchedulerConfiguration, server *rest.Config, o Options, p endpoints) error {
	if *c.Serving.Port == 0 {
		return nil
	}
	name := serviceName(&c.LeaderElection)
	info, err := listen(ctx, &c.Serving, name, o.VisibilityPort)
	if err != nil {
		return err
	}
	replicas := visibility.NewReplicas(name, info.Cert)
	handler, err := guarded(p, replicas, info, c.ClientConnection.Kubeconfig, slices.Concat(healthPaths, visibility.Described, o.OpenPaths))
	if err != nil {
		return err
	}
	if _, _, err := info.Serve(handler, 5*time.Second, ctx.Done()); err != nil {
		return fmt.Errorf("serve health and metrics: %w", err)
	}
	client, err := dynamic.NewForConfig(server)
	if err != nil {
		return fmt.Errorf("API client: %w", err)
	}
	return replicas.Watch(ctx, client, c.Serving.CertFile == "")
}

// serviceName returns the DNS name by which the API server calls the scheduler. The Service has the same name and
// namespace as the Lease.
func serviceName(c *config.LeaderElection) string {
	return c.ResourceName + "." + c.ResourceNamespace + ".svc"
}

// listen opens the serving port and the visibility port for one server. Without a certificate file, it creates a
// certificate in memory.
func listen(ctx context.Context, c *config.Serving, name string, visibilityPort uint16) (*server.SecureServingInfo, error) {
	secure := serveroptions.NewSecureServingOptions()
	secure.BindAddress, secure.BindPort = net.ParseIP(c.BindAddress), int(*c.Port)
	secure.ServerCert = serveroptions.GeneratableKeyCert{CertKey: serveroptions.CertKey{CertFile: c.CertFile, KeyFile: c.KeyFile}}
	if c.CertFile == "" {
		certificate, key, err := visibility.NewCertificate(name)
		if err == nil {
			secure.ServerCert.GeneratedCert, err = dynamiccertificates.NewStaticCertKeyContent("muster-scheduler", certificate, key)
		}
		if err != nil {
			return nil, fmt.Errorf("create a certificate: %w", err)
		}
	}
	addresses := []string{net.JoinHostPort(c.BindAddress, strconv.Itoa(int(*c.Port)))}
	if visibilityPort != 0 && int32(visibilityPort) != *c.Port {
		addresses = append(addresses, net.JoinHostPort(c.BindAddress, strconv.Itoa(int(visibilityPort))))
	}
	var err error
	if secure.Listener, err = netutils.MultiListen(ctx, "tcp", addresses...); err != nil {
		return nil, fmt.Errorf("%w: choose another --secure-port or --visibility-port (in the chart, visibility.port)", err)
	}
	var info *server.SecureServingInfo
	if err := secure.ApplyTo(&info); err != nil {
		return nil, errors.Join(fmt.Errorf("load the serving certificate: %w", err), secure.Listener.Close())
	}
	return info, nil
}

func (p endpoints) handler(may authorizer.Authorizer, replicas *visibility.Replicas) http.Handler {
	m := mux.NewPathRecorderMux("muster-scheduler")
	healthz.InstallHandler(m, p.live...)
	healthz.InstallLivezHandler(m, p.live...)
	healthz.InstallReadyzHandler(m, p.ready...)
	m.Handle("/metrics", legacyregistry.HandlerWithReset())
	routes.Profiling{}.Install(m)
	for path, handler := range p.more(may, replicas) {
		m.Handle(path, handler)
		m.HandlePrefix(path+"/", handler)
	}
	return m
}

// guarded returns a handler that delegates authentication and authorization to the API server. The API server itself
// authenticates by client certificate, and passes the user's identity in request headers.
func guarded(
	p endpoints, replicas *visibility.Replicas, info *server.SecureServingInfo, kubeconfig string, open []string,
) (http.Handler, error) {
	authentication := serveroptions.NewDelegatingAuthenticationOptions()
	authentication.RemoteKubeConfigFile = kubeconfig
	authentication.TolerateInClusterLookupFailure = true // token authentication still works
	var authn server.AuthenticationInfo
	if err := authentication.ApplyTo(&authn, info, nil); err != nil {
		return nil, fmt.Errorf("authentication of callers: %w", err)
	}
	authorization := serveroptions.NewDelegatingAuthorizationOptions().WithAlwaysAllowPaths(open...)
	authorization.RemoteKubeConfigFile = kubeconfig
	var authz server.AuthorizationInfo
	if err := authorization.ApplyTo(&authz); err != nil {
		return nil, fmt.Errorf("authorization of callers: %w", err)
	}
	resolver := &apirequest.RequestInfoFactory{APIPrefixes: map[string]sets.Empty{"apis": {}}}
	handler := genericfilters.WithAuthorization(p.handler(authz.Authorizer, replicas), authz.Authorizer, scheme.Codecs)
	handler = genericfilters.WithAuthentication(handler, replicas.Authenticate(authn.Authenticator),
		genericfilters.Unauthorized(scheme.Codecs), nil, authn.RequestHeaderConfig)
	handler = genericfilters.WithRequestInfo(untilProxyIsKnown(handler, authn.RequestHeaderConfig), resolver)
	handler = genericfilters.WithCacheControl(handler)
	return serverfilters.WithPanicRecovery(handler, resolver), nil
}

// untilProxyIsKnown asks the API server to retry a request that a new replica would deny as anonymous. Such a replica has not loaded
// the names of the proxy's headers, or the proxy's CA, without which it requests no client certificate.
func untilProxyIsKnown(next http.Handler, proxy *authenticatorfactory.RequestHeaderConfig) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		info, _ := apirequest.RequestInfoFrom(r.Context())
		isProxied := r.Header.Get("X-Remote-User") != "" && r.Header.Get("Authorization") == ""
		isLoaded := proxy == nil || len(proxy.UsernameHeaders.Value()) > 0 && len(proxy.CAContentProvider.CurrentCABundleContent()) > 0
		if !info.IsResourceRequest || !isProxied || r.TLS == nil || isLoaded && len(r.TLS.PeerCertificates) > 0 {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Connection", "close")
		w.Header().Set("Retry-After", "1")
		http.Error(w, "the scheduler has not loaded the CA of the API server's proxy yet", http.StatusServiceUnavailable)
	})
}

// healthPaths are served without authorization.
var healthPaths = []string{"/healthz", "/livez", "/readyz"}

// synced returns a check that passes once done is closed.
func synced(done <-chan struct{}) healthz.HealthChecker {
	return healthz.NamedCheck("informers-synced", func(*http.Request) error {
		if !isClosed(done) {
			return errors.New("the informer caches have not synced yet")
		}
		return nil
	})
}

// watchdogTimeout is how long a leader may keep running after its lease has expired before its liveness check fails.
const watchdogTimeout = 20 * time.Second

func newWatchdog(c *config.LeaderElection) *leaderelection.HealthzAdaptor {
	if !*c.LeaderElect {
		return nil
	}
	return leaderelection.NewLeaderHealthzAdaptor(watchdogTimeout)
}
