// Package run defines the commands of muster-node and wires its components together.
package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/dynamic-resource-allocation/kubeletplugin"
	"k8s.io/klog/v2"

	"muster.sh/muster/gpu"
	"muster.sh/muster/internal/gctuning"
	"muster.sh/muster/internal/host/deviceplugin"
	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpureport"
	"muster.sh/muster/internal/host/kubelet"
	"muster.sh/muster/internal/input/configflags"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/monitor"
	"muster.sh/muster/internal/version"
	"muster.sh/muster/netd/networks"
	"muster.sh/muster/node/colocation"
	"muster.sh/muster/node/logcollector"
	"muster.sh/muster/node/mirror"
)

// NewCommand returns the root command of muster-node.
func NewCommand() *cobra.Command {
	root := &cobra.Command{
		Use:   "muster-node",
		Short: "Advertise a node's GPUs and virtual functions, and report its NUMA zones to schedulers",
		Long: `muster-node runs on every node. It advertises the node's GPUs as nvidia.com/gpu, and SR-IOV virtual
functions under resource names that you configure. It reports the free resources of each NUMA zone
to schedulers.

A separate binary, muster-nvml, reads the GPUs. All other features work without it.`,
		Args: cobra.NoArgs, SilenceUsage: true, SilenceErrors: true,
	}
	version.AddFlag(root)
	monitor.AddFlag(root)
	root.AddCommand(newRun(), newGPUs(), newNetwork(), newInventory(), logcollector.NewCommand(), mirror.NewCommand(), colocation.NewCommand())
	return root
}

func newInventory() *cobra.Command {
	var machine devices.Machine
	var file, output string
	cmd := &cobra.Command{
		Use:   "inventory",
		Short: "Print this machine's NUMA zones, network cards and GPUs as JSON",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if output != "json" {
				return fmt.Errorf("invalid --output %q: only json is supported", output)
			}
			gpus, problem := loadGPUReport(cmd.Context(), machine.Root, file)
			found, err := machine.Look(gpus)
			if err != nil {
				return err
			}
			if problem != nil {
				found.Notes = append(found.Notes, problem.Error())
			}
			out := json.NewEncoder(cmd.OutOrStdout())
			out.SetIndent("", "  ")
			return out.Encode(found)
		},
	}
	cmd.Flags().StringVar(&machine.Root, "root", "/", "path of the host's root file system")
	cmd.Flags().StringVar(&file, "gpus", "", "GPU report file from muster-nvml (default: run the muster-nvml next to this binary "+
		"or in PATH)")
	cmd.Flags().StringVarP(&output, "output", "o", "json", "format")
	return cmd
}

// loadGPUReport reads the GPU report from file, or runs muster-nvml once if file is empty.
func loadGPUReport(ctx context.Context, root, file string) (*gpureport.Report, error) {
	if file != "" {
		return readReport(file)
	}
	const name = "muster-nvml"
	program := name
	if self, err := os.Executable(); err == nil {
		if beside := filepath.Join(filepath.Dir(self), name); exists(beside) {
			program = beside
		}
	}
	out, err := exec.CommandContext(ctx, program, "--root", root).Output()
	if errors.Is(err, exec.ErrNotFound) {
		return nil, nil // the inventory adds a note
	}
	if err != nil {
		return nil, fmt.Errorf("run %s: %w", program, err)
	}
	return gpureport.Parse(out)
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

func readReport(file string) (*gpureport.Report, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read the GPU report of muster-nvml: %w", err)
	}
	r, err := gpureport.Parse(data)
	if err != nil {
		return nil, fmt.Errorf("%s is not a valid muster-nvml report: %w", file, err)
	}
	return r, nil
}

// Options contains the flags of the run command.
type Options struct {
	// Node is the node's name.
	Node    string
	Machine devices.Machine
	// GPUs is the report file that muster-nvml writes. If it is empty, GPUs are not advertised.
	GPUs string
	// Replicas is the number of containers that can share a GPU.
	Replicas int
	// MIG is the strategy for advertising MIG devices.
	MIG gpu.Strategy
	// DRA advertises GPUs through DRA instead of a device plugin.
	DRA bool
	// GPUShares lets several claims share a GPU by memory, on the nodes that advertise GPUs through DRA.
	GPUShares bool
	// DRAVFs advertises SR-IOV virtual functions through DRA on the nodes that advertise GPUs through DRA.
	DRAVFs bool
	// VFs is the directory with the SR-IOV network device plugin's ConfigMap, which selects the virtual functions to
	// advertise. Multus is the directory for device information files. An empty value disables either feature.
	VFs, Multus string
	// Networks is the socket on which muster-cni requests a pod's networks. An empty value disables the socket.
	Networks string
	// Pod is the UID of this process's pod. The UID lets the old and the new muster-node pod run at the same time
	// during an update.
	Pod string
	// Resources is the kubelet's pod resources socket, Plugins is its plugin registration directory, Drivers is its
	// directory for DRA drivers, and Kubelet is its HTTPS address.
	Resources, Plugins, Drivers, Kubelet string
	KubeletPort                          int
	// MetricsPort is the port for metrics. 0 disables metrics.
	MetricsPort int
	// CDI is the directory from which the container runtime reads CDI specs.
	CDI string
	// Interval is the interval for polling the kubelet's resource assignments.
	Interval time.Duration
	// LookAgain is the interval for full rescans, which detect changes that cause no event. 0 means one minute.
	LookAgain time.Duration
	Log       *slog.Logger
}

