// Package run implements the muster-registry command: it parses the flags and assembles the process.
package run

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/distribution/reference"
	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/internal/input/configflags"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/monitor"
	"muster.sh/muster/internal/version"
	"muster.sh/muster/registry/server"
	"muster.sh/muster/registry/store"
)

type flags struct {
	server.Options
	address, certificate, privateKey            string
	apiAddress, apiCertDir                      string
	kubeconfig, namespace, advertiseIP, keyFile string
	storage, quota, immutableTags               string
	gcInterval                                  time.Duration
	retention                                   store.Retention
	caches                                      []string
	cacheSize, cacheCredentials                 string
	auditURL, auditTokenFile                    string
	logging                                     configflags.Logging
}

// NewCommand returns the muster-registry command.
func NewCommand() *cobra.Command {
	f := &flags{logging: configflags.Logging{Format: "json"}}
	cmd := &cobra.Command{
		Use: "muster-registry", Short: "Serve container images, with Kubernetes RBAC and a quota for each namespace",
		Args: cobra.NoArgs, SilenceUsage: true, SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			return f.run(ctx)
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&f.Host, "host", "", "the registry's name in image references, such as registry.example.com")
	fs.StringVar(&f.address, "address", ":5000", "the address on which to serve images")
	fs.BoolVar(&f.PlainHTTP, "plain-http", false, "set this if clients reach --host without TLS")
	fs.StringVar(&f.certificate, "tls-cert-file", "", "serve --address with this certificate; it is reloaded when it changes")
	fs.StringVar(&f.privateKey, "tls-private-key-file", "", "the private key for --tls-cert-file")
	fs.StringVar(&f.apiAddress, "api-address", ":8443", "the address for the Kubernetes API server and for other replicas")
	fs.StringVar(&f.apiCertDir, "api-cert-dir", "", "a directory with tls.crt, tls.key and ca.crt for --api-address")
	fs.StringVar(&f.kubeconfig, "kubeconfig", "", "the path of a kubeconfig (default: the in-cluster configuration)")
	fs.StringVar(&f.namespace, "namespace", "muster", "the namespace of the Lease")
	fs.StringVar(&f.advertiseIP, "advertise-ip", "", "the IP address at which other replicas reach this replica")
	fs.StringVar(&f.keyFile, "key-file", "", "a file with at least 32 random bytes, which all replicas share, for signing tokens")
	cmd.PersistentFlags().StringVar(&f.storage, "storage", "/var/lib/muster-registry",
		"a directory, or s3://BUCKET/PREFIX?region=REGION&endpoint=URL")
	fs.StringVar(&f.quota, "quota", "50Gi", "the default size limit for the images of a namespace; 0 means no limit")
	fs.StringVar(&f.immutableTags, "immutable-tags", "", "the default patterns of the tags that cannot change, such as v*,release-*")
	fs.Var(timespan.NewFlag(&f.retention.KeepUntagged, 7*24*time.Hour), "keep-untagged",
		"how long to keep an image that has no tag and that no workload uses; 0 keeps it forever")
	fs.BoolVar(&f.LockOrphans, "lock-orphaned-images", false, "keep the images of a deleted namespace from a new namespace with its name")
	fs.StringArrayVar(&f.KeepImages, "keep-image", nil, "an image with a digest that garbage collection keeps (repeatable)")
	fs.BoolVar(&f.retention.DryRun, "gc-dry-run", false, "log the images that garbage collection would delete, and keep them")
	fs.Var(timespan.NewFlag(&f.gcInterval, time.Hour), "gc-interval", "the time between garbage collections")
	fs.Var(timespan.NewFlag(&f.TokenLifetime, 15*time.Minute), "token-lifetime", "the lifetime of bearer tokens, which clients renew")
	fs.Var(timespan.NewFlag(&f.LoginLifetime, 12*time.Hour), "login-lifetime", `the lifetime of the password from "muster registry login"`)
	fs.StringArrayVar(&f.caches, "cache", nil, "a pull-through cache, such as docker.io=https://registry-1.docker.io (repeatable)")
	fs.StringVar(&f.cacheSize, "cache-size", "20Gi", "the maximum size of each cache")
	fs.StringVar(&f.cacheCredentials, "cache-credentials", "", "a directory with the files NAME/username and NAME/password for caches")
	fs.StringVar(&f.auditURL, "audit-url", "", "the URL of muster-api, which stores the audit events (default: they are only logged)")
	fs.StringVar(&f.auditTokenFile, "audit-token-file", "/var/run/secrets/kubernetes.io/serviceaccount/token", "the token for --audit-url")
	f.logging.Add(fs, "DEBUG, INFO, WARN or ERROR; INFO includes the audit events")
	for _, name := range []string{"host", "api-cert-dir", "advertise-ip", "key-file"} {
		_ = cmd.MarkFlagRequired(name) // The flag exists.
	}
	version.AddFlag(cmd)
	monitor.AddFlag(cmd)
	f.addBackupCommands(cmd)
	return cmd
}

