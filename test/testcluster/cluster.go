package testcluster

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"muster.sh/muster/internal/audit"
	"muster.sh/muster/internal/dev/localcluster"
)

// The schedulers that can be tested, by their spec.schedulerName.
const (
	Muster           = "muster"
	DefaultScheduler = "default-scheduler"
)

// MusterComponent is the component name of Muster's scheduler in the cluster, and the name of its Lease.
const MusterComponent = "muster-scheduler"

const (
	// defaultTimeout limits the duration of a test. On a busy machine with two cores, most tests take a tenth of this
	// time.
	defaultTimeout = 10 * time.Minute
	// reportingMargin is the time reserved before the test binary's deadline, so that a test can report its state.
	reportingMargin = 20 * time.Second
)

// Spec describes the cluster for a test.
type Spec struct {
	Scheduler string        // Muster or DefaultScheduler; if empty, the test binds pods itself
	Config    string        // Muster's configuration, without apiVersion and kind
	Replicas  int           // scheduler replicas; zero means one
	Binary    string        // the binary that runs Muster's scheduler; defaults to the current build
	Nodes     int           // simulated nodes; a test may add its own nodes
	Shape     string        // the resources of each node, such as "cpu=4,memory=16Gi"
	Manifest  []byte        // objects to create in addition to Muster's own
	Timeout   time.Duration // the test's timeout; zero means ten minutes
	// Operators enables muster-operators.
	Operators bool
	// OperatorsConfig is the content of the operators' configuration file, if any.
	OperatorsConfig string
	// API enables muster-api; see Cluster.APIURL.
	API bool
	// Colocation configures the scheduler for workload classes and lent capacity. The test must call StartColocation.
	Colocation bool
	// GuestGPUs is the number of mock GPUs on each node that runs in a virtual machine. If GuestGPUs is nonzero,
	// muster-node runs on those nodes.
	GuestGPUs int
	// Programs are additional processes that run next to the scheduler.
	Programs []localcluster.ProgramSpec
	// FeatureGates and RuntimeConfig configure the Kubernetes control plane.
	FeatureGates  map[string]bool
	RuntimeConfig map[string]string
}

// Cluster is a running cluster with one scheduler under test.
type Cluster struct {
	*localcluster.Cluster

	Scheduler string // the spec.schedulerName for pods
	Dynamic   dynamic.Interface
	Pods      *Pods

	// ExecutorShape is the resource request that the audit assumes if a Spark application has created no executor.
	// It defaults to the driver's request.
	ExecutorShape corev1.ResourceList
	// Gangs is an optional function that finds additional gangs in the audit log. Volcano PodGroups and Spark
	// applications are found automatically.
	Gangs func(*audit.Timeline) []audit.Gang

	failover bool // the scheduler has several replicas
	excused  []audit.Span
	// serverOutages are the periods in which the API server was down. The audit does not blame the scheduler for delays
	// in these periods.
	serverOutages []audit.Span
}

// Start starts a cluster that stops when the test ends. It skips the test in -short mode. If the test fails, the
// cluster's logs are saved for go test -artifacts. The returned context is canceled when the test ends or times out.
func Start(t *testing.T, spec Spec) (context.Context, *Cluster) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts a whole cluster: not with -short")
	}
	ctx := Within(t, cmp.Or(spec.Timeout, defaultTimeout))
	var shape localcluster.Shape
	if spec.Nodes > 0 {
		var err error
		if shape, err = localcluster.ParseShape(spec.Shape); err != nil {
			t.Fatal(err)
		}
	}
	local := localcluster.Spec{
		SimNodes: spec.Nodes, SimNodeShape: shape, Schedulers: schedulers(spec), Programs: spec.Programs, Colocation: spec.Colocation,
		FeatureGates: spec.FeatureGates, RuntimeConfig: spec.RuntimeConfig, Guests: spec.GuestGPUs > 0, NodeGPUs: spec.GuestGPUs,
	}
	if spec.Operators {
		local.Operators = &localcluster.OperatorsSpec{Config: spec.OperatorsConfig}
	}
	if spec.API {
		local.API = &localcluster.APISpec{}
	}
	UseOwnBinaries(&local)
	c := start(ctx, t, local, spec.Scheduler, definitions(t), spec.Manifest)
	c.failover = spec.Replicas > 1
	return ctx, c
}

// Within returns a context that is canceled at the earliest of three times: when the test ends, when limit has passed,
// or shortly before the test's own deadline.
func Within(t *testing.T, limit time.Duration) context.Context {
	end := time.Now().Add(limit)
	if deadline, set := t.Deadline(); set && deadline.Add(-reportingMargin).Before(end) {
		end = deadline.Add(-reportingMargin)
	}
	ctx, cancel := context.WithDeadline(t.Context(), end)
	t.Cleanup(cancel)
	return ctx
}

// start starts a cluster and creates the objects in the manifests.
func start(ctx context.Context, t *testing.T, spec localcluster.Spec, scheduler string, manifests ...[]byte) *Cluster {
	t.Helper()
	log.SetLogger(logr.Discard()) // Otherwise the clients of controller-runtime print a stack trace.
	dir := t.TempDir()
	for i, manifest := range manifests {
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("%d.yaml", i)), manifest, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	spec.KubernetesVersion, spec.Disposable = KubernetesVersion(), true
	spec.AuditLog, spec.Manifests, spec.Progress = true, []string{dir}, t.Output()
	local, err := localcluster.Up(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := local.Close(); err != nil {
			t.Error(err)
		}
	})
	c := &Cluster{Cluster: local, Scheduler: scheduler}
	t.Cleanup(func() {
		if t.Failed() {
			c.keepLogs(t)
		}
	})
	if err := CheckKubernetes(local.Client().Discovery()); err != nil {
		t.Fatal(err)
	}
	if c.Dynamic, err = dynamic.NewForConfig(local.RESTConfig()); err != nil {
		t.Fatal(err)
	}
	if c.Pods, err = watchPods(ctx, local.Client()); err != nil {
		t.Fatal(err)
	}
	return c
}

func schedulers(spec Spec) []localcluster.SchedulerSpec {
	var scheduler localcluster.SchedulerSpec
	switch spec.Scheduler {
	case "":
		return []localcluster.SchedulerSpec{}
	case Muster:
		scheduler = localcluster.MusterScheduler()
		scheduler.Binary = spec.Binary
		if spec.Config != "" {
			scheduler.Config = configuration(spec.Config)
		}
	default:
		scheduler = localcluster.DefaultScheduler()
	}
	scheduler.Replicas = spec.Replicas
	return []localcluster.SchedulerSpec{scheduler}
}

// configuration adds apiVersion and kind to a scheduler configuration.
func configuration(config string) string {
	return "apiVersion: config.muster.sh/v1alpha1\nkind: SchedulerConfiguration\n" + config
}

// keepLogs copies the cluster's logs to the test's artifact directory.
func (c *Cluster) keepLogs(t *testing.T) {
	t.Helper()
	files := append([]string{c.AuditLogPath()}, c.GuestLogs()...)
	for _, component := range c.Components() {
		files = append(files, c.LogPath(component))
	}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(filepath.Join(t.ArtifactDir(), filepath.Base(file)), data, 0o600)
		}
		if err != nil {
			t.Errorf("keep logs: %v", err)
		}
	}
}
