package jobview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/internal/pod/imageerror"
	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/internal/pod/podexit"
)

// PodStatus is the part of a pod that matters for the status of the pod's workload. The struct is small, so that a
// server can cache a PodStatus for every pod.
type PodStatus struct {
	Name        string          `json:"name"`
	Role        string          `json:"role,omitempty" example:"worker-1"`
	Node        string          `json:"node,omitempty"`
	Phase       corev1.PodPhase `json:"phase" doc:"The phase of the pod, or Terminating."`
	Restarts    int32           `json:"restarts" doc:"The total number of container restarts in the pod."`
	ExitCode    *int32          `json:"exitCode,omitempty" doc:"The last exit code of the container that failed, or else of the main container."`
	OOMKilled   bool            `json:"oomKilled,omitempty" doc:"Whether the failed container was killed because it ran out of memory."`
	MemoryLimit string          `json:"memoryLimit,omitempty" example:"64Mi" doc:"The memory limit of the container that was killed."`
	LastError   string          `json:"lastError,omitempty" doc:"The error line in the termination message of the failed container."`
	Cause       cause.Code      `json:"cause,omitempty" doc:"A code for why the pod is not running. The codes are the same as for the cause of a job."`
	Message     string          `json:"message,omitempty"`

	FailedContainer string `json:"failedContainer,omitempty" doc:"The name of the container that failed. Omitted if it is the main container."`

	Class v1alpha1.WorkloadClass `json:"class,omitempty" example:"batch" doc:"The workload class of the pod. Omitted if it is standard."`
	Lent  bool                   `json:"lent,omitempty" doc:"Whether the pod requests lent capacity."`

	uid     types.UID
	created time.Time
	// started is when the first container of the pod started, or zero. Init containers do not count.
	started time.Time
	// namespace is for the commands in messages.
	namespace string
	// since is when the pod's problem began, if that time is known.
	since time.Time
	// failed is when the container that ExitCode refers to last failed, or zero.
	failed time.Time
	// lost reports whether the cluster terminated the pod, for example by eviction, or the kubelet rejected the pod.
	lost bool
	// mayHideEviction is the result of podloss.MayHideEviction, and index is the completion index of such a pod.
	mayHideEviction bool
	index           string
	// silentScheduler is the name of the pod's scheduler if that scheduler has not processed the pod yet.
	silentScheduler string
	// bypassesMuster reports whether the default scheduler has bound the pod, so that no queue is charged.
	bypassesMuster bool
	// creating reports whether the pod has a node, and its volumes or its sandbox are not ready yet.
	creating bool
	// unclaimed reports whether the pod was created with spec.nodeName set, and no kubelet has reported the pod's
	// status yet.
	unclaimed bool
	// unready reports whether the pod runs and is not ready.
	unready bool
	// notice describes the preemption notice of the pod, if it has one.
	notice string
	// readySince is when the pod became ready, or zero.
	readySince time.Time
	// template is the hash of the pod template, if the pod belongs to a Deployment.
	template string
	// queue is the result of PodQueue, and coscheduled reports whether the pod names a coscheduling PodGroup.
	queue       string
	coscheduled bool
	// requests holds the pod's resource requests. The field is set only for kinds whose spec does not define the pods.
	requests corev1.ResourceList
}

// Created returns the creation time of the pod.
func (s *PodStatus) Created() time.Time { return s.created }

// Started returns when the first container of the pod started, or the zero time. Init containers do not count.
func (s *PodStatus) Started() time.Time { return s.started }

// startOf returns the value of PodStatus.Started for a pod.
func startOf(pod *corev1.Pod) (first time.Time) {
	note := func(t time.Time) {
		// A container that could not start reports the Unix epoch.
		if t.Unix() > 0 && (first.IsZero() || t.Before(first)) {
			first = t
		}
	}
	for i := range pod.Status.ContainerStatuses {
		c := &pod.Status.ContainerStatuses[i]
		if c.State.Running != nil {
			note(c.State.Running.StartedAt.Time)
		}
		for _, end := range []*corev1.ContainerStateTerminated{c.State.Terminated, c.LastTerminationState.Terminated} {
			if end != nil {
				note(end.StartedAt.Time)
			}
		}
		if c.RestartCount > 1 && !first.IsZero() { // The status no longer contains the first run.
			note(timeOf(pod.Status.StartTime))
		}
	}
	return first
}

