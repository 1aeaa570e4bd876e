package localcluster

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"
)

// Spec describes a cluster. The zero value is a control plane with the default
// scheduler and no nodes.
type Spec struct {
	// Dir is the cluster's state directory. Defaults to a new temporary directory. If Dir already holds a cluster, that
	// cluster is restarted with the same ports, certificates and objects.
	Dir string `json:"dir,omitempty"`
	// Keep preserves the state in Dir when the cluster is closed, so that the cluster can be restarted. If Keep is
	// false, Close removes the state.
	Keep bool `json:"keep,omitempty"`

	// KubernetesVersion is the minor version of the API server, controller manager and default scheduler, such as 1.34.
	// Defaults to the version built into muster-local. With an older version, these components are separate processes
	// and all nodes must be simulated.
	KubernetesVersion string `json:"kubernetesVersion,omitempty"`

	// Nodes is the number of real nodes. Each runs kubelet, containerd and runc in its own namespaces.
	Nodes int `json:"nodes,omitempty"`
	// NodeCPUs is the number of CPUs that each real node reports. Defaults to the host's CPUs.
	NodeCPUs int `json:"nodeCPUs,omitempty"`
	// NodeMemory is the memory that each real node reports. Defaults to the host's memory.
	NodeMemory resource.Quantity `json:"nodeMemory,omitzero"`
	// NodeGPUs is the number of mock GPUs per real node, which muster-node advertises as nvidia.com/gpu.
	NodeGPUs int `json:"nodeGPUs,omitempty"`
	// GPUShares advertises the mock GPUs through DRA, and lets claims request a share of a GPU's memory.
	GPUShares bool `json:"gpuShares,omitempty"`
	// Guests must be true if the caller will start nodes in virtual machines with StartGuest. NodeGPUs also applies to
	// these nodes.
	Guests bool `json:"-"`
	// FixedAddresses runs muster-node on real nodes, so that light VMs can have fixed IP addresses from an IPPool.
	FixedAddresses bool `json:"fixedAddresses,omitempty"`
	// NodeKubelet is an optional function that changes the configuration of the real nodes' kubelets.
	NodeKubelet func(*kubeletconfig.KubeletConfiguration) `json:"-"`
	// NodeBinaries is a directory with a kubelet, containerd and containerd-shim-runc-v2 that the real nodes run
	// instead of the built-in versions. Empty selects the built-in versions.
	NodeBinaries string `json:"nodeBinaries,omitempty"`
	// DefaultStorageClass adds a default StorageClass and its provisioner to a cluster with real nodes.
	DefaultStorageClass bool `json:"defaultStorageClass,omitempty"`
	// SharedFolders lists host directories that are mounted writable at the same path in every real node, for hostPath
	// volumes.
	SharedFolders []string `json:"sharedFolders,omitempty"`

	// SimNodes is the number of simulated nodes, all of SimNodeShape.
	SimNodes int `json:"simNodes,omitempty"`
	// SimNodeShape describes the resources of each simulated node. Defaults to DefaultShape.
	SimNodeShape Shape `json:"simNodeShape,omitzero"`

	// SparkActor simulates Spark drivers on the simulated nodes; see package sparkactor.
	SparkActor bool `json:"sparkActor,omitempty"`

	// Schedulers lists the schedulers to run. Nil selects the default scheduler, and an empty slice selects none.
	Schedulers []SchedulerSpec `json:"schedulers"`
	// Operators, if not nil, runs muster-operators and installs the CRDs of its job types.
	Operators *OperatorsSpec `json:"operators,omitempty"`
	// Colocation enables workload classes and lent capacity. ColocationArgs lists additional flags for the agent.
	Colocation     bool     `json:"colocation,omitempty"`
	ColocationArgs []string `json:"colocationArgs,omitempty"`
	// PrePull enables image pre-pull in Muster's scheduler and in the operators.
	PrePull bool `json:"prePull,omitempty"`
	// Quarantine enables node quarantine in the operators.
	Quarantine bool `json:"quarantine,omitempty"`
	// API, if not nil, runs muster-api on a port of 127.0.0.1.
	API *APISpec `json:"api,omitempty"`
	// Logs stores the logs of pods on real nodes, including deleted pods, in a VictoriaLogs instance that muster-api
	// queries.
	Logs bool `json:"logs,omitempty"`
	// Registries lists the ports of registries on the host's 127.0.0.1. See Cluster.AddRegistry.
	Registries []int `json:"registries,omitempty"`
	// ImageRegistry deploys the chart's image registry on the first real node. It needs DefaultStorageClass.
	ImageRegistry bool `json:"imageRegistry,omitempty"`
	// ImageRegistryArgs lists additional flags for muster-registry.
	ImageRegistryArgs []string `json:"imageRegistryArgs,omitempty"`
	// Mirror deploys the chart's image mirror on the real nodes.
	Mirror bool `json:"mirror,omitempty"`
	// Metrics, if not nil, runs the chart's VictoriaMetrics, which scrapes the real nodes and Muster. With Operators, it
	// also runs vmalert and Alertmanager.
	Metrics *MetricsSpec `json:"metrics,omitempty"`
	// Gateway deploys the chart's Traefik and MetalLB on the real nodes, and forwards two ports of 127.0.0.1 to the
	// Gateway.
	Gateway bool `json:"gateway,omitempty"`
	// Platform, if not nil, installs the whole platform with Helm, instead of the components above.
	Platform *PlatformSpec `json:"platform,omitempty"`
	// Programs lists additional processes, which start together with the schedulers.
	Programs []ProgramSpec `json:"programs,omitempty"`
	// Manifests lists YAML or JSON files, or directories of such files, to apply before the schedulers start. The
	// schedulers start only after all CRDs in these files are established.
	Manifests []string `json:"manifests,omitempty"`
	// FeatureGates are set on every component.
	FeatureGates map[string]bool `json:"featureGates,omitempty"`
	// RuntimeConfig turns API versions on or off, such as
	// scheduling.k8s.io/v1beta1: "true".
	RuntimeConfig map[string]string `json:"runtimeConfig,omitempty"`
	// AuditLog enables the API server's audit log, which records every write request; see Cluster.AuditLogPath.
	AuditLog bool `json:"auditLog,omitempty"`
	// SeparateProcesses runs etcd, the API server and the controller manager as three processes, so that each can be
	// killed or measured separately.
	SeparateProcesses bool `json:"separateProcesses,omitempty"`

	// Disposable stops etcd from waiting for the disk, which other processes can keep busy for seconds. The cluster still
	// survives killed processes, but not a crash of the host.
	Disposable bool `json:"disposable,omitempty"`

	// Binary is the path of muster-local. Defaults to the current executable if that is muster-local, then to
	// $MUSTER_LOCAL. Otherwise the binary is built into the user's cache from the module that contains the working
	// directory.
	Binary string `json:"binary,omitempty"`
	// Progress receives one line per startup step. Nil disables progress output.
	Progress io.Writer `json:"-"`
}

