package vmpod

import (
	"strings"
)

// ScriptFile is the file in LimitsDir that holds the current first-start script. Unlike the variable FirstStart, the
// file can change while the pod runs.
const ScriptFile = "first-start"

// The states of a first-start script that a VM reports. They are also values of status.firstStart.state.
const (
	ScriptRunning   = "Running"
	ScriptSucceeded = "Succeeded"
	ScriptFailed    = "Failed"
	ScriptSkipped   = "Skipped"
)

const reportPrefix = "muster-vm: first-start script: "

// FormatReport returns the console line that reports the state of the first-start script. A VM has no credentials for
// the API server, so the operator reads this line from the pod's log.
func FormatReport(state, detail string) string {
	return "\n" + reportPrefix + strings.Join(strings.Fields(state+" "+detail), " ") + "\n"
}

// LastReport returns the last report in a VM's console output. The state is empty if there is no report. The VM's owner
// controls both results.
func LastReport(console string) (state, detail string) {
	for line := range strings.Lines(console) {
		if report, found := strings.CutPrefix(line, reportPrefix); found && strings.HasSuffix(line, "\n") {
			state, detail, _ = strings.Cut(strings.TrimSpace(report), " ")
		}
	}
	return state, detail
}
