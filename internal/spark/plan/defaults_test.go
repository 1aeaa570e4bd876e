package plan

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/report"
)

func TestDefaultsApplyBelowSettingsAndFields(t *testing.T) {
	app := application(t, "")
	app.Spec.SparkConf, app.Spec.Executor.Memory, app.Spec.ImagePullPolicy = map[string]string{"spark.own": "own"}, new("2g"), new("Never")
	options := Options{Defaults: defaults.Set{
		"spark.own": {Text: "x"}, "spark.executor.memory": {Text: "9g"}, "spark.kubernetes.container.image.pullPolicy": {Text: "Always"},
		"spark.driver.memory": {Text: "3g"}, "spark.master": {Text: "yarn"},
	}}
	made, err := Make(app, NewSubmission(app), options)
	if err != nil {
		t.Fatal(err)
	}
	for key, want := range map[string]string{
		"spark.own": "own", "spark.executor.memory": "2g", "spark.kubernetes.container.image.pullPolicy": "Never", "spark.driver.memory": "3g",
	} {
		if got := stored(t, made)[key]; got != want {
			t.Errorf("%s is %q, want %q", key, got, want)
		}
	}
	if applied, notes := Preview(app, options); len(applied) != 1 || len(notes) != 1 || !strings.Contains(notes[0], "spark.master") {
		t.Errorf("got the defaults %v and the notes %q", applied, notes)
	}
}

func TestOnlyAnAdministratorsDefaultsPassRestrictSparkConf(t *testing.T) {
	for _, trusted := range []bool{false, true} {
		app := application(t, "")
		_, err := Make(app, NewSubmission(app), Options{RestrictSparkConf: true, Defaults: defaults.Set{
			"spark.kubernetes.authenticate.driver.serviceAccountName": {Text: "admin", Source: "ConfigMap x", Trusted: trusted},
		}})
		if (err == nil) != trusted || err != nil && !strings.Contains(err.Error(), "ConfigMap x") {
			t.Errorf("trusted is %v: got %v", trusted, err)
		}
	}
}

func TestRetriesDoubleThePodUpToTheLimit(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		app, limit := application(t, ""), rapid.Int64Range(512, 20_000).Draw(rt, "limit")
		app.Annotations = map[string]string{v1alpha1.MaxMemoryAnnotation: fmt.Sprint(limit, "m")}
		role := rapid.SampledFrom([]string{"driver", "executor"}).Draw(rt, "role")
		for total := int64(1024 + 384); ; {
			fault := rapid.SampledFrom([]report.Fault{report.OutOfHeap, report.OutOfContainer}).Draw(rt, "fault")
			size, ok := MoreMemory(app, Options{}, report.Failure{Role: role, Fault: fault})
			if ok != (total < limit) {
				rt.Fatalf("with %d MiB, the retry is %v", total, ok)
			} else if !ok {
				return
			}
			if total = min(2*total, limit); size.HeapMiB+size.OverheadMiB != total {
				rt.Fatalf("got %+v, want %d MiB", size, total)
			}
			record := report.Read(app)
			record.Memory = map[string]report.PodMemory{role: size}
			app.Annotations[bookkeeping.RunReport] = record.Annotation()
		}
	})
}