// SchedulerSpec describes one scheduler.
type SchedulerSpec struct {
	// Name is the component's name, and the name of its leader election lease.
	Name string `json:"name"`
	// Program is the muster-local subcommand that runs the scheduler. It must accept kube-scheduler's flags. Defaults
	// to kube-scheduler.
	Program string `json:"program,omitempty"`
	// Binary is the path of a binary to run instead of muster-local. If Program is set, Program is passed to this
	// binary as a subcommand.
	Binary string `json:"binary,omitempty"`
	// Standalone is the path of a binary that contains only Program. Unlike muster-local, it uses no memory for other
	// components.
	Standalone string `json:"standalone,omitempty"`
	// Config is the content of the scheduler's optional configuration file. In a KubeSchedulerConfiguration, unset
	// clientConnection fields are filled in.
	Config string `json:"config,omitempty"`
	// Args are additional flags, which override the generated flags.
	Args []string `json:"args,omitempty"`
	// User is the scheduler's Kubernetes user name. Defaults to system:kube-scheduler, which has kube-scheduler's
	// permissions.
	User string `json:"user,omitempty"`
	// Replicas is the number of processes. Defaults to 1. Multiple replicas use leader election and are named NAME-0,
	// NAME-1 and so on.
	Replicas int `json:"replicas,omitempty"`
}

