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
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/dev/chartrender"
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
	podCredentials = "/var/run/secrets/kubernetes.io/serviceaccount/"
)

// monitoringServer is a process that runs with the arguments, files and permissions of one of the chart's Deployments.
type monitoringServer struct {
	// name is the name of the component and of its binary, and object is the name of its objects in the chart.
	name, object, tool, addressFlag string
}

// monitoringServers returns the servers that the cluster runs.
func (s *Spec) monitoringServers() []monitoringServer {
	servers := []monitoringServer{
		{MetricsStoreComponent, metricsStoreName, toolchain.VictoriaMetrics, "-httpListenAddr="},
		{AlertmanagerComponent, alertmanagerName, toolchain.Alertmanager, "--web.listen-address="},
		{VMAlertComponent, vmAlertName, toolchain.VictoriaMetrics, "-httpListenAddr="},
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
		objects, err := renderMonitoring()
		if err != nil {
			return err
		}
		deployed := chartrender.ProcessOf(objects, servers[i].object)
		if err := c.authorize(ctx, servers[i], deployed.Access); err != nil {
			return err
		}
		part, err := c.plan.monitoringServer(servers[i], deployed)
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
func (c *Cluster) authorize(ctx context.Context, server monitoringServer, access []*unstructured.Unstructured) error {
	if len(access) == 0 {
		return nil
	}
	if err := c.Apply(ctx, withNamespace(access...)...); err != nil {
		return err
	}
	const lifetime = 365 * 24 * time.Hour
	accounts := c.client.CoreV1().ServiceAccounts(MusterNamespace)
	response, err := accounts.CreateToken(ctx, server.object, &authenticationv1.TokenRequest{
		Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(lifetime.Seconds()))},
	}, metav1.CreateOptions{})
	if err != nil {
		return fmt.Errorf("request a token for %s: %w", server.name, err)
	}
	return os.WriteFile(c.paths.token(server.name), []byte(response.Status.Token), 0o600)
}

// monitoringServer writes the server's files and returns its component. It replaces the paths and addresses of a pod
// with the local ones.
func (b *blueprint) monitoringServer(server monitoringServer, deployed chartrender.Process) (component, error) {
	const domain = "." + MusterNamespace + ".svc:"
	files := filepath.Join(b.paths.config(), server.name)
	local := strings.NewReplacer(
		chartrender.ConfigDir, files+"/", "=/data", "="+filepath.Join(b.paths.monitoring(), server.name),
		podCredentials+"token", strconv.Quote(b.paths.token(server.name)), podCredentials+"ca.crt", strconv.Quote(b.ca.CertFile("ca")),
		metricsStoreName+domain+"8428", b.private(MetricsStoreComponent),
		alertmanagerName+domain+"9093", b.private(AlertmanagerComponent),
		OperatorsComponent+domain+"10264", b.bound(OperatorsComponent), OperatorsComponent+domain+"10266", b.bound(portAlertRules),
	)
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
