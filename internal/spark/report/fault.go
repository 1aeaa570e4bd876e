package report

import (
	"strings"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/pod/podexit"
	"muster.sh/muster/internal/spark/sparkconf"
)

// Fault is the reason why a Spark process ended.
type Fault string

// The faults. Crashed stands for any other error.
const (
	OutOfHeap           Fault = "OutOfHeapMemory"
	OutOfContainer      Fault = "OutOfContainerMemory"
	PythonWorkerCrashed Fault = "PythonWorkerCrashed"
	DiskFull            Fault = "DiskFull"
	Evicted             Fault = "Evicted"
	Crashed             Fault = "Crashed"
)

// faults describes each fault. ROLE stands for driver or executor.
var faults = map[Fault]struct {
	cause              cause.Code
	text, setting, fix string
}{
	OutOfHeap: {cause.OOMKilled, "ran out of Java heap memory", "spark.ROLE.memory", "Raise spec.ROLE.memory"},
	OutOfContainer: {cause.OOMKilled, "exceeded the container's memory limit (OOMKilled)", "spark.ROLE.memoryOverhead",
		"Raise spec.ROLE.memoryOverhead"},
	PythonWorkerCrashed: {cause.OOMKilled, "lost a Python worker, which usually means that it ran out of memory",
		"spark.ROLE.memoryOverhead", "Raise spec.ROLE.memoryOverhead"},
	DiskFull: {cause.DiskFull, "ran out of disk space", "spec.ROLE.volumeMounts",
		"Mount a larger volume named spark-local-dir-1 with spec.ROLE.volumeMounts"},
	Evicted: {cause.Evicted, "got evicted or preempted", "spark.decommission.enabled",
		"Set spark.decommission.enabled, so that Spark expects such losses"},
	Crashed: {cause.ProgramFailed, "exited with an error", "spark.kubernetes.executor.deleteOnTermination",
		"Set spec.executor.deleteOnTermination to false to keep the logs"},
}

// Cause returns the cause code of a job that the fault has failed.
func (f Fault) Cause() cause.Code { return faults[f].cause }

// IsMemory reports whether more memory can prevent the fault.
func (f Fault) IsMemory() bool { return f.Cause() == cause.OOMKilled }

// Exit codes of Spark.
const (
	ExitExecutorFailures = 11  // too many executors have failed
	ExitOutOfMemory      = 52  // the JVM ran out of memory
	exitNoScratchSpace   = 53  // no local directory could be created
	ExitTimeout          = 124 // spark.driver.timeout has passed
)

// StateOf returns the state of Spark's container in a pod.
func StateOf(pod *corev1.Pod) corev1.ContainerState {
	name := sparkconf.ContainerName(pod)
	for i := range pod.Status.ContainerStatuses {
		if status := &pod.Status.ContainerStatuses[i]; status.Name == name {
			return status.State
		}
	}
	return corev1.ContainerState{}
}

// FaultOf returns the fault that the status of a Spark pod shows, or "".
func FaultOf(pod *corev1.Pod) Fault {
	exit, disrupted := StateOf(pod).Terminated, podloss.Disrupted(pod)
	switch {
	case pod.Status.Reason == "Evicted" && (!disrupted || strings.Contains(pod.Status.Message, string(corev1.ResourceEphemeralStorage))):
		return DiskFull
	case disrupted && (pod.DeletionTimestamp != nil || pod.Status.Phase == corev1.PodFailed):
		return Evicted
	case exit == nil:
		return ""
	case podexit.KindOf(exit) == podexit.OutOfMemory:
		return OutOfContainer
	case exit.ExitCode == ExitOutOfMemory:
		return OutOfHeap
	case exit.ExitCode == exitNoScratchSpace:
		return DiskFull
	case exit.ExitCode != 0 && pod.DeletionTimestamp == nil:
		return Crashed
	}
	return ""
}
