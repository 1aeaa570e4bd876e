package metrics

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"golang.org/x/sync/errgroup"

	"muster.sh/muster/internal/metrics/metricsapi"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/jobs"
)

const (
	// maxListedPods limits the pods in a response.
	maxListedPods = 500
	// minSamples is the number of scrapes that a pod needs for its peaks to count.
	minSamples = 5
	// maxRuns is the number of runs on which advice is based.
	maxRuns = 12
)

// TopResponse is a response that contains the current and peak use of a workload.
type TopResponse struct{ Body *metricsapi.WorkloadTop }

// measurement is the use of one workload.
type measurement struct {
	*workload
	metricsapi.WorkloadTop
	// restarted holds the roles that had a container restart.
	restarted map[string]bool
}

func (a *API) top(ctx context.Context, w *workload) (*metricsapi.WorkloadTop, error) {
	var runs []jobs.Job
	err := a.store.check()
	if w.job != nil && err == nil {
		runs, err = a.jobs.Runs(ctx, w.job, time.Now().Add(-maxRange))
	}
	if err != nil {
		return nil, err
	}
	if w.kind.IsSchedule() && len(runs) > 0 {
		w = jobWorkload(&runs[0])
	}
	// The first measurement is shown, and the finished ones are the basis of the advice.
	measured := []*measurement{{workload: w}}
	var finished []*measurement
	for i := range runs {
		if run := &runs[i]; run.IsFinished() && len(finished) < maxRuns {
			if run.ID == w.uid {
				finished = append(finished, measured[0])
				continue
			}
			m := &measurement{workload: jobWorkload(run)}
			measured, finished = append(measured, m), append(finished, m)
		}
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxNamespaceQueries)
	for _, m := range measured {
		group.Go(func() error { return a.measure(ctx, m) })
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	top := &measured[0].WorkloadTop
	if len(runs) > 1 {
		top.Advice = advise(finished)
	}
	return top, nil
}

// measure reads the use of m's workload from the store.
func (a *API) measure(ctx context.Context, m *measurement) error {
	until := m.end()
	m.WorkloadTop = metricsapi.WorkloadTop{
		Workload: m.kind.Name + "/" + m.name, Finished: m.isFinished(), Since: later(m.created, until.Add(-maxRange)).UTC(),
		Pods: []metricsapi.PodUse{}, Roles: []metricsapi.RoleUse{},
	}
	in, err := a.inventory(ctx, m.workload, m.Since, until)
	if err != nil {
		return err
	}
	var peaks, current model.Vector
	if len(in.pods) > 0 {
		query, at := in.PeakQuery(m.Since, later(until, m.Since))
		if peaks, err = a.store.instant(ctx, m.namespace, query, at); err == nil && in.pods[0].present {
			current, err = a.store.instant(ctx, m.namespace, in.CurrentQuery(), until)
		}
	}
	m.fill(in, append(peaks, current...))
	if !slices.ContainsFunc(m.Roles, func(r metricsapi.RoleUse) bool { return r.Memory.Peak != nil || r.CPU.Peak != nil }) {
		m.Missing = in.whyMissing(m.workload, wm.Memory, 0)
	}
	return err
}

// fill sets the pods and the roles.
func (m *measurement) fill(in *inventory, samples model.Vector) {
	pods, roles := map[string]*metricsapi.PodUse{}, map[string]*metricsapi.RoleUse{}
	for _, p := range in.pods {
		pods[p.name] = &metricsapi.PodUse{Name: p.name, Role: p.role, Running: p.present}
		if roles[p.role] == nil {
			roles[p.role] = &metricsapi.RoleUse{Role: p.role, Pods: in.counts[p.role], TooShort: true, OOMKilled: m.wasOOMKilled(p.role)}
		}
		roles[p.role].TooShort = roles[p.role].TooShort && p.samples < minSamples
	}
	m.restarted = map[string]bool{}
	for _, s := range samples {
		role := roles[string(s.Metric["role"])]
		if role == nil {
			continue
		}
		switch figure, metric := wm.FigureOf(s.Metric); figure {
		case wm.OOMKills:
			role.OOMKilled = true
		case wm.Restarted:
			m.restarted[role.Role] = true
		default:
			raise(&role.ResourceUses, metric, figure, float64(s.Value))
			if p := pods[string(s.Metric["pod"])]; p != nil {
				raise(&p.ResourceUses, metric, figure, float64(s.Value))
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(roles)) {
		m.Roles = append(m.Roles, *roles[name])
	}
	for _, p := range in.pods[:min(len(in.pods), maxListedPods)] {
		if m.job != nil || p.present || !in.pods[0].present { // A server replaces its pods again and again.
			m.Pods = append(m.Pods, *pods[p.name])
		}
	}
	m.Omitted = in.count() - len(m.Pods)
}

// wasOOMKilled reports whether a pod with a role is known to have run out of memory.
func (w *workload) wasOOMKilled(role string) bool {
	return w.job != nil && slices.ContainsFunc(w.job.OOMKilled, func(killed string) bool { return strings.HasPrefix(killed+"-", role+"-") })
}

// raise sets a figure to a value, unless the figure is higher. A current value also raises the peak.
func raise(uses *metricsapi.ResourceUses, m *wm.Metric, figure wm.Figure, value float64) {
	use := map[*wm.Metric]*metricsapi.ResourceUse{
		wm.CPU: &uses.CPU, wm.Memory: &uses.Memory, wm.GPU: &uses.GPU, wm.GPUMemory: &uses.GPUMemory,
	}[m]
	for _, field := range map[wm.Figure][]**float64{
		wm.Value: {&use.Current, &use.Peak}, wm.Peak: {&use.Peak}, wm.Request: {&use.Request}, wm.Limit: {&use.Limit},
	}[figure] {
		*field = new(max(*cmp.Or(*field, &value), value))
	}
}
