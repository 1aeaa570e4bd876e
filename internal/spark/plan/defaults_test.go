package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"pgregory.net/rapid"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/spark/admission"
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

// Each group lists the ways to set one value of a pod. Every default must leave every way in effect.
func TestADefaultChangesNoValueOfTheApplication(t *testing.T) {
	const k8s = "spark.kubernetes."
	for _, group := range []struct{ settings, fields []string }{
		{[]string{k8s + "ROLE.label.a=N"}, []string{"ROLE: {labels: {a: '1'}}", "ROLE: {template: {metadata: {labels: {a: '1'}}}}"}},
		{[]string{k8s + "ROLE.annotation.a=N"}, []string{"ROLE: {annotations: {a: '1'}}", "ROLE: {template: {metadata: {annotations: {a: '1'}}}}"}},
		{[]string{k8s + "node.selector.a=N", k8s + "ROLE.node.selector.a=N"},
			[]string{"nodeSelector: {a: '1'}", "ROLE: {nodeSelector: {a: '1'}}", "ROLE: {template: {spec: {nodeSelector: {a: '1'}}}}"}},
		{[]string{k8s + "memoryOverheadFactor=0.N", "spark.ROLE.memoryOverheadFactor=0.N", "spark.ROLE.memoryOverhead=Ng"},
			[]string{"memoryOverheadFactor: '0.5'", "ROLE: {memoryOverhead: 1g}"}},
		{[]string{k8s + "authenticate.ROLE.serviceAccountName=aN"}, []string{"ROLE: {serviceAccount: b}", "ROLE: {template: {spec: {serviceAccountName: b}}}"}},
		{[]string{"ENV.A=N", k8s + "ROLE.secretKeyRef.A=a:N"}, []string{
			"ROLE: {env: [{name: A, value: b}]}", "ROLE: {envVars: {A: b}}", "ROLE: {envSecretKeyRefs: {A: {name: a, key: b}}}",
			"ROLE: {template: {spec: {containers: [{name: a, env: [{name: A, value: b}]}]}}}",
		}},
	} {
		for role, env := range map[string]string{"driver": k8s + "driverEnv", "executor": "spark.executorEnv"} {
			fill, ways := strings.NewReplacer("ROLE", role, "ENV", env).Replace, slices.Clone(group.fields)
			for _, setting := range group.settings {
				key, value, _ := strings.Cut(setting, "=")
				ways = append(ways, fmt.Sprintf("sparkConf: {%s: %q}", key, strings.ReplaceAll(value, "N", "5")))
			}
			for _, way := range ways {
				for _, setting := range group.settings {
					key, value, _ := strings.Cut(fill(setting), "=")
					spec := "spec: {" + fill(way) + "}"
					want, got := podValues(t, spec, role, nil), podValues(t, spec, role, defaults.Set{key: {Text: strings.ReplaceAll(value, "N", "9")}})
					if got != want {
						t.Errorf("the default %s changes the pod of %s from\n%s to\n%s", key, spec, want, got)
					}
				}
			}
		}
	}
}

func podValues(t *testing.T, spec, role string, set defaults.Set) string {
	t.Helper()
	app := application(t, spec)
	made, err := Make(app, NewSubmission(app), Options{Defaults: set})
	if err != nil {
		t.Fatal(err)
	}
	gang, err := admission.GangOf(made.Objects)
	if err != nil {
		t.Fatal(err)
	}
	pod := gang.Driver
	if role == "executor" {
		pod = gang.Executor
	}
	c := pod.Spec.Containers[0]
	return fmt.Sprint(pod.Labels["a"], pod.Annotations["a"], pod.Spec.NodeSelector, pod.Spec.ServiceAccountName, c.Resources.Limits.Memory(),
		c.Resources.Requests.Memory(), stored(t, made)["spark.executorEnv.A"],
		slices.DeleteFunc(c.Env, func(v corev1.EnvVar) bool { return v.Name != "A" }))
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