// maxReplicas is the limit for --gpu-replicas. Higher values are not useful.
const maxReplicas = 64

func newRun() *cobra.Command {
	var o Options
	var kubeconfig, mig string
	logging := configflags.Logging{Format: "json"}
	cmd := &cobra.Command{
		Use:   "run",
		Short: "Run the node daemon",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			gctuning.BoundGarbage()
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			if o.Node == "" {
				return errors.New("--node-name is missing: name the Node object of this machine, or set $NODE_NAME")
			}
			if o.Replicas < 1 || o.Replicas > maxReplicas {
				return fmt.Errorf("--gpu-replicas %d: must be from 1 to %d", o.Replicas, maxReplicas)
			}
			var err error
			if o.MIG, err = gpu.ParseStrategy(mig); err != nil {
				return fmt.Errorf("--mig-strategy: %w", err)
			}
			handler, err := logging.Handler()
			if err != nil {
				return err
			}
			klog.SetLogger(logr.FromSlogHandler(handler))
			o.Log = slog.New(handler)
			config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
			if err != nil {
				return fmt.Errorf("%w; name a cluster with --kubeconfig", err)
			}
			return Run(ctx, config, o)
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&o.Node, "node-name", os.Getenv("NODE_NAME"), "the node's name (default: $NODE_NAME)")
	fs.StringVar(&o.Machine.Root, "root", "/", "path of the host's root file system")
	fs.StringVar(&o.GPUs, "gpus", "", "advertise the GPUs in this report file from muster-nvml")
	fs.IntVar(&o.Replicas, "gpu-replicas", 1, "number of containers that can share a GPU by time-slicing, without memory isolation")
	fs.StringVar(&mig, "mig-strategy", string(gpu.Whole), "how to advertise MIG devices: none, single or mixed, as in NVIDIA's device plugin")
	fs.BoolVar(&o.DRA, "dra", false, "advertise GPUs through dynamic resource allocation (DRA) instead of a device plugin; the switch "+
		"waits until no pod uses a GPU")
	fs.BoolVar(&o.GPUShares, "gpu-shares", false, "let several claims share a GPU by memory if --dra or the node's label enables DRA")
	fs.BoolVar(&o.DRAVFs, "dra-vfs", false, "also advertise virtual functions through DRA if --dra or the node's label enables "+
		"DRA for GPUs")
	fs.StringVar(&o.VFs, "vfs", "", "advertise the virtual functions selected by config.json in this directory, in the format of the "+
		"SR-IOV network device plugin")
	fs.StringVar(&o.Multus, "multus", "", "directory for device information files, which Multus uses to report the virtual "+
		"functions of pods")
	fs.StringVar(&o.Networks, "networks", "",
		"serve muster-cni on this socket, which must be "+networks.Socket+", so that pods can join networks without Multus")
	fs.StringVar(&o.Resources, "pod-resources", kubelet.ResourcesSocket, "path of the kubelet's pod resources socket")
	fs.StringVar(&o.Plugins, "plugins", deviceplugin.RegistryDir, "the kubelet's plugin registration directory")
	fs.StringVar(&o.Drivers, "drivers", kubeletplugin.KubeletPluginsDir, "the kubelet's directory for DRA drivers, with --dra")
	fs.StringVar(&o.Pod, "pod-uid", os.Getenv("POD_UID"), "UID of this pod, which lets a new version run next to the old version with "+
		"--dra (default: $POD_UID)")
	fs.StringVar(&o.Kubelet, "kubelet", "127.0.0.1", "the address on which the kubelet serves HTTPS")
	fs.IntVar(&o.KubeletPort, "kubelet-port", 10250, "the kubelet's HTTPS port")
	fs.IntVar(&o.MetricsPort, "metrics-port", 10265, "HTTPS port for metrics, with authorization by the API server; 0 disables metrics")
	fs.StringVar(&o.CDI, "cdi", "/var/run/cdi", "directory from which the container runtime reads CDI specs")
	fs.Var(timespan.NewFlag(&o.Interval, 750*time.Millisecond), "interval", "how often to poll the kubelet for resource assignments")
	fs.StringVar(&kubeconfig, "kubeconfig", "", "path of a kubeconfig file (default: the in-cluster configuration)")
	logging.Add(fs, "DEBUG, INFO, WARN or ERROR")
	return cmd
}
