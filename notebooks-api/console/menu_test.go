package console

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/intstr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// matches returns the submatches of a pattern in a file.
func matches(t *testing.T, file, pattern string) [][]string {
	t.Helper()
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile(pattern).FindAllStringSubmatch(string(content), -1)
}

func requireSameSet(t *testing.T, subject string, got, want []string) {
	t.Helper()
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Fatalf("%s has %q, want %q", subject, got, want)
	}
}

func typeOf(m *workloadmetrics.Metric) string {
	switch {
	case m.IsPerPod():
		return "pod"
	case m.IsMomentary():
		return "momentary"
	case m.IsEvent():
		return "lasting"
	}
	return "service"
}

func TestAlertFormMatchesTheServer(t *testing.T) {
	const menu = "web/src/alerts/menu.ts"
	var metrics, wantedMetrics, names []string
	entries := matches(t, menu, `name: '(\w+)', title: '[^']+', type: '(\w+)'(?:, examples: '([^']+)')?(?:.*appliesTo: (\w+))?`)
	for _, m := range entries {
		metrics = append(metrics, m[1]+" "+m[2])
	}
	for _, m := range workloadmetrics.All {
		wantedMetrics, names = append(wantedMetrics, m.Name+" "+typeOf(m)), append(names, m.Name)
	}
	requireSameSet(t, menu, metrics, wantedMetrics)
	enum := matches(t, "../../charts/muster/files/crds/muster.sh_alertrules.yaml", `(?s)\n +metric:\n.*?enum:\n(.*?) +type: string`)
	requireSameSet(t, "the CRD", strings.Fields(strings.ReplaceAll(enum[0][1], "-", "")), names)
	for _, m := range entries {
		checkExamples(t, workloadmetrics.Named(m[1]), m[3], m[4])
	}
}

// checkExamples checks that the server accepts a metric's example thresholds for exactly the kinds that the form offers
// the metric for. appliesTo is the name of a predicate in menu.ts.
func checkExamples(t *testing.T, metric *workloadmetrics.Metric, examples, appliesTo string) {
	t.Helper()
	for _, k := range jobview.All {
		offered := map[string]bool{
			"": true, "isService": k == jobview.Microservice, "isVM": k == jobview.LightVM, "runsJobs": k.Class != jobview.ServerClass,
		}[appliesTo]
		for example := range strings.SplitSeq(examples, " or ") {
			rule := &v1alpha1.AlertRule{Spec: v1alpha1.AlertRuleSpec{Target: v1alpha1.AlertTarget{Kind: k.Name, Name: "a"}, Metric: metric.Name}}
			if rule.Namespace = "team"; !metric.IsEvent() {
				rule.Spec.Threshold = new(intstr.FromString(example))
			} else if !metric.IsMomentary() {
				rule.Spec.For = example
			}
			if _, err := workloadmetrics.Parse(rule); (err == nil) != offered {
				t.Errorf("%s %q for a %s: offered is %t, but the server returns the error %v", metric.Name, example, k.Name, offered, err)
			}
		}
	}
}
