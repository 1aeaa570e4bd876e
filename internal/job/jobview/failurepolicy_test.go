package jobview_test

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

func TestOnlyAJobWithoutRetriesGetsALimitForRejectedPods(t *testing.T) {
	for name, tc := range map[string]struct {
		annotations, spec string
		// backoffLimit is -1 if the field is not set.
		backoffLimit int32
		rules        int
	}{
		"no retries":         {"", "backoffLimit: 0", 3, 2},
		"a gang":             {"", "backoffLimit: 0, parallelism: 4", 12, 2},
		"a limit for losses": {`muster.sh/infrastructure-retries: "5"`, "backoffLimit: 0", 5, 2},
		"no losses allowed":  {`muster.sh/infrastructure-retries: "0"`, "backoffLimit: 0", 0, 1},
		"retries":            {"", "backoffLimit: 2", 2, 1},
		"default retries":    {"", "parallelism: 1", -1, 1},
		"retries per index":  {"", "backoffLimit: 0, backoffLimitPerIndex: 0", 0, 1},
		"a pod deadline":     {"", "backoffLimit: 0, template: {spec: {restartPolicy: Never, activeDeadlineSeconds: 9}}", 0, 1},
		"a stored Job":       {"", "backoffLimit: 0, podReplacementPolicy: TerminatingOrFailed", 0, 0},
		"its own policy":     {"", "backoffLimit: 0, podFailurePolicy: {rules: []}", 0, 0},
	} {
		manifest, job := &unstructured.Unstructured{}, &batchv1.Job{}
		text := `{apiVersion: batch/v1, kind: Job, metadata: {annotations: {` + tc.annotations + `}},
			spec: {template: {spec: {restartPolicy: Never}}, ` + tc.spec + `}}` // The last key wins.
		if err := yaml.Unmarshal([]byte(text), manifest); err != nil {
			t.Fatal(err)
		}
		for range 2 { // A copy of a job is completed again.
			if err := jobview.BatchJob.Complete(manifest, "muster"); err != nil {
				t.Fatal(err)
			}
		}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(manifest.Object, job); err != nil {
			t.Fatal(err)
		}
		rules := ptr.Deref(job.Spec.PodFailurePolicy, batchv1.PodFailurePolicy{}).Rules
		if ptr.Deref(job.Spec.BackoffLimit, -1) != tc.backoffLimit || len(rules) != tc.rules {
			t.Errorf("%s: got %v, want backoffLimit %d and %d rules", name, manifest.Object["spec"], tc.backoffLimit, tc.rules)
		}
	}
}

func TestAReplacedPodDoesNotExplainALaterFailure(t *testing.T) {
	const ignore = `podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]}`
	pods := make([]corev1.Pod, 2)
	pods[0].Name, pods[1].Name = "a", "b"
	pods[0].Status = corev1.PodStatus{Phase: corev1.PodFailed, Reason: "UnexpectedAdmissionError", Message: "Pod was rejected: no devices"}
	pods[1].Status = corev1.PodStatus{Phase: corev1.PodFailed}
	for reason, want := range map[string]cause.Code{"PodFailurePolicy": cause.ProgramFailed, "BackoffLimitExceeded": cause.Evicted} {
		j := stored(t, jobview.BatchJob, "spec: {"+ignore+"}, "+condition("Failed", "reason: "+reason))
		if got := j.Status(jobview.Observed{Pods: jobview.BatchJob.InspectAll(pods)}); got.Cause != want {
			t.Errorf("%s: got cause %s (%s), want %s", reason, got.Cause, got.Message, want)
		}
	}
}
