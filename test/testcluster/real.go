package testcluster

import (
	"context"
	"testing"

	kubeletconfig "k8s.io/kubelet/config/v1beta1"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/volcano"
)

// RealSpec describes a cluster with real nodes, on which Muster's scheduler runs next to the default scheduler.
type RealSpec struct {
	Nodes         int
	SharedFolders []string // host directories, mounted at the same path on every node
	CPUs          int      // the CPUs of each node; zero means the host's CPUs
	GPUs          int      // the mocked GPUs of each node
	// GPUShares offers the GPUs through DRA, with shares by memory.
	GPUShares bool
	// FixedAddresses enables fixed IP addresses for LightVMs.
	FixedAddresses bool
	// Kubelet is an optional function that changes the configuration of all kubelets.
	Kubelet       func(*kubeletconfig.KubeletConfiguration)
	Manifest      []byte   // objects to create in addition to Muster's own
	SchedulerArgs []string // flags for Muster's scheduler
	Operators     bool     // run muster-operators
	// OperatorsConfig is the content of the operators' configuration file, if any.
	OperatorsConfig string
	// WithoutMuster starts the cluster without Muster and its CRDs, so that the test can install Muster itself.
	WithoutMuster bool
	// API runs muster-api, and Logs stores the logs of deleted pods.
	API, Logs bool
	// Colocation enables workload classes and lent capacity. ColocationArgs lists additional flags for the agent.
	Colocation     bool
	ColocationArgs []string
	// Mirror runs the chart's image mirror.
	Mirror bool
	// ImageRegistry runs the chart's image registry, and adds a default StorageClass.
	ImageRegistry bool
	// Gateway runs the chart's Traefik and MetalLB. The first use downloads Traefik, so only slow tests may set it.
	Gateway bool
	// Metrics runs VictoriaMetrics, and with Operators also vmalert and Alertmanager. The first use builds them, so only
	// slow tests may set it.
	Metrics *localcluster.MetricsSpec
	Config  string // the scheduler's configuration, without apiVersion and kind
	// Programs are additional processes that run next to the schedulers.
	Programs []localcluster.ProgramSpec
}

// StartReal starts a cluster with real nodes. The cluster stops when the test ends. StartReal skips the test in -short
// mode, on older Kubernetes versions, and if the host cannot run real nodes.
func StartReal(ctx context.Context, t *testing.T, spec RealSpec) *Cluster {
	t.Helper()
	if testing.Short() {
		t.Skip("starts a whole cluster: not with -short")
	}
	if newest := newestKubernetes(); KubernetesVersion() != newest {
		t.Skip("real nodes require Kubernetes", newest)
	}
	dir := t.TempDir()
	if missing := localcluster.MissingForNodes(ctx, dir); len(missing) > 0 {
		t.Skip(missing)
	}
	local := localcluster.Spec{
		Dir: dir, Nodes: spec.Nodes, NodeCPUs: spec.CPUs, SharedFolders: spec.SharedFolders, Programs: spec.Programs,
		NodeGPUs: spec.GPUs, GPUShares: spec.GPUShares,
		FixedAddresses: spec.FixedAddresses, NodeKubelet: spec.Kubelet, Logs: spec.Logs, Gateway: spec.Gateway,
		Metrics: spec.Metrics, Mirror: spec.Mirror, Schedulers: []localcluster.SchedulerSpec{localcluster.DefaultScheduler()},
		ImageRegistry: spec.ImageRegistry, DefaultStorageClass: spec.ImageRegistry,
		Colocation: spec.Colocation, ColocationArgs: spec.ColocationArgs,
	}
	if spec.WithoutMuster {
		return start(ctx, t, local, Muster, volcano.PodGroupDefinition(), spec.Manifest)
	}
	muster := localcluster.MusterScheduler()
	muster.Args = spec.SchedulerArgs
	if spec.Config != "" {
		muster.Config = configuration(spec.Config)
	}
	local.Schedulers = append(local.Schedulers, muster)
	if spec.API {
		local.API = &localcluster.APISpec{}
	}
	if spec.Operators {
		local.Operators = &localcluster.OperatorsSpec{Config: spec.OperatorsConfig}
	}
	UseOwnBinaries(&local)
	return start(ctx, t, local, Muster, definitions(t), spec.Manifest)
}
