package usage

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"reflect"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/notebooks-api/problem"
)

// API tells callers what was used in the namespaces whose pods they may list.
type API struct {
	store    *history.Store
	recorder *history.Recorder
	access   *auth.Access
}

// New returns an API. Without a store it has no answer but why.
func New(store *history.Store, recorder *history.Recorder, access *auth.Access) *API {
	return &API{store, recorder, access}
}

// Request chooses what is added up.
type Request struct {
	By        string `query:"by" enum:"namespace,queue,user" default:"namespace" doc:"Whose usage is added up."`
	Per       string `query:"per" enum:"day,month" doc:"Add up each day or month alone."`
	Since     string `query:"since" maxLength:"40" example:"2030-01-01" doc:"The first day, a time, or a duration before now, such as 7d. Default: the first of this month. Days are those of UTC."`
	Until     string `query:"until" maxLength:"40" example:"2030-01-31" doc:"The last day, which counts whole, or a time. Default: now."`
	Namespace string `query:"namespace" doc:"Pods of this namespace. Without it, of all whose pods you may list."`
	Queue     string `query:"queue" doc:"Pods that charge this queue."`
	User      string `query:"user" doc:"Pods of jobs that this user has submitted through this API."`
	Format    string `query:"format" enum:"json,csv,excel" default:"json" doc:"csv is plain CSV for programs. excel is CSV for Excel: it has a byte order mark, and keeps names such as 00123 as text."`
}

// Report is what was used.
type Report struct {
	By    string    `json:"by" enum:"namespace,queue,user"`
	Since time.Time `json:"since"`
	Until time.Time `json:"until"`
	Items []Item    `json:"items"`
}

// Item is what one of them has used.
type Item struct {
	Name           string    `json:"name" doc:"Of the namespace, queue or user. Empty for pods that charge no queue, or that nobody has submitted through this API."`
	Since          time.Time `json:"since"`
	Until          time.Time `json:"until"`
	Pods           int64     `json:"pods" doc:"How many pods held a node."`
	CPUHours       float64   `json:"cpuHours" doc:"What they requested, times the hours for which they held it."`
	MemoryGiBHours float64   `json:"memoryGiBHours"`
	GPUHours       float64   `json:"gpuHours"`
	IdleGPUHours   *float64  `json:"idleGpuHours,omitempty" doc:"Of the GPU hours, those in which the GPU had computed nothing for five minutes, as far as that was noted."`
	Deserved       *Hours    `json:"deserved,omitempty" doc:"What the queue deserved in that time, if that was noted for nearly all of it."`
}

// Hours are amounts, times hours.
type Hours struct {
	CPUHours       float64 `json:"cpuHours"`
	MemoryGiBHours float64 `json:"memoryGiBHours"`
	GPUHours       float64 `json:"gpuHours"`
}

// Answer is a report as JSON or CSV.
type Answer struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

// Register has the API tell of usage.
func (a *API) Register(api huma.API) {
	content := map[string]*huma.MediaType{
		"application/json": {Schema: api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[Report](), true, "")},
		"text/csv":         {Schema: &huma.Schema{Type: huma.TypeString}},
	}
	huma.Register(api, huma.Operation{
		OperationID: "get-usage", Method: http.MethodGet, Path: "/v1/usage", Tags: []string{"usage"},
		Summary:     "Tell what namespaces, queues or users have used",
		Description: "CPU, memory and GPU hours: what pods request, times the hours for which they hold a node.",
		Responses:   map[string]*huma.Response{"200": {Description: "OK", Content: content}},
		Errors:      problem.Statuses(403),
	}, a.report)
}

func (a *API) report(ctx context.Context, r *Request) (*Answer, error) {
	if a.store == nil {
		return nil, problem.New(http.StatusBadRequest, "this server keeps no history, and so knows no usage", "Have an administrator give muster-api a --database.")
	}
	whole, err := span(r.Since, r.Until, time.Now())
	if err != nil {
		return nil, err
	}
	q := &history.UsageQuery{
		By:        map[string]history.By{"namespace": history.ByNamespace, "queue": history.ByQueue, "user": history.ByUser}[r.By],
		Namespace: r.Namespace, Queue: r.Queue, Submitter: r.User,
	}
	if q.Periods, err = divide(whole, r.Per); err != nil {
		return nil, err
	}
	a.recorder.Flush(ctx, time.Second)
	if q.In, err = a.visible(ctx, r.Namespace); err != nil {
		return nil, err
	}
	used, err := a.store.Usage(ctx, q)
	if err != nil {
		return nil, away(err)
	}
	report := &Report{By: r.By, Since: whole.Since, Until: whole.Until, Items: make([]Item, len(used))}
	for i, u := range used {
		its := q.Periods[u.Period]
		report.Items[i] = Item{
			Name: u.Name, Since: its.Since, Until: its.Until, Pods: u.Pods,
			CPUHours: rounded(u.CPU), MemoryGiBHours: rounded(u.Memory / (1 << 30)), GPUHours: rounded(u.GPU),
		}
	}
	idle, err := a.store.Idle(ctx, q)
	if err != nil {
		return nil, away(err)
	}
	report.idle(idle, time.Now())
	if q.By == history.ByQueue {
		shares, err := a.store.Shares(ctx, whole)
		if err != nil {
			return nil, away(err)
		}
		report.deserve(shares, time.Now())
	}
	if write := map[string]func(*Report) ([]byte, error){"csv": asCSV, "excel": asExcelCSV}[r.Format]; write != nil {
		body, err := write(report)
		return &Answer{"text/csv; charset=utf-8", body}, err
	}
	body, err := json.Marshal(report)
	return &Answer{"application/json", body}, err
}

// rounded leaves out less than a second of a core.
func rounded(hours float64) float64 {
	const digits = 10_000
	return math.Round(hours*digits) / digits
}

func away(err error) error {
	if err == nil {
		return nil
	}
	return problem.Later(http.StatusServiceUnavailable, time.Second, "usage can't be read now: the database doesn't answer", "Try again; if it stays, tell an administrator.").Because(err)
}

const (
	// maxNamespaces bounds for how many namespaces it is asked who may see them, and atOnce how
	// many of these questions are sent at the same time.
	maxNamespaces = 512
	atOnce        = 16
)

// visible are the namespaces whose pods the caller may list; nil are all.
func (a *API) visible(ctx context.Context, namespace string) ([]string, error) {
	pods := schema.GroupResource{Resource: "pods"}
	if all, err := a.access.May(ctx, "list", pods, namespace); err != nil || all {
		return nil, err
	}
	if namespace != "" {
		return nil, problem.New(http.StatusForbidden, fmt.Sprintf("pods in namespace %.63s are not yours to see", namespace),
			"Ask an administrator of the namespace for the right, such as by Kubernetes' role view.")
	}
	names, err := a.store.PodNamespaces(ctx)
	if err != nil {
		return nil, away(err)
	}
	if len(names) > maxNamespaces {
		return nil, problem.New(http.StatusBadRequest, fmt.Sprintf("there are too many namespaces to look up which of them you may see: more than %d", maxNamespaces), "Name a namespace.")
	}
	allowed := make([]bool, len(names))
	asking, ctx := errgroup.WithContext(ctx)
	asking.SetLimit(atOnce)
	for i, name := range names {
		asking.Go(func() (err error) {
			allowed[i], err = a.access.May(ctx, "list", pods, name)
			return err
		})
	}
	if err := asking.Wait(); err != nil {
		return nil, err
	}
	seen := []string{}
	for i, name := range names {
		if allowed[i] {
			seen = append(seen, name)
		}
	}
	return seen, nil
}
