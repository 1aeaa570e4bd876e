package workloadmetrics

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// Figure identifies a part of a query that returns several values for each pod.
type Figure string

// The figures of Scope.PodsQuery.
const (
	// Samples is the number of scrapes that have seen a pod.
	Samples Figure = "samples"
	// Present exists for each pod that has not ended.
	Present Figure = "present"
	// PodCount is the number of pods of a role.
	PodCount Figure = "podCount"
	// HasGPUs and HasCPULimit exist once if they apply to any pod.
	HasGPUs     Figure = "hasGPUs"
	HasCPULimit Figure = "hasCPULimit"
	// Exported exists if the store has scraped the operators.
	Exported Figure = "exported"
	// Limited exists if the namespace has reached its daily limit of series.
	Limited Figure = "limited"
)

// The figures of the queries of a Selection.
const (
	Value   Figure = "value"
	Request Figure = "request"
	Limit   Figure = "limit"
	Peak    Figure = "peak"
	// OOMKills and Restarted exist only if their count is positive.
	OOMKills  Figure = "oomKills"
	Restarted Figure = "restarted"
)

// maxPodsPerRole limits the pods for which an instant query returns a figure. The highest values are kept.
const maxPodsPerRole = 1000

func highestPods(query string) string {
	return fmt.Sprintf("topk by (role) (%d, %s)", maxPodsPerRole, query)
}

// FigureOf returns the figure of a series in a query's result, and its metric, which may be nil.
func FigureOf(labels model.Metric) (Figure, *Metric) {
	figure, metric, _ := strings.Cut(string(labels["figure"]), ":")
	return Figure(figure), Named(metric)
}

// figures is a union of queries whose results are labeled with their figure.
type figures []string

func (f *figures) add(figure Figure, m *Metric, query string) {
	if m != nil {
		figure += Figure(":" + m.Name)
	}
	if query != "" {
		*f = append(*f, fmt.Sprintf(`label_replace(%s, "figure", %q, "", "")`, query, figure))
	}
}

func (f *figures) String() string { return "(" + strings.Join(*f, " or ") + ")" }

// PodsQuery returns an instant query for the pods that existed during the preceding span, with the labels workload, pod
// and role.
func (s *Scope) PodsQuery(span time.Duration) string {
	pods, over := PodSeries+"{"+s.matchers()+"}", promDuration(span)
	existed := fmt.Sprintf("last_over_time(%s[%s])", pods, over)
	var all figures
	// The count starts earlier, so that an old pod does not look new in a short span.
	all.add(Samples, nil, highestPods(fmt.Sprintf("sum by (workload, pod, role) (count_over_time(%s[%s])) and on (pod) %s",
		pods, promDuration(span+10*time.Minute), existed)))
	all.add(Present, nil, highestPods("max by (workload, pod, role) ("+exported(PodSeries, s.matchers())+")"))
	all.add(PodCount, nil, "count by (role) (max by (pod, role) ("+existed+"))")
	has := func(series, resource string) string {
		return fmt.Sprintf("count(last_over_time(%s{%s,resource=%q}[%s]) and on (pod) %s)", series, s.inNamespace(), resource, over, existed)
	}
	all.add(HasGPUs, nil, has(RequestSeries, "gpu"))
	all.add(HasCPULimit, nil, has(LimitSeries, "cpu"))
	all.add(Limited, nil, fmt.Sprintf("count(last_over_time(%s{%s}[%s]))", LimitedSeries, s.inNamespace(), over))
	all.add(Exported, nil, fmt.Sprintf("count(last_over_time(%s[%s]))", ExporterSeries, over))
	return all.String()
}

// Selection is one workload or one schedule, whose pods are known from Scope.PodsQuery.
type Selection struct {
	Scope
	// PodPrefix is a prefix of the names of all pods. It saves Prometheus from reading all pods of the namespace.
	PodPrefix string
}

// podMatchers returns the label matchers for series that have only the labels namespace and pod.
func (s *Selection) podMatchers() string {
	if s.PodPrefix == "" {
		return s.inNamespace()
	}
	return s.inNamespace() + ",pod=~" + strconv.Quote(regexp.QuoteMeta(s.PodPrefix)+".*")
}

// withoutNamesakes removes the values of a pod if another workload had a pod with the same name within the window,
// because the series of kubelets do not distinguish the two pods. A terminating pod outlives its workload, so the window
// is extended.
func (s *Selection) withoutNamesakes(query string, window time.Duration) string {
	if len(s.UIDs) != 1 {
		return query
	}
	return fmt.Sprintf("(%s unless on (pod) last_over_time(%s{%s,kind=%q,uid!=%q}[%s]))",
		query, PodSeries, s.podMatchers(), s.Kind, s.UIDs[0], promDuration(window+MinWindow))
}

