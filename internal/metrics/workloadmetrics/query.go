package workloadmetrics

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Scope selects workloads. An empty field selects all values.
type Scope struct {
	Namespace string
	// Kind is the name of a jobview.Kind, and Name the name of a workload.
	Kind, Name string
	// Schedule selects the runs of the schedule with this name.
	Schedule string
	// UIDs selects workloads by the UIDs of their objects, unless it is nil.
	UIDs []string
}

// inNamespace returns the label matcher for the series that do not have the workload labels.
func (s *Scope) inNamespace() string {
	if s.Namespace == "" {
		return `namespace!=""`
	}
	return "namespace=" + strconv.Quote(s.Namespace)
}

// matchers returns the label matchers for the series with the workload labels. PromQL has Go's string literals.
func (s *Scope) matchers() string {
	all := s.inNamespace()
	for _, m := range [][2]string{{"kind", s.Kind}, {"workload", s.Name}, {"schedule", s.Schedule}} {
		if m[1] != "" {
			all += "," + m[0] + "=" + strconv.Quote(m[1])
		}
	}
	if s.UIDs != nil {
		quoted := make([]string, len(s.UIDs))
		for i, uid := range s.UIDs {
			quoted[i] = regexp.QuoteMeta(uid)
		}
		all += ",uid=~" + strconv.Quote(strings.Join(quoted, "|"))
	}
	return all
}

// workloadLabels identify a workload in the result of a query.
const workloadLabels = "namespace, kind, workload, uid"

// ofPods restricts a query with the labels namespace and pod to the scope, and adds the workload labels and the role.
func (s *Scope) ofPods(query string) string {
	// VictoriaMetrics evaluates the left side first, and then reads only the matching pods of the right side.
	return fmt.Sprintf("max by (%s, pod, role) (%s) * on (namespace, pod) group_left () (%s)",
		workloadLabels, exported(PodSeries, s.matchers()), query)
}

// Query returns the query for a metric or an event. Its result has the labels namespace, kind, workload and uid. If the
// metric is per pod, the result also has the labels pod and role. Rates cover the window, but at least MinWindow.
func (m *Metric) Query(s *Scope, window time.Duration) string {
	span := promDuration(max(window, MinWindow))
	switch {
	case m.perPod != nil:
		return s.ofPods(m.perPod(s.inNamespace(), span))
	case m.perService != nil:
		return m.perService(func(series, matchers, by string) string { return s.gatewayRate(series, matchers, by, span) })
	}
	since := fmt.Sprintf("max by (%s) (%s{%s,event=%q})", workloadLabels, EventSeries, s.matchers(), m.Name)
	if m.event == lasting {
		return "time() - " + since
	}
	return since
}

// IdleServices returns the query for the services that receive no requests. The gateway counts no requests for a service
// without a ready pod, although all its requests fail, so such a service is not idle.
func IdleServices() string {
	return fmt.Sprintf("(%s) == 0 unless on (namespace, uid) (%s)", RequestRate.Query(&Scope{}, 0), ServiceDown.Query(&Scope{}, 0))
}

func (m *Metric) amounts(series string, s *Scope) string {
	return "max by (namespace, pod) (" + exported(series, s.inNamespace()+",resource="+strconv.Quote(m.Resource)) + ")"
}

// hasCapacity reports whether a threshold can be a percentage of the pod's limit or size.
func (m *Metric) hasCapacity() bool { return m.Resource != "" || m.capacity != nil }

// whole returns the query for the amounts that a percentage refers to, with the labels namespace and pod.
func (m *Metric) whole(s *Scope) string {
	if m.capacity != nil {
		return "(" + m.capacity(s.inNamespace()) + ") > 0"
	}
	return m.amounts(LimitSeries, s) + " or " + m.amounts(RequestSeries, s)
}

// traefikService matches the label service of Traefik's metrics. Its group is the namespace and the name of the Service.
// Traefik 3.7.6 and later prefix the label with the name of the route.
const traefikService = `(?:httproute-.+-[0-9a-f]{20}-svc-)?(.+?)-(?:http-)?[0-9]+@kubernetesgateway`

// Backend returns the name of a Service in Traefik's series, which have one dash for each run of dashes and dots.
func Backend(namespace, service string) string {
	return strings.Join(strings.FieldsFunc(namespace+"-"+service, func(r rune) bool { return r == '-' || r == '.' }), "-")
}

// misdatedScrapes selects the gateways whose rates are wrong because the store has stalled. A sample has the time at which
// its scrape began, but the value from after the stall. VictoriaMetrics also uses the last sample before the window, and
// returns zero for an empty window. The samples of kubelets have their own timestamps.
var misdatedScrapes = fmt.Sprintf("max_over_time(%[1]s[%[2]s]) > 15 or last_over_time(%[1]s[10m] offset %[2]s) > 15"+
	" or count_over_time(%[1]s[5m]) unless count_over_time(%[1]s[%[2]s]) > 1",
	`scrape_duration_seconds{job=~".*(gateway|traefik).*"}`, promDuration(MinWindow))

// gatewayRate sums the rates of a Traefik series for each workload. The parameter by lists additional labels to keep,
// each preceded by a comma.
func (s *Scope) gatewayRate(series, matchers, by, window string) string {
	if s.Namespace != "" {
		matchers = "service=~" + strconv.Quote(".*"+regexp.QuoteMeta(Backend(s.Namespace, ""))+"-.*") + "," + matchers
	}
	rates := fmt.Sprintf(`sum by (backend%s) (label_replace(rate(%s{%s}[%s]) unless on (job, instance) (%s), "backend", "$1", "service", %q))`,
		by, series, matchers, window, misdatedScrapes, traefikService)
	// The exporter omits ambiguous backends, but the last values from before an outage can contain one twice.
	backends := fmt.Sprintf("topk by (backend) (1, max by (%s, backend) (%s))", workloadLabels, exported(BackendSeries, s.matchers()))
	return fmt.Sprintf("sum by (%[1]s%[2]s) (%[3]s * on (backend) group_left (%[1]s) %[4]s)", workloadLabels, by, rates, backends)
}

func promDuration(d time.Duration) string { return strconv.FormatInt(int64(d/time.Second), 10) + "s" }
