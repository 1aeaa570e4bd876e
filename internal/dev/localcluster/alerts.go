package localcluster

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/input/userfile"
)

// MetricsSpec describes the stack for metrics and alerts.
type MetricsSpec struct {
	// Alerts has the channels and limits of AlertRules. The cluster sets the URLs and the port. The operators can reach
	// the servers of the channels at 127.0.0.1 on the host, so the files with URLs must exist when the cluster starts.
	Alerts config.Alerts `json:"alerts,omitzero"`
}

// ReadAlerts reads a file with the field alerts of the operators' configuration. Paths in the file are relative to the
// file's directory.
func ReadAlerts(path string) (config.Alerts, error) {
	c := config.NewOperatorsConfiguration()
	data, err := userfile.ReadYAML(path)
	if err != nil {
		return c.Alerts, err
	}
	if err := yaml.UnmarshalStrict(data, &c.Alerts); err != nil {
		return c.Alerts, fmt.Errorf("%s: %w; see docs/dev/local-components.md for an example", path, err)
	}
	if err := c.Validate().ToAggregate(); err != nil {
		return c.Alerts, fmt.Errorf("%s: %w", path, err)
	}
	dir, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return c.Alerts, err
	}
	for i := range c.Alerts.Channels {
		channel := &c.Alerts.Channels[i]
		for _, file := range filesOf(channel) {
			if !filepath.IsAbs(*file) {
				*file = filepath.Join(dir, *file)
			}
			if _, err := os.Stat(*file); err != nil {
				return c.Alerts, fmt.Errorf("channel %s: %w", channel.Name, err)
			}
		}
	}
	return c.Alerts, nil
}

// filesOf returns the fields of a valid channel that are set to paths.
func filesOf(c *config.AlertChannel) []*string {
	if c.SMTP == nil {
		return []*string{&cmp.Or(c.WeCom, c.Slack, c.Webhook).URLFile}
	}
	return slices.DeleteFunc([]*string{&c.SMTP.CAFile, &c.SMTP.PasswordFile}, func(path *string) bool { return *path == "" })
}

// metricsConfig returns the part of the operators' configuration that the chart derives from its metrics store.
func (b *blueprint) metricsConfig() (string, error) {
	alerts := b.spec.Metrics.Alerts
	alerts.AlertmanagerURL = "http://" + b.private(AlertmanagerComponent)
	alerts.RulesPort = int32(b.ports[portAlertRules])
	alerts.ConsoleURL = cmp.Or(alerts.ConsoleURL, b.apiURL())
	store := map[string]any{"url": "http://" + b.private(MetricsStoreComponent)}
	data, err := yaml.Marshal(map[string]any{"metrics": store, "alerts": alerts, "microservices": map[string]any{"prometheus": store}})
	return string(data), err
}

// publishMetricsConfig stores the result of metricsConfig in a ConfigMap with the chart's labels, where "muster doctor"
// finds the URLs. It deletes the ConfigMap if the cluster has restarted without metrics.
func (c *Cluster) publishMetricsConfig(ctx context.Context) error {
	const name, header = "muster-local-metrics", "apiVersion: config.muster.sh/v1alpha1\nkind: OperatorsConfiguration\n"
	if c.plan.ports[MetricsStoreComponent] == 0 { // The cluster has never had metrics.
		return nil
	}
	files := c.client.CoreV1().ConfigMaps(MusterNamespace)
	if err := files.Delete(ctx, name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	if c.spec.Metrics == nil || c.spec.Operators == nil {
		return nil
	}
	content, err := c.plan.metricsConfig()
	if err != nil {
		return err
	}
	labels := map[string]string{"app.kubernetes.io/name": "muster", "app.kubernetes.io/component": "operators"}
	_, err = files.Create(ctx, &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}, Data: map[string]string{"operators.yaml": header + content},
	}, metav1.CreateOptions{})
	return err
}

// exposeChannels lets the operators reach the servers of alert channels that listen on the host's loopback interface.
func (c *Cluster) exposeChannels() error {
	if c.spec.Metrics == nil {
		return nil
	}
	var ports []string
	for i := range c.spec.Metrics.Alerts.Channels {
		host, port := serverOf(&c.spec.Metrics.Alerts.Channels[i])
		if (host == loopback || host == "localhost") && !slices.Contains(ports, port) {
			ports = append(ports, port)
			address := net.JoinHostPort(loopback, port) // The nodes cannot reach the hub's loopback interface.
			if err := c.hub.ForwardToHost(address, address); err != nil {
				return err
			}
		}
	}
	return nil
}

// serverOf returns the server to which a channel connects. The results are empty if the channel is invalid, which the
// operators report.
func serverOf(c *config.AlertChannel) (host, port string) {
	if c.SMTP != nil {
		host, port, _ = net.SplitHostPort(c.SMTP.Server)
		return host, port
	}
	endpoint := cmp.Or(c.WeCom, c.Slack, c.Webhook, &config.AlertEndpoint{})
	content, _ := os.ReadFile(endpoint.URLFile)
	address, err := url.Parse(cmp.Or(endpoint.ProxyURL, strings.TrimSpace(string(content))))
	if err != nil {
		return "", ""
	}
	return address.Hostname(), cmp.Or(address.Port(), map[string]string{"http": "80", "https": "443"}[address.Scheme])
}