// ChartQuery returns the range query for the figures Value, Request and Limit of a metric. The series without the label
// by, which is pod or workload, are the totals. The other series have one of the given names in that label.
func (s *Selection) ChartQuery(m *Metric, step time.Duration, by string, names []string) string {
	var totals, lines figures
	if !m.IsPerPod() {
		totals.add(Value, nil, "max("+m.Query(&s.Scope, step)+")")
		return totals.String()
	}
	aggregation, matchers := "sum", s.podMatchers()
	if m.Unit == Percent {
		aggregation = "avg"
	}
	if m == Disk { // The series of volumes have no label pod.
		matchers = s.inNamespace()
	}
	window := max(step, MinWindow)
	values := s.withoutNamesakes(s.ofPods(m.perPod(matchers, promDuration(window))), window)
	// While the operators are down, their last values include ended pods. Only a running pod still has values of its own.
	running := fmt.Sprintf(" and on (pod) (%s{%s} or container_memory_working_set_bytes{%s})", PodSeries, s.matchers(), matchers)
	var request, limit string
	switch {
	case m == Restarts:
		values = "((" + values + ")" + running + ")"
	case m.Resource != "":
		amounts := func(series string) string {
			return s.ofPods("max by (namespace, pod) (" + exported(series, matchers+",resource="+strconv.Quote(m.Resource)) + running + ")")
		}
		request, limit = amounts(RequestSeries), amounts(LimitSeries)
	case m.capacity != nil:
		limit = s.ofPods(m.capacity(matchers))
	}
	for i, query := range []string{values, request, limit} {
		if query == "" {
			continue
		}
		figure, total := []Figure{Value, Request, Limit}[i], aggregation+"("+query+")"
		if figure == Limit && m.Resource != "" { // The total is unlimited if one pod is.
			total += fmt.Sprintf(" and count(%s) == count(count by (pod) (%s))", query, exported(PodSeries, s.matchers())+running)
		}
		totals.add(figure, nil, total)
		lines.add(figure, nil, fmt.Sprintf("%s by (%s) (%s)", aggregation, by, query))
	}
	if len(names) == 0 {
		return totals.String()
	}
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = regexp.QuoteMeta(name)
	}
	return fmt.Sprintf("%s or %s and on (%[3]s) last_over_time(%s{%s,%[3]s=~%[6]q}[5m])",
		totals.String(), lines.String(), by, PodSeries, s.matchers(), strings.Join(quoted, "|"))
}

// CurrentQuery returns an instant query for the figure Value of CPU, memory, GPUs and GPU memory, and for the Limit of GPU
// memory. The result has the labels pod and role.
func (s *Selection) CurrentQuery() string {
	var all figures
	for _, m := range []*Metric{CPU, Memory, GPU, GPUMemory} {
		all.add(Value, m, highestPods(s.withoutNamesakes(s.ofPods(m.perPod(s.podMatchers(), promDuration(MinWindow))), MinWindow)))
	}
	all.add(Limit, GPUMemory, highestPods(s.ofPods(GPUMemory.capacity(s.podMatchers()))))
	return all.String()
}

// PeakQuery returns an instant query for the peaks, requests and limits of each pod during a time range, and the time at
// which to evaluate the query. The result has the labels pod and role.
//
// The query takes at most 1,000 steps, and each step takes the highest of all samples since the previous step.
func (s *Selection) PeakQuery(since, until time.Time) (string, time.Time) {
	const maxSteps, resolution = 1000, MinWindow / 2
	step := max(resolution, until.Sub(since)/maxSteps).Truncate(resolution)
	m, window := s.podMatchers(), promDuration(step+resolution)
	// overLife aggregates a query over the steps in which a pod belonged to the workload.
	overLife := func(aggregation, query string) string {
		own := fmt.Sprintf("max by (pod, role) (last_over_time(%s{%s}[%s])) * on (pod) group_left () (%s)",
			PodSeries, s.matchers(), window, query)
		return highestPods(fmt.Sprintf("%s_over_time((%s)[%s:%s])",
			aggregation, s.withoutNamesakes(own, step+resolution), promDuration(until.Sub(since)+step), promDuration(step)))
	}
	highest := func(by, series, matchers string) string {
		return fmt.Sprintf("max by (%s) (max_over_time(%s{%s%s}[%s]))", by, series, m, matchers, window)
	}
	const container, perContainer, perGPU = `,container!="",container!="POD"`, "pod, container", "pod, UUID, GPU_I_ID"
	cpu := fmt.Sprintf("max by (%s) (max_over_time(rate(container_cpu_usage_seconds_total{%s%s}[%s])[%s:%s]))",
		perContainer, m, container, promDuration(MinWindow), promDuration(step), promDuration(resolution))
	var all figures
	all.add(Peak, CPU, overLife("max", "sum by (pod) ("+cpu+")"))
	all.add(Peak, Memory, overLife("max", "sum by (pod) ("+highest(perContainer, "container_memory_working_set_bytes", container)+")"))
	all.add(Peak, GPU, overLife("max", "avg by (pod) ("+highest(perGPU, "DCGM_FI_DEV_GPU_UTIL", "")+")"))
	all.add(Peak, GPUMemory, overLife("max", "1048576 * sum by (pod) ("+highest(perGPU, "DCGM_FI_DEV_FB_USED", "")+")"))
	all.add(OOMKills, nil, overLife("max", highest("pod", "container_oom_events_total", "")+" > 0"))
	all.add(Restarted, nil, overLife("max", highest("pod", RestartSeries, "")+" > 0"))
	amount := func(series string, of *Metric) string { // The last amount counts, because a pod can be resized.
		return overLife("last", fmt.Sprintf("max by (pod) (last_over_time(%s{%s,resource=%q}[%s]))", series, m, of.Name, window))
	}
	for _, of := range []*Metric{CPU, Memory} {
		all.add(Request, of, amount(RequestSeries, of))
		all.add(Limit, of, amount(LimitSeries, of))
	}
	all.add(Request, GPU, amount(RequestSeries, GPU))
	return all.String(), until.Add(step) // Steps are multiples of their length, so the last one is up to a step earlier.
}
