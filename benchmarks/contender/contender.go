// Package contender defines the schedulers that are compared: how to start each one and how to declare a gang for it.
// Each scheduler is configured for throughput as its documentation recommends.
package contender

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
)

// Gang describes a gang in a scenario.
type Gang struct {
	Namespace, Name string
	Size            int
	// GPUs is the number of GPUs that each pod requests.
	GPUs int
	// Runtime is the expected run time that the gang reports to the scheduler, or zero if the gang reports no run time.
	Runtime time.Duration
	// Queue is the name of the tenant whose queue the gang is charged to. If it is empty, the default queue is used.
	Queue string
	// Priority is the name of the gang's PriorityClass, if any.
	Priority string
	// Pool is the node pool that the pods need, if any.
	Pool string
}

// Contender is a scheduler in a comparison.
type Contender struct {
	Name string
	// About describes the scheduler and its version in one sentence.
	About string
	// Setup adds the scheduler's components and manifests to a cluster spec, configured for the scenario. It writes
	// any files to dir.
	Setup func(ctx context.Context, spec *localcluster.Spec, s scenario.Scenario, dir string) error
	// Tool is the name of the toolchain tool that builds the scheduler, if one is needed.
	Tool string
	// Components lists the cluster components whose resource usage is attributed to the scheduler.
	Components []string
	// Users lists the scheduler's Kubernetes user names.
	Users []string
	// Declare returns the object that defines a gang, such as a PodGroup. The Groups field is the API resource of that
	// object. Declare is nil if the scheduler needs no such object.
	Declare func(Gang) *unstructured.Unstructured
	Groups  schema.GroupVersionResource
	// Join makes a pod a member of a gang.
	Join func(*corev1.Pod, Gang)
	// SchedulerName is the value of spec.schedulerName in pods.
	SchedulerName string
	// Tenants returns a queue for each named tenant. Each queue is guaranteed the resources in the argument "part". A
	// queue lends unused resources to other queues, and reclaims those resources when needed. Tenants is nil if the
	// scheduler has no such queues or the benchmark does not configure them.
	Tenants func(part corev1.ResourceList, names []string) []*unstructured.Unstructured
	// Guarantee keeps one of those queues from lending an amount. It is nil if the benchmark cannot configure that.
	Guarantee func(queue *unstructured.Unstructured, amount corev1.ResourceList)
	// PlainOnly is true if the scheduler does not support gangs.
	PlainOnly bool
	// GangsOnly is true if the scheduler, as the benchmark runs it, ignores pods that belong to no gang.
	GangsOnly bool
	// Runtimes is true if the scheduler uses the expected run times that gangs specify.
	Runtimes bool
	// Spark is true if the scheduler accepts unmodified Spark applications.
	Spark bool
	// Lacks is the name of the flag that locates the scheduler's binaries, if that flag is required and not set.
	Lacks string
	// Loop is true if the scheduler's loop can be measured in isolation, in a muster-bench process.
	Loop bool
	// Blind is true if the scheduler ignores gangs by design, so that a partly started gang is not counted as a
	// scheduler error.
	Blind bool
	// invalid is the error for a directory that lacks the scheduler's binaries.
	invalid error
}

// Unsupported returns why the scheduler cannot run a scenario, or "" if it can.
func (c Contender) Unsupported(s scenario.Scenario) string {
	switch {
	case s.Mode == scenario.Burst && !c.Spark:
		return "needs pods that name their gang"
	case s.Mode == scenario.Burst:
		return ""
	case s.Mode == scenario.Loop && !c.Loop:
		return "cannot run without a cluster"
	case s.Plain && c.GangsOnly:
		return "schedules only gangs"
	case !s.Plain && c.PlainOnly:
		return "schedules only plain pods"
	case s.Mode == scenario.Restart && c.Declare == nil:
		// A pod that is created with spec.nodeName belongs to a gang only if an object such as a PodGroup defines the
		// gang.
		return "has no object that defines a gang"
	case (s.Mode == scenario.Contention || s.Mode == scenario.Trace) && c.Blind:
		return "needs capacity for all pods"
	case s.Mode == scenario.Contention && len(s.Tenants()) > 0 && c.Tenants == nil:
		return "has no queues of tenants"
	case slices.Contains(s.Tenants(), scenario.Guaranteed) && c.Guarantee == nil:
		return "has no guarantees in this benchmark"
	case s.Declared && !c.Runtimes:
		return "ignores declared runtimes"
	}
	return ""
}

// writeManifest writes a manifest to dir and adds it to the cluster spec.
func writeManifest(spec *localcluster.Spec, dir, name string, content []byte) error {
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return fmt.Errorf("write a manifest: %w", err)
	}
	spec.Manifests = append(spec.Manifests, path)
	return nil
}

// locatedBy returns a contender whose files are in a directory that a flag names.
func (c Contender) locatedBy(flag, dir, description string, files ...string) Contender {
	if dir == "" {
		c.Lacks = flag
		return c
	}
	for _, file := range files {
		if _, err := os.Stat(file); err != nil {
			c.invalid = fmt.Errorf("%s must be %s: %w", flag, description, err)
			break
		}
	}
	return c
}

// Folders holds the build directories of schedulers that cannot be built from their Go modules. An empty field means
// that the scheduler is unavailable.
type Folders struct {
	Volcano, YuniKorn, KAI string
}

// All lists the contenders in the order of reports.
func All(f Folders) []Contender {
	return []Contender{
		floorScheduler(), muster(), native(), coscheduling(), kueue(), volcanoAt(f.Volcano), yunikornAt(f.YuniKorn), kaiAt(f.KAI), plain(),
	}
}

// Find returns the named contender, or an error if it is unknown or unavailable.
func Find(name string, f Folders) (Contender, error) {
	all := All(f)
	i := slices.IndexFunc(all, func(c Contender) bool { return c.Name == name })
	if i < 0 {
		var names []string
		for _, c := range all {
			names = append(names, c.Name)
		}
		return Contender{}, fmt.Errorf("unknown scheduler %q: use one of %v", name, names)
	}
	if lacks := all[i].Lacks; lacks != "" {
		return Contender{}, fmt.Errorf("%s needs %s, the directory in which it was built", name, lacks)
	}
	return all[i], all[i].invalid
}
