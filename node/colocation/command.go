package colocation

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"syscall"
	"time"

	nri "github.com/containerd/nri/pkg/api"
	nrilog "github.com/containerd/nri/pkg/log"
	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"

	"muster.sh/muster/internal/gctuning"
	"muster.sh/muster/internal/input/configflags"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/node/colocation/guard"
)

type options struct {
	nodeName, root, socket, stateDir, kubeconfig string
	allowedSysctls                               []string
	readBytes, writeBytes, bytesPerInode         resource.QuantityValue
	batchIO                                      ioLimits
	lending                                      bool
	pressurePercent, marginPercent               int
	thresholds                                   guard.Options
	log                                          *slog.Logger
}

// NewCommand returns the command that runs the agent.
func NewCommand() *cobra.Command {
	o := &options{bytesPerInode: resource.QuantityValue{Quantity: resource.MustParse("8Ki")}}
	logging := configflags.Logging{Format: "json"}
	cmd := &cobra.Command{
		Use:   "colocation",
		Short: "Apply workload classes, disk quotas and sysctls to this node's pods, and lend unused capacity",
		Long: `Apply workload classes, disk quotas and sysctls to this node's pods, and write the result to the node's
ColocationState. The command restores the default settings when it exits. It must run in the host's PID namespace.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			gctuning.BoundGarbage()
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			handler, err := logging.Handler()
			if err := errors.Join(err, o.complete()); err != nil {
				return err
			}
			o.log = slog.New(handler)
			klog.SetSlogLogger(o.log)
			nrilog.Set(nriLog{o.log})
			config, err := clientcmd.BuildConfigFromFlags("", o.kubeconfig)
			if err != nil {
				return fmt.Errorf("%w; name a cluster with --kubeconfig", err)
			}
			client, err := kubernetes.NewForConfig(config)
			if err != nil {
				return err
			}
			return o.run(ctx, client, dynamic.NewForConfigOrDie(config))
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&o.nodeName, "node-name", os.Getenv("NODE_NAME"), "the node's name (default: $NODE_NAME)")
	fs.StringVar(&o.root, "root", "/", "path of the host's root file system")
	fs.StringVar(&o.socket, "nri-socket", nri.DefaultSocketPath, "path of the container runtime's NRI socket")
	fs.StringVar(&o.stateDir, "state-dir", "/run/muster-colocation", "directory for the original settings, which a reboot must clear")
	fs.StringSliceVar(&o.allowedSysctls, "allowed-sysctls", nil, "network sysctls that pods may set, such as net.core.somaxconn")
	fs.Var(&o.readBytes, "batch-read-bytes-per-second", "limit for each batch pod and disk, such as 100Mi; 0 means no limit")
	fs.Var(&o.writeBytes, "batch-write-bytes-per-second", "limit for each batch pod and disk, such as 50Mi; 0 means no limit")
	fs.Int64Var(&o.batchIO[2], "batch-read-iops", 0, "limit for each batch pod and disk; 0 means no limit")
	fs.Int64Var(&o.batchIO[3], "batch-write-iops", 0, "limit for each batch pod and disk; 0 means no limit")
	fs.Var(&o.bytesPerInode, "bytes-per-inode", "a disk quota allows one file for this number of bytes")
	fs.IntVar(&o.pressurePercent, "pressure-percent", 25, "throttle batch pods if a latency-sensitive pod waits for this part of a second")
	fs.BoolVar(&o.lending, "lending", false, "lend the CPU and memory that latency-sensitive pods have requested but do not use")
	fs.IntVar(&o.marginPercent, "margin-percent", 20, "part of a request that is never lent")
	fs.Var(timespan.NewFlag(&o.thresholds.HalfLife, 5*time.Minute), "half-life", "time in which a peak of use loses half of its effect")
	fs.Var(timespan.NewFlag(&o.thresholds.EvictAfter, 30*time.Second), "evict-after",
		"evict pods from lent capacity if pressure lasts this long despite throttling")
	fs.StringVar(&o.kubeconfig, "kubeconfig", "", "path of a kubeconfig file (default: the in-cluster configuration)")
	logging.Add(fs, "DEBUG, INFO, WARN or ERROR")
	return cmd
}

var networkSysctl = regexp.MustCompile(`^net(\.[a-z0-9_-]+)+$`)

// complete validates the flags, and derives the other options.
func (o *options) complete() error {
	o.batchIO[0], o.batchIO[1] = o.readBytes.Value(), o.writeBytes.Value()
	o.thresholds.Pressure, o.thresholds.Margin = float64(o.pressurePercent)/100, float64(o.marginPercent)/100
	for _, name := range o.allowedSysctls {
		if !networkSysctl.MatchString(name) {
			return fmt.Errorf("--allowed-sysctls: %q is not the full name of a network sysctl, such as net.core.somaxconn", name)
		}
	}
	switch {
	case o.nodeName == "":
		return errors.New("--node-name is missing: name the Node object of this machine, or set $NODE_NAME")
	case slices.ContainsFunc(o.batchIO[:2], func(n int64) bool { return n != 0 && n < 64<<10 }):
		return errors.New("a limit in bytes per second must be 0 or at least 64Ki: use a value such as 50Mi")
	case slices.ContainsFunc(o.batchIO[2:], func(n int64) bool { return n != 0 && n < 10 }):
		return errors.New("a limit in IOPS must be 0 or at least 10")
	case o.bytesPerInode.Value() < 512:
		return errors.New("--bytes-per-inode must be at least 512")
	case min(o.pressurePercent, o.marginPercent) < 1 || max(o.pressurePercent, o.marginPercent) > 100:
		return errors.New("--pressure-percent and --margin-percent must be from 1 to 100")
	case min(o.thresholds.HalfLife, o.thresholds.EvictAfter) < interval:
		return errors.New("--half-life and --evict-after must be at least 1s")
	}
	return nil
}
