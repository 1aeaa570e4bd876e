package plan

import (
	"errors"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/vm/vmpod"
)

func TestFirstStartResultIsReadFromTheConsole(t *testing.T) {
	running := vmpod.FormatReport(vmpod.ScriptRunning, "") + "t1 login: "
	for name, tc := range map[string]struct {
		console string
		err     error
		state   v1alpha1.FirstStartState
		message string
		polls   bool
	}{
		"running":         {running, nil, v1alpha1.FirstStartRunning, "is running", true},
		"much output":     {strings.Repeat("unpacking\r\n", ConsoleLines), nil, v1alpha1.FirstStartRunning, "is running", true},
		"incomplete line": {running + "\nmuster-vm: first-start script: Failed ex", nil, v1alpha1.FirstStartRunning, "is running", true},
		"succeeded":       {running + "\r\nmuster-vm: first-start script: Succeeded\r\n", nil, v1alpha1.FirstStartSucceeded, "", false},
		"skipped":         {vmpod.FormatReport(vmpod.ScriptSkipped, ""), nil, v1alpha1.FirstStartSkipped, "only on a new disk", false},
		"unreadable":      {"", errors.New("forbidden"), v1alpha1.FirstStartUnknown, "forbidden", true},
		"unknown state":   {vmpod.FormatReport("Other", ""), nil, v1alpha1.FirstStartUnknown, "no report", true},
		"failed with control characters and a long line": {
			running + vmpod.FormatReport(vmpod.ScriptFailed, "exit code 2:\n\x1b[2J"+strings.Repeat("x", 9000)), nil,
			v1alpha1.FirstStartFailed, "exit code 2: [2Jx", false,
		},
	} {
		vm := machineOf("m:1")
		vm.Spec.FirstStart = "true"
		step := Next(vm, podOf(vm, time.Minute, runs(time.Minute, true)), Options{}, now)
		after := step.ReadFirstStart(vm, tc.console, tc.err, now)
		if got := step.Status.FirstStart; got.State != tc.state || !strings.Contains(got.Message, tc.message) || len(got.Message) > 500 ||
			(after > 0) != tc.polls {
			t.Errorf("%s: got %+v, next read after %s", name, got, after)
		}
	}
}

func TestAPodOfAnEarlierReleaseHasNoFirstStartResult(t *testing.T) {
	vm := machineOf("m:1")
	vm.Spec.FirstStart = "true"
	pod := podOf(vm, time.Minute, runs(time.Minute, true))
	delete(pod.Annotations, scriptAnnotation)
	if step := Next(vm, pod, Options{}, now); step.AwaitsFirstStart() || step.Delete || WithCurrentScript(vm, pod) != nil {
		t.Errorf("got %+v", step)
	}
}
