package gpuclaim

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"
)

func job(annotations, limits string) string {
	return `{kind: Job, spec: {template: {metadata: {annotations: {` + annotations + `}}, spec: {containers: [{name: a, resources: {limits: {` + limits + `}}}]}}}}`
}

// expect converts a manifest as a submission does. The shares of its claims, or else the error, must contain want.
func expect(t *testing.T, manifest, memory, want string) {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(manifest), &o.Object); err != nil {
		t.Fatal(err)
	}
	_, err := Convert(o)
	if err == nil {
		_, err = Set(o, memory)
	}
	var shares []Share
	for _, pod := range podTemplates(o.Object) {
		for _, claim := range items(at(pod, "spec"), "resourceClaims") {
			s, _ := named(textOf(claim, templateField))
			shares = append(shares, s)
		}
	}
	got := fmt.Sprint(shares)
	if err != nil {
		got = err.Error()
	}
	if !strings.Contains(got, want) {
		t.Errorf("%s with %q: got %s, want %s", manifest, memory, got, want)
	}
	if err != nil || shares == nil {
		return
	}
	const tolerated = "effect:NoSchedule key:nvidia.com/gpu operator:Exists"
	if !strings.Contains(fmt.Sprint(o.Object), tolerated) {
		t.Errorf("the share does not tolerate GPU nodes: %v", o.Object)
	}
	if text := strings.ReplaceAll(fmt.Sprint(o.Object), tolerated, ""); strings.Contains(text, "nvidia.com") || strings.Contains(text, "memory") {
		t.Errorf("the original request remains in %s", text)
	}
	clone := o.DeepCopy()
	Revert(clone)
	if _, err := Convert(clone); err != nil || !reflect.DeepEqual(clone, o) {
		t.Errorf("after Revert and Convert: got %v, %v, want %v", clone, err, o)
	}
}

func TestUnits(t *testing.T) {
	for _, c := range []struct{ text, own, foreign string }{
		{"16Gi", "[{1 16384}]", "such as 16384"},
		{"1.5Gi", "[{1 1536}]", "such as 1536"},
		{"10GB", "[{1 9537}]", "such as 9537"},
		{"500m", "[{1 500}]", "such as 500"},
		{"2000m", "[{1 2000}]", "such as 2000"},
		{"16384", "use 16384Mi", "[{1 16384}]"},
		{"5k", "use 5000Mi", "[{1 5000}]"},
		{"16", "use 16Gi", "[{1 16}]"},
		{"0", "omit it", "positive"},
		{"-1Gi", "such as 10Gi", "positive"},
		{"16384Gi", "to 1Ti", "positive"},
		{"1e999999999", "such as 10Gi", "positive"},
	} {
		value := `: "` + c.text + `"`
		expect(t, job("", ""), c.text, c.own)
		expect(t, job("", MemoryPerGPU+value), "", c.own)
		expect(t, job(kaiMemory+value, ""), "", c.foreign)
		expect(t, job("", hamiMemory+value), "", c.foreign)
	}
}

func TestManifests(t *testing.T) {
	const gpu, plain = `{resources: {limits: {nvidia.com/gpu: 2}}}`, `{spec: {containers: [{name: a}]}}`
	for _, c := range []struct{ manifest, memory, want string }{
		{job("", "nvidia.com/gpu: 2"), "", "[]"},
		{job("", "nvidia.com/gpu: 33"), "1Gi", "1 to 32"},
		{job("", "nvidia.com/gpu: 2, nvidia.com/gpumem: 3000, nvidia.com/gpucores: 30"), "", "[{2 3000}]"},
		{job("", "nvidia.com/gpu: 2, nvidia.com/gpumem: 3000"), "1Gi", "[{2 1024}]"},
		{job("", "nvidia.com/gpumem-percentage: 50"), "", "not supported"},
		{job(`gpu-memory: "3000", gpu-fraction-num-devices: "2"`, ""), "", "[{2 3000}]"},
		{job(`gpu-memory: "3000", gpu-fraction-container-name: b`, ""), "", "no container"},
		{job(`gpu-fraction: "0.5"`, ""), "", "not supported"},
		{strings.Replace(job(`gpu-memory: "3000"`, ""), "containers", "schedulerName: kai-scheduler, containers", 1), "", "[]"},
		{`{spec: {containers: [` + gpu + `, ` + gpu + `], initContainers: [` + gpu + `]}}`, "1Gi", "[{2 1024} {2 1024}]"},
		{`{roles: [` + plain + `, {spec: {containers: [` + gpu + `]}}]}`, "1Gi", "[{2 1024}]"},
		{`{roles: [` + plain + `, ` + plain + `]}`, "1Gi", "several roles"},
		{`{kind: LightVM, spec: {}}`, "1Gi", "no pod template"},
		{`{kind: SparkApplication, spec: {}}`, "1Gi", "[{1 1024}]"},
		{`{kind: SparkApplication, spec: {executor: {gpu: {name: nvidia.com/gpu, quantity: 2}}}}`, "1Gi", "[{2 1024}]"},
		{`{kind: SparkApplication, spec: {sparkConf: {spark.executor.resource.gpu.amount: "1"}}}`, "1Gi", "whole GPUs"},
	} {
		expect(t, c.manifest, c.memory, c.want)
	}
}

func TestATemplateWithoutCapacityIsRefused(t *testing.T) {
	share := Share{1, 1024}
	dropCapacity := func(o *unstructured.Unstructured) error {
		o.Object = share.template("a").Object
		delete(at(items(at(o.Object, "spec", "spec", "devices"), "requests")[0], "exactly"), "capacity")
		return nil
	}
	missing := func(*unstructured.Unstructured) error { return apierrors.NewNotFound(schema.GroupResource{}, "") }
	create := func(o *unstructured.Unstructured, dryRun bool) error {
		if !dryRun {
			t.Error("the template was stored")
		}
		return dropCapacity(o)
	}
	for want, templates := range map[string]Templates{"Kubernetes 1.36": {missing, create}, "kubectl delete": {dropCapacity, create}} {
		if err := templates.Provide(share, "a", false); !apierrors.IsBadRequest(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
