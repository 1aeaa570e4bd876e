package run

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/capacity"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/limit"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/usage"
)

// historyService holds the history database and its writers. It is empty if there is no database.
type historyService struct {
	store    *history.Store
	recorder *history.Recorder
	// follow watches the objects that usage depends on.
	follow  func(context.Context)
	ready   func() bool
	sampler *capacity.Sampler
	// budgets needs the namespace of the scheduler.
	budgets            *usage.Budgets
	schedulerNamespace string
	// podsOn is nil without a database.
	podsOn func(nodes map[string]bool) []capacity.Pod
	// refused limits the audit rows of refused requests, by caller.
	refused *limit.Limits
	log     *slog.Logger
}

// newHistoryService opens the configured database, and records everything that the watcher observes.
func newHistoryService(o *Options, metrics *workloadmetrics.Store, index *jobs.Index, watcher *jobs.Watcher,
	metadataClient metadata.Interface) (*historyService, error) {
	store, err := openDatabase(o)
	if err != nil || store == nil {
		return &historyService{}, err
	}
	store.MaxAuditRows = o.MaxAuditRows
	const day = 24 * time.Hour
	p := &historyService{store: store, recorder: history.NewRecorder(store, time.Duration(o.HistoryDays)*day, o.Log)}
	p.refused, p.log = limit.New(refusedRate, refusedBurst), o.Log
	pods := usage.NewPods(p.recorder, func(namespace string, labels map[string]string) (usage.Owner, bool) {
		job, known := index.JobOf(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Labels: labels}})
		return usage.Owner{User: job.User, Queue: job.Queue}, known
	}, o.BindNamespaces)
	p.ready = func() bool { return watcher.Ready() && pods.Started() }
	p.follow = func(ctx context.Context) { pods.Run(ctx, watcher.Client(), metadataClient, watcher.Ready, o.Log) }
	p.sampler = &capacity.Sampler{Recorder: p.recorder, Log: o.Log, Kinds: func() map[string]history.Pod {
		return pods.Sums(func(namespace string, labels map[string]string) string {
			kind, _ := workloadOf(index, namespace, labels)
			return kind
		})
	}}
	p.budgets, p.schedulerNamespace = &usage.Budgets{Pods: pods, Store: store, Recorder: p.recorder, Log: o.Log}, o.SchedulerNamespace
	p.podsOn = func(nodes map[string]bool) []capacity.Pod { return workloadPods(index, pods.On(nodes)) }
	if metrics != nil {
		p.sampler.Idle = func(ctx context.Context) ([]history.Idle, error) {
			idleGPUs, err := usage.IdleGPUs(ctx, metrics)
			if err != nil {
				return nil, err
			}
			return pods.Idle(idleGPUs), nil
		}
	}
	index.Record(p.recorder)
	watcher.AlsoFill(pods)
	watcher.RestoreFrom(store)
	p.recorder.Follow(index.Inventory, pods.Inventory)
	return p, nil
}

// workloadOf returns the kind and name of the job, notebook, VM or service that a pod belongs to, or empty strings.
func workloadOf(index *jobs.Index, namespace string, labels map[string]string) (kind, name string) {
	if job, known := index.JobOf(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Labels: labels}}); known {
		return job.Kind, job.Name
	}
	for _, k := range []*jobview.Kind{jobview.Notebook, jobview.LightVM, jobview.Microservice} {
		if name := labels[k.Label]; name != "" {
			return k.API, name
		}
	}
	return "", ""
}

// workloadPods returns the pods that belong to a workload, or to a Job that Muster does not manage.
func workloadPods(index *jobs.Index, pods []usage.BoundPod) []capacity.Pod {
	var out []capacity.Pod
	for i := range pods {
		kind, name := workloadOf(index, pods[i].Namespace, pods[i].Labels)
		if kind == "" {
			kind, name = jobview.BatchJob.API, pods[i].Labels[jobview.BatchJob.Label]
		}
		if name != "" {
			out = append(out, capacity.Pod{Pod: pods[i].Pod, Name: pods[i].Name, Node: pods[i].Node, Kind: kind, Workload: name})
		}
	}
	return out
}

func openDatabase(o *Options) (*history.Store, error) {
	switch {
	case o.HistoryDays < 0:
		return nil, errors.New("--history-days must not be negative; 0 keeps history forever")
	case o.Database != "" && o.DatabaseFile != "":
		return nil, errors.New("--database and --database-file are mutually exclusive")
	case o.DatabaseFile != "":
		store, err := history.OpenFromFile(o.DatabaseFile)
		return store, flagError("--database-file", err)
	case o.Database != "":
		store, err := history.Open(o.Database)
		return store, flagError("--database", err)
	}
	return nil, nil
}

func flagError(flag string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", flag, err)
}

func (p *historyService) jobs() *jobs.History {
	if p.store == nil {
		return nil
	}
	return &jobs.History{Store: p.store, Recorder: p.recorder}
}

// refusedRate (per second) and refusedBurst limit the audit rows for each caller's refused requests. Sending such a
// request needs no permission, so without a limit any user could fill the database. The server's log still contains all
// refused requests.
const refusedRate, refusedBurst = 0.1, 200

// changed stores the audit row of a request. For an accepted request, changed waits until the row is committed to the
// database or, if the database is unavailable, written to the log.
func (p *historyService) changed(c *server.Change) {
	if p.store == nil {
		return
	}
	change := &history.Change{ID: c.ID, At: c.At, Caller: c.Caller, Operation: c.Operation, Job: c.Subject, Object: c.Name, Status: c.Status}
	if c.Status >= http.StatusBadRequest {
		if p.refused.Allow(c.Quota) {
			p.recorder.Add(func() []history.Entry { return []history.Entry{change} })
		}
		return
	}
	if err := p.recorder.Commit(change); err != nil {
		p.log.Warn("cannot store the audit row now; it is queued in memory", "request", c.ID, "user", c.Caller, "operation", c.Operation,
			"job", c.Subject, "object", c.Name, "status", c.Status, "error", err)
	}
}

func (p *historyService) collectors() []prometheus.Collector {
	if p.store == nil {
		return nil
	}
	return p.recorder.Collectors()
}

// background returns the background tasks, which use the server's own permissions.
func (p *historyService) background(cluster kubernetes.Interface, scheduler *schedulerclient.Client) []func(context.Context) {
	if p.store == nil {
		return nil
	}
	p.sampler.Scheduler, p.budgets.ConfigMaps = scheduler, cluster.CoreV1().ConfigMaps(p.schedulerNamespace)
	return []func(context.Context){
		p.sampler.Run, p.budgets.Run,
		p.follow,
		func(ctx context.Context) {
			p.recorder.Run(ctx, p.ready)
			_ = p.store.Close() // All records are written.
		},
	}
}
