// Package run implements the muster-api command: it parses the flags and assembles the server.
package run

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"os/signal"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"muster.sh/muster/internal/gctuning"
	"muster.sh/muster/internal/input/configflags"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/version"
	"muster.sh/muster/notebooks-api/server"
)

type flags struct {
	Options
	address, kubeconfig string
	sparkConf           []string
	certificate, key    string
	logging             configflags.Logging

	artifactSize, artifactsQuota, memory resource.QuantityValue
}

// NewCommand returns the muster-api command.
func NewCommand() *cobra.Command {
	f := &flags{
		logging:      configflags.Logging{Format: "json"},
		artifactSize: quantity("1Gi"), artifactsQuota: quantity("10Gi"),
	}
	cmd := &cobra.Command{
		Use:   "muster-api",
		Short: "Serve Muster's HTTP API",
		Long: `muster-api lets users and programs submit, watch and inspect jobs without a kubeconfig.
Each request carries a Kubernetes token, and has the permissions of that token. The server
itself needs only to list and watch jobs, pods, pod groups, resource claims, namespaces and
queues, unless --impersonate-groups is set. The API is documented at /docs.`,
		Args: cobra.NoArgs, SilenceUsage: true, SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			f.Artifacts.ShareVolume = !cmd.Flags().Changed("artifacts-quota")
			return f.run(ctx)
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&f.address, "address", ":8080", "the address to listen on")
	fs.StringVar(&f.certificate, "tls-cert-file", "", "serve HTTPS with this certificate; it is reloaded when it changes")
	fs.StringVar(&f.key, "tls-private-key-file", "", "the private key for --tls-cert-file")
	fs.StringVar(&f.kubeconfig, "kubeconfig", "", "the path of a kubeconfig (default: the in-cluster configuration)")
	fs.StringVar(&f.SchedulerName, "scheduler-name", "muster", "the scheduler for pods that do not specify one")
	fs.StringVar(&f.Templates, "templates", "", "a directory of job templates, each in a file NAME.yaml")
	fs.StringArrayVar(&f.sparkConf, "spark-conf", nil, "a default Spark setting for Spark sessions and Livy submissions, as KEY=VALUE; "+
		"repeat for each setting")
	fs.Float64Var(&f.Requests, "requests", 50, "the rate limit for each caller, in requests per second; the service accounts of a "+
		"namespace count as one caller")
	fs.IntVar(&f.Burst, "burst", 200, "the number of requests that a caller may send at once above the rate limit")
	fs.IntVar(&f.Streams, "streams", 5000, "maximum number of concurrent uploads, downloads and streams for each caller")
	fs.Var(&f.memory, "request-memory",
		"how much memory all requests and streams may hold together; "+
			"one caller gets at most half (default: half of GOMEMLIMIT, or 512Mi without it)")
	fs.StringSliceVar(&f.Origins, "cors-origins", nil, "the origins that may call the API from a browser, such as "+
		"https://console.example.com, or https://*.example.com for all hosts of a domain; * allows all origins")
	fs.StringVar(&f.Sessions.PublicURL, "public-url", "", "the server's URL as browsers see it (default: the URL of each request)")
	fs.StringVar(&f.Sessions.KeyFile, "session-key-file", "", "a file with the key that encrypts session cookies: at least 32 random bytes "+
		"that all replicas share (default: a new key at each start)")
	fs.StringVar(&f.Artifacts.Bucket, "artifacts", "", "where to store uploaded files: a directory that all replicas share, or a bucket "+
		"such as s3://NAME?region=eu-west-1 (default: uploads are disabled)")
	fs.StringVar(&f.Artifacts.Address, "artifacts-address", "", "the URL at which pods reach this server to download uploaded files, such "+
		"as http://muster-api.muster.svc")
	fs.Var(&f.artifactSize, "artifact-size", "the maximum size of an uploaded file")
	fs.Var(&f.artifactsQuota, "artifacts-quota", "the maximum total size of each namespace's uploaded files; unless you set this flag, "+
		"also at most a fifth of the volume")
	fs.Var(timespan.NewFlag(&f.Artifacts.Life, 30*24*time.Hour), "artifacts-life", "how long an unused file is kept after its upload")
	fs.StringVar(&f.HistoryServer, "history-server", "", "the URL of the Spark history server, which serves the UI of jobs that have ended")
	fs.StringVar(&f.LogStore, "log-store", "", "the URL of a VictoriaLogs instance that stores pod logs, for reading the logs "+
		"of deleted pods; only this server should be able to reach it")
	fs.StringVar(&f.Prometheus, "prometheus", "", "the URL of the metrics store, such as Prometheus or VictoriaMetrics, for charts, "+
		"peak use, alert previews and idle GPUs in usage")
	fs.StringVar(&f.PrometheusTokenFile, "prometheus-token-file", "", "a file with a bearer token for the metrics store")
	fs.StringVar(&f.PrometheusTenant, "prometheus-tenant", "", "the tenant in the metrics store, sent as X-Scope-OrgID")
	fs.StringVar((*string)(&f.Kernels.Specs), "kernels", "", "a directory of Jupyter kernel specs, each in a file NAME.yaml")
	fs.StringVar(&f.Kernels.Image, "notebook-image", "", "an image that contains the muster-notebook binary, such as Muster's image, for "+
		"the pods of kernels and notebooks")
	fs.StringVar(&f.Notebooks.Origins, "notebook-origins", "", "the URL pattern of notebook UIs, with * for the notebook, such as "+
		"https://*.notebooks.example.com (default: http://*.localhost, for browsers on the server's machine)")
	fs.StringVar(&f.Notebooks.Profiles, "notebook-profiles", "",
		"a file with the notebook profiles, the same as in the configuration of muster-operators")
	fs.Var(&f.Homes, "default-namespace", "the default namespace of a group's members; repeat for each group, and the first match applies")
	f.addOIDC(fs)
	fs.StringVar(&f.Database, "database", "", "where to store job history and usage: the path of an SQLite file, or the URL of a "+
		"PostgreSQL database (default: no history is stored)")
	fs.StringVar(&f.DatabaseFile, "database-file", "", "a file that contains the value of --database, such as a mounted Secret; a changed "+
		"password takes effect without a restart")
	fs.IntVar(&f.MaxAuditRows, "max-audit-rows", 0, "the audit rows to keep for each operation of a user or an image project; 0 keeps all")
	fs.IntVar(&f.HistoryDays, "history-days", 365, "the number of days to keep usage and the history of deleted jobs; 0 keeps them forever")
	fs.StringVar(&f.SchedulerNamespace, "scheduler-namespace", "kube-system",
		"the namespace of the scheduler's Lease, in which the server publishes the GPU hours of queues that have a budget")
	fs.BoolVar(&f.BindNamespaces, "bind-namespaces", false,
		"set this if the scheduler has queues.bindNamespaces, so that usage is billed to the queue that the scheduler charges")
	fs.Var(timespan.NewFlag(&f.Linger, 5*time.Second), "linger", "how long the server keeps accepting requests after a termination signal")
	fs.Var(timespan.NewFlag(&f.Patience, 20*time.Second), "patience", "how long requests in progress may take to finish after --linger")
	f.logging.Add(fs, "DEBUG, INFO, WARN or ERROR; INFO logs each change, and DEBUG logs each request")
	version.AddFlag(cmd)
	cmd.AddCommand(newOpenAPI())
	return cmd
}

