package jobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"strconv"

	"github.com/danielgtaylor/huma/v2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/forecast"
	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/logs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// LogFilter selects a part of a workload's log, and its format.
type LogFilter struct {
	Role      string `query:"role" maxLength:"64" example:"worker" doc:"The role of the pod, such as driver, executor or worker. It can include an index, as in worker-1. Defaults to the driver, the chief or the first pod."`
	Index     string `query:"index" pattern:"^[0-9]{1,9}$" doc:"The index of the pod within its role."`
	All       bool   `query:"all" doc:"Merge the logs of all pods, or of all pods with the role. In the text format, each line begins with its timestamp and the role of its pod. With follow, lines are sent as they arrive, so they may be out of order."`
	Container string `query:"container" maxLength:"253" doc:"The container to read, which can be a sidecar or an init container. Defaults to the pod's main container."`
	Source    string `query:"source" maxLength:"59" example:"journal" doc:"The log source: journal, the name of a declared log file, stdout or stderr. The sources stdout and stderr need the log store."`
	Follow    bool   `query:"follow" doc:"Wait for pods, and keep streaming the log until the workload ends."`
	Previous  bool   `query:"previous" doc:"Read only the container's previous run, before its last restart."`
	Since     When   `query:"since" doc:"Return only lines from this time on. Use a timestamp, or a duration before now such as 2h."`
	Until     When   `query:"until" doc:"Return only lines before this time."`
	Grep      string `query:"grep" maxLength:"1000" example:"errno=2" doc:"Return only lines that contain this text, ignoring case and ANSI escapes. The text is not a regular expression."`
	Level     string `query:"level" enum:"warning,error" doc:"Return only lines whose text names this level or a more severe level."`
	Format    string `query:"format" enum:"text,json" default:"text" doc:"The format json sends one batch of lines per line of the response, with a cursor, and reports lost lines and the end of the log."`
	Cursor    string `query:"cursor" maxLength:"6000" doc:"Continue after the batch that had this cursor. Repeat the other parameters of the request. The cursor replaces since and tail."`
	Download  bool   `query:"download" doc:"Ask a browser to save the log as a file. In the text format, a line marks each place where lines are lost."`
}

// LogRequest selects a part of a job's log.
type LogRequest struct {
	One
	LogFilter
	Tail int64 `query:"tail" minimum:"0" doc:"Return only this many lines from the end of the selected lines."`
}

// ServerLogRequest selects a part of the log of a notebook, service or VM.
type ServerLogRequest struct {
	ID string `path:"id" maxLength:"317" example:"team.shop" doc:"The namespace and the name, separated by a dot."`
	LogFilter
	Tail int64 `query:"tail" minimum:"0" doc:"Return only this many lines from the end of the selected lines."`
}

func (a *API) registerLogs(api huma.API) {
	stream := func(id, path, summary string) huma.Operation {
		op := server.Stream(operation(id, http.MethodGet, path+"/logs", summary, 400, 403, 404, 409), "text/plain")
		op.Responses["200"].Content[logs.JSONLines] = &huma.MediaType{
			Schema: api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[LogBatch](), true, ""),
		}
		return op
	}
	huma.Register(api, stream("read-log", pathJob, "Read the log of an existing or deleted job"), a.readLog)
	for _, c := range []struct {
		kind       *jobview.Kind
		name, path string
	}{{jobview.Notebook, "notebook", "notebooks"}, {jobview.Microservice, "service", "services"}, {jobview.LightVM, "vm", "vms"}} {
		op := stream("read-"+c.name+"-log", "/v1/"+c.path+"/{id}", "Read the log of a "+c.kind.API)
		op.Tags = []string{c.path}
		huma.Register(api, op, func(ctx context.Context, r *ServerLogRequest) (*huma.StreamResponse, error) {
			return a.readServerLog(ctx, c.kind, r)
		})
	}
}

// LogBatch is one line of a log in the format json.
type LogBatch joblog.Batch