// OperatorsSpec describes muster-operators.
type OperatorsSpec struct {
	// Binary is the path of muster-operators. Defaults to the subcommand built into muster-local.
	Binary string `json:"binary,omitempty"`
	// Config is the content of the operators' configuration file. If Config is empty, the defaults are used, with one
	// exception: if any node is simulated, Spark drivers are not polled for progress.
	Config string `json:"config,omitempty"`
}

// APISpec describes muster-api.
type APISpec struct {
	// Binary is the path of muster-api. Defaults to the subcommand built into muster-local.
	Binary string `json:"binary,omitempty"`
}

// ProgramSpec describes a third-party process, such as a controller, that runs with the cluster's components.
//
// Args, Env, Config and Ready may use these variables: $KUBECONFIG, $CONFIG (the path of the file that contains
// Config), $HOST (the address to listen on, which is also the API server's), $API_PORT (the API server's port), and
// each name in Ports. Write $$ for a dollar sign.
type ProgramSpec struct {
	// Name is the component's name.
	Name string `json:"name"`
	// Binary is the path of the executable.
	Binary string   `json:"binary"`
	Args   []string `json:"args,omitempty"`
	// Env lists additional environment variables as NAME=value.
	Env []string `json:"env,omitempty"`
	// Config is the content of an optional configuration file.
	Config string `json:"config,omitempty"`
	// Ports lists variable names, such as HEALTH, that are each assigned a free port.
	Ports []string `json:"ports,omitempty"`
	// Ready is the URL of the program's readiness check. If Ready is empty, the program counts as ready as soon as its
	// process has started.
	Ready string `json:"ready,omitempty"`
	// User is the program's Kubernetes user name.
	User string `json:"user"`
}

// port returns the key of one of the program's ports in the cluster's port map.
func (p ProgramSpec) port(name string) string { return p.Name + "/" + name }

// DefaultScheduler returns the spec of an unmodified kube-scheduler.
func DefaultScheduler() SchedulerSpec {
	return SchedulerSpec{Name: "kube-scheduler"}
}

// defaultProgram is the default for SchedulerSpec.Program.
const defaultProgram = "kube-scheduler"

func (s SchedulerSpec) program() string { return cmp.Or(s.Program, defaultProgram) }

func (s SchedulerSpec) replicas() []string {
	if s.Replicas <= 1 {
		return []string{s.Name}
	}
	names := make([]string, s.Replicas)
	for i := range names {
		names[i] = fmt.Sprintf("%s-%d", s.Name, i)
	}
	return names
}

func (s *Spec) setDefaults() {
	s.KubernetesVersion = cmp.Or(s.KubernetesVersion, ownKubernetes)
	if s.Schedulers == nil {
		s.Schedulers = []SchedulerSpec{DefaultScheduler()}
	}
	if s.SimNodeShape.Resources == nil {
		s.SimNodeShape = DefaultShape()
	}
	if s.Progress == nil {
		s.Progress = io.Discard
	}
}

