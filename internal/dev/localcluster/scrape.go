package localcluster

import (
	"context"
	"fmt"
	"net"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// nodeMetricsPort is the default metrics port of muster-node.
const nodeMetricsPort = "10265"

// localTargets adapts the chart's scrape configuration. Muster's components are processes, so their jobs get static
// targets. The other jobs discover their targets as in the chart.
func (b *blueprint) localTargets(chartConfig []byte) ([]byte, error) {
	var config struct {
		Global map[string]any   `json:"global"`
		Jobs   []map[string]any `json:"scrape_configs"`
	}
	if err := yaml.UnmarshalStrict(chartConfig, &config); err != nil {
		return nil, fmt.Errorf("the chart's scrape configuration: %w", err)
	}
	processes := b.scrapedProcesses()
	for _, job := range config.Jobs {
		if targets, isProcess := processes[job["job_name"].(string)]; isProcess {
			delete(job, "kubernetes_sd_configs")
			delete(job, "relabel_configs")
			job["static_configs"] = []any{map[string]any{"targets": targets}}
			continue
		}
		discovery := job["kubernetes_sd_configs"].([]any)[0].(map[string]any)
		discovery["api_server"] = b.url(portAPIServer, "")
		discovery["tls_config"] = map[string]any{"ca_file": b.ca.CertFile("ca")}
		discovery["authorization"] = map[string]any{"credentials_file": b.paths.token(MetricsStoreComponent)}
		if discovery["role"] == "node" {
			discovery["selectors"] = []any{map[string]any{"role": "node", "label": "!" + SimulatedLabel}}
		}
	}
	return yaml.Marshal(config)
}

// scrapedProcesses returns the addresses of Muster's processes, by the name of their scrape job. It omits the components
// that do not run as processes.
func (b *blueprint) scrapedProcesses() map[string][]string {
	targets := map[string][]string{}
	for _, scheduler := range b.spec.Schedulers {
		if scheduler.Program == musterProgram {
			for _, replica := range scheduler.replicas() {
				targets[musterProgram] = append(targets[musterProgram], b.bound(replica))
			}
		}
	}
	if b.spec.Operators != nil {
		targets[OperatorsComponent] = []string{b.bound(OperatorsComponent)}
		targets[vmAlertName] = []string{b.private(VMAlertComponent)}
		targets[alertmanagerName] = []string{b.private(AlertmanagerComponent)}
	}
	if b.spec.API != nil {
		targets[APIComponent] = []string{b.bound(APIComponent)}
	}
	if b.spec.runsAgent() {
		for i := range b.spec.Nodes {
			targets[nodeUser] = append(targets[nodeUser], net.JoinHostPort(network.NodeIP(i).String(), nodeMetricsPort))
		}
	}
	return targets
}

// awaitScrapes waits until the metrics store has scraped the kubelets and Muster's processes.
func (c *Cluster) awaitScrapes(ctx context.Context) error {
	if c.spec.Metrics == nil {
		return nil
	}
	store, err := workloadmetrics.NewStore(c.Metrics().Store)
	if err != nil {
		return err
	}
	want := 2 * c.spec.Nodes // Each kubelet has two endpoints.
	for _, targets := range c.plan.scrapedProcesses() {
		want += len(targets)
	}
	return c.steps.run(ctx, "first metrics", func(ctx context.Context) error {
		err := wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, readyTimeout, true, func(ctx context.Context) (bool, error) {
			up, err := store.Instant(ctx, `last_over_time(up{job=~"kubelet.*|muster-.+",job!="muster-gateway"}[15s]) == 1`, time.Now())
			return err == nil && len(up) >= want, nil
		})
		if err != nil {
			return fmt.Errorf("wait until the metrics store has scraped all targets; see %s: %w", c.paths.log(MetricsStoreComponent), err)
		}
		return nil
	})
}
