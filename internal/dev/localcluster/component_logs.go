package localcluster

import (
	"context"
	"net"
	"net/http"
	"strconv"
	"time"

	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// logStore is the name of the component that stores pod logs.
const logStore = "victoria-logs"

func (b *blueprint) logStoreURL() string {
	return "http://" + net.JoinHostPort(b.net.bind, strconv.Itoa(b.ports[logStore]))
}

func (b *blueprint) logStore() component {
	return component{
		name: logStore, binary: b.tools.Program(toolchain.VictoriaLogs, "victoria-logs"), grace: 10 * time.Second,
		args: []string{
			"-storageDataPath=" + b.paths.logStore(),
			"-httpListenAddr=" + net.JoinHostPort(b.net.bind, strconv.Itoa(b.ports[logStore])), "-loggerLevel=WARN",
		},
		ready: b.probe(b.logStoreURL()+"/health", &http.Transport{}),
	}
}

// collectLogs deploys the chart's log collector, which sends pod logs from each real node to the log store.
func (c *Cluster) collectLogs(ctx context.Context) error {
	if !c.spec.Logs {
		return nil
	}
	return c.steps.run(ctx, "log collector", func(ctx context.Context) error {
		objects, err := renderLogCollector(c.plan.logStoreURL())
		if err != nil {
			return err
		}
		if err := c.applyNodePrograms(ctx, objects); err != nil {
			return err
		}
		return c.awaitDaemonSet(ctx, "muster-logs-collector")
	})
}
