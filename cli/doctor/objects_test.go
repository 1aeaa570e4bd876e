package doctor

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
)

func TestAnUnprocessedObjectIsAFaultOnlyIfMusterShouldServeIt(t *testing.T) {
	type object = *unstructured.Unstructured
	all := []string{"Notebook", "Microservice", "LightVM", "TFJob", "SparkApplication", "ScheduledSparkApplication", "SparkConnect"}
	except := func(kinds ...string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(kind string) bool { return slices.Contains(kinds, kind) })
	}
	for name, tc := range map[string]struct {
		change func(*world, object)
		faulty []string
	}{
		"installed by the chart":            {func(*world, object) {}, all},
		"a local cluster":                   {func(w *world, _ object) { w.kube = nil }, all},
		"a local cluster without operators": {func(w *world, _ object) { w.kube, w.objects = nil, w.objects[:1] }, nil},
		"a local cluster with Kubeflow's operator": {func(w *world, _ object) {
			w.kube = []runtime.Object{deployment("kubeflow", "training-operator", "kubeflow/training-operator:v1")}
		}, except("TFJob")},
		"just created":          {func(_ *world, o object) { o.SetCreationTimestamp(metav1.Now()) }, nil},
		"being deleted":         {func(_ *world, o object) { o.SetDeletionTimestamp(new(metav1.Now())) }, nil},
		"processed":             {func(_ *world, o object) { o.Object["status"] = map[string]any{"conditions": []any{}} }, nil},
		"the operators are off": {func(w *world, _ object) { w.operators.Labels = nil }, nil},
		"in another namespace":  {func(w *world, _ object) { w.configure("operators", "namespaces: [cv]\n") }, nil},
		"only one controller":   {func(w *world, _ object) { w.configure("operators", "controllers: [tensorflow]\n") }, []string{"TFJob"}},
		"Spark Connect is off":  {func(w *world, _ object) { w.configure("operators", "spark: {connect: false}\n") }, except("SparkConnect")},
		"a TFJob that MultiKueue manages": {func(_ *world, o object) {
			if o.GetKind() == "TFJob" {
				o.Object["spec"] = map[string]any{"runPolicy": map[string]any{"managedBy": "kueue.x-k8s.io/multikueue"}}
			}
		}, except("TFJob")},
	} {
		t.Run(name, func(t *testing.T) {
			var faulty []string
			for _, kind := range workloads {
				w, o := &world{minor: "37"}, custom(kind.resource.GroupVersion().String(), reflect.TypeOf(kind.goType).Elem().Name(), "x", nil)
				w.operators = w.install("operators", operatorsSettings)
				w.install("scheduler", schedulerSettings)
				o.SetNamespace("nlp")
				o.SetCreationTimestamp(metav1.NewTime(time.Now().Add(-time.Hour)))
				w.objects = []runtime.Object{o, custom("apiextensions.k8s.io/v1", "CustomResourceDefinition", "sparkapplications.sparkoperator.k8s.io", nil)}
				tc.change(w, o)
				if slices.ContainsFunc(w.examine(t, "Objects"), func(line string) bool { return strings.HasPrefix(line, "Fault Objects:") }) {
					faulty = append(faulty, o.GetKind())
				}
			}
			if !slices.Equal(faulty, tc.faulty) {
				t.Errorf("faults for %v, want %v", faulty, tc.faulty)
			}
		})
	}
}
