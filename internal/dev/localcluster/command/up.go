package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
)

type upFlags struct {
	dir              string
	foreground       bool
	shape            string
	nodeMemory       string
	featureGates     []string
	runtimeConfig    []string
	defaultScheduler bool
	musterScheduler  bool
	schedulerConfig  string
	operators        bool
	api              bool
	metrics          bool
	platform         bool
	values           []string
	platformPort     int
	alertsConfig     string
	spec             localcluster.Spec
}

func newUpCommand() *cobra.Command { return newUpCommandWith(&upFlags{}) }

func newUpCommandWith(flags *upFlags) *cobra.Command {
	command := &cobra.Command{
		Use:   "up",
		Short: "Start the cluster",
		Long: `Start the cluster and return when it is ready. The cluster keeps running in the
background until you run "muster-local down".

If the state directory already holds a cluster, that cluster is restarted with
its objects, ports and certificates, and resized to match the flags.`,
		Example: `  muster-local up --sim-nodes 100 --sim-node-shape cpu=32,memory=256Gi,nvidia.com/gpu=8
  muster-local up --nodes 2                 # real nodes: needs root
  muster-local up --nodes 2 --gpus 8        # with eight mock GPUs each
  muster-local up --nodes 2 --gateway       # with Traefik and MetalLB
  muster-local up --metrics                 # with a metrics store and alerts
  muster-local up --platform                # the whole platform, installed by Helm
  muster-local up --sim-nodes 4 --kubernetes-version 1.34
  export KUBECONFIG=$(muster-local kubeconfig)`,
		Args: cobra.NoArgs,
		RunE: func(command *cobra.Command, _ []string) error {
			spec, err := flags.complete()
			if err != nil {
				return err
			}
			simulateInstead(command.Context(), command.OutOrStdout(), &spec)
			if flags.foreground {
				return upForeground(spec, flags.dir)
			}
			return upBackground(command.Context(), spec, flags.dir)
		},
	}
	f := command.Flags()
	addDirFlag(command, &flags.dir)
	f.StringVar(&flags.spec.KubernetesVersion, "kubernetes-version", "",
		"control plane version, one of "+strings.Join(localcluster.KubernetesVersions(), ", ")+
			" (default: the newest); older versions are built on first use and need simulated nodes")
	f.BoolVar(&flags.foreground, "foreground", false, "run in the foreground and stop the cluster on Ctrl-C")
	f.BoolVar(&flags.platform, "platform", false, "install the whole platform with Helm, with the secure example values and two teams; "+
		"starts three real nodes with 12 CPUs each, unless --nodes or --node-cpus is set")
	f.StringArrayVar(&flags.values, "values", nil, "additional values file for the chart; implies --platform (repeatable)")
	f.IntVar(&flags.platformPort, "platform-port", 0, "HTTPS port of the console and the registry; implies --platform (default: a free port)")
	f.IntVar(&flags.spec.Nodes, "nodes", 0, "number of real nodes (needs root on Linux)")
	f.IntVar(&flags.spec.NodeCPUs, "node-cpus", 0,
		fmt.Sprintf("number of CPUs that each real node reports (default: the host's %d)", runtime.NumCPU()))
	f.StringVar(&flags.nodeMemory, "node-memory", "", "memory that each real node reports, such as 8Gi (default: the host's memory)")
	f.IntVar(&flags.spec.NodeGPUs, "gpus", 0, "number of mock GPUs per node, which pods request as nvidia.com/gpu")
	f.BoolVar(&flags.spec.GPUShares, "gpu-shares", false, "offer the mock GPUs of real nodes through DRA, with shares by memory; starts "+
		"one real node unless --nodes is set, with two GPUs unless --gpus is set")
	f.BoolVar(&flags.spec.FixedAddresses, "fixed-addresses", false, "enable fixed IP addresses from an IPPool for light VMs on real nodes")
	f.BoolVar(&flags.spec.DefaultStorageClass, "default-storage-class", true, "create a default StorageClass if there are real nodes")
	f.IntVar(&flags.spec.SimNodes, "sim-nodes", 0, "number of simulated nodes, whose pods run no containers")
	f.StringVar(&flags.shape, "sim-node-shape", "cpu=32,memory=256Gi", "resources of each simulated node; add zones=N for N NUMA zones")
	f.BoolVar(&flags.spec.SparkActor, "spark-actor", true, "simulate the Spark drivers that are bound to simulated nodes")
	f.BoolVar(&flags.defaultScheduler, "default-scheduler", true, "run kube-scheduler")
	f.BoolVar(&flags.musterScheduler, "muster-scheduler", true, "run Muster's scheduler, for pods with schedulerName muster")
	f.StringVar(&flags.schedulerConfig, "scheduler-config", "", "file with a SchedulerConfiguration for Muster's scheduler")
	f.BoolVar(&flags.operators, "operators", true, "run muster-operators, for SparkApplications and TFJobs")
	f.BoolVar(&flags.api, "api", true, "run muster-api, the HTTP API server")
	f.BoolVar(&flags.spec.Logs, "logs", false, "store the logs of pods on real nodes, including deleted pods; the first run builds the log "+
		"store, which takes minutes")
	f.BoolVar(&flags.spec.Gateway, "gateway", false, "run Traefik and MetalLB, and print the Gateway's URLs; starts one real node "+
		"unless --nodes is set; the first run downloads Traefik")
	f.BoolVar(&flags.metrics, "metrics", false, "run VictoriaMetrics, vmalert and Alertmanager, for charts and alerts; starts one "+
		"real node unless --nodes is set; the first run builds them, which takes minutes")
	f.StringVar(&flags.alertsConfig, "alerts-config", "", "YAML file with the channels and mailDomains of AlertRules; implies --metrics")
	f.IntSliceVar(&flags.spec.Registries, "registry", nil, "port of a plain HTTP registry on 127.0.0.1, from which real nodes pull the "+
		"images localhost:PORT/NAME (repeatable)")
	f.BoolVar(&flags.spec.ImageRegistry, "image-registry", false, "run muster-registry, and print its address; starts one real node "+
		"unless --nodes is set")
	f.StringArrayVar(&flags.spec.ImageRegistryArgs, "image-registry-arg", nil, "flag for muster-registry, such as --quota=1Gi; implies "+
		"--image-registry (repeatable)")
	f.BoolVar(&flags.spec.Colocation, "colocation", false, "apply workload classes and lend capacity; starts one real node unless "+
		"--nodes is set")
	f.StringArrayVar(&flags.spec.ColocationArgs, "colocation-arg", nil, "flag for muster-node colocation, such as --evict-after=1m; "+
		"implies --colocation (repeatable)")
	f.BoolVar(&flags.spec.Mirror, "mirror", false, "run the image mirror, with which real nodes share the layers that they pull")
	f.BoolVar(&flags.spec.PrePull, "pre-pull", false, "pull the images of waiting jobs on their planned nodes; starts one real node "+
		"unless --nodes is set")
	f.BoolVar(&flags.spec.Quarantine, "quarantine", false, "quarantine nodes on which the jobs of several namespaces fail")
	f.BoolVar(&flags.spec.AuditLog, "audit-log", false, "record every write request in audit.log in the state directory")
	f.BoolVar(&flags.spec.SeparateProcesses, "separate-processes", false, "run etcd, API server and controller manager as three processes")
	f.StringSliceVar(&flags.spec.Manifests, "manifest", nil, "YAML file or directory to apply before the schedulers start (repeatable)")
	f.StringSliceVar(&flags.featureGates, "feature-gates", nil, "feature gate for all components, as NAME=true|false (repeatable)")
	f.StringSliceVar(&flags.runtimeConfig, "runtime-config", nil, "API version to enable or disable in the API server, as "+
		"GROUP/VERSION=true|false (repeatable)")
	return command
}

