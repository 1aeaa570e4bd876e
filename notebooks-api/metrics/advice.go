package metrics

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/metricsapi"
	wm "muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/notebooks-api/jobs"
)

const (
	// headroom is the factor between a peak and the recommended request.
	headroom = 1.25
	// worthwhile is the largest fraction of a request that a decrease recommends.
	worthwhile = 0.8
	// atLimit is the fraction of a limit at which a pod counts as having reached the limit.
	atLimit = 0.95
	// minSuccesses is the number of measured, successful runs that a decrease needs. A failed run may have ended early.
	minSuccesses = 2

	mebibyte, gibibyte = 1 << 20, 1 << 30
)

// advise returns the recommendations for the finished runs of a recurring job, which are sorted newest first.
func advise(runs []*measurement) []metricsapi.SizingAdvice {
	latest := slices.IndexFunc(runs, func(m *measurement) bool { return len(m.Roles) > 0 })
	if latest < 0 {
		if len(runs) == 0 {
			return nil
		}
		return []metricsapi.SizingAdvice{{
			Resource: wm.Memory.Name, Action: metricsapi.Unknown, Message: "no run was measured: " + runs[0].Missing.Message,
		}}
	}
	var all []metricsapi.SizingAdvice
	for i := range runs[latest].Roles {
		role := &runs[latest].Roles[i]
		all = append(all, collect(runs, role, wm.Memory).advice())
		if cpu := collect(runs, role, wm.CPU); cpu.runs > 0 {
			all = append(all, cpu.advice())
		}
	}
	return all
}

// evidence summarizes the use of one resource by one role.
type evidence struct {
	kind   *jobview.Kind
	role   string
	metric *wm.Metric
	// several reports whether the role has more than one pod.
	several bool
	// request and limit are from the latest run. They are zero if they are not set.
	request, limit, peak float64
	// runs and successes count the measured runs. The other counts are for runs that were not measured.
	runs, successes, tooShort, withoutData int
	// risk describes why a decrease is unsafe, or is empty. exhausted reports whether the current size was too small.
	risk      string
	exhausted bool
}

func useOf(role *metricsapi.RoleUse, m *wm.Metric) metricsapi.ResourceUse {
	if m == wm.CPU {
		return role.CPU
	}
	return role.Memory
}

func collect(runs []*measurement, latest *metricsapi.RoleUse, m *wm.Metric) *evidence {
	e := &evidence{kind: runs[0].kind, role: latest.Role, metric: m, several: latest.Pods > 1}
	e.request, e.limit = ptr.Deref(useOf(latest, m).Request, 0), ptr.Deref(useOf(latest, m).Limit, 0)
	for _, run := range runs {
		role := &metricsapi.RoleUse{
			Role: e.role, OOMKilled: run.wasOOMKilled(e.role), TooShort: run.Missing != nil && run.Missing.Code == metricsapi.TooShort,
		}
		if i := slices.IndexFunc(run.Roles, func(r metricsapi.RoleUse) bool { return r.Role == e.role }); i >= 0 {
			role = &run.Roles[i]
		}
		use := useOf(role, m)
		peak, limit := ptr.Deref(use.Peak, 0), ptr.Deref(use.Limit, 0)
		switch e.peak = max(e.peak, peak); {
		case role.TooShort:
			e.tooShort++
		case use.Peak == nil:
			e.withoutData++
		default:
			if e.runs++; run.job.State == jobs.Succeeded {
				e.successes++
			}
		}
		if m == wm.Memory {
			e.noteRisk(run, role, peak, limit)
		}
	}
	return e
}

// noteRisk records a sign that a run needed more memory than its samples show.
func (e *evidence) noteRisk(run *measurement, role *metricsapi.RoleUse, peak, limit float64) {
	risk, exhausted := "", false
	failed := run.job.Cause == string(cause.OOMKilled)
	switch {
	case role.OOMKilled || failed && len(run.job.OOMKilled) == 0 && len(run.Roles) == 1:
		risk, exhausted = "ran out of memory", true
	case limit > 0 && peak >= atLimit*limit:
		risk, exhausted = "reached its memory limit", true
	case failed || len(run.job.OOMKilled) > 0:
		risk = "ran out of memory, possibly in another role"
	case run.restarted[role.Role]:
		risk = "had a container restart, possibly for lack of memory"
	default:
		return
	}
	if exhausted && limit > 0 {
		risk += " at " + wm.Bytes.Format(limit)
	}
	// The user may already have raised the limit.
	if exhausted = exhausted && limit > 0 && limit >= e.limit && e.limit > 0; e.risk == "" || exhausted && !e.exhausted {
		e.risk, e.exhausted = "a run "+risk, exhausted
	}
}

