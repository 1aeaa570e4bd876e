// Package cause lists the codes that explain why a workload is waiting, is unhealthy or has failed. The component that
// detects a cause writes the code next to its message. Programs must read the code, never the message.
package cause

import "slices"

// Reason is a coarse class of causes. The HTTP API exposes it as an enum, so no values can be added.
type Reason string

// The reasons why a workload is queued, followed by the reasons why a workload has failed or was cancelled.
const (
	ReasonStarting           Reason = "Starting"
	ReasonWaitingForTurn     Reason = "WaitingForTurn"
	ReasonWaitingForQuota    Reason = "WaitingForQuota"
	ReasonWaitingForCapacity Reason = "WaitingForCapacity"
	ReasonWaitingForOthers   Reason = "WaitingForOthers"
	ReasonImageUnavailable   Reason = "ImageUnavailable"
	ReasonCannotStart        Reason = "CannotStart"

	ReasonOutOfMemory      Reason = "OutOfMemory"
	ReasonDeadlineExceeded Reason = "DeadlineExceeded"
	ReasonEndedByCluster   Reason = "EndedByCluster"
	ReasonRefused          Reason = "Refused"
	ReasonProgramFailed    Reason = "ProgramFailed"
	ReasonDependencyFailed Reason = "DependencyFailed"
	ReasonNotStartedInTime Reason = "NotStartedInTime"
)

// Code identifies why a workload is waiting, is unhealthy or has failed. Later releases can add codes.
type Code string

// The cause codes. See All for their descriptions.
const (
	Starting               Code = "Starting"
	WaitingForPods         Code = "WaitingForPods"
	WaitingForTurn         Code = "WaitingForTurn"
	OverQuota              Code = "OverQuota"
	ResourceQuotaExceeded  Code = "ResourceQuotaExceeded"
	InsufficientCapacity   Code = "InsufficientCapacity"
	WaitingForPreemption   Code = "WaitingForPreemption"
	WaitingForWindow       Code = "WaitingForWindow"
	Unschedulable          Code = "Unschedulable"
	Waiting                Code = "Waiting"
	WaitingForDependencies Code = "WaitingForDependencies"
	QueueClosed            Code = "QueueClosed"
	ConstraintsNotMet      Code = "ConstraintsNotMet"
	SchedulerUnavailable   Code = "SchedulerUnavailable"

	ImagePullFailed        Code = "ImagePullFailed"
	Blocked                Code = "Blocked"
	ContainerConfigInvalid Code = "ContainerConfigInvalid"
	ContainerCannotStart   Code = "ContainerCannotStart"
	VolumeUnavailable      Code = "VolumeUnavailable"
	ConstraintsCannotBeMet Code = "ConstraintsCannotBeMet"
	NeverFits              Code = "NeverFits"
	ExceedsQueueLimit      Code = "ExceedsQueueLimit"
	QueueNotAllowed        Code = "QueueNotAllowed"
	SchedulerUnknown       Code = "SchedulerUnknown"
	PodRefused             Code = "PodRefused"
	InvalidSetting         Code = "InvalidSetting"
	RolledBack             Code = "RolledBack"

	OOMKilled        Code = "OOMKilled"
	GPUShareExceeded Code = "GPUShareExceeded"
	ProgramFailed    Code = "ProgramFailed"
	CrashLoop        Code = "CrashLoop"
	PodsFailed       Code = "PodsFailed"
	Evicted          Code = "Evicted"
	DeadlineExceeded Code = "DeadlineExceeded"
	DependencyFailed Code = "DependencyFailed"
	Superseded       Code = "Superseded"
	MaxWaitExceeded  Code = "MaxWaitExceeded"
	StartTimeout     Code = "StartTimeout"
	DiskFull         Code = "DiskFull"
	Abandoned        Code = "Abandoned"

	SparkContextStopped Code = "SparkContextStopped"
	GPUsIdle            Code = "GPUsIdle"
)

// Info describes a code.
type Info struct {
	Code Code
	// Queued is the Reason that a queued workload with this cause reports, and Failed is the Reason that a failed
	// workload reports. Failed is empty for causes that never fail a pod or a job.
	Queued, Failed Reason
	// NeedsAction reports whether the cause lasts until a person changes something.
	NeedsAction bool
	Description string
}