// complete turns the flags into a spec.
func (f *upFlags) complete() (localcluster.Spec, error) {
	if err := f.selectPlatform(); err != nil {
		return f.spec, err
	}
	spec := f.spec
	spec.Keep = true
	spec.Colocation = spec.Colocation || len(spec.ColocationArgs) > 0
	spec.ImageRegistry = spec.ImageRegistry || len(spec.ImageRegistryArgs) > 0
	var err error
	if spec.Metrics, err = f.metricsSpec(); err != nil {
		return spec, err
	}
	if spec.GPUShares {
		spec.Nodes, spec.NodeGPUs = cmp.Or(spec.Nodes, 1), cmp.Or(spec.NodeGPUs, 2)
	}
	if needsRealNodes(&spec) && spec.Nodes == 0 {
		spec.Nodes = 1
	}
	if spec.Dir, err = clusterDir(f.dir); err != nil {
		return spec, err
	}
	if spec.SimNodeShape, err = localcluster.ParseShape(f.shape); err != nil {
		return spec, fmt.Errorf("--sim-node-shape: %w", err)
	}
	if gpus := spec.SimNodeShape.Resources; spec.NodeGPUs > 0 {
		if _, given := gpus[localcluster.GPUResource]; !given {
			gpus[localcluster.GPUResource] = *resource.NewQuantity(int64(spec.NodeGPUs), resource.DecimalSI)
		}
	}
	if f.nodeMemory != "" {
		if spec.NodeMemory, err = resource.ParseQuantity(f.nodeMemory); err != nil {
			return spec, fmt.Errorf("--node-memory %s: %w", f.nodeMemory, err)
		}
	}
	if spec.FeatureGates, err = parseGates(f.featureGates); err != nil {
		return spec, err
	}
	if spec.RuntimeConfig, err = parsePairs("--runtime-config", f.runtimeConfig); err != nil {
		return spec, err
	}
	spec.Schedulers = []localcluster.SchedulerSpec{}
	if f.defaultScheduler {
		spec.Schedulers = append(spec.Schedulers, localcluster.DefaultScheduler())
	}
	if f.musterScheduler {
		scheduler := localcluster.MusterScheduler()
		if scheduler.Config, err = readSchedulerConfig(f.schedulerConfig); err != nil {
			return spec, fmt.Errorf("--scheduler-config: %w", err)
		}
		spec.Schedulers = append(spec.Schedulers, scheduler)
	}
	if f.operators {
		spec.Operators = &localcluster.OperatorsSpec{}
	}
	if f.api {
		spec.API = &localcluster.APISpec{}
	}
	return spec, nil
}

