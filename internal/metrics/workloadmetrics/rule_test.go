package workloadmetrics

import (
	"errors"
	"math"
	"testing"

	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
)

func parseSpec(t *testing.T, spec string) (*Rule, error) {
	t.Helper()
	ar := &v1alpha1.AlertRule{}
	if err := yaml.UnmarshalStrict([]byte("spec: {"+spec+"}"), ar); err != nil {
		t.Fatal(err)
	}
	return Parse(ar)
}

func TestValidRulesAreDescribed(t *testing.T) {
	for spec, want := range map[string]string{
		`metric: memory, threshold: 50%, for: 5m`:                  "average memory use above 50% for 5m",
		`metric: memory, threshold: " 50 %"`:                       "average memory use above 50%",
		`metric: memory, threshold: 2Gi, aggregation: sum`:         "total memory use above 2 GiB",
		`metric: memory, threshold: 2GiB, aggregation: max`:        "highest memory use above 2 GiB",
		`metric: cpu, threshold: 500m, comparison: Below, for: 1d`: "average CPU use below 0.5 CPUs for 24h",
		`metric: memory, threshold: 512m`:                          "average memory use above 512 MiB",
		`metric: cpu, threshold: 1000m`:                            "average CPU use above 1 CPU",
		`metric: errorRate, threshold: 0.05%`:                      "error rate above 0.05%",
		`metric: cpu, threshold: 2`:                                "average CPU use above 2 CPUs",
		`metric: gpu, threshold: 5, comparison: Below`:             "average GPU utilization below 5%",
		`metric: networkReceive, threshold: 10Mi/s`:                "average received traffic above 10 MiB/s",
		`metric: latency, threshold: 300ms`:                        "95th percentile of the latency above 300ms",
		`metric: jobWaiting, for: 30m, target: {kind: spark}`:      "the job has waited for 30m",
		`metric: jobFailed, target: {kind: cronjob, name: etl}`:    "the job has failed",
	} {
		if r, err := parseSpec(t, spec); err != nil {
			t.Errorf("%s: %v", spec, err)
		} else if got := r.Describe(); got != want {
			t.Errorf("%s is described as %q, want %q", spec, got, want)
		}
	}
}

func TestInvalidRulesNameTheField(t *testing.T) {
	for spec, want := range map[string]string{
		`metric: ram, threshold: 50%`:                                   "spec.metric",
		`metric: memory`:                                                "spec.threshold",
		`metric: memory, threshold: 50`:                                 "spec.threshold",
		`metric: cpu, threshold: 2Gi`:                                   "spec.threshold",
		`metric: cpu, threshold: "-1"`:                                  "spec.threshold",
		`metric: latency, threshold: 50%`:                               "spec.threshold",
		`metric: latency, threshold: 300`:                               "spec.threshold",
		`metric: restarts, threshold: NaN`:                              "spec.threshold",
		`metric: errorRate, threshold: "0.05"`:                          "spec.threshold",
		`metric: latency, threshold: 1m`:                                "spec.threshold",
		`metric: errorRate, threshold: 100%`:                            "spec.threshold",
		`metric: restarts, threshold: 0, comparison: Below`:             "spec.threshold",
		`metric: memory, threshold: 50%, for: "5"`:                      "spec.for",
		`metric: memory, threshold: 50%, for: 8d`:                       "spec.for",
		`metric: memory, threshold: 50%, aggregation: sum`:              "spec.aggregation",
		`metric: latency, threshold: 1s, aggregation: max`:              "spec.aggregation",
		`metric: latency, threshold: 1s, target: {kind: vm}`:            "spec.target.kind",
		`metric: jobFailed, target: {kind: service}`:                    "spec.target.kind",
		`metric: jobFailed, for: 5m`:                                    "spec.for",
		`metric: jobWaiting`:                                            "spec.for",
		`metric: vmDown, threshold: 1`:                                  "spec.threshold",
		`metric: vmDown, target: {kind: vm, name: 'a"} or up{a="'}`:     "spec.target.name",
		`metric: memory, threshold: 50%, target: {selector: "a in (b"}`: "spec.target.selector",
	} {
		_, err := parseSpec(t, spec)
		if invalid := (*field.Error)(nil); !errors.As(err, &invalid) || invalid.Field != want {
			t.Errorf("%s: got %v, want an error for %s", spec, err, want)
		}
	}
}

func FuzzThresholds(f *testing.F) {
	for _, text := range []string{"50%", "2Gi", "500m", "1e999", "1e-999", "10Mi/s", "300ms", "0x10", "", "%", "99999999999999999999Ei"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, m := range Menu {
			r, err := Parse(&v1alpha1.AlertRule{Spec: v1alpha1.AlertRuleSpec{Metric: m.Name, Threshold: new(intstr.FromString(text))}})
			if err == nil && (r.Threshold < 0 || math.IsInf(r.Threshold, 0) || math.IsNaN(r.Threshold)) {
				t.Errorf("%s accepts %q as %v", m.Name, text, r.Threshold)
			}
		}
	})
}