// All describes every code. Among the codes that share a Reason, the most general code comes first.
var All = []Info{
	{Starting, ReasonStarting, "", false, "Its pods are being created or started."},
	{WaitingForPods, ReasonStarting, "", false, "Some pods of its gang do not exist yet."},
	{WaitingForTurn, ReasonWaitingForTurn, "", false, "Other jobs are ahead in its queue."},
	{OverQuota, ReasonWaitingForQuota, "", false, "Its queue has no quota left."},
	{ResourceQuotaExceeded, ReasonWaitingForQuota, "", false, "A ResourceQuota of its namespace is used up, or is too small."},
	{InsufficientCapacity, ReasonWaitingForCapacity, "", false, "The cluster has too little free capacity."},
	{WaitingForPreemption, ReasonWaitingForCapacity, "", false, "Other pods are being evicted for it."},
	{WaitingForWindow, ReasonWaitingForCapacity, "", false, "Its nodes are in a maintenance window, or reserved for other queues."},
	{Unschedulable, ReasonWaitingForCapacity, "", false, "No node accepts a pod that belongs to no gang."},
	{Waiting, ReasonWaitingForOthers, "", false, "It waits for something that the message names."},
	{WaitingForDependencies, ReasonWaitingForOthers, "", false, "It waits for the jobs in `muster.sh/after`."},
	{QueueClosed, ReasonWaitingForOthers, "", false, "Its queue is closed."},
	{ConstraintsNotMet, ReasonWaitingForOthers, "", false, "No node meets its pod affinity, topology spread or resource claims now."},
	{SchedulerUnavailable, ReasonWaitingForOthers, "", true, "The scheduler does not respond."},

	{ImagePullFailed, ReasonImageUnavailable, "", true, "An image cannot be pulled."},
	{Blocked, ReasonCannotStart, "", true, "It cannot start for a cause that the message names."},
	{ContainerConfigInvalid, ReasonCannotStart, "", true,
		"A container refers to a Secret, a ConfigMap or a key that does not exist, or has an invalid setting."},
	{ContainerCannotStart, ReasonCannotStart, ReasonProgramFailed, true,
		"The node cannot create or start a container, for example because its command does not exist."},
	{VolumeUnavailable, ReasonCannotStart, "", true, "A volume does not exist, is not bound, or cannot be mounted."},
	{ConstraintsCannotBeMet, ReasonCannotStart, "", true,
		"No node would meet its pod affinity, topology spread or resource claims even if all other jobs ended."},
	{NeverFits, ReasonCannotStart, "", true, "It would not fit even into the empty cluster."},
	{ExceedsQueueLimit, ReasonCannotStart, "", true, "It needs more than its queue may ever use."},
	{QueueNotAllowed, ReasonCannotStart, "", true, "Its queue does not exist, is invalid, or is not open to its namespace."},
	{SchedulerUnknown, ReasonCannotStart, "", true, "Its pods name a scheduler that does not respond."},
	{PodRefused, ReasonCannotStart, "", true, "The API server refuses its pods."},
	{InvalidSetting, ReasonCannotStart, ReasonRefused, true, "A field or an annotation is invalid."},
	{RolledBack, ReasonCannotStart, "", true, "The latest version of a service failed its checks."},

	{OOMKilled, ReasonStarting, ReasonOutOfMemory, true, "A container or the JVM ran out of memory."},
	{GPUShareExceeded, ReasonStarting, ReasonOutOfMemory, true, "A pod used more GPU memory than its share."},
	{ProgramFailed, ReasonStarting, ReasonProgramFailed, false, "A program exited with an error."},
	{DiskFull, ReasonStarting, ReasonProgramFailed, true, "A Spark pod filled its scratch disk."},
	{SparkContextStopped, ReasonStarting, "", true, "Its SparkContext has stopped, but its driver does not exit."},
	{GPUsIdle, ReasonStarting, "", true, "It was warned or suspended, because its GPUs were idle while another job waited."},
	{CrashLoop, ReasonStarting, ReasonProgramFailed, true, "A container fails and is restarted in a loop."},
	{PodsFailed, ReasonStarting, ReasonProgramFailed, false, "Its pods failed, and no longer exist."},
	{Evicted, ReasonStarting, ReasonEndedByCluster, false, "A pod was evicted, preempted or deleted, or its node was lost."},
	{DeadlineExceeded, ReasonStarting, ReasonDeadlineExceeded, false, "It ran longer than its time limit."},
	{Abandoned, ReasonStarting, ReasonDeadlineExceeded, false, "It was interactive, and its client stayed disconnected."},
	{DependencyFailed, ReasonStarting, ReasonDependencyFailed, false, "A job that it waited for failed or was cancelled."},
	{MaxWaitExceeded, ReasonStarting, ReasonNotStartedInTime, false, "It waited longer than `muster.sh/max-wait`."},
	{Superseded, ReasonStarting, ReasonNotStartedInTime, false, "It waited until its schedule or Airflow created a newer run."},
	{StartTimeout, ReasonStarting, ReasonNotStartedInTime, true, "Its pods had nodes, but did not start within `muster.sh/start-timeout`."},
}

var byCode = func() map[Code]Info {
	infos := map[Code]Info{}
	for _, info := range All {
		infos[info.Code] = info
	}
	return infos
}()

// Of returns the most general code that has the given reason, or "" if the reason is unknown.
func Of(reason Reason) Code {
	if reason == ReasonProgramFailed {
		return ProgramFailed
	}
	i := slices.IndexFunc(All, func(info Info) bool { return reason != "" && (info.Queued == reason || info.Failed == reason) })
	if i < 0 {
		return ""
	}
	return All[i].Code
}

// IsKnown reports whether this release has the code.
func (c Code) IsKnown() bool { return byCode[c].Code != "" }

// IsEviction reports whether the code describes an eviction, after which the pod may no longer exist.
func (c Code) IsEviction() bool { return c == Evicted || c == GPUShareExceeded }

// IsFailure reports whether the code describes the end of a pod or a job.
func (c Code) IsFailure() bool { return byCode[c].Failed != "" }

// NeedsAction reports whether the cause lasts until a person changes something.
func (c Code) NeedsAction() bool { return byCode[c].NeedsAction }

// QueuedReason returns the reason of a queued workload with this cause.
func (c Code) QueuedReason() Reason {
	if !c.IsKnown() {
		return ReasonWaitingForOthers
	}
	return byCode[c].Queued
}

// FailedReason returns the reason of a failed or cancelled workload with this cause.
func (c Code) FailedReason() Reason {
	if !c.IsFailure() {
		return ReasonRefused
	}
	return byCode[c].Failed
}
