package run

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"k8s.io/client-go/rest"
	runtimemetrics "sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/metrics/filters"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"muster.sh/muster/gpu/metrics"
	"muster.sh/muster/internal/host/gpureport"
)

// usageFile returns the path of the GPU usage file, which is next to the report file.
func usageFile(reports string) string { return strings.TrimSuffix(reports, ".json") + "-usage.json" }

// newMetrics returns a metrics server that delegates authentication and authorization to the API server.
func newMetrics(o Options, credentials *rest.Config, view func() metrics.View) (metricsserver.Server, error) {
	for _, c := range []prometheus.Collector{
		&metrics.Collector{Node: o.Node, Look: view}, collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	} {
		if err := runtimemetrics.Registry.Register(c); err != nil && !errors.As(err, &prometheus.AlreadyRegisteredError{}) {
			return nil, fmt.Errorf("register metrics: %w", err)
		}
	}
	client, err := rest.HTTPClientFor(credentials)
	if err != nil {
		return nil, err
	}
	return metricsserver.NewServer(metricsserver.Options{
		BindAddress: net.JoinHostPort("", strconv.Itoa(o.MetricsPort)), SecureServing: true,
		FilterProvider: filters.WithAuthenticationAndAuthorization,
	}, credentials, client)
}

// view returns the current data for the GPU metrics.
func (d *daemon) view() metrics.View {
	var v metrics.View
	if now := d.inventory.now.Load(); now != nil {
		v.GPUs = now.machine.GPUs
	}
	if held := d.held.Load(); held != nil {
		v.Holders = containersOf(*held)
	}
	v.Usage, v.Shares = d.readUsage(), d.shares.pods()
	return v
}

// readUsage returns the last measurements of muster-nvml, or nil if there are none.
func (d *daemon) readUsage() []gpureport.Usage {
	var usages gpureport.Usages
	if data, err := os.ReadFile(usageFile(d.GPUs)); err != nil || json.Unmarshal(data, &usages) != nil {
		return nil
	}
	return usages.Usage
}
