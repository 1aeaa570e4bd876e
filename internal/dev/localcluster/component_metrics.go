package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// The names of the components that Spec.Metrics adds.
const (
	MetricsStoreComponent = "victoria-metrics"
	VMAlertComponent      = "vmalert"
	AlertmanagerComponent = "alertmanager"
)

const (
	portAlertRules = OperatorsComponent + "/rules"
	// podCredentials is the directory of a pod's token and CA certificate.
	podCredentials = "/var/run/secrets/kubernetes.io/serviceaccount/" //nolint:gosec // a path
)

// monitoringServer is a process that runs with the arguments, files and permissions of one of the chart's Deployments.
type monitoringServer struct {
	// name is the name of the component and of its binary, and object is the name of its objects in the chart.
	name, object, tool, addressFlag string
}

// monitoringServers returns the servers that the cluster runs.
func (s *Spec) monitoringServers() []monitoringServer {
	servers := []monitoringServer{
		{MetricsStoreComponent, chart.MetricsStoreName, toolchain.VictoriaMetrics, "-httpListenAddr="},
		{AlertmanagerComponent, chart.AlertmanagerName, toolchain.Alertmanager, "--web.listen-address="},
		{VMAlertComponent, chart.VMAlertName, toolchain.VictoriaMetrics, "-httpListenAddr="},
	}
	switch {
	case s.Metrics == nil:
		return nil
	case s.Operators == nil:
		return servers[:1]
	}
	return servers
}

// MetricsURLs holds the URLs of the servers for metrics and alerts. They are the same on the host and for the components.
type MetricsURLs struct {
	Store string `json:"store"`
	// VMAlert and Alertmanager are empty in a cluster without the operators.
	VMAlert      string `json:"vmalert,omitempty"`
	Alertmanager string `json:"alertmanager,omitempty"`
}

// Metrics returns the URLs of the servers for metrics and alerts, or nil if Spec.Metrics is not set.
func (c *Cluster) Metrics() *MetricsURLs {
	if c.spec.Metrics == nil {
		return nil
	}
	urls := &MetricsURLs{Store: "http://" + c.plan.private(MetricsStoreComponent)}
	if c.spec.Operators != nil {
		urls.VMAlert, urls.Alertmanager = "http://"+c.plan.private(VMAlertComponent), "http://"+c.plan.private(AlertmanagerComponent)
	}
	return urls
}

// private returns the address of a named port on the loopback interface of the cluster's network namespace. Pods cannot
// reach that interface, which takes the place of the chart's NetworkPolicies.
func (b *blueprint) private(port string) string {
	return net.JoinHostPort(loopback, strconv.Itoa(b.ports[port]))
}

// startMetrics starts the servers that the operators connect to.
func (c *Cluster) startMetrics(ctx context.Context) error {
	if err := c.startMonitoringServer(ctx, MetricsStoreComponent); err != nil {
		return err
	}
	if err := c.startMonitoringServer(ctx, AlertmanagerComponent); err != nil {
		return err
	}
	return c.exposeChannels()
}

// startVMAlert must be called after the operators have started, because vmalert exits if it cannot fetch their rules.
func (c *Cluster) startVMAlert(ctx context.Context) error {
	return c.startMonitoringServer(ctx, VMAlertComponent)
}

// startMonitoringServer starts the named server, if the cluster has it.
func (c *Cluster) startMonitoringServer(ctx context.Context, name string) error {
	servers := c.spec.monitoringServers()
	i := slices.IndexFunc(servers, func(s monitoringServer) bool { return s.name == name })
	if i < 0 {
		return nil
	}
	return c.steps.run(ctx, name, func(ctx context.Context) error {
		if err := c.authorize(ctx, servers[i]); err != nil {
			return err
		}
		part, err := c.plan.monitoringServer(servers[i])
		if err != nil {
			return err
		}
		if _, err := c.hub.Forward(ctx, c.plan.private(name), c.plan.private(name)); err != nil {
			return err
		}
		return c.add(part).up(ctx)
	})
}

// authorize creates the server's service account, if the chart has one, and writes a token for it.
func (c *Cluster) authorize(ctx context.Context, server monitoringServer) error {
	rbac := chart.Monitoring(server.object).RBAC
	if len(rbac) == 0 {
		return nil
	}
	namespace, err := unstructuredOf([]any{&corev1.Namespace{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Namespace"}, ObjectMeta: metav1.ObjectMeta{Name: chart.RenderedNamespace},
	}})
	if err := errors.Join(err, c.Apply(ctx, append(namespace, rbac...)...)); err != nil {
		return err
	}
	const lifetime = 365 * 24 * time.Hour
	accounts := c.client.CoreV1().ServiceAccounts(chart.RenderedNamespace)
	response, err := accounts.CreateToken(ctx, server.object, &authenticationv1.TokenRequest{
		Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: ptr.To(int64(lifetime.Seconds()))},
	}, metav1.CreateOptions{})
	if err != nil {
		return fmt.Errorf("request a token for %s: %w", server.name, err)
	}
	return os.WriteFile(c.paths.token(server.name), []byte(response.Status.Token), 0o600)
}

// monitoringServer writes the server's files and returns its component. It replaces the paths and addresses of a pod
// with the local ones.
func (b *blueprint) monitoringServer(server monitoringServer) (component, error) {
	const domain = "." + chart.RenderedNamespace + ".svc:"
	files := filepath.Join(b.paths.config(), server.name)
	local := strings.NewReplacer(
		"/etc/muster/", files+"/", "=/data", "="+filepath.Join(b.paths.monitoring(), server.name),
		podCredentials+"token", strconv.Quote(b.paths.token(server.name)), podCredentials+"ca.crt", strconv.Quote(b.ca.CertFile("ca")),
		chart.MetricsStoreName+domain+"8428", b.private(MetricsStoreComponent),
		chart.AlertmanagerName+domain+"9093", b.private(AlertmanagerComponent),
		OperatorsComponent+domain+"10264", b.bound(OperatorsComponent), OperatorsComponent+domain+"10266", b.bound(portAlertRules),
	)
	deployed := chart.Monitoring(server.object)
	err := os.MkdirAll(files, 0o700)
	for name, content := range deployed.Files {
		data := []byte(local.Replace(content))
		if server.name == MetricsStoreComponent {
			var scrapeErr error
			data, scrapeErr = b.localTargets(data)
			err = errors.Join(err, scrapeErr)
		}
		err = errors.Join(err, os.WriteFile(filepath.Join(files, name), data, 0o600))
	}
	if err != nil {
		return component{}, fmt.Errorf("write the configuration of %s: %w", server.name, err)
	}
	c := component{
		name: server.name, binary: b.tools.Program(server.tool, server.name), grace: 15 * time.Second,
		args:  []string{server.addressFlag + b.private(server.name)},
		ready: b.probe("http://"+b.private(server.name)+"/-/ready", &http.Transport{}),
	}
	for _, arg := range deployed.Args {
		c.args = append(c.args, local.Replace(arg))
	}
	return c, nil
}
