package capacity

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"muster.sh/muster/api/visibility/v1alpha1"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/notebooks-api/problem"
)

// gpu is the resource key for GPUs of any vendor in the samples of job kinds.
const gpu = "gpu"

// LoadRequest selects the resource to report.
type LoadRequest struct {
	Resource string `query:"resource" default:"cpu" maxLength:"253" example:"nvidia.com/gpu" doc:"The name of the resource to report."`
}

// Load is the utilization of one resource over time, in cores, bytes or devices. Each series has one value for each
// element of Times.
type Load struct {
	Resource string      `json:"resource"`
	Times    []time.Time `json:"times"`
	Total    []float64   `json:"total" doc:"The capacity that was available to all queues together."`
	Used     []float64   `json:"used"`
	Pending  []float64   `json:"pending" doc:"The total requests of waiting jobs, without jobs that cannot start."`
	Queues   []Line      `json:"queues" doc:"One series for each queue, sorted by name. A queue's usage includes its child queues."`
	Kinds    []Line      `json:"kinds" doc:"One series for each job kind, and for Notebook, LightVM and Microservice. The series without a name is all other usage. Empty for a resource in a flavor."`
}

// Line is the time series of one queue or job kind.
type Line struct {
	Name     string    `json:"name"`
	Parent   string    `json:"parent,omitempty"`
	Used     []float64 `json:"used"`
	Deserved []float64 `json:"deserved,omitempty"`
	Pending  []float64 `json:"pending,omitempty"`
}

var queueResource = schema.GroupResource{Group: v1alpha1.GroupVersion.Group, Resource: "queues"}

func (a *API) load(ctx context.Context, r *LoadRequest) (*struct{ Body Load }, error) {
	if a.store == nil {
		return nil, problem.New(http.StatusBadRequest, "load history is unavailable because this server has no database",
			"Ask an administrator to set --database for muster-api.")
	}
	if allowed, err := a.access.May(ctx, "list", queueResource, ""); err != nil {
		return nil, err
	} else if !allowed {
		return nil, problem.New(http.StatusForbidden, "you do not have permission to list queues",
			"Ask an administrator to add you to visibility.subjects in Muster's chart.")
	}
	const day = 24 * time.Hour
	samples, err := a.store.Samples(ctx, time.Now().Add(-day))
	if err != nil {
		return nil, problem.Later(http.StatusServiceUnavailable, time.Second, "cannot read the load history: the database is unavailable",
			"Try again. If the error persists, contact an administrator.").Because(err)
	}
	b := newBuilder(r.Resource, len(samples))
	for i, s := range samples {
		var f figures
		if err := json.Unmarshal(s.Figures, &f); err != nil {
			return nil, err
		}
		b.add(i, s.At, &f)
	}
	return &struct{ Body Load }{b.build()}, nil
}

// builder assembles samples into a Load.
type builder struct {
	Load
	queues, kinds map[string]*Line
}

func newBuilder(name string, length int) *builder {
	b := &builder{queues: map[string]*Line{}, kinds: map[string]*Line{}}
	b.Resource, b.Times = name, make([]time.Time, length)
	b.Total, b.Used, b.Pending = make([]float64, length), make([]float64, length), make([]float64, length)
	return b
}

func (b *builder) add(i int, at time.Time, f *figures) {
	b.Times[i], b.Total[i] = at, f.Total[b.Resource]
	for name, q := range f.Queues {
		series := b.queues[name]
		if series == nil {
			series = &Line{Name: name, Used: make([]float64, len(b.Times)), Deserved: make([]float64, len(b.Times)),
				Pending: make([]float64, len(b.Times))}
			b.queues[name] = series
		}
		series.Parent = q.Parent
		series.Used[i], series.Deserved[i], series.Pending[i] = q.Used[b.Resource], q.Deserved[b.Resource], q.Pending[b.Resource]
		if q.Parent == "" {
			b.Used[i] += q.Used[b.Resource]
		}
		b.Pending[i] += q.Pending[b.Resource]
	}
	if resource.HasFlavor(b.Resource) { // Kinds are not sampled by flavor.
		return
	}
	key := b.Resource
	if strings.HasSuffix(key, "/gpu") {
		key = gpu
	}
	others := b.Used[i]
	for name, sum := range f.Kinds {
		if name != "" {
			b.kind(name).Used[i] = sum[key]
			others -= sum[key]
		}
	}
	if others > 0 {
		b.kind("").Used[i] = others
	}
}

func (b *builder) kind(name string) *Line {
	if b.kinds[name] == nil {
		b.kinds[name] = &Line{Name: name, Used: make([]float64, len(b.Times))}
	}
	return b.kinds[name]
}

func (b *builder) build() Load {
	b.Queues, b.Kinds = sorted(b.queues), sorted(b.kinds)
	return b.Load
}

// sorted returns the series sorted by name, omitting series that are all zero.
func sorted(lines map[string]*Line) []Line {
	out := []Line{}
	for _, line := range slices.SortedFunc(maps.Values(lines), func(a, b *Line) int { return cmp.Compare(a.Name, b.Name) }) {
		if slices.ContainsFunc(slices.Concat(line.Used, line.Deserved, line.Pending), func(n float64) bool { return n > 0 }) {
			out = append(out, *line)
		}
	}
	return out
}