// query returns the query for a kind. A batch/v1 Job has only one role, so the request can omit the role name.
func (f *LogFilter) query(kind *jobview.Kind, tail int64) *joblog.Query {
	q := &joblog.Query{
		Role: f.Role, All: f.All, Container: f.Container, Source: f.Source, Follow: f.Follow, Previous: f.Previous,
		Since: f.Since.Time, Until: f.Until.Time, Text: f.Grep, Level: joblog.Level(f.Level), Tail: tail, Cursor: f.Cursor,
	}
	if f.Index != "" && q.Role == "" && kind == jobview.BatchJob {
		q.Role = "pod"
	}
	if f.Index != "" && q.Role != "" {
		q.Role += "-" + f.Index
	}
	return q
}

func (a *API) readLog(ctx context.Context, r *LogRequest) (*huma.StreamResponse, error) {
	w, err := a.findLogged(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	return a.streamLog(ctx, w, &r.LogFilter, r.Tail)
}

func (a *API) readServerLog(ctx context.Context, kind *jobview.Kind, r *ServerLogRequest) (*huma.StreamResponse, error) {
	namespace, name, isValid := server.SplitID(r.ID)
	if !isValid {
		return nil, problem.New(http.StatusNotFound, fmt.Sprintf("invalid ID %q", r.ID), "Use the form NAMESPACE.NAME.")
	}
	o, err := a.objects.Resource(kind.Resource()).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return nil, problem.Of(err)
	}
	return a.streamLog(ctx, &joblog.Workload{Job: kind.Stored(o)}, &r.LogFilter, r.Tail)
}

func (a *API) streamLog(ctx context.Context, w *joblog.Workload, f *LogFilter, tail int64) (*huma.StreamResponse, error) {
	q, format := f.query(w.Kind, tail), logs.Format{JSON: f.Format == "json"}
	if f.Download {
		format.File = w.Object.GetName() + ".log"
	}
	reader, err := a.newLogReader(ctx, w, q)
	if err != nil {
		return nil, err
	}
	return logs.Stream(reader, q, format), nil
}

// openLog opens the requested log as text, and also returns the name of its pod.
func (a *API) openLog(ctx context.Context, r *LogRequest) (io.ReadCloser, string, error) {
	w, err := a.findLogged(ctx, r.ID)
	if err != nil {
		return nil, "", err
	}
	q := r.query(w.Kind, r.Tail)
	reader, err := a.newLogReader(ctx, w, q)
	if err != nil {
		return nil, "", err
	}
	pod, _ := reader.Pod()
	log, out := io.Pipe()
	go func() {
		_ = out.CloseWithError(reader.Read(ctx, func(b *joblog.Batch) error { // CloseWithError always returns nil.
			_, err := out.Write(q.AppendText(nil, b.Lines))
			return err
		}))
	}()
	return log, pod, nil
}

// findLogged returns an existing or deleted job without its pods.
func (a *API) findLogged(ctx context.Context, id string) (*joblog.Workload, error) {
	var w *joblog.Workload
	rec, o, err := a.find(ctx, id)
	switch {
	case err == nil:
		w = &joblog.Workload{Job: rec.kind.Stored(o)}
	case isNotFound(err) && a.history != nil:
		var historyErr error
		if w, historyErr = a.findDeleted(ctx, id); historyErr != nil {
			return nil, historyErr
		}
	}
	if w == nil {
		return nil, err
	}
	if w.Kind.IsSchedule() {
		return nil, problem.New(http.StatusConflict, forecast.ErrNoPods.Error(), "Read the logs of the jobs that it creates.")
	}
	return w, nil
}

