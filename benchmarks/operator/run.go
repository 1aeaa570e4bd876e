package operator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/runtime"
	kubernetes "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/benchmarks/meter"
	"muster.sh/muster/internal/audit"
	"muster.sh/muster/internal/dev/localcluster"
)

// Run describes the benchmark of one operator on its own cluster.
type Run struct {
	Operator Operator
	// Applications is the number of measured applications, which are created at the same time. Live is the number of
	// applications that run in the background.
	Applications, Live int
	// Timeout limits each step, such as submitting all applications.
	Timeout time.Duration
	// Progress receives progress messages.
	Progress io.Writer
}

// Figures holds the results of a run.
type Figures struct {
	// Accepted is the time needed to submit a batch of applications whose drivers are unschedulable, measured from the
	// creation of the first application. These applications never run, so submission is their only load on the cluster.
	Accepted time.Duration
	// Acceptance is the cluster-wide cost of submitting one application whose driver is unschedulable.
	Acceptance bill
	// Submitted is the time from the creation of the first application until all applications reported that they were
	// submitted and had a driver. Ended is the time until all applications had ended.
	Submitted, Ended time.Duration
	// SubmitCPU and CPU are the CPU time that the operator and its child processes used until all applications were
	// submitted, and until all applications had ended.
	SubmitCPU, CPU time.Duration
	// Resident and Anonymous are the peak memory of the operator and its child processes.
	Resident, Anonymous int64
	// Writes and Events are the operator's writes per application. Writes excludes events.
	Writes, Events float64
	// LagP50 and LagP99 are percentiles of the delay from the start or end of a driver until the application's status
	// shows that change.
	LagP50, LagP99 time.Duration
	// Unowned counts the objects without an owner while applications exist. Left counts the objects that remain after
	// all applications are deleted. Both are keyed by kind.
	Unowned, Left map[string]int
}

const (
	nodeShape = "cpu=110,memory=440Gi,pods=110"
	nodePods  = 110
	// requests is the number of concurrent create or delete requests.
	requests = 16
)

