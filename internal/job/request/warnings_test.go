package request

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/job/jobview"
)

func TestMisplacedAndMistypedSettingsGetAWarning(t *testing.T) {
	for metadata, want := range map[string]string{
		"annotations: {muster.sh/time-limt: 2h}":       "did you mean muster.sh/time-limit?",
		"annotations: {muster.sh/after-failure: wait}": "no effect without muster.sh/after",
		"labels: {muster.sh/flavors: h100}":            "is an annotation, not a label",
		"labels: {muster.sh/queu: nlp}":                "did you mean muster.sh/queue?",

		"{labels: {muster.sh/queue: nlp, muster.sh/gang: a, muster.sh/rerun: b}, annotations: {muster.sh/after: a, muster.sh/after-failure: wait}}": "",
	} {
		var o metav1.ObjectMeta
		if err := yaml.Unmarshal([]byte(metadata), &o); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(metadataWarnings(&o), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", metadata, got, want)
		}
	}
}

func TestPodsThatBypassTheSchedulerGetAWarning(t *testing.T) {
	r := &Submission{Object: &unstructured.Unstructured{}, SchedulerName: "batch"}
	for spec, want := range map[string]string{
		"nodeName: a": "use a nodeSelector", "schedulerName: other": `"other", not "batch"`, "schedulerName: batch": "", "{}": "",
	} {
		var pod corev1.PodTemplateSpec
		if err := yaml.Unmarshal([]byte(spec), &pod.Spec); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(r.podWarnings(&pod), "\n"); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", spec, got, want)
		}
	}
}

func TestARuntimeOnAJobInsteadOfItsPodsGetsAWarning(t *testing.T) {
	r, runtime := &Submission{Kind: jobview.BatchJob, Object: &unstructured.Unstructured{}}, map[string]string{"muster.sh/runtime": "1h"}
	r.Object.SetAnnotations(runtime)
	if got := r.podWarnings(&corev1.PodTemplateSpec{}); len(got) != 1 || !strings.Contains(got[0], "move it to spec.template") {
		t.Errorf("got %q", got)
	}
	if got := r.podWarnings(&corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Annotations: runtime}}); got != nil {
		t.Errorf("with the annotation on the pods too, got %q", got)
	}
}
