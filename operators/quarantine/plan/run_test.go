package plan

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

func parseRun(t *testing.T, manifest string) Run {
	t.Helper()
	var pod corev1.Pod
	if err := yaml.UnmarshalStrict([]byte(manifest), &pod); err != nil {
		t.Fatal(err)
	}
	return RunOf(&pod, at(0))
}

func TestOnlyUnexplainedErrorsAreFailures(t *testing.T) {
	failed := func(reason, more string) string {
		return `status: {phase: Failed, containerStatuses: [{state: {terminated: {exitCode: 137, finishedAt: "2030-01-01T00:00:00Z", reason: ` + reason + `}}}], ` + more + "}\n"
	}
	for manifest, want := range map[string]Outcome{
		failed("Error", ""):                         Failed,
		failed("StartError", ""):                    Failed,
		failed("OOMKilled", ""):                     Interrupted,
		failed("ContainerStatusUnknown", ""):        Interrupted,
		failed("Error", "reason: DeadlineExceeded"): Interrupted,
		failed("Error", "reason: Evicted"):          Interrupted,
		failed("Error", `conditions: [{type: DisruptionTarget, status: "True"}]`):     Interrupted,
		failed("Error", "") + `metadata: {deletionTimestamp: "2030-01-01T00:00:00Z"}`: Interrupted,
		"status: {containerStatuses: [{state: {waiting: {reason: ErrImagePull}}}]}":   Waiting,
		"status: {containerStatuses: [{state: {running: {}}}]}":                       Running,
		"status: {phase: Succeeded}":                                                  Succeeded,
	} {
		if got := parseRun(t, manifest).Outcome; got != want {
			t.Errorf("%s: got %d, want %d", manifest, got, want)
		}
	}
}

func TestRetriesHaveTheSameJobAndMember(t *testing.T) {
	const job = "labels: {training.kubeflow.org/job-name: j}"
	first := parseRun(t, "metadata: {name: p, "+job+"}")
	for manifest, want := range map[string][2]bool{
		"metadata: {name: q, " + job + "}":                                                      {true, true},
		"metadata: {namespace: other, " + job + "}":                                             {false, true},
		"metadata: {" + job + "}\nspec: {containers: [{args: [fixed]}]}":                        {true, false},
		"metadata: {" + job + ", annotations: {batch.kubernetes.io/job-completion-index: '1'}}": {true, false},
	} {
		if r := parseRun(t, manifest); [2]bool{r.Job == first.Job, r.Member == first.Member} != want {
			t.Errorf("%s: got %+v after %+v", manifest, r, first)
		}
	}
}