// metricsSpec returns nil if the flags do not enable metrics.
func (f *upFlags) metricsSpec() (spec *localcluster.MetricsSpec, err error) {
	if f.metrics || f.alertsConfig != "" {
		spec = &localcluster.MetricsSpec{}
	}
	if f.alertsConfig == "" {
		return spec, nil
	}
	if !f.operators {
		return nil, errors.New("--alerts-config needs the operators, which deliver the notifications: remove --operators=false")
	}
	if spec.Alerts, err = localcluster.ReadAlerts(f.alertsConfig); err != nil {
		return nil, fmt.Errorf("--alerts-config: %w", err)
	}
	return spec, nil
}

// needsRealNodes reports whether the cluster has a feature that cannot be simulated.
func needsRealNodes(spec *localcluster.Spec) bool {
	return spec.Gateway || spec.Metrics != nil || len(spec.Registries) > 0 || spec.Mirror || spec.PrePull || spec.ImageRegistry ||
		spec.Colocation || spec.GPUShares || spec.Platform != nil
}

// readSchedulerConfig returns the content of a valid configuration file, or "" if path is empty.
func readSchedulerConfig(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	if _, err := config.ParseScheduler(data); err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return string(data), nil
}

// simulateInstead replaces real nodes with simulated nodes if the host cannot run real nodes, and prints the reason.
func simulateInstead(ctx context.Context, out io.Writer, spec *localcluster.Spec) {
	if spec.Nodes == 0 || needsRealNodes(spec) { // Up reports the missing requirements.
		return
	}
	missing := localcluster.MissingForNodes(ctx, spec.Dir)
	if len(missing) == 0 {
		return
	}
	fmt.Fprintf(out, "this host cannot run real nodes; using simulated nodes instead: %s\n", missing)
	spec.SimNodes = max(spec.SimNodes, spec.Nodes)
	spec.Nodes, spec.Logs = 0, false
}