func (s *Spec) validate() error {
	errs := []error{s.validateKubernetes(), s.validateRealNodes(), s.validatePrePull(), s.validateQuarantine(), s.validatePlatform()}
	if s.Nodes < 0 || s.Nodes > maxRealNodes {
		errs = append(errs, fmt.Errorf("nodes: %d must be from 0 to %d", s.Nodes, maxRealNodes))
	}
	if s.SimNodes < 0 || s.SimNodes > maxSimNodes {
		errs = append(errs, fmt.Errorf("simulated nodes: %d must be from 0 to %d", s.SimNodes, maxSimNodes))
	}
	if s.NodeCPUs < 0 {
		errs = append(errs, fmt.Errorf("node CPUs: %d must not be below 0", s.NodeCPUs))
	}
	if s.NodeGPUs < 0 || s.NodeGPUs > maxGPUs {
		errs = append(errs, fmt.Errorf("GPUs: %d must be from 0 to %d", s.NodeGPUs, maxGPUs))
	}
	if s.NodeMemory.Sign() < 0 {
		errs = append(errs, fmt.Errorf("node memory: %s must not be below 0", s.NodeMemory.String()))
	}
	taken := map[string]bool{}
	reserved := []string{portEtcd, portEtcdPeer, portAPIServer, portControllerManager,
		"control-plane", "coredns", "kwok", OperatorsComponent, APIComponent, logStore, nodeUser, proxyUser, ProvisionerComponent, "admin",
		MetricsStoreComponent, VMAlertComponent, AlertmanagerComponent}
	claim := func(kind, name string, processes ...string) {
		if bad := validation.IsDNS1123Label(name); len(bad) > 0 {
			errs = append(errs, fmt.Errorf("%s name %q: %s", kind, name, strings.Join(bad, "; ")))
		}
		if slices.Contains(reserved, name) {
			errs = append(errs, fmt.Errorf("%s name %q: taken by another component", kind, name))
		}
		for _, name := range processes {
			if taken[name] {
				errs = append(errs, fmt.Errorf("%s name %q: used twice", kind, name))
			}
			taken[name] = true
		}
	}
	for _, scheduler := range s.Schedulers {
		claim("scheduler", scheduler.Name, scheduler.replicas()...)
	}
	for _, program := range s.Programs {
		claim("program", program.Name, program.Name)
	}
	return errors.Join(errs...)
}

// validateRealNodes checks that the features that need real nodes have them.
func (s *Spec) validateRealNodes() error {
	if s.ImageRegistry && !s.provisionsVolumes() {
		return errors.New("image registry: the registry needs a volume; add real nodes and the default StorageClass")
	}
	if s.GPUShares && !s.mocksGPUs() {
		return errors.New("GPU shares: only the mock GPUs of real nodes can be shared; add real nodes with GPUs")
	}
	if s.Nodes > 0 {
		return nil
	}
	var errs []error
	if s.Logs {
		errs = append(errs, errors.New("logs: pods on simulated nodes write no logs; add real nodes"))
	}
	if s.Metrics != nil {
		errs = append(errs, errors.New("metrics: pods on simulated nodes have no metrics; add real nodes"))
	}
	if len(s.Registries) > 0 || s.Mirror {
		errs = append(errs, errors.New("registries, mirror: simulated nodes pull no images; add real nodes"))
	}
	if s.Gateway {
		errs = append(errs, errors.New("gateway: Traefik and MetalLB cannot run on simulated nodes; add real nodes"))
	}
	return errors.Join(errs...)
}

// simulates reports whether the cluster has simulated nodes or may get some later. Simulated nodes can be added at any
// time to a cluster without real nodes.
func (s *Spec) simulates() bool { return s.SimNodes > 0 || s.Nodes == 0 }

// RunsMusterInPods reports whether pods run Muster's components from Binary, which must then contain them.
func (s *Spec) RunsMusterInPods() bool {
	return s.NodeGPUs > 0 || s.FixedAddresses || s.Logs || s.Mirror || s.ImageRegistry || s.Colocation
}

// gates returns the value of --feature-gates, which may be empty.
func (s *Spec) gates() string { return joinPairs(s.FeatureGates) }

// joinPairs formats a map as the value of a Kubernetes flag: a=x,b=y.
func joinPairs[V any](values map[string]V) string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		pairs = append(pairs, fmt.Sprintf("%s=%v", name, values[name]))
	}
	return strings.Join(pairs, ",")
}
