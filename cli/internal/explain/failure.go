package explain

import (
	"context"
	"io"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/pod/podexit"
	"muster.sh/muster/internal/spark/report"
)

// These constants limit how much of a log is searched for the cause of a failure.
const (
	logTailLines = 500
	logTailBytes = 1 << 20
)

// failureFromLog returns the error in the log of the pod that failed a job. The job's status may lack this error, for
// two reasons. The kubelet copies only 2 KiB of the log into the pod's status, and a Java stack trace fills that space.
// For a pod that spark-submit created, the kubelet copies nothing. The result is empty if the user may not read logs.
func failureFromLog(ctx context.Context, c *apiclient.Cluster, j *workload.Job, pods []corev1.Pod) string {
	if !j.Failed {
		return ""
	}
	pod, err := j.CausePod(pods)
	if err != nil || !hasFailed(pod, j.Kind.Container(pod)) {
		return ""
	}
	exit := report.StateOf(pod).Terminated
	if j.Kind == jobview.Spark && exit != nil && slices.Contains([]int32{report.ExitExecutorFailures, podexit.Killed}, exit.ExitCode) {
		return "" // The log has only the errors of the shutdown, or unrelated errors.
	}
	log, err := c.Kube.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, &corev1.PodLogOptions{
		Container: j.Kind.Container(pod), TailLines: ptr.To[int64](logTailLines),
	}).Stream(ctx)
	if err != nil {
		return ""
	}
	defer func() { _ = log.Close() }()
	text, err := io.ReadAll(io.LimitReader(log, logTailBytes))
	if err != nil {
		return ""
	}
	return strings.TrimRight(logtail.In(string(text)), ".")
}

func hasFailed(pod *corev1.Pod, container string) bool {
	for _, status := range pod.Status.ContainerStatuses {
		if status.Name == container {
			return status.State.Terminated != nil && status.State.Terminated.ExitCode != 0
		}
	}
	return false
}