func (e *evidence) advice() metricsapi.SizingAdvice {
	a := metricsapi.SizingAdvice{
		Role: e.role, Resource: e.metric.Name, Action: metricsapi.Keep, Runs: e.runs, Peak: e.peak, Request: e.request,
	}
	parts, wanted := []string{e.describe()}, e.roundUp(e.peak*headroom)
	exceeded := e.peak > e.request
	if e.metric == wm.CPU { // A pod can exceed its CPU request without harm.
		exceeded = e.peak > e.request*headroom
	}
	switch {
	case e.exhausted:
		a.Action, a.Recommended = metricsapi.Increase, e.roundUp(e.limit*headroom)
		parts = append(parts, e.risk, "raise the request and the limit to at least "+e.format(a.Recommended))
	case e.runs > 0 && exceeded:
		if a.Action, a.Recommended = metricsapi.Increase, wanted; e.limit > e.request {
			a.Recommended = min(wanted, e.limit)
		}
		parts = append(parts, "request "+e.format(a.Recommended))
	case e.risk != "":
		parts = append(parts, e.risk+", so do not request less")
	case e.runs == 0:
		a.Action = metricsapi.Unknown
	case wanted > e.request*worthwhile:
		parts = append(parts, "keep the request")
	case e.successes < minSuccesses:
		a.Action = metricsapi.Unknown
		parts = append(parts, fmt.Sprintf("a recommendation needs %d measured runs that succeeded", minSuccesses))
	default:
		a.Action, a.Recommended = metricsapi.Decrease, wanted
		parts = append(parts, "request "+e.format(wanted))
	}
	if a.Recommended > 0 && (e.kind == jobview.Spark || e.kind == jobview.Submitted) {
		var how string
		a.Setting, how = e.sparkSetting(a.Action)
		parts[len(parts)-1] += how
	}
	if e.metric == wm.CPU && e.limit > 0 && e.peak >= atLimit*e.limit {
		parts = append(parts, "the peak is at the CPU limit, so a higher limit may make the job faster")
	}
	if e.tooShort > 0 {
		parts = append(parts, countRuns(e.tooShort)+" ended too soon to be measured")
	}
	if e.withoutData > 0 {
		parts = append(parts, "the store has no data for "+countRuns(e.withoutData))
	}
	a.Message = strings.Join(parts, "; ")
	return a
}

// describe returns a phrase such as "executors used at most 2.1 GiB of 8 GiB in the last 12 runs".
func (e *evidence) describe() string {
	subject := "the " + e.role
	if e.several {
		subject = strings.TrimSuffix(e.role, "s") + "s"
	}
	if e.runs == 0 {
		return "no measurements for " + subject
	}
	of, runs := " of "+e.format(e.request), "the last "+strings.TrimPrefix(countRuns(e.runs), "1 ")
	if e.request == 0 {
		of = " without a request"
	}
	if e.tooShort+e.withoutData > 0 {
		runs = fmt.Sprintf("%d of the last %d runs", e.runs, e.runs+e.tooShort+e.withoutData)
	}
	return fmt.Sprintf("%s used at most %s%s in %s", subject, e.format(e.peak), of, runs)
}

// sparkSetting returns the setting that applies a recommendation, and the end of the sentence that names the setting.
func (e *evidence) sparkSetting(action string) (setting, how string) {
	prefix, cpu := "spec."+e.role+".", "spec."+e.role+".coreRequest"
	if e.kind == jobview.Submitted {
		prefix, cpu = "spark."+e.role+".", "spark.kubernetes."+e.role+".request.cores"
	}
	heap, overhead := prefix+"memory", prefix+"memoryOverhead"
	switch {
	case e.metric == wm.CPU:
		return cpu, " with " + cpu
	case action == metricsapi.Decrease:
		return heap, fmt.Sprintf(" for heap and overhead together: lower %s, and leave enough %s for Python and native code", heap, overhead)
	}
	return overhead, fmt.Sprintf(" for heap and overhead together: raise %s, or %s if the log shows an OutOfMemoryError", overhead, heap)
}

// roundUp returns the next amount that people would write in a manifest.
func (e *evidence) roundUp(amount float64) float64 {
	unit := float64(gibibyte)
	switch {
	case e.metric == wm.CPU && amount <= 1:
		return max(1, math.Ceil(amount*10)) / 10
	case e.metric == wm.CPU:
		unit = 0.5
	case amount <= 512*mebibyte:
		unit = 64 * mebibyte
	case amount <= 2*gibibyte:
		unit = 256 * mebibyte
	}
	return math.Ceil(amount/unit) * unit
}

func (e *evidence) format(amount float64) string { return e.metric.Unit.Format(amount) }

func countRuns(n int) string {
	if n == 1 {
		return "1 run"
	}
	return fmt.Sprintf("%d runs", n)
}
