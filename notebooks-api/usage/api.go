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

// API serves usage reports for the namespaces in which the caller may list pods.
type API struct {
	store    *history.Store
	recorder *history.Recorder
	access   *auth.Access
}

// New returns an API. If store is nil, every request returns an error that explains why.
func New(store *history.Store, recorder *history.Recorder, access *auth.Access) *API {
	return &API{store, recorder, access}
}

// Request selects and groups the usage to report.
type Request struct {
	By        string `query:"by" enum:"namespace,queue,user,flavor" default:"namespace" doc:"Group the usage by namespace, queue, user or flavor."`
	Per       string `query:"per" enum:"day,month" doc:"Report each day or month separately."`
	Since     string `query:"since" maxLength:"40" example:"2030-01-01" doc:"The start of the report: a date, a timestamp, or a duration before now such as 7d. Dates are in UTC. Defaults to the first day of this month."`
	Until     string `query:"until" maxLength:"40" example:"2030-01-31" doc:"The end of the report: a date, which is included in full, or a timestamp. Defaults to now."`
	Namespace string `query:"namespace" doc:"Count only pods in this namespace. Defaults to all namespaces in which you may list pods."`
	Queue     string `query:"queue" doc:"Count only pods that are charged to this queue."`
	User      string `query:"user" doc:"Count only pods of jobs that this user submitted."`
	Flavor    string `query:"flavor" doc:"Count only pods on nodes of this flavor. A report that is filtered or grouped by flavor has no idle or deserved hours."`
	Format    string `query:"format" enum:"json,csv,excel" default:"json" doc:"csv is plain CSV for programs. excel is CSV for Excel: it has a byte order mark, and keeps names such as 00123 as text."`
}

// Report is a usage report.
type Report struct {
	By    string    `json:"by" enum:"namespace,queue,user,flavor"`
	Since time.Time `json:"since"`
	Until time.Time `json:"until"`
	Items []Item    `json:"items"`
}

// Item is the usage of one namespace, queue, user or flavor in one period.
type Item struct {
	Name           string    `json:"name" doc:"The name of the namespace, queue, user or flavor. It is empty for pods that are charged to no queue, whose user is not recorded, or whose node had no flavor."`
	Since          time.Time `json:"since"`
	Until          time.Time `json:"until"`
	Pods           int64     `json:"pods" doc:"The number of pods that held resources on a node."`
	CPUHours       float64   `json:"cpuHours" doc:"The CPU cores that the pods requested, multiplied by the hours for which they held them."`
	MemoryGiBHours float64   `json:"memoryGiBHours"`
	GPUHours       float64   `json:"gpuHours"`
	IdleGPUHours   *float64  `json:"idleGpuHours,omitempty" doc:"The part of gpuHours in which a GPU had been idle for at least five minutes. It covers only the times at which idleness was measured."`
	Deserved       *Hours    `json:"deserved,omitempty" doc:"The resource hours that the queue deserved in this period. Omitted unless they were recorded for at least 90% of the period."`

	LentCPUHours       float64 `json:"lentCpuHours,omitempty" doc:"The CPU hours on lent capacity. They are not part of cpuHours."`
	LentMemoryGiBHours float64 `json:"lentMemoryGiBHours,omitempty" doc:"The GiB hours on lent capacity. They are not part of memoryGiBHours."`
}

// Hours holds resource amounts multiplied by hours.
type Hours struct {
	CPUHours       float64 `json:"cpuHours"`
	MemoryGiBHours float64 `json:"memoryGiBHours"`
	GPUHours       float64 `json:"gpuHours"`
}

// Response is a response that contains a report as JSON or CSV.
type Response struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

// Register adds the usage route to api.
func (a *API) Register(api huma.API) {
	content := map[string]*huma.MediaType{
		"application/json": {Schema: api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[Report](), true, "")},
		"text/csv":         {Schema: &huma.Schema{Type: huma.TypeString}},
	}
	huma.Register(api, huma.Operation{
		OperationID: "get-usage", Method: http.MethodGet, Path: "/v1/usage", Tags: []string{"usage"},
		Summary: "Get the resource usage of namespaces, queues, users or flavors",
		Description: "Usage is measured in CPU, memory and GPU hours: the requests of pods, multiplied by the hours for which they are " +
			"bound to a node.",
		Responses: map[string]*huma.Response{"200": {Description: "OK", Content: content}},
		Errors:    problem.Statuses(403),
	}, a.report)
}

