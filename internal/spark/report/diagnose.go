package report

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/spark/sparkconf"
)

// Failure is the first cause of a failed run.
type Failure struct {
	// Role is driver or executor.
	Role  string `json:"role"`
	Fault Fault  `json:"fault"`
}

// UncaughtException returns the end of a driver's log from the exception that ended its main program, or "". Spark has
// recovered from the errors before it.
func UncaughtException(log string) string {
	log = "\n" + log
	start := max(strings.LastIndex(log, "\nException in thread \"main\""), strings.LastIndex(log, "\nTraceback (most recent call last):"))
	if start < 0 {
		return ""
	}
	// A task's traceback is part of the driver's exception.
	if before := strings.LastIndexByte(log[:start], '\n'); before >= 0 && strings.Contains(log[before:start], fromWorker) {
		start = before
	}
	return log[start+1:]
}

const fromWorker = "thrown from the Python worker"

// Diagnose returns the first cause of a driver's exit, or the zero value if the program itself has failed. log is the
// end of the driver's log. Spark has no codes for these errors, so Diagnose reads the names and texts of its exceptions.
func (r *Record) Diagnose(driver *corev1.Pod, log string) Failure {
	exit := StateOf(driver).Terminated
	if fault := FaultOf(driver); fault.IsMemory() || fault == DiskFull {
		return Failure{sparkconf.RoleDriver, fault}
	} else if fault != Crashed {
		return Failure{}
	}
	exception := UncaughtException(log)
	has := func(texts ...string) bool {
		return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(exception, text) })
	}
	role := sparkconf.RoleDriver
	if has("Job aborted due to stage failure", fromWorker) {
		role = sparkconf.RoleExecutor
	}
	switch {
	case exit.ExitCode == ExitExecutorFailures || has("ExecutorLostFailure", "FetchFailedException"):
		return r.firstLoss()
	case has("No space left on device"):
		return Failure{role, DiskFull}
	case has("OutOfMemoryError"):
		return Failure{role, OutOfHeap}
	case has("Python worker exited unexpectedly") && !has("Fatal Python error"):
		return Failure{sparkconf.RoleExecutor, PythonWorkerCrashed}
	}
	return Failure{}
}

// firstLoss prefers a lack of resources, because Spark usually survives other losses.
func (r *Record) firstLoss() Failure {
	if len(r.Losses) == 0 {
		return Failure{}
	}
	i := slices.IndexFunc(r.Losses, func(l Loss) bool { return l.Fault.IsMemory() || l.Fault == DiskFull })
	return Failure{sparkconf.RoleExecutor, r.Losses[max(i, 0)].Fault}
}

// Explain returns the finding for a fault.
func (r *Record) Explain(f Failure) RunFinding {
	subject, role := "the driver", sparkconf.RoleDriver
	if f.Role == sparkconf.RoleExecutor {
		subject, role = "an executor", f.Role
		if i := slices.IndexFunc(r.Losses, func(l Loss) bool { return l.Fault == f.Fault }); i >= 0 && len(r.Losses[i].Executors) > 1 {
			subject = fmt.Sprintf("%d executors", len(r.Losses[i].Executors))
		}
	}
	about := faults[f.Fault]
	return RunFinding{
		Code: string(f.Fault), Setting: strings.ReplaceAll(about.setting, "ROLE", role),
		Message: subject + " " + about.text + ". " + strings.ReplaceAll(about.fix, "ROLE", role),
	}
}