// Do runs the benchmark. If a step fails, it returns the results of the earlier steps with the error.
func (r Run) Do(ctx context.Context) (f Figures, err error) {
	dir, err := os.MkdirTemp("", "muster-bench-")
	if err != nil {
		return f, err
	}
	defer os.RemoveAll(dir)
	cluster, err := r.up(ctx, dir)
	if err != nil {
		return f, err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	if r.Operator.Ready != nil {
		if err := r.Operator.Ready(ctx, cluster, dir); err != nil {
			return f, fmt.Errorf("set up %s: %w", r.Operator.Name, err)
		}
	}
	watching, stop := context.WithCancel(ctx)
	defer stop()
	m, err := r.begin(watching, cluster)
	if err != nil {
		return f, err
	}
	for _, step := range m.steps() {
		began := time.Now()
		limited, cancel := context.WithTimeout(watching, r.Timeout)
		err := step.do(limited)
		cancel()
		if err != nil {
			return m.figures, fmt.Errorf("%s: %w; the end of the operator's log:\n%s", step.description, err, m.logEnd())
		}
		fmt.Fprintf(r.Progress, "%7.1f s  %s\n", time.Since(began).Seconds(), step.description)
	}
	return m.figures, nil
}

// step is one phase of a run, with a description.
type step struct {
	description string
	do          func(context.Context) error
}

func (m *measured) steps() []step {
	return []step{
		{fmt.Sprintf("let %d applications run", m.Live), m.fill},
		{fmt.Sprintf("submit %d whose drivers find no node", m.Applications), m.submitWaiting},
		{fmt.Sprintf("submit %d and let them end", m.Applications), m.measure},
		{"look for owners", m.checkOwners},
		{"delete all applications and count leftover objects", m.checkRest},
	}
}

func (r Run) up(ctx context.Context, dir string) (*localcluster.Cluster, error) {
	shape, err := localcluster.ParseShape(nodeShape)
	if err != nil {
		return nil, err
	}
	spec := localcluster.Spec{
		Dir: filepath.Join(dir, "cluster"), SimNodes: 1 + podsEach*(r.Applications+r.Live)/nodePods, SimNodeShape: shape,
		SparkActor: true, AuditLog: true, SeparateProcesses: true, Progress: r.Progress,
	}
	if err := r.Operator.Setup(ctx, &spec, dir); err != nil {
		return nil, fmt.Errorf("set up %s: %w", r.Operator.Name, err)
	}
	return localcluster.Up(ctx, spec)
}

// measured is the state of a run in progress.
type measured struct {
	Run
	cluster   *localcluster.Cluster
	client    client.Client
	observer  *observer
	inventory *inventory
	pid       int
	figures   Figures
}

func (r Run) begin(ctx context.Context, cluster *localcluster.Cluster) (*measured, error) {
	m := &measured{Run: r, cluster: cluster}
	if err := makeTenants(ctx, cluster.Client()); err != nil {
		return nil, err
	}
	scheme := runtime.NewScheme()
	err := errors.Join(kubernetes.AddToScheme(scheme), v1beta2.AddToScheme(scheme))
	if err != nil {
		return nil, err
	}
	if m.client, err = client.New(cluster.RESTConfig(), client.Options{Scheme: scheme}); err != nil {
		return nil, fmt.Errorf("create a client: %w", err)
	}
	if m.inventory, err = takeInventory(ctx, cluster.RESTConfig()); err != nil {
		return nil, err
	}
	if m.observer, err = observe(ctx, cluster.RESTConfig(), scheme); err != nil {
		return nil, err
	}
	m.pid, err = cluster.PID(r.Operator.Component)
	return m, err
}

// fill starts the background applications and waits until they are running.
func (m *measured) fill(ctx context.Context) error {
	if err := m.create(ctx, kindLive, m.Live, forever); err != nil {
		return err
	}
	_, err := m.observer.await(ctx, kindLive, m.Live, running)
	return err
}

// create creates n applications concurrently.
func (m *measured) create(ctx context.Context, kind string, n int, works time.Duration) error {
	return each(ctx, n, func(ctx context.Context, i int) error {
		app := application(kind, i, works)
		if err := m.client.Create(ctx, app); err != nil {
			return fmt.Errorf("create %s: %w", app.Name, err)
		}
		return nil
	})
}

// each calls do n times with limited concurrency.
func each(ctx context.Context, n int, do func(context.Context, int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(requests)
	for i := range n {
		group.Go(func() error { return do(ctx, i) })
	}
	return group.Wait()
}

// measure creates the measured applications and waits until they have ended.
func (m *measured) measure(ctx context.Context) error {
	writes, events, err := m.writes()
	if err != nil {
		return err
	}
	before, err := meter.Tree(m.pid)
	if err != nil {
		return err
	}
	watching, stop := context.WithCancel(ctx)
	defer stop()
	peak := meter.WatchPeak(watching, m.pid)
	began, f := time.Now(), &m.figures
	if err := m.create(ctx, kindMeasured, m.Applications, work); err != nil {
		return err
	}
	if f.Submitted, f.SubmitCPU, err = m.await(ctx, submitted, began, before); err != nil {
		return err
	}
	if f.Ended, f.CPU, err = m.await(ctx, ended, began, before); err != nil {
		return err
	}
	f.Resident, f.Anonymous = peak.Memory()
	lag := lags(m.observer.seen(kindMeasured))
	f.LagP50, f.LagP99 = meter.Quantile(lag, .5), meter.Quantile(lag, .99)
	writesNow, eventsNow, err := m.writes()
	n := float64(m.Applications)
	f.Writes, f.Events = float64(writesNow-writes)/n, float64(eventsNow-events)/n
	return err
}

// submitWaiting creates applications with unschedulable drivers, and measures their submission.
func (m *measured) submitWaiting(ctx context.Context) error {
	wrote, err := m.written()
	if err != nil {
		return err
	}
	used, err := m.used()
	if err != nil {
		return err
	}
	began := time.Now()
	if err := m.create(ctx, kindWaiting, m.Applications, work); err != nil {
		return err
	}
	last, err := m.observer.await(ctx, kindWaiting, m.Applications, submitted)
	if err != nil {
		return err
	}
	usedNow, err := m.used()
	if err != nil {
		return err
	}
	wroteNow, err := m.written()
	m.figures.Accepted = last.Sub(began)
	m.figures.Acceptance = bill{CPU: share(usedNow, used, m.Applications), Writes: share(wroteNow, wrote, m.Applications)}
	return err
}

// await waits for a milestone, and returns the elapsed time and the operator's CPU time.
func (m *measured) await(ctx context.Context, to milestone, began time.Time, before meter.Use) (took, cpu time.Duration, err error) {
	last, err := m.observer.await(ctx, kindMeasured, m.Applications, to)
	if err != nil {
		return 0, 0, err
	}
	now, err := meter.Tree(m.pid)
	return last.Sub(began), now.CPU - before.CPU, err
}

// writes returns the number of the operator's writes and events so far.
func (m *measured) writes() (writes, events int, err error) {
	log, err := audit.Open(m.cluster.AuditLogPath())
	if err != nil {
		return 0, 0, err
	}
	own := func(w audit.Write) bool { return slices.Contains(m.Operator.Users, w.User) }
	counts := audit.Writes(log)
	return counts.All.Sum(own).Done, counts.Events.Sum(own).Done, nil
}

func (m *measured) checkOwners(ctx context.Context) (err error) {
	m.figures.Unowned, err = m.inventory.unowned(ctx)
	return err
}

// checkRest deletes all applications and counts the remaining objects.
func (m *measured) checkRest(ctx context.Context) (err error) {
	for kind, n := range map[string]int{kindLive: m.Live, kindMeasured: m.Applications, kindWaiting: m.Applications} {
		if err := m.delete(ctx, kind, n); err != nil {
			return err
		}
	}
	m.figures.Left, err = m.inventory.left(ctx)
	return err
}

func (m *measured) delete(ctx context.Context, kind string, n int) error {
	return each(ctx, n, func(ctx context.Context, i int) error {
		app := application(kind, i, 0)
		if err := m.client.Delete(ctx, app); err != nil {
			return fmt.Errorf("delete %s: %w", app.Name, err)
		}
		return nil
	})
}

// logEnd returns the end of the operator's log.
func (m *measured) logEnd() string {
	const limit = 4096
	log, err := os.ReadFile(m.cluster.LogPath(m.Operator.Component))
	if err != nil {
		return err.Error()
	}
	return string(log[max(0, len(log)-limit):])
}