func (a *API) report(ctx context.Context, r *Request) (*Response, error) {
	if a.store == nil {
		return nil, problem.New(http.StatusBadRequest, "usage is unavailable because this server has no database",
			"Ask an administrator to set --database for muster-api.")
	}
	whole, err := span(r.Since, r.Until, time.Now())
	if err != nil {
		return nil, err
	}
	q := &history.UsageQuery{
		By: map[string]history.By{
			"namespace": history.ByNamespace, "queue": history.ByQueue, "user": history.ByUser, "flavor": history.ByFlavor,
		}[r.By],
		Namespace: r.Namespace, Queue: r.Queue, Submitter: r.User, Flavor: r.Flavor,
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
		return nil, databaseUnavailable(err)
	}
	report := &Report{By: r.By, Since: whole.Since, Until: whole.Until, Items: make([]Item, len(used))}
	for i, u := range used {
		period := q.Periods[u.Period]
		report.Items[i] = Item{
			Name: u.Name, Since: period.Since, Until: period.Until, Pods: u.Pods,
			CPUHours: rounded(u.CPU), MemoryGiBHours: rounded(u.Memory / (1 << 30)), GPUHours: rounded(u.GPU),
			LentCPUHours: rounded(u.LentCPU), LentMemoryGiBHours: rounded(u.LentMemory / (1 << 30)),
		}
	}
	idle, err := a.store.Idle(ctx, q)
	if err != nil {
		return nil, databaseUnavailable(err)
	}
	report.addIdle(idle, time.Now())
	if q.By == history.ByQueue && q.Flavor == "" { // Shares are not stored by flavor.
		shares, err := a.store.Shares(ctx, whole)
		if err != nil {
			return nil, databaseUnavailable(err)
		}
		report.addDeserved(shares, time.Now())
	}
	if write := map[string]func(*Report) ([]byte, error){"csv": asCSV, "excel": asExcelCSV}[r.Format]; write != nil {
		body, err := write(report)
		return &Response{"text/csv; charset=utf-8", body}, err
	}
	body, err := json.Marshal(report)
	return &Response{"application/json", body}, err
}

// rounded rounds hours to four decimal places, which is less than one second.
func rounded(hours float64) float64 {
	const digits = 10_000
	return math.Round(hours*digits) / digits
}

func databaseUnavailable(err error) error {
	if err == nil {
		return nil
	}
	return problem.Later(http.StatusServiceUnavailable, time.Second, "cannot read usage: the database is unavailable",
		"Try again. If the error persists, contact an administrator.").Because(err)
}

const (
	// maxNamespaces limits the access reviews for one request, and maxConcurrentReviews limits how many run
	// concurrently.
	maxNamespaces        = 512
	maxConcurrentReviews = 16
)

// visible returns the namespaces in which the caller may list pods. Nil means no restriction.
func (a *API) visible(ctx context.Context, namespace string) ([]string, error) {
	pods := schema.GroupResource{Resource: "pods"}
	if all, err := a.access.May(ctx, "list", pods, namespace); err != nil || all {
		return nil, err
	}
	if namespace != "" {
		return nil, problem.New(http.StatusForbidden, fmt.Sprintf("you do not have permission to list pods in namespace %.63s", namespace),
			"Ask an administrator of the namespace for permission, for example through the Kubernetes role view.")
	}
	names, err := a.store.PodNamespaces(ctx)
	if err != nil {
		return nil, databaseUnavailable(err)
	}
	if len(names) > maxNamespaces {
		return nil, problem.New(http.StatusBadRequest,
			fmt.Sprintf("cannot check your permissions because there are more than %d namespaces", maxNamespaces), "Specify a namespace.")
	}
	allowed := make([]bool, len(names))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentReviews)
	for i, name := range names {
		group.Go(func() (err error) {
			allowed[i], err = a.access.May(ctx, "list", pods, name)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	permitted := []string{}
	for i, name := range names {
		if allowed[i] {
			permitted = append(permitted, name)
		}
	}
	return permitted, nil
}
