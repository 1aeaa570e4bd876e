package cli

import (
	"encoding/json"
	"fmt"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/test/testcluster"
)

// step makes the manifest of a Job the standard input. The Job runs until the test ends its pod.
func (s *fixture) step(name, image string) {
	s.in = fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {name: %s},
  spec: {backoffLimit: 0, template: {spec: {restartPolicy: Never, containers: [{name: main, image: %s}]}}}}`, name, image)
}

// ends waits for a running pod with a name prefix, ends it with an exit code, and returns it.
func (s *fixture) ends(prefix string, code int) *corev1.Pod {
	s.Helper()
	var pod *corev1.Pod
	err := s.Pods.Await(s.ctx, "a pod with prefix "+prefix+" runs", func(all []*corev1.Pod) bool {
		for _, p := range all {
			if strings.HasPrefix(p.Name, prefix) && testcluster.Running(p) {
				pod = p
			}
		}
		return pod != nil
	})
	if err != nil {
		s.Fatal(err)
	}
	phase := map[bool]corev1.PodPhase{true: corev1.PodSucceeded, false: corev1.PodFailed}[code == 0]
	status := fmt.Sprintf(`{"status": {"phase": %q, "containerStatuses": [{"name": "main", "image": "x", "imageID": "x", "ready": false,
  "restartCount": 0, "state": {"terminated": {"exitCode": %d}}}]}}`, phase, code)
	_, err = s.Client().CoreV1().Pods(pod.Namespace).Patch(s.ctx, pod.Name, types.MergePatchType, []byte(status), metav1.PatchOptions{}, "status")
	if err != nil {
		s.Fatal(err)
	}
	return pod
}

// awaitJob waits until the JSON form of the Job with a name prefix contains a text, and returns the Job.
func (s *fixture) awaitJob(prefix, text string) *batchv1.Job {
	s.Helper()
	w, err := s.Client().BatchV1().Jobs(testcluster.Namespace).Watch(s.ctx, metav1.ListOptions{})
	if err != nil {
		s.Fatal(err)
	}
	defer w.Stop()
	for e := range w.ResultChan() {
		if job, ok := e.Object.(*batchv1.Job); ok && strings.HasPrefix(job.Name, prefix) {
			if encoded, _ := json.Marshal(job); strings.Contains(string(encoded), text) {
				return job
			}
		}
	}
	s.Fatalf("no Job with prefix %s contains %q", prefix, text)
	return nil
}

// runsPipeline replaces a job, schedules it with a second step, runs both steps, and retries them after a failure. The
// names have a suffix, so that the scenario can run with and without a login.
func (s *fixture) runsPipeline(suffix string) {
	const failed, complete, yearly = `"type":"Failed"`, `"type":"Complete"`, "0 2 1 1 *"
	extract, publish := "extract"+suffix, "publish"+suffix
	s.step(extract, "first")
	s.requireOutput("job/"+extract+" submitted", "submit", "-f", "-")
	s.fails("an unfinished job is not replaced", "it has not ended", "submit", "-f", "-", "--replace")
	s.ends(extract+"-", 1)
	first := s.awaitJob(extract, failed)
	s.fails("the name is taken", "it has ended (Failed), and its ID is "+string(first.UID), "submit", "-f", "-")
	s.step(extract, `""`)
	s.fails("an invalid job replaces nothing", "image", "submit", "-f", "-", "--replace")
	s.requireOutput("Failed", "status", extract)
	s.step(extract, "second")
	s.requireOutput("job/"+extract+" submitted", "submit", "-f", "-", "--replace")
	s.step("by-id"+suffix, "x")
	s.requireOutput("submitted", "submit", "-f", "-", "--after", string(s.awaitJob(extract, `"image":"second"`).UID))
	s.ends(extract+"-", 0)
	s.ends("by-id"+suffix, 0)

	s.step(extract, "broken")
	s.fails("the zone is checked", `unknown time zone "Paris"`, "submit", "-f", "-", "--schedule", yearly, "--time-zone", "Paris")
	s.requireOutput("cronjob/"+extract+" submitted", "submit", "-f", "-", "--replace", "--schedule", yearly, "--time-zone", "Europe/Paris")
	s.fails("a job does not replace a schedule", `--schedule "`+yearly+`"`, "submit", "-f", "-", "--replace")
	s.requireOutput("-01-01 02:00 CET", "status", "cronjob/"+extract)
	s.step(publish, "x")
	s.requireOutput("cronjob/"+publish+" submitted", "submit", "-f", "-", "--schedule", yearly, "--after", extract)
	s.requireOutput("job/"+publish+"-run-", "run", extract, publish)
	s.fails("runs do not overlap", "forbids concurrent runs", "run", extract)
	s.awaitJob(publish+"-run-", "waiting for other jobs: job/"+extract+"-run-")
	s.ends(extract+"-run-", 1)
	s.awaitJob(publish+"-run-", failed)

	s.step(extract, "fixed")
	s.requireOutput("cronjob/"+extract+" updated", "submit", "-f", "-", "--replace", "--schedule", yearly)
	s.requireOutput("-retry-", "retry", publish)
	s.awaitJob(publish+"-run-", "which has not succeeded; retry it")
	s.requireOutput("-retry-", "retry", "cronjob/"+extract)
	s.awaitJob(publish+"-run-", "waiting for other jobs: job/"+s.awaitJob(extract+"-run-", `"image":"fixed"`).Name)
	s.ends(extract+"-run-", 0)
	s.ends(publish+"-run-", 0)
	s.requireOutput("Run of", "status", s.awaitJob(publish+"-run-", complete).Name)
	s.requireOutput("Failed", "jobs", "--schedule", extract)
	s.requireOutput("killed", "kill", "cronjob/"+extract, publish, "by-id"+suffix)
	s.runs(extract, 0)
	s.runs(publish, 0)
	if s.signedIn {
		s.requireOutput("Succeeded", "jobs", "--schedule", extract)
	}
}
