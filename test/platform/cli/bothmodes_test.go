package cli

import (
	"regexp"
	"strings"
)

const idleJob = `{apiVersion: batch/v1, kind: Job, metadata: {name: same, labels: {muster.sh/queue: default}},
  spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: simulated}]}}}}`

// sameOperations lists commands with a part of their output, or of their error after an exclamation mark.
var sameOperations = [][2]string{
	{"submit -f - --dry-run", "same"},
	{"submit -f -", "job/same submitted"},
	{"submit -f -", "!already"},
	{"suspend same", "job/same suspended"},
	{"resume same", "job/same resumed"},
	{"cancel same", "job/same cancelled"},
	{"submit -f - --replace --schedule @daily --after missing", "same"},
	{"suspend cronjob/same", "suspended"},
	{"kill cronjob/same", "killed"},
	{"kill same", "!there is no job same"},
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

// varying matches the progress lines of a rollout, which depend on when the command polls.
var varying = regexp.MustCompile(`(?m)^(version \d|\d of \d pods).*\n`)

// runsSameOperations runs each operation, and returns the outputs.
func (s *fixture) runsSameOperations() (outputs []string) {
	s.Helper()
	for _, operation := range sameOperations {
		s.in = idleJob
		want, mustFail := strings.CutPrefix(operation[1], "!")
		out, err := s.muster(strings.Fields(operation[0]))
		text := out
		if err != nil {
			text = err.Error()
		}
		if (err != nil) != mustFail || !strings.Contains(text, want) {
			s.Fatalf("muster %s, signed in %t: got the error %v and the output\n%swant %q", operation[0], s.signedIn, err, out, want)
		}
		outputs = append(outputs, operation[0]+": "+varying.ReplaceAllString(out, ""))
	}
	return outputs
}
