package life

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/pod/podexit"
	"muster.sh/muster/internal/spark/connect"
	"muster.sh/muster/internal/spark/report"
)

// exits maps exit codes of Spark and of containers to their meaning and a fix. An error from the driver's log takes
// precedence over the meaning.
var exits = map[int32]struct{ meaning, fix string }{
	report.ExitExecutorFailures: {"its executors failed too often", ""},
	report.ExitOutOfMemory:      {"it ran out of Java heap memory", "Raise spec.driver.memory"},
	exitClassNotFound:           {"its class can't be loaded", "Correct spec.mainClass or spec.mainApplicationFile"},
	report.ExitTimeout:          {"it ran longer than spark.driver.timeout", ""},
	podexit.Killed:              {"it was killed with SIGKILL", ""},
	126:                         {"its command can't be executed", "Check that spec.image has Spark"},
	127:                         {"its command was not found", "Check that spec.image has Spark"},
}

const exitClassNotFound = 101

// evictionReportDelay is how long after Spark's container exits the kubelet may take to report why it ended the pod.
const evictionReportDelay = 10 * time.Second

// waitForCause returns how long to wait before the cause of a driver's exit is known. When a kubelet evicts a pod, it
// first reports only that the container has exited. The kubelet reports the eviction later, with the pod's final phase,
// and a running sidecar delays that phase.
func (l *life) waitForCause(driver *corev1.Pod, exit *corev1.ContainerStateTerminated) time.Duration {
	if exit == nil || driver.Status.Phase == corev1.PodFailed || driver.Status.Phase == corev1.PodSucceeded || lost(driver) {
		return 0
	}
	return exit.FinishedAt.Add(evictionReportDelay).Sub(l.Now)
}

// diagnose returns the first cause of a driver's failure, and records it.
func (l *life) diagnose(driver *corev1.Pod, exit *corev1.ContainerStateTerminated) (cause.Code, string) {
	log := ""
	if exit != nil && report.FaultOf(driver) == report.Crashed {
		if l.DriverLog != nil {
			log = l.DriverLog()
		}
		log = cmp.Or(log, exit.Message)
		// The kubelet copies only 2 KiB of the log. Any other message comes from /dev/termination-log.
		if exception := report.UncaughtException(log); exception != "" && strings.Contains(log, strings.Trim(exit.Message, "\uFFFD\n")) {
			exit = exit.DeepCopy()
			exit.Message = exception
		}
	}
	if !lost(driver) && driver.Status.Reason != "DeadlineExceeded" {
		l.record.Failure = l.record.Diagnose(driver, log)
		l.storeRecord()
	}
	if first := l.record.Failure; first.Fault != "" && report.FaultOf(driver) == report.Crashed { // The pod shows only the consequence.
		return first.Fault.Cause(), l.record.Explain(first).Message
	}
	return failureCause(driver), l.failure(driver, exit)
}

// failure returns a message that explains why a driver failed, with a fix if one is known.
func (l *life) failure(pod *corev1.Pod, exit *corev1.ContainerStateTerminated) string {
	switch shared := jobview.Spark.FailureOf(pod); {
	case podloss.Rejected(pod):
		return "driver was " + podloss.DescribeRejection(pod)
	case pod.Status.Reason != "": // such as a deadline, or a full disk
		return fmt.Sprintf("driver failed: %s: %s", pod.Status.Reason, logtail.Printable(pod.Status.Message))
	case endedBy(pod) != "": // The exit code adds no information.
		return "driver was " + endedBy(pod)
	case shared.Cause == cause.ContainerCannotStart && exit != nil: // The container has no log.
		return "driver " + strings.TrimRight(shared.Message, ".") + ". Check that spec.image has Spark"
	case exit == nil && len(pod.Status.InitContainerStatuses) > 0:
		return "driver failed: " + shared.Message
	case exit == nil:
		return "driver ended without a status"
	case podexit.KindOf(exit) == podexit.OutOfMemory:
		return fmt.Sprintf("driver exited with code %d (OOMKilled). Raise spec.driver.memory or memoryOverhead", exit.ExitCode)
	}
	known := exits[exit.ExitCode]
	why, fix := logtail.In(exit.Message), known.fix
	if why == "" || exit.ExitCode == podexit.Killed {
		why = known.meaning
	}
	if why = strings.TrimRight(why, "."); why != "" {
		why = ": " + why
	}
	if exit.ExitCode == exitClassNotFound && l.App.Labels[connect.Label] != "" {
		fix = "Use an image that contains the Spark Connect server, or add the server's JAR with spark.jars or spark.jars.packages"
	}
	if fix == "" {
		fix = "See muster logs " + l.App.Name + " -n " + l.App.Namespace
	}
	return fmt.Sprintf("driver exited with code %d%s. %s", exit.ExitCode, why, fix)
}

// failureCause returns the cause code that belongs to the message from the failure method.
func failureCause(pod *corev1.Pod) cause.Code {
	switch {
	case pod.Status.Reason == "DeadlineExceeded":
		return cause.DeadlineExceeded
	case podloss.Disrupted(pod) || endedBy(pod) != "": // The pod may not have ended yet.
		return cause.Evicted
	}
	return jobview.Spark.FailureOf(pod).Cause
}

// endedBy describes how a driver was terminated externally, for example by an eviction. It returns "" if the pod shows
// no sign of an external termination.
func endedBy(pod *corev1.Pod) string {
	if how := podloss.DescribeDisruption(pod); how != "" {
		return how
	}
	if pod.DeletionTimestamp != nil {
		return "deleted"
	}
	return ""
}
