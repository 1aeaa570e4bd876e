package chart_test

import (
	"fmt"
	"strings"
	"testing"

	v1 "k8s.io/api/admissionregistration/v1"
	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/dev/chartrender"
	"muster.sh/muster/internal/pod/gpuclaim"
)

func TestAJobThatOnlyTheClientCanCorrectGetsAWarning(t *testing.T) {
	objects, err := chartrender.Objects("muster", "{}", "job-warnings")
	if err != nil {
		t.Fatal(err)
	}
	var policy v1.ValidatingAdmissionPolicy
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(objects[0].Object, &policy); err != nil {
		t.Fatal(err)
	}
	all := []rule{{policy.Spec.MatchConstraints.ResourceRules[0].Resources, compile(t, &policy)}}
	specs := map[string]string{"Job": "%s", "CronJob": "{jobTemplate: {spec: %s}}"}
	containers := []string{"{}", "{resources: {}}", "{resources: {limits: {cpu: 1}}}", "{resources: {limits: {" + gpuclaim.MemoryPerGPU + ": 1Gi}}}"}
	rapid.Check(t, func(t *rapid.T) {
		kind := rapid.SampledFrom([]string{"Job", "CronJob"}).Draw(t, "kind")
		list := strings.Join(rapid.SliceOfN(rapid.SampledFrom(containers), 1, 3).Draw(t, "containers"), ", ")
		o := &unstructured.Unstructured{}
		metadata := rapid.SampledFrom([]string{"{}", "{annotations: {a: b}}", "{annotations: {muster.sh/gang-members: '2'}}"}).Draw(t, "metadata")
		scheduler := rapid.SampledFrom([]string{"default-scheduler", "muster"}).Draw(t, "scheduler")
		spec := fmt.Sprintf(specs[kind], "{template: {metadata: "+metadata+", spec: {schedulerName: "+scheduler+", containers: ["+list+"]}}}")
		isIgnoredGang := strings.Contains(metadata, "gang") && scheduler != "muster"
		if err := yaml.Unmarshal([]byte("{apiVersion: batch/v1, kind: "+kind+", spec: "+spec+"}"), o); err != nil {
			t.Fatal(err)
		}
		warnings, failures := decide(t, all, batchv1.SchemeGroupVersion.WithResource(strings.ToLower(kind)+"s"), o)
		if len(failures) > 0 || len(warnings) > 0 != (isIgnoredGang || strings.Contains(list, gpuclaim.MemoryPerGPU)) {
			t.Fatalf("warnings %q, failures %q", warnings, failures)
		}
	})
}