// Terminating is the phase of a pod that is being deleted.
const Terminating corev1.PodPhase = "Terminating"

// Inspect returns the status of one of the kind's pods.
func (k *Kind) Inspect(pod *corev1.Pod) PodStatus {
	s := PodStatus{
		Name: pod.Name, Role: k.Role(pod), Node: pod.Spec.NodeName, Phase: cmp.Or(pod.Status.Phase, corev1.PodPending),
		uid: pod.UID, created: pod.CreationTimestamp.Time, queue: PodQueue(pod), coscheduled: pod.Labels[coschedulingGroup] != "",
		started: startOf(pod), namespace: pod.Namespace, Lent: podclass.IsLent(&pod.Spec), notice: describeNotice(pod),
	}
	if class := podclass.Of(pod); class != v1alpha1.ClassStandard {
		s.Class = class
	}
	if k.podSets == nil && !s.hasEnded() {
		s.requests = podRequests(&pod.Spec)
	}
	s.inspectContainers(pod, k.Container(pod))
	if s.Node == "" && s.Phase == corev1.PodPending {
		s.inspectScheduling(pod)
	}
	if s.Phase == corev1.PodPending && s.Node != "" {
		s.inspectMemoryLimits(pod)
	}
	sandbox := conditionOf(pod, corev1.PodReadyToStartContainers)
	s.creating = s.Node != "" && s.Phase == corev1.PodPending && (sandbox == nil || sandbox.Status != corev1.ConditionTrue)
	s.unclaimed = s.creating && pod.DeletionTimestamp == nil && len(pod.Status.Conditions) == 0 && !s.created.IsZero()
	ready := conditionOf(pod, corev1.PodReady)
	s.unready = s.Phase == corev1.PodRunning && pod.DeletionTimestamp == nil && ready != nil && ready.Status == corev1.ConditionFalse
	if ready != nil && ready.Status == corev1.ConditionTrue {
		s.readySince = ready.LastTransitionTime.Time
	}
	s.bypassesMuster = s.Node != "" && pod.Spec.SchedulerName == corev1.DefaultSchedulerName && s.queue == ""
	s.template = pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey]
	if s.mayHideEviction = podloss.MayHideEviction(pod); s.mayHideEviction {
		s.index = pod.Annotations[batchv1.JobCompletionIndexAnnotation]
	}
	s.inspectEnd(pod)
	if k.runsSpark {
		s.inspectSparkExit()
	}
	if pod.DeletionTimestamp != nil {
		if s.Phase, s.creating, s.silentScheduler = Terminating, false, ""; !s.Cause.IsEviction() {
			s.Cause, s.Message = "", "" // The containers fail only because the pod is being deleted.
		}
	}
	return s
}

// InspectAll returns the status of each pod.
func (k *Kind) InspectAll(pods []corev1.Pod) []PodStatus {
	all := make([]PodStatus, len(pods))
	for i := range pods {
		all[i] = k.Inspect(&pods[i])
	}
	return all
}

func (s *PodStatus) hasEnded() bool {
	return s.Phase == corev1.PodSucceeded || s.Phase == corev1.PodFailed
}

// restartedSince reports whether a container of a running pod failed after t and was restarted.
func (s *PodStatus) restartedSince(t time.Time) bool {
	return s.Phase == corev1.PodRunning && s.Restarts > 0 && !s.failed.IsZero() && s.failed.After(t)
}

func (s *PodStatus) set(code cause.Code, format string, args ...any) {
	s.Cause, s.Message = code, fmt.Sprintf(format, args...)
}

// inspectScheduling records why a pod is not scheduled.
func (s *PodStatus) inspectScheduling(pod *corev1.Pod) {
	scheduled, verdict := conditionOf(pod, corev1.PodScheduled), conditionOf(pod, v1alpha1.VerdictPodCondition)
	switch {
	case verdict != nil:
		s.Cause, s.Message, s.since = cause.Code(verdict.Reason), verdict.Message, verdict.LastTransitionTime.Time
	case scheduled == nil && len(pod.Spec.SchedulingGates) == 0:
		s.silentScheduler = pod.Spec.SchedulerName
	case scheduled == nil || scheduled.Status != corev1.ConditionFalse || scheduled.Message == "":
	case scheduled.Reason == corev1.PodReasonSchedulingGated:
		gates := make([]string, len(pod.Spec.SchedulingGates))
		for i, gate := range pod.Spec.SchedulingGates {
			gates[i] = gate.Name
		}
		s.set(cause.Waiting, "waiting for the scheduling gates of pod %s to be removed%s",
			pod.Name, withColon(Excerpt(strings.Join(gates, ", "))))
	default:
		s.Cause, s.Message = cmp.Or(legacyCause(Queued, scheduled.Message), cause.Unschedulable), scheduled.Message
	}
	if s.Cause == cause.VolumeUnavailable { // kube-scheduler's message names missing claims, but not unbound claims.
		s.Message = joinSentences(s.Message, describeClaims(pod))
	}
}