// validate checks the flags, reads the key, and returns the default policy of projects.
func (f *flags) validate() (policy store.Policy, err error) {
	if named, err := reference.ParseNormalizedNamed(f.Host + "/a/b"); err != nil || reference.Domain(named) != f.Host {
		return policy, fmt.Errorf("invalid --host %q: use a host name with a dot or a port, such as registry.example.com", f.Host)
	}
	if f.TokenLifetime < time.Minute {
		return policy, errors.New("--token-lifetime must be at least 1m, because clients use each token for that long")
	}
	if min(f.gcInterval, f.LoginLifetime) <= 0 || f.retention.KeepUntagged < 0 {
		return policy, errors.New("--gc-interval and --login-lifetime must be positive, and --keep-untagged at least 0")
	}
	secret, err := os.ReadFile(f.keyFile)
	if f.Secret = string(secret); err != nil {
		return policy, fmt.Errorf("--key-file: %w", err)
	} else if len(secret) < 32 {
		return policy, errors.New("--key-file must contain at least 32 bytes")
	}
	if policy.Quota, err = store.ParseQuota(f.quota); err != nil {
		return policy, fmt.Errorf("--quota: %w", err)
	}
	if policy.ImmutableTags, err = store.ParseImmutableTags(f.immutableTags); err != nil {
		return policy, fmt.Errorf("--immutable-tags: %w", err)
	}
	return policy, nil
}

// upstream parses a value of --cache, and reads its credentials.
func (f *flags) upstream(value string) (u store.Upstream, err error) {
	name, address, _ := strings.Cut(value, "=")
	if u.Name = name; len(validation.IsDNS1123Subdomain(name)) > 0 || !strings.Contains(name, ".") {
		return u, errors.New("invalid --cache: use NAME=URL, with a host name such as docker.io; the dot distinguishes it from namespaces")
	}
	u.URL, err = url.Parse(address)
	if err != nil || u.URL.Host == "" || u.URL.User != nil || len(u.URL.Path) > 1 || u.URL.Scheme != "https" && u.URL.Scheme != "http" {
		return u, fmt.Errorf("invalid --cache %s: use a URL without a path or credentials, such as https://registry-1.docker.io", name)
	}
	size, _, err := quantity.ParseSize(f.cacheSize)
	if u.Size = size.Value(); err != nil {
		return u, fmt.Errorf("--cache-size: %w", err)
	}
	if f.cacheCredentials == "" {
		return u, nil
	}
	for file, field := range map[string]*string{"username": &u.Username, "password": &u.Password} {
		content, err := os.ReadFile(filepath.Join(f.cacheCredentials, name, file))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return u, fmt.Errorf("--cache-credentials: %w", err)
		}
		*field = strings.TrimSpace(strings.TrimPrefix(string(content), "\ufeff"))
	}
	return u, nil
}
