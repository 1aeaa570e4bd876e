package run

import (
	"slices"
	"testing"

	batchv1 "k8s.io/api/batch/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/usage"
)

func TestPodsAreNamedAfterTheirWorkloads(t *testing.T) {
	var pods []usage.BoundPod
	for _, label := range []string{batchv1.JobNameLabel, v1alpha1.NotebookLabel, v1alpha1.LightVMLabel, v1alpha1.MicroserviceLabel, "app"} {
		pods = append(pods, usage.BoundPod{Name: "x-abcde", Labels: map[string]string{label: "x"}})
	}
	var got []string
	for _, pod := range workloadPods(jobs.NewIndex(), pods) {
		got = append(got, pod.Kind+"/"+pod.Workload)
	}
	if want := []string{"Job/x", "Notebook/x", "LightVM/x", "Microservice/x"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
