package mirror

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/internal/input/quantity"
)

// NewCommand returns the command "muster-node mirror".
func NewCommand() *cobra.Command {
	o := Options{Log: slog.Default(), PeerTimeout: 10 * time.Second}
	var size string
	cmd := &cobra.Command{
		Use:   "mirror",
		Short: "Serve image layers to containerd, and share them with other nodes",
		Long: `Serve image layers to the node's containerd, and share them with other nodes while they are being
downloaded. The registry authorizes every pull. The mirror adds itself to containerd's registry
configuration, and removes itself when it stops.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			limit, _, err := quantity.ParseSize(size)
			if err != nil {
				return fmt.Errorf("--cache-size: %w", err)
			}
			o.Limits.MaxBytes = limit.Value()
			if err := o.validate(); err != nil {
				return err
			}
			return untilSignal(cmd, func(ctx context.Context) error { return Run(ctx, o) })
		},
	}
	cmd.PersistentFlags().StringVar(&o.Hosts.Path, "registry-config", "/etc/containerd/certs.d",
		"the directory in containerd's setting config_path")
	fs := cmd.Flags()
	fs.StringVar(&o.Hosts.DockerPath, "docker-certs", "/etc/docker/certs.d", "Docker's certificate directory, which the mirror must not hide")
	fs.StringVar(&o.Node, "node-name", os.Getenv("NODE_NAME"), "the node's name (default: $NODE_NAME)")
	fs.StringVar(&o.NodeIP, "node-ip", os.Getenv("NODE_IP"), "the address at which other nodes reach this node (default: $NODE_IP)")
	fs.IntVar(&o.Port, "port", 10271, "the port for containerd on 127.0.0.1")
	fs.IntVar(&o.PeerPort, "peer-port", 10272, "the port for other nodes")
	fs.StringVar(&o.Tracker, "tracker", "", "the host and the port of the tracker")
	fs.StringVar(&o.SecretFile, "secret-file", "", "file with the secret that the nodes and the tracker share")
	fs.StringVar(&o.CacheDir, "cache-dir", "/var/lib/muster-mirror", "directory for the layers")
	fs.StringVar(&size, "cache-size", "50Gi", "the maximum size of the layers on disk")
	fs.IntVar(&o.Limits.MinFreePercent, "min-free-percent", 20, "the share of the cache's file system that must stay free")
	cmd.AddCommand(newTrackerCommand(), &cobra.Command{
		Use:   "remove",
		Short: "Remove the mirror from containerd's configuration, after a mirror was killed",
		Args:  cobra.NoArgs,
		RunE:  func(*cobra.Command, []string) error { return o.Hosts.Restore() },
	})
	return cmd
}

func (o *Options) validate() error {
	_, _, trackerErr := net.SplitHostPort(o.Tracker)
	switch {
	case net.ParseIP(o.NodeIP) == nil:
		return fmt.Errorf("invalid --node-ip %q: use the node's IP address, or set $NODE_IP", o.NodeIP)
	case trackerErr != nil:
		return fmt.Errorf("invalid --tracker %q: use a host and a port, such as muster-mirror-tracker:10273", o.Tracker)
	case o.Limits.MinFreePercent < 0 || o.Limits.MinFreePercent > 99:
		return fmt.Errorf("invalid --min-free-percent %d: use a number from 0 to 99", o.Limits.MinFreePercent)
	case o.SecretFile == "":
		return errors.New("--secret-file is missing: name a file with at least 32 random characters")
	}
	return nil
}

func untilSignal(cmd *cobra.Command, run func(context.Context) error) error {
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	return run(ctx)
}