// findDeleted returns a deleted job from the history, or nil.
func (a *API) findDeleted(ctx context.Context, id string) (*joblog.Workload, error) {
	resp, err := a.getDeletedJob(ctx, id)
	if err != nil || resp == nil {
		return nil, err
	}
	deleted, err := a.history.Store.DeletedJob(ctx, id)
	if err != nil || deleted == nil {
		return nil, databaseUnavailable(err)
	}
	job, kind := &resp.Body, kindNamed(resp.Body.Kind)
	o := kind.Object()
	o.SetNamespace(job.Namespace)
	o.SetName(job.Name)
	o.SetUID(types.UID(job.ID))
	o.SetLabels(deleted.Labels)
	o.SetCreationTimestamp(metav1.NewTime(job.Created))
	w := &joblog.Workload{Job: kind.Stored(o), Deleted: job.Deleted}
	if w.Wanted, w.Finished = job.Pods, job.Finished; job.Indexes != nil {
		w.Indexes = &jobview.Indexes{}
	}
	return w, nil
}

// SetLogStore enables reading the logs of deleted pods from store.
func (a *API) SetLogStore(store joblog.Store) { a.logStore = store }

var logResource = schema.GroupResource{Resource: "pods/log"}

// newLogReader opens the log of a workload with the caller's permissions.
func (a *API) newLogReader(ctx context.Context, w *joblog.Workload, q *joblog.Query) (*joblog.Reader, error) {
	from := joblog.Sources{Observe: (&logObserver{API: a, last: *w, query: q}).observe, Node: a.logs, Reserve: budget.From(ctx).Take}
	if a.logStore != nil {
		allowed, err := a.access.May(ctx, "get", logResource, w.Object.GetNamespace())
		if err != nil {
			return nil, err
		}
		if allowed {
			from.Store = a.logStore
		}
	}
	reader, err := joblog.Open(ctx, from, *q)
	if apierrors.IsNotFound(err) {
		return nil, problem.New(http.StatusNotFound, "the pod has no log",
			"Its node has no log for it, or is a simulated node that runs no containers.")
	}
	return reader, logs.Problem(err)
}

// logObserver reports the state of a workload to a log reader. It uses the caller's permissions each time, so a log ends
// when the caller's token expires or the caller loses access.
type logObserver struct {
	*API
	last  joblog.Workload
	query *joblog.Query
	// started reports whether last has been returned, so that it must be read again.
	started bool
}

func (o *logObserver) observe(ctx context.Context) (*joblog.Workload, error) {
	if o.started {
		if err := o.last.Refresh(func() (*jobview.Job, error) { return o.get(ctx) }); err != nil {
			return nil, err
		}
	}
	o.started = true
	w := o.last
	var selectors []string
	// An array job can have 100,000 pods, so list only the selected index.
	if _, index := jobview.SplitRole(o.query.Role); index >= 0 && w.Indexes != nil {
		selectors = append(selectors, batchv1.JobCompletionIndexAnnotation+"="+strconv.Itoa(index))
	}
	w.Why = func() string {
		if rec := o.index.get(string(w.Object.GetUID())); rec != nil {
			return o.index.status(rec).Message
		}
		return w.Message
	}
	var err error
	w.Pods, err = o.listPods(ctx, &w.Job, selectors...)
	for i := range w.Pods {
		trimPod(&w.Pods[i])
	}
	return &w, err
}

// get returns the object that has the workload's name now.
func (o *logObserver) get(ctx context.Context) (*jobview.Job, error) {
	kind, old := o.last.Kind, o.last.Object
	object, err := o.objects.Resource(kind.Resource()).Namespace(old.GetNamespace()).Get(ctx, old.GetName(), metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	job := kind.Stored(object)
	return &job, nil
}

// trimPod removes the large parts of a pod that a log reader does not need, because a log can be followed for days.
func trimPod(pod *corev1.Pod) {
	pod.ManagedFields, pod.Spec.Volumes, pod.Spec.Affinity = nil, nil, nil
	for _, containers := range [][]corev1.Container{pod.Spec.InitContainers, pod.Spec.Containers} {
		for i := range containers {
			containers[i] = corev1.Container{Name: containers[i].Name}
		}
	}
}

// isNotFound reports whether err is a problem with status 404.
func isNotFound(err error) bool {
	var p *problem.Problem
	return errors.As(err, &p) && p.Status == http.StatusNotFound
}
