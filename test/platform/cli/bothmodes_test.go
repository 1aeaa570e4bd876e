package cli

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const idleJob = `{apiVersion: batch/v1, kind: Job, metadata: {name: same, labels: {muster.sh/queue: default},
  annotations: {muster.sh/time-limt: 2h}},
  spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: simulated}]}}}}`

// sameOperations lists commands with a part of their output, or of their error after an exclamation mark.
var sameOperations = [][2]string{
	{"submit -f - --dry-run", "same"},
	{"submit -f -", "did you mean muster.sh/time-limit?\njob/same submitted"},
	{"submit -f -", "!already"},
	{"suspend same", "job/same suspended"},
	{"resume same", "job/same resumed"},
	{"cancel same", "job/same cancelled"},
	{"submit -f - --replace --schedule @daily --after missing", "same"},
	{"suspend cronjob/same", "suspended"},
	{"kill cronjob/same", "killed"},
	{"kill missing", "!there is no job missing"},
	{"notebook create same --image simulated", "same"},
	{"notebook stop same", "same"},
	{"notebook start same", "same"},
	{"notebook delete same --home", "same"},
	{"notebook stop same", "!same"},
	{"service deploy same --image shop:1 --port 80 --wait", "serves version 1"},
	{"service promote same", "!has no canary rollout in progress"},
	{"service rollback same", "!no earlier version"},
	{"service deploy same --image shop:2", "changed"},
	{"service rollback same --to 1", "rolling back to version 1"},
	{"service delete same", "same"},
	{"vm create same --image machine:1 --ssh-keys-secret keys", "same"},
	{"vm stop same", "same"},
	{"vm start same", "same"},
	{"vm delete same --disk --wait", "is gone"},
}

// runsSameOperations runs each operation on objects with the given name, and returns the outputs with the name "same".
// For a command that waits, it returns only the last line, because progress lines depend on when the command polls.
func (s *fixture) runsSameOperations(name string) (outputs []string) {
	s.Helper()
	for _, operation := range sameOperations {
		s.in = strings.ReplaceAll(idleJob, "same", name)
		for _, volume := range []string{"-home", "-disk"} {
			if strings.Contains(operation[0], " -"+volume) { // The output depends on whether the operator has created the claim.
				claims := corev1.SchemeGroupVersion.WithResource("persistentvolumeclaims")
				s.must(s.AwaitAll(s.ctx, claims, "the claim exists", func(all []unstructured.Unstructured) bool {
					return slices.ContainsFunc(all, func(claim unstructured.Unstructured) bool { return claim.GetName() == name+volume })
				}))
			}
		}
		want, mustFail := strings.CutPrefix(operation[1], "!")
		s.notes.Reset()
		out, err := s.muster(strings.Fields(strings.ReplaceAll(operation[0], "same", name)))
		if strings.HasPrefix(operation[0], "submit") {
			out = s.notes.String() + out
		}
		out = strings.ReplaceAll(out, name, "same")
		text := out
		if err != nil {
			text = strings.ReplaceAll(err.Error(), name, "same")
		}
		if (err != nil) != mustFail || !strings.Contains(text, want) {
			s.Fatalf("muster %s, signed in %t: got the error %v and the output\n%swant %q", operation[0], s.signedIn, err, out, want)
		}
		if strings.HasSuffix(operation[0], "--wait") {
			out = out[strings.LastIndex(strings.TrimSpace(out), "\n")+1:]
		}
		outputs = append(outputs, operation[0]+": "+out)
	}
	return outputs
}