func parseGates(pairs []string) (map[string]bool, error) {
	texts, err := parsePairs("--feature-gates", pairs)
	if err != nil {
		return nil, err
	}
	gates := map[string]bool{}
	for name, text := range texts {
		if gates[name], err = strconv.ParseBool(text); err != nil {
			return nil, fmt.Errorf("--feature-gates %s=%s: must be true or false", name, text)
		}
	}
	return gates, nil
}

func parsePairs(flag string, pairs []string) (map[string]string, error) {
	values := map[string]string{}
	for _, pair := range pairs {
		name, value, found := strings.Cut(pair, "=")
		if !found || name == "" {
			return nil, fmt.Errorf("%s %q: must be NAME=VALUE", flag, pair)
		}
		values[name] = value
	}
	return values, nil
}

// upForeground runs the cluster as children of this process.
func upForeground(spec localcluster.Spec, dirFlag string) error {
	ctx, cancel := untilSignal()
	defer cancel()
	spec.Progress = os.Stdout
	cluster, err := localcluster.Up(ctx, spec)
	if err != nil {
		return err
	}
	fmt.Println(readyText(cluster.Kubeconfig(), cluster.APIURL(), dirFlag) + gatewayText(cluster.Gateway(), cluster.APIURL()) +
		metricsText(cluster.Metrics()) + registryText(cluster.ImageRegistry()) + platformText(&spec, cluster.Gateway()))
	<-ctx.Done()
	cancel() // a second Ctrl-C terminates this process and all its children
	return cluster.Close()
}

// upBackground starts a supervisor and waits until the cluster is ready.
func upBackground(ctx context.Context, spec localcluster.Spec, dirFlag string) error {
	state, err := localcluster.ReadState(spec.Dir)
	if err == nil && state.Owner.Alive() {
		return fmt.Errorf("a cluster is already running in %s; stop it with: muster-local down", spec.Dir)
	}
	if err != nil && !errors.Is(err, localcluster.ErrNoCluster) {
		return err
	}
	if err := startSupervisor(ctx, spec); err != nil {
		return err
	}
	if state, err = localcluster.ReadState(spec.Dir); err != nil {
		return err
	}
	fmt.Println(readyText(state.Kubeconfig, state.API, dirFlag) + gatewayText(state.Gateway, state.API) + metricsText(state.Metrics) +
		registryText(state.ImageRegistry) + platformText(&spec, state.Gateway))
	return nil
}

// readyText returns instructions for using the cluster. The commands in the instructions include --dir if dirFlag is
// not empty.
func readyText(kubeconfig, api, dirFlag string) string {
	text := "ready; use it with: export KUBECONFIG=" + kubeconfig
	if api == "" {
		return text
	}
	token := "muster-local token"
	if dirFlag != "" {
		token += " --dir " + dirFlag
	}
	return text + "\nconsole and HTTP API: export URL=" + api + " TOKEN=$(" + token + ")"
}

// gatewayText returns instructions for using the Gateway, with a leading newline, or "" if there is no Gateway.
func gatewayText(gateway *localcluster.GatewayURLs, api string) string {
	if gateway == nil {
		return ""
	}
	text := ""
	if api != "" {
		text = "\nconsole through the gateway: " + gateway.HTTP
	}
	hosts := strings.NewReplacer("localhost", "NAME.muster.localhost")
	return text + "\nservices with --host NAME.muster.localhost: curl " + hosts.Replace(gateway.HTTP) +
		"\n  or: curl --cacert " + gateway.CA + " " + hosts.Replace(gateway.HTTPS)
}

// registryText returns the name of the image registry, with a leading newline, or "" if there is no registry.
func registryText(host string) string {
	if host == "" {
		return ""
	}
	return "\nimage registry (plain HTTP): export REGISTRY=" + host
}

// metricsText returns the URL of the metrics store's web UI, with a leading newline, or "" if there is no store.
func metricsText(metrics *localcluster.MetricsURLs) string {
	if metrics == nil {
		return ""
	}
	return "\nmetrics store: " + metrics.Store + "/vmui"
}