// addOIDC adds the OpenID Connect flags. They have the same meaning as in kube-apiserver.
func (f *flags) addOIDC(fs *pflag.FlagSet) {
	o := &f.OIDC
	fs.StringVar(&o.IssuerURL, "oidc-issuer-url", "", "the URL of an OpenID Connect issuer; the cluster does not have to trust it")
	fs.StringVar(&o.ClientID, "oidc-client-id", "", "the client ID, which must be in the audience of the issuer's tokens")
	fs.StringVar(&o.UsernameClaim, "oidc-username-claim", "sub", "the claim that holds the user name")
	fs.StringVar(&o.UsernamePrefix, "oidc-username-prefix", "", "the prefix for user names; - disables it (default: the issuer's URL and "+
		"#, unless the claim is email)")
	fs.StringVar(&o.GroupsClaim, "oidc-groups-claim", "", "the claim that holds the user's groups")
	fs.StringVar(&o.GroupsPrefix, "oidc-groups-prefix", "", "the prefix for group names")
	fs.StringVar(&o.CAFile, "oidc-ca-file", "", "a file with the CA that signed the issuer's certificate (default: the system's CAs)")
	fs.StringVar(&f.Sessions.SecretFile, "oidc-client-secret-file", "",
		"a file with the client secret for browser sign-in, if the issuer requires one")
	fs.StringSliceVar(&o.Scopes, "oidc-scopes", nil, "comma-separated scopes that a sign-in requests besides openid "+
		"(default: profile, email, groups and offline_access, if the issuer lists them)")
	fs.StringArrayVar(&o.Groups, "impersonate-groups", nil, "a group whose members are impersonated with the group's permissions if the "+
		"cluster does not accept their tokens; repeat for each group")
}

