package run

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/version"
	"muster.sh/muster/notebooks-api/artifacts"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/console"
	"muster.sh/muster/notebooks-api/kernels"
	"muster.sh/muster/notebooks-api/notebooks"
	"muster.sh/muster/notebooks-api/server"
)

// Options configure the server. They correspond to its flags.
type Options struct {
	// SchedulerName is the scheduler for pods that do not specify one.
	SchedulerName string
	// Homes lists the default namespaces of groups.
	Homes auth.Homes
	// OIDC configures an issuer whose users the cluster may not know.
	OIDC auth.OIDC
	// Sessions configures browser sign-in.
	Sessions auth.SessionOptions
	// Origins lists the origins that may call the API from a browser. * allows all origins.
	Origins []string
	// Templates is the directory of job templates, or empty.
	Templates string
	// SparkConf holds default Spark settings for Spark sessions and Livy submissions.
	SparkConf map[string]string
	// Requests is each caller's rate limit in requests per second, and Burst is its burst size.
	Requests float64
	Burst    int
	// Streams is how many streams each caller may have open.
	Streams int
	// Memory is the number of bytes that all requests may hold together. Zero selects the server's default.
	Memory int64
	// Database is the path or DSN of the history database, and DatabaseFile is a file that contains that value. If both
	// are empty, no history is stored.
	Database, DatabaseFile string
	// BindNamespaces mirrors the scheduler's queues.bindNamespaces, so that usage is billed to the queue that the scheduler charges.
	BindNamespaces bool
	// SchedulerNamespace has the ConfigMap for the GPU hours of the queues.
	SchedulerNamespace string
	// HistoryDays is the retention of the history in days. Zero means forever.
	HistoryDays int
	// MaxAuditRows limits the audit rows of each source. Zero means no limit.
	MaxAuditRows int
	// Linger is how long the server keeps accepting requests after a termination signal. Patience is how long requests
	// in progress may take after that.
	Linger, Patience time.Duration
	// Artifacts configures the storage of uploaded files.
	Artifacts artifacts.Options
	// HistoryServer is the URL at which this server reaches the Spark history server, or empty.
	HistoryServer string
	// LogStore is the URL of a VictoriaLogs instance with the logs of existing and deleted pods, or empty.
	LogStore string
	// Prometheus is the URL of the metrics store, or empty.
	Prometheus string
	// PrometheusTokenFile and PrometheusTenant are the optional credentials for the metrics store.
	PrometheusTokenFile, PrometheusTenant string
	// Kernels configures remote Jupyter kernels.
	Kernels kernels.Options
	// Notebooks configures the origins and profiles of Notebooks.
	Notebooks notebooks.Options
	Log       *slog.Logger
}

// Run serves the API until ctx is done. config holds the server's own credentials. Requests use their callers'
// credentials.
func Run(ctx context.Context, config *rest.Config, listener net.Listener, serving *tls.Config, o Options) error {
	s, background, err := assemble(ctx, config, o)
	if err != nil {
		return err
	}
	// Keep the watches running during shutdown, because requests in progress need the job index.
	watching, stop := context.WithCancel(context.WithoutCancel(ctx))
	var tasks sync.WaitGroup
	for _, task := range background {
		tasks.Go(func() { task(watching) })
	}
	defer tasks.Wait()
	defer stop()
	return s.Serve(ctx, listener, serving)
}

// assemble creates the server and its background tasks.
func assemble(ctx context.Context, config *rest.Config, o Options) (*server.Server, []func(context.Context), error) {
	p, err := newPlatform(config, o)
	if err != nil {
		return nil, nil, err
	}
	built := make([]server.Part, len(parts))
	for n, part := range parts {
		if built[n], err = part(ctx, p); err != nil {
			return nil, nil, err
		}
	}
	metrics := prometheus.NewRegistry()
	s := server.New(server.Options{
		Version: version.Get(), Callers: p.sessions, Home: console.Path, Ready: p.watcher.Ready, Log: o.Log,
		Requests: o.Requests, Burst: o.Burst, Streams: o.Streams, Memory: o.Memory, Origins: o.Origins, Linger: o.Linger, Patience: o.Patience,
		Metrics: metrics, MayGet: p.access.MayGet, Changed: p.history.changed,
	}, built...)
	metrics.MustRegister(slices.Concat(s.Collectors(), p.history.collectors(), []prometheus.Collector{
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	})...)
	return s, p.background, nil
}
