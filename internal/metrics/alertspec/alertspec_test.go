package alertspec

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
)

func TestARuleThatCannotBeDecodedIsNotOverwritten(t *testing.T) {
	rule := &v1alpha1.AlertRule{}
	lenient.Decode(&unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"silencedUntil": "2030-01-02t15:04:05z"}}}, rule)
	if err := (Client{}).Silence(t.Context(), rule, 0); !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), "spec.silencedUntil") {
		t.Errorf("got %v, want a refusal that names the field", err)
	}
}

func TestApply(t *testing.T) {
	for change, want := range map[string]string{
		`{}`:                                  `{"metric":"memory","aggregation":"max","threshold":"50%","for":"5m","recipients":["ann"]}`,
		`{"metric":"memory","for":""}`:        `{"metric":"memory","aggregation":"max","threshold":"50%","recipients":["ann"]}`,
		`{"metric":"jobFailed"}`:              `{"metric":"jobFailed","recipients":["ann"]}`,
		`{"metric":"vmDown","recipients":[]}`: `{"metric":"vmDown","for":"5m"}`,
		`{"metric":"cpu","threshold":"2","recipients":["b"," b",""],"target":{"kind":"Microservice"}}`: `{"target":{"kind":"service"},"metric":"cpu","threshold":"2","for":"5m","recipients":["b"]}`,

		`{"metric":"cpu"}`:           "threshold",
		`{"threshold":"50"}`:         "threshold",
		`{"metric":"mem"}`:           "metric",
		`{"for":"1M"}`:               "for",
		`{"comparison":"below"}`:     "comparison",
		`{"target":{"name":"shop"}}`: "target.kind",
		`{"target":{"kind":"service","name":"shop","selector":"a=b"}}`: "target.selector",
	} {
		rule := &v1alpha1.AlertRule{ObjectMeta: metav1.ObjectMeta{Name: "rule"}, Spec: v1alpha1.AlertRuleSpec{
			Metric: "memory", Aggregation: "max", Threshold: new(intstr.FromString("50%")), For: "5m", Recipients: []string{"ann"},
		}}
		var o Options
		if err := json.Unmarshal([]byte(change), &o); err != nil {
			t.Fatal(err)
		}
		err := o.Apply(rule)
		got, _ := json.Marshal(rule.Spec)
		if invalid := fault.Of(err); invalid != nil {
			got = []byte(invalid.Field)
		}
		if string(got) != want {
			t.Errorf("%s: got %s and %v, want %s", change, got, err, want)
		}
	}
}

func TestAppliesTo(t *testing.T) {
	type target = v1alpha1.AlertTarget
	for _, c := range []struct {
		target target
		metric string
		kind   *jobview.Kind
		want   bool
	}{
		{target{}, "vmDown", jobview.LightVM, true},
		{target{}, "vmDown", jobview.Microservice, false},
		{target{Selector: "team=a"}, "jobFailed", jobview.Spark, true},
		{target{Selector: "team=b"}, "jobFailed", jobview.Spark, false},
		{target{Kind: "tf"}, "jobFailed", jobview.Spark, false},
		{target{Kind: "spark", Name: "y"}, "jobFailed", jobview.Spark, false},
		{target{Kind: "spark", Name: "x"}, "misspelled", jobview.Spark, true},
		{target{Kind: jobview.Schedule.Name, Name: "x"}, "jobFailed", jobview.Schedule, true},
		{target{Kind: jobview.Schedule.Name, Name: "y"}, "jobFailed", jobview.Schedule, false},
		{target{Kind: "job"}, "jobFailed", jobview.Schedule, true},
		{target{Kind: "job", Name: "x"}, "jobFailed", jobview.Schedule, false},
	} {
		o := c.kind.Object()
		o.SetName("x")
		o.SetLabels(map[string]string{"team": "a"})
		rule := &v1alpha1.AlertRule{Spec: v1alpha1.AlertRuleSpec{Target: c.target, Metric: c.metric}}
		if got := AppliesTo(rule, &jobview.Job{Kind: c.kind, Object: o}); got != c.want {
			t.Errorf("%s of %+v applies to %s/x: %t", c.metric, c.target, c.kind.Name, got)
		}
	}
}

func TestAThresholdThatProbablyLacksItsUnitGetsAWarning(t *testing.T) {
	for condition, want := range map[string]string{
		"cpu 80": "80%", "cpu 80%": "", "cpu 2": "", "cpu 500m": "", "memory 512": "512Mi", "memory 512Ki": "", "memory 536870912": "",
	} {
		metric, text, _ := strings.Cut(condition, " ")
		threshold := intstr.FromString(text)
		rule := &v1alpha1.AlertRule{Spec: v1alpha1.AlertRuleSpec{Metric: metric, Threshold: &threshold}}
		if _, got, _ := strings.Cut(Warning(rule), "write "); got != want {
			t.Errorf("%s has the warning %q", condition, Warning(rule))
		}
	}
}

func TestASilenceWithoutEndCanBeEncoded(t *testing.T) {
	forever := metav1.Date(9999, time.December, 31, 23, 59, 59, 0, time.FixedZone("", -5*3600))
	until := SilencedUntil(&v1alpha1.AlertRule{Spec: v1alpha1.AlertRuleSpec{SilencedUntil: &forever}})
	if _, err := until.UTC().MarshalJSON(); err != nil || until.Year() != 9999 {
		t.Errorf("got %v (%v)", until, err)
	}
}