func quantity(text string) resource.QuantityValue {
	return resource.QuantityValue{Quantity: resource.MustParse(text)}
}

func (f *flags) logger() (*slog.Logger, error) {
	handler, err := f.logging.Handler()
	if err != nil {
		return nil, err
	}
	klog.SetLogger(logr.FromSlogHandler(handler))
	ctrllog.SetLogger(logr.FromSlogHandler(handler))
	return slog.New(handler), nil
}

// serving returns the TLS configuration, or nil for plain HTTP.
func (f *flags) serving() (*tls.Config, error) {
	if f.certificate == "" && f.key == "" {
		return nil, nil
	}
	if _, err := loadKeyPair(f.certificate, f.key); err != nil {
		return nil, fmt.Errorf("--tls-cert-file and --tls-private-key-file: %w", err)
	}
	current := &certificate{cert: f.certificate, key: f.key}
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}, GetCertificate: current.get}, nil
}

// parseSparkConf parses the values of --spark-conf.
func parseSparkConf(given []string) (map[string]string, error) {
	all := map[string]string{}
	for _, setting := range given {
		key, value, ok := strings.Cut(setting, "=")
		if !ok || !strings.HasPrefix(key, "spark.") {
			return nil, fmt.Errorf("invalid --spark-conf %q: use a Spark setting such as spark.kubernetes.container.image=spark:4.0.4", setting)
		}
		all[key] = value
	}
	return all, nil
}

// requestMemory returns the size of the memory pool for requests: the value of the flag, or else half of the Go
// runtime's memory limit. The other half of that limit is for the job index and for uncollected garbage. Zero selects
// the server's default.
func requestMemory(flag, runtimeLimit int64) (int64, error) {
	const minimum = 1 << 20
	switch {
	case flag >= minimum:
		return flag, nil
	case flag != 0:
		return 0, fmt.Errorf("--request-memory is %d bytes, which is too little: use a value such as 512Mi", flag)
	case runtimeLimit == math.MaxInt64:
		return 0, nil
	}
	return runtimeLimit / 2, nil
}

func (f *flags) listen(ctx context.Context) (net.Listener, error) {
	config := net.ListenConfig{Control: limitUnsent}
	config.SetMultipathTCP(false) // Connections do not inherit the option from a Multipath TCP listener.
	listener, err := config.Listen(ctx, "tcp", f.address)
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, fmt.Errorf("%w; choose another address with --address", err)
	}
	return listener, err
}

func (f *flags) run(ctx context.Context) error {
	gctuning.BoundGarbage()
	if err := errors.Join(f.OIDC.Check(), server.CheckOrigins(f.Origins)); err != nil {
		return err
	}
	var err error
	if f.Memory, err = requestMemory(f.memory.Value(), debug.SetMemoryLimit(-1)); err != nil {
		return err
	}
	log, err := f.logger()
	if err != nil {
		return err
	}
	config, err := clientcmd.BuildConfigFromFlags("", f.kubeconfig)
	if err != nil {
		return fmt.Errorf("%w; specify a cluster with --kubeconfig", err)
	}
	serving, err := f.serving()
	if err != nil {
		return err
	}
	if f.SparkConf, err = parseSparkConf(f.sparkConf); err != nil {
		return err
	}
	listener, err := f.listen(ctx)
	if err != nil {
		return err
	}
	log.Info("serving", "address", listener.Addr().String(), "https", serving != nil)
	f.Log, f.Artifacts.MaxSize, f.Artifacts.Quota = log, f.artifactSize.Value(), f.artifactsQuota.Value()
	return Run(ctx, config, listener, serving, f.Options)
}
