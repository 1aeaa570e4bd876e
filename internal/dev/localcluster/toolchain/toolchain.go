// Package toolchain builds the external binaries that local clusters, tests and benchmarks use. These include the
// node's container runtime, CNI plugins and CoreDNS, older Kubernetes control planes, and the third-party schedulers
// and operators that Muster is compared with or integrates with. The constants below list the tools.
//
// Each tool is built from source at the version that its go.mod under tools/ pins. The result is stored in the user's
// cache, in a directory whose name contains a hash of all build inputs, and is reused by later clusters.
package toolchain

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Tools that Build accepts, with the binaries that each provides.
const (
	Containerd = "containerd" // containerd, containerd-shim-runc-v2, ctr
	Runc       = "runc"       // runc
	CNI        = "cni"        // ptp, host-local, portmap, loopback
	CoreDNS    = "coredns"    // coredns
	NodeTools  = "node-tools" // pause, runc-nolimits, runc-machines: from this module

	Coscheduling = "coscheduling" // scheduler: kube-scheduler with the plugin
	Kueue        = "kueue"        // kueue
	Karpenter    = "karpenter"    // kwok: Karpenter with a provider for simulated nodes

	GangControllers = "gang-controllers" // jobset; cmd: the LeaderWorkerSet controller

	JobOperators = "job-operators" // kuberay; training: Kubeflow's training operator
	MPIOperator  = "mpi-operator"  // mpi-operator: separate because it needs older libraries
	Trainer      = "trainer"       // trainer: Kubeflow Trainer and JobSet, which also need older libraries

	Multus = "multus" // multus: the CNI meta-plugin

	Helm       = "helm"       // helm
	Monitoring = "monitoring" // monitoring: generates the Grafana dashboard and checks alerts

	SparkOperator = "spark-operator" // operator

	OCIConformance = "oci-conformance" // conformance: the test suite of the OCI distribution specification

	VersityGW = "versitygw" // versitygw: an S3-compatible object store
	Skipper   = "skipper"   // skipper: an ingress controller
	MetalLB   = "metallb"   // controller, speaker: a load balancer

	VictoriaLogs    = "victoria-logs"    // victoria-logs: a log store
	VictoriaMetrics = "victoria-metrics" // victoria-metrics: a metrics store; vmalert: evaluates alerting rules
	Alertmanager    = "alertmanager"     // alertmanager: groups, repeats and silences alerts
)

// All returns the tools that real nodes need, in build order.
func All() []string { return []string{Runc, CNI, NodeTools, Containerd, CoreDNS} }

// Event reports the build progress of one tool.
type Event struct {
	Tool string
	// Done and Total count Go packages. Done excludes packages in Go's build cache, so a build may finish long before
	// Done reaches Total.
	Done, Total int
	// Finished is true in the last event for a tool.
	Finished bool
	// Cached is set when nothing had to be built.
	Cached bool
	Took   time.Duration
}

// Progress is called for every build event. The function must not block.
type Progress func(Event)

// Paths maps each tool's name to the directory of its binaries.
type Paths map[string]string

// Program returns the path of one of a tool's binaries.
func (p Paths) Program(tool, program string) string {
	return filepath.Join(p[tool], program)
}

// Build returns the directories of the named tools, and builds the tools that are not cached. Several processes may
// call Build concurrently. Build uses the sources in $MUSTER_SRC or in the module that contains the working directory.
func Build(ctx context.Context, progress Progress, tools ...string) (Paths, error) {
	source, err := findSource(ctx)
	if err != nil {
		return nil, err
	}
	cache, err := cacheDir()
	if err != nil {
		return nil, err
	}
	if progress == nil {
		progress = func(Event) {}
	}
	paths := Paths{}
	for _, tool := range tools {
		r, err := newRecipe(ctx, source, tool)
		if err != nil {
			return nil, err
		}
		dir := filepath.Join(cache, tool+"-"+r.key)
		if err := r.ensure(ctx, dir, progress); err != nil {
			return nil, fmt.Errorf("build %s: %w", tool, err)
		}
		paths[tool] = dir
	}
	return paths, nil
}

// ModuleDir returns the directory of a module that a tool depends on, at the version in the tool's go.mod.
func ModuleDir(ctx context.Context, tool, module string) (string, error) {
	source, err := findSource(ctx)
	if err != nil {
		return "", err
	}
	r, err := newRecipe(ctx, source, tool)
	if err != nil {
		return "", err
	}
	dir, err := r.output(ctx, "list", "-m", "-f", "{{.Dir}}", module)
	if err != nil {
		return "", fmt.Errorf("find module %s: %w", module, err)
	}
	return dir, nil
}

// cacheDir returns the directory in which built tools are stored.
func cacheDir() (string, error) {
	base, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache directory (set XDG_CACHE_HOME or HOME): %w", err)
	}
	return filepath.Join(base, "muster", "bin"), nil
}