// inspectMemoryLimits detects a memory limit of a few bytes, such as 512m written instead of 512Mi. For such a limit,
// the kubelet reports a misleading error about a full volume.
func (s *PodStatus) inspectMemoryLimits(pod *corev1.Pod) {
	for i := range pod.Spec.Containers {
		c := &pod.Spec.Containers[i]
		if err := quantity.CheckSize(c.Resources.Limits[corev1.ResourceMemory]); err != nil {
			s.set(cause.ContainerConfigInvalid, "can't start: %s: memory limit of container %s: %v", pod.Name, c.Name, err)
		}
	}
}

// describeClaims returns a sentence that names the PersistentVolumeClaims of a pod, or "".
func describeClaims(pod *corev1.Pod) string {
	var names []string
	for i := range pod.Spec.Volumes {
		switch v := &pod.Spec.Volumes[i]; {
		case v.PersistentVolumeClaim != nil:
			names = append(names, v.PersistentVolumeClaim.ClaimName)
		case v.Ephemeral != nil:
			names = append(names, pod.Name+"-"+v.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "See kubectl describe pvc " + Excerpt(strings.Join(names, " ")) + " -n " + pod.Namespace
}

// waitingCauses maps the kubelet's reasons for a container that cannot start to causes. See also package imageerror.
var waitingCauses = map[string]cause.Code{
	"CreateContainerConfigError": cause.ContainerConfigInvalid,
	"CreateContainerError":       cause.ContainerCannotStart, "RunContainerError": cause.ContainerCannotStart,
}

// inspectWaiting records why a waiting container cannot start. The kubelet's long error about an image follows a short
// first sentence.
func (s *PodStatus) inspectWaiting(pod *corev1.Pod, c *corev1.ContainerStatus) {
	w := c.State.Waiting
	switch {
	case imageerror.Is(w.Reason):
		s.set(cause.ImagePullFailed, "can't start: %s: %s %s. %s%s", pod.Name,
			strings.TrimSpace("image "+Excerpt(cmp.Or(containerNamed(pod, c.Name).Image, c.Image))), imageerror.Describe(w.Reason),
			w.Reason, withColon(Excerpt(w.Message)))
	case waitingCauses[w.Reason] != "":
		s.set(waitingCauses[w.Reason], "can't start: %s: %s: %s", pod.Name, w.Reason, Excerpt(w.Message))
	}
}

// inspectContainers records the restarts and exit codes of a pod's containers, and why a container is not running.
func (s *PodStatus) inspectContainers(pod *corev1.Pod, main string) {
	statuses := slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses)
	// Check the main container first, because a sidecar often fails only after the main container has failed.
	if i := slices.IndexFunc(statuses, func(c corev1.ContainerStatus) bool { return c.Name == main }); i > 0 {
		statuses[0], statuses[i] = statuses[i], statuses[0]
	}
	failed := false
	for i := range statuses {
		c := &statuses[i]
		s.Restarts += c.RestartCount
		if c.State.Waiting != nil && s.Cause == "" {
			s.inspectWaiting(pod, c)
		}
		end := cmp.Or(c.State.Terminated, c.LastTerminationState.Terminated)
		if end == nil || failed || end.ExitCode == 0 && c.Name != main || s.Phase == corev1.PodSucceeded && c.Name != main {
			continue
		}
		s.ExitCode, failed = &end.ExitCode, end.ExitCode != 0
		if failed {
			s.inspectFailure(pod, c, end, c.Name == main)
		}
	}
}

// AbandonedExitCode is the exit code of an interactive job that has lost its client.
const AbandonedExitCode = 124

// inspectFailure records the last failure of a container.
func (s *PodStatus) inspectFailure(pod *corev1.Pod, c *corev1.ContainerStatus, end *corev1.ContainerStateTerminated, isMain bool) {
	s.OOMKilled, s.LastError = podexit.KindOf(end) == podexit.OutOfMemory, strings.TrimRight(logtail.In(end.Message), ".")
	s.failed = end.FinishedAt.Time
	if !isMain {
		s.FailedContainer = c.Name
	}
	if s.OOMKilled {
		s.MemoryLimit = podexit.MemoryLimit(pod, c.Name)
	}
	if s.Cause != "" || c.State.Running != nil || s.Phase == corev1.PodSucceeded {
		return
	}
	subject := "pod " + pod.Name
	if !isMain {
		subject = "container " + c.Name + " of " + subject
	}
	s.since = end.FinishedAt.Time
	restarts := !s.hasEnded() && (c.RestartCount > 0 || pod.Spec.RestartPolicy != corev1.RestartPolicyNever)
	switch {
	case s.OOMKilled && s.MemoryLimit != "":
		s.set(cause.OOMKilled, "%s ran out of memory (OOMKilled) at its limit of %s. Raise the limit", subject, s.MemoryLimit)
	case s.OOMKilled:
		s.set(cause.OOMKilled, "%s ran out of memory (OOMKilled). It has no limit, so its node ran out", subject)
	case podexit.KindOf(end) == podexit.CannotStart:
		s.set(cause.ContainerCannotStart, "can't start: %s: %s", pod.Name, Excerpt(podexit.StartFailure(end.Message)))
	case end.ExitCode == AbandonedExitCode && pod.Labels[bookkeeping.InteractiveLabel] != "":
		s.set(cause.Abandoned, "%s was ended%s", subject, withColon(s.LastError))
	case restarts:
		s.set(cause.CrashLoop, "%s keeps failing, last with exit code %d%s", subject, end.ExitCode, withColon(s.LastError))
	default:
		s.set(cause.ProgramFailed, "%s failed with exit code %d%s", subject, end.ExitCode, withColon(s.LastError))
	}
}

// inspectEnd records why the cluster terminated a pod. That cause takes precedence over the exit codes of the
// containers.
func (s *PodStatus) inspectEnd(pod *corev1.Pod) {
	disruption := conditionOf(pod, corev1.DisruptionTarget)
	why := strings.TrimPrefix(pod.Status.Reason+": "+logtail.Printable(pod.Status.Message), ": ")
	s.lost = podloss.Rejected(pod) || disruption != nil && disruption.Status == corev1.ConditionTrue
	switch exceeded := nodeeviction.ExceededShare(pod); {
	case exceeded != nil:
		s.set(cause.GPUShareExceeded, "pod %s was evicted: %s", pod.Name, logtail.Printable(exceeded.Message))
		s.since = exceeded.LastTransitionTime.Time
	case s.Phase == corev1.PodSucceeded:
	case disruption != nil && disruption.Status == corev1.ConditionTrue && (s.hasEnded() || pod.DeletionTimestamp != nil):
		s.set(cause.Evicted, "pod %s was %s", pod.Name, podloss.DescribeDisruption(pod))
		s.since = disruption.LastTransitionTime.Time
	case s.Phase != corev1.PodFailed:
	case pod.Status.Reason == "DeadlineExceeded":
		s.set(cause.DeadlineExceeded, "pod %s ran longer than its time limit", pod.Name)
	case podloss.Rejected(pod):
		s.set(cause.Evicted, "pod %s was %s", pod.Name, podloss.DescribeRejection(pod))
	case pod.Status.Reason == "Evicted" || podloss.Disrupted(pod):
		s.set(cause.Evicted, "pod %s was evicted: %s", pod.Name, cmp.Or(strings.TrimPrefix(why, "Evicted: "), "its node was restarted"))
	case pod.Status.Reason != "" || s.Cause == "":
		s.set(cause.ProgramFailed, "pod %s failed%s", pod.Name, withColon(why))
	}
}

// containerNamed returns a container or an init container of a pod, or the zero value.
func containerNamed(pod *corev1.Pod, name string) corev1.Container {
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		if c.Name == name {
			return c
		}
	}
	return corev1.Container{}
}

func withColon(text string) string {
	if text == "" {
		return ""
	}
	return ": " + text
}

func conditionOf(pod *corev1.Pod, kind corev1.PodConditionType) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if c := &pod.Status.Conditions[i]; c.Type == kind {
			return c
		}
	}
	return nil
}
