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

// The figures of Scope.PodsQuery. The first five exist for each pod.
const (
	// FirstSeen and LastSeen are Unix times. They are missing for a pod that existed only between two steps.
	FirstSeen Figure = "firstSeen"
	LastSeen  Figure = "lastSeen"
	Existed   Figure = "existed"
	// Present exists if the pod has not ended at the time of the query.
	Present Figure = "present"
	// HasGPUs and HasCPULimit exist once if they apply to any pod.
	HasGPUs     Figure = "hasGPUs"
	HasCPULimit Figure = "hasCPULimit"
	// Exported exists if the store has scraped the operators.
	Exported Figure = "exported"
)

// The figures of Selection.ChartQuery and Selection.PeakQuery.
const (
	Value   Figure = "value"
	Request Figure = "request"
	Limit   Figure = "limit"
	Peak    Figure = "peak"
	// OOMKills and Restarted exist only if their count is positive.
	OOMKills  Figure = "oomKills"
	Restarted Figure = "restarted"
)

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
// and role. It looks for each pod once per step, and returns at most limit pods for each figure.
func (s *Scope) PodsQuery(span, step time.Duration, limit int) string {
	pods, over := PodSeries+"{"+s.matchers()+"}", promDuration(span)
	existed := fmt.Sprintf("last_over_time(%s[%s])", pods, over)
	seen := func(aggregation string) string {
		return fmt.Sprintf("%s_over_time(timestamp(%s)[%s:%s])", aggregation, pods, over, promDuration(step))
	}
	var all figures
	for _, part := range []struct {
		figure Figure
		query  string
	}{{Existed, existed}, {FirstSeen, seen("min")}, {LastSeen, seen("max")}, {Present, exported(PodSeries, s.matchers())}} {
		all.add(part.figure, nil, fmt.Sprintf("topk(%d, max by (workload, pod, role) (%s))", limit, part.query))
	}
	has := func(series, resource string) string {
		return fmt.Sprintf("count(last_over_time(%s{%s,resource=%q}[%s]) and on (pod) %s)", series, s.inNamespace(), resource, over, existed)
	}
	all.add(HasGPUs, nil, has(RequestSeries, "gpu"))
	all.add(HasCPULimit, nil, has(LimitSeries, "cpu"))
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
// because the series of kubelets do not distinguish the two pods.
func (s *Selection) withoutNamesakes(query string, window time.Duration) string {
	if len(s.UIDs) != 1 {
		return query
	}
	return fmt.Sprintf("(%s unless on (pod) last_over_time(%s{%s,kind=%q,uid!=%q}[%s]))",
		query, PodSeries, s.podMatchers(), s.Kind, s.UIDs[0], promDuration(window))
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
	for i, query := range []string{values, m.RequestQuery(&s.Scope), m.LimitQuery(&s.Scope)} {
		if query == "" {
			continue
		}
		figure, total := []Figure{Value, Request, Limit}[i], aggregation+"("+query+")"
		if figure == Limit && m.Resource != "" { // The total is unlimited if one pod is.
			total += fmt.Sprintf(" and count(%s) == count(count by (pod) (%s))", query, exported(PodSeries, s.matchers()))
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

// PeakQuery returns an instant query for the use of each pod during the preceding span. The peaks consider every sample,
// regardless of the length of the span.
func (s *Selection) PeakQuery(span time.Duration) string {
	const maxSteps = 500
	step := max(MinWindow/2, span/maxSteps)
	m, window := s.podMatchers(), promDuration(step+MinWindow/2)
	// overLife returns the highest result of a query among the steps in which a pod belonged to the workload.
	overLife := func(query string) string {
		own := fmt.Sprintf("(%s) and on (pod) last_over_time(%s{%s}[%s])", query, PodSeries, s.matchers(), window)
		return fmt.Sprintf("max_over_time((%s)[%s:%s])", s.withoutNamesakes(own, step+MinWindow/2), promDuration(span), promDuration(step))
	}
	highest := func(by, series, matchers string) string {
		return fmt.Sprintf("max by (%s) (max_over_time(%s{%s%s}[%s]))", by, series, m, matchers, window)
	}
	const container, perContainer, perGPU = `,container!="",container!="POD"`, "pod, container", "pod, UUID, GPU_I_ID"
	cpu := fmt.Sprintf("max by (%s) (max_over_time(rate(container_cpu_usage_seconds_total{%s%s}[%s])[%s:%s]))",
		perContainer, m, container, promDuration(MinWindow), promDuration(step), promDuration(min(step, MinWindow/2)))
	var all figures
	all.add(Peak, CPU, overLife("sum by (pod) ("+cpu+")"))
	all.add(Peak, Memory, overLife("sum by (pod) ("+highest(perContainer, "container_memory_working_set_bytes", container)+")"))
	all.add(Peak, GPU, overLife("avg by (pod) ("+highest(perGPU, "DCGM_FI_DEV_GPU_UTIL", "")+")"))
	all.add(Peak, GPUMemory, overLife("1048576 * sum by (pod) ("+highest(perGPU, "DCGM_FI_DEV_FB_USED", "")+")"))
	all.add(OOMKills, nil, overLife(highest("pod", "container_oom_events_total", "")+" > 0"))
	all.add(Restarted, nil, overLife(highest("pod", RestartSeries, "")+" > 0"))
	// The last request counts, because a VM or a pod can be resized. A pod's own series are the last until the workload ends.
	last := func(series, resource string) string {
		return fmt.Sprintf("max by (pod) (last_over_time(%s{%s,resource=%q}[%s]))", series, m, resource, window)
	}
	for _, metric := range []*Metric{CPU, Memory, GPU} {
		all.add(Request, metric, "last"+strings.TrimPrefix(overLife(last(RequestSeries, metric.Name)), "max"))
	}
	for _, metric := range []*Metric{CPU, Memory} {
		all.add(Limit, metric, "last"+strings.TrimPrefix(overLife(last(LimitSeries, metric.Name)), "max"))
	}
	return all.String()
}
