package jobview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/spark/report"
)

// Observed holds the information about a workload that is not in its own object. All fields are optional.
type Observed struct {
	Pods []PodStatus
	// Warnings are the latest warnings about the workload and its pods. See Note.
	Warnings Warnings
	// Verdict is the scheduler's explanation of why the workload waits. If Verdict is nil, the copy in the status of a
	// waiting pod is used.
	Verdict *explainv1.Verdict
	// NamespaceQueue is the queue name that is set on the workload's namespace. See QueueOf.
	NamespaceQueue string
	// BindsNamespaces is true if the scheduler is known to have the setting queues.bindNamespaces.
	BindsNamespaces bool
	Now             time.Time
}

// Status is the status of a workload, as every view shows it.
type Status struct {
	State Phase `json:"state"`
	// Reason is set for the states Queued and Failed, and for jobs that the operators have cancelled. Cause is more
	// specific, and is also set for a running workload that has a problem.
	Reason  Reason     `json:"reason,omitempty"`
	Cause   cause.Code `json:"cause,omitempty"`
	Message string     `json:"message,omitempty"`
	// NeedsAction reports whether the workload stays as it is until a person changes something.
	NeedsAction bool `json:"needsAction"`
	// Queue is the queue that the workload is charged to.
	Queue string `json:"queue"`
	// Requests is the sum of the requests of all pods. For running Spark applications, it covers the pods that exist.
	Requests corev1.ResourceList `json:"requests,omitempty"`
	Pods     []PodStatus         `json:"pods,omitempty"`
	// Schedule is set for a schedule, and RunOf for a run of a schedule.
	Schedule *Timing `json:"schedule,omitempty"`
	RunOf    *RunOf  `json:"runOf,omitempty"`
	// Report is the result of Job.Report. Only the views of a single job set it.
	Report *report.SparkRun `json:"report,omitempty"`
}

// Finding is a cause with its message.
type Finding struct {
	Cause   cause.Code
	Message string
}

// Status computes the status of the workload. It is a pure function of the fields that Compact keeps.
func (j *Job) Status(seen Observed) Status {
	s := Status{State: j.Phase(), Queue: j.chargedQueue(&seen), Requests: j.requests, Pods: seen.withWarnings()}
	s.Schedule, s.RunOf = j.Timing(seen.Now), j.RunOf
	seen.Pods = WithoutSuperseded(s.Pods)
	if j.Kind.podSets == nil && j.requests == nil {
		for i := range s.Pods {
			s.Requests = addRequests(s.Requests, s.Pods[i].requests, 1)
		}
	}
	if s.State == Queued && j.Kind.runsWithPods &&
		slices.ContainsFunc(s.Pods, func(p PodStatus) bool { return p.Phase == corev1.PodRunning }) {
		s.State = PhaseRunning
	}
	// Until the controller has seen that the pods have ended, it is unknown whether the job will be retried.
	if s.State == Queued && j.countsActivePods && len(s.Pods) > 0 && first(s.Pods, func(p *PodStatus) bool { return !p.hasEnded() }) == nil {
		s.State = PhaseRunning
	}
	if s.State == PhaseRunning && j.Kind.Class != ServerClass && waitForNodes(s.Pods) { // The job has lost all its pods, as in a preemption.
		s.State = Queued
	}
	f := Finding{j.Cause, j.Message}
	if j.Kind.resubmitsDriver && (s.State == Queued || s.State == PhaseRunning) {
		if driver := last(s.Pods, func(p *PodStatus) bool { return p.Role == "driver" && p.Phase == corev1.PodFailed }); driver != nil {
			s.State, s.Cause, s.Message, s.NeedsAction = PhaseRunning, driver.Cause, driver.Message, driver.Cause.NeedsAction()
			return s
		}
	}
	switch s.State {
	case Succeeded:
		if why := j.unrecordedEviction(&seen); why != "" {
			s.State, s.Reason, f = Failed, cause.Evicted.FailedReason(), Finding{cause.Evicted, why}
		}
	case Failed:
		f = seen.withProbes(j.whyFailed(&seen))
		s.Reason = f.Cause.FailedReason()
	case Cancelled:
		f = Finding{j.Cause, j.Cancellation()}
		if f.Cause != "" {
			s.Reason = f.Cause.FailedReason()
		}
	case Queued:
		f = j.withEviction(j.whyQueued(&seen), &seen)
		s.Reason, f = f.Cause.QueuedReason(), j.withRestarts(f, &seen)
		if f.Cause.IsFailure() { // Probes of a notebook or a VM fail during every normal start.
			f = seen.withProbes(f)
		}
	case Scheduled:
		f = cmp.Or(j.refusedRun(&seen), f)
	case PhaseRunning:
		f = seen.withNotice(seen.withProbes(j.withRestarts(j.whyUnhealthy(&seen), &seen)))
		f = j.withRecentEviction(f, &seen)
	}
	f = j.withIdleGPUs(f, s.State, seen.Now)
	// A failure, or another problem that needs user action, is more urgent than an invalid annotation. Status.Reason
	// still reports why the job waits.
	if j.invalid != "" && !j.Ended && s.State != Cancelled && !f.Cause.NeedsAction() && !f.Cause.IsFailure() {
		f = Finding{cause.InvalidSetting, joinSentences(j.invalid, f.Message)}
	}
	s.Cause, s.Message = f.Cause, f.Message
	if note := joinSentences(j.note, j.runtimeNote(s.Pods)); note != "" && !j.Ended {
		s.Message = joinSentences(cmp.Or(s.Message, strings.ToLower(string(s.State))), note)
	}
	if j.hasLeftovers(s.Pods) {
		s.Message = joinSentences(s.Message,
			"Some pods still run and hold resources, because cleanPodPolicy is None. Cancel or delete the job to stop them")
	}
	// When a time limit passes, jobs of some kinds fail, and jobs of the other kinds are cancelled.
	s.NeedsAction = s.State == Failed || s.State == Cancelled && f.Cause == cause.DeadlineExceeded || f.Cause.NeedsAction()
	return s
}

// waitForNodes reports whether some pods have not ended, and none of them has a node.
func waitForNodes(pods []PodStatus) bool {
	return slices.ContainsFunc(pods, func(p PodStatus) bool { return p.Phase == corev1.PodPending }) &&
		!slices.ContainsFunc(pods, func(p PodStatus) bool { return p.Node != "" && !p.hasEnded() })
}

// joinSentences joins two messages with one period. Either can be empty.
func joinSentences(a, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return strings.TrimRight(a, ". ") + ". " + b
}

// whyFailed returns why the workload failed. If the object reports only that some pod failed, whyFailed uses the first
// failed pod.
func (j *Job) whyFailed(seen *Observed) Finding {
	if j.Cause == cause.PodsFailed || j.Cause == "" {
		detail := cmp.Or(j.reported, j.Message)
		if f := j.lastFailure; f.Cause == cause.GPUShareExceeded { // The remaining pods show only the consequences.
			return Finding{f.Cause, joinSentences(f.Message, detail)}
		}
		failed := func(p *PodStatus) bool { return p.Cause.IsFailure() && (!p.lost || !j.survivedLosses) }
		if pod := first(seen.Pods, failed); pod != nil {
			isCause := func(p *PodStatus) bool { return p.Cause == cause.OOMKilled && p.since.Sub(pod.since) < oomDelay }
			if pod.Cause == cause.ProgramFailed && j.gangSize > 1 {
				pod = cmp.Or(first(seen.Pods, isCause), pod)
			}
			if j.survivedLosses { // The Job's message only repeats the pod and its exit code.
				detail = ""
			}
			return Finding{pod.Cause, joinSentences(j.describeFailure(pod), detail)}
		}
		if !j.evicted.IsZero() {
			return Finding{cause.Evicted, joinSentences(j.describeEviction(), detail)}
		}
		if f := j.lastFailure; f.Cause != "" {
			return Finding{f.Cause, joinSentences(f.Message, detail)}
		}
	}
	return Finding{cmp.Or(j.Cause, cause.InvalidSetting), j.Message}
}

// oomDelay is how much later than its peers a worker can end whose process was killed for lack of memory.
const oomDelay = 15 * time.Second

// maxReplacementDelay is the Job controller's longest back-off, plus time for the lost pods to terminate.
const maxReplacementDelay = 12 * time.Minute

func (j *Job) whyQueued(seen *Observed) Finding {
	if j.Cause == cause.WaitingForDependencies || j.Cause == cause.InvalidSetting {
		return Finding{j.Cause, j.Message}
	}
	obstacle, refused, idle := seen.Obstacle(), j.refusal(seen), j.missingPods(seen)
	switch {
	case obstacle.Cause == cause.WaitingForPods && refused.Cause != "": // The API server's rejection of a pod explains why pods are missing.
		return refused
	case obstacle.Cause == cause.WaitingForPods && idle.Cause != "":
		return idle
	case obstacle.Cause == cause.WaitingForPods && j.gangSize > j.Wanted && len(seen.Pods) >= j.Wanted:
		return Finding{cause.InvalidSetting, fmt.Sprintf("can't start: %s is %d, but the job runs only %d at once. "+
			"Submit it again with a lower value or a higher parallelism", v1alpha1.GangMembersAnnotation, j.gangSize, j.Wanted)}
	case obstacle.Cause != "":
		return obstacle
	case j.Cause != "" && j.Cause != cause.Starting:
		return Finding{j.Cause, j.Message}
	case refused.Cause != "":
		return refused
	}
	if !slices.ContainsFunc(seen.Pods, func(p PodStatus) bool { return p.Phase == corev1.PodPending }) {
		pod := last(seen.Pods, func(p *PodStatus) bool { return p.Cause.IsFailure() })
		evicted := !j.evicted.IsZero() && seen.Now.Sub(j.evicted) < maxReplacementDelay
		switch stored := j.stored; {
		case stored.Cause == cause.GPUShareExceeded && stored.isRecent(seen.Now, maxReplacementDelay) &&
			(pod == nil || pod.since.Sub(stored.At) < consequenceWindow):
			return Finding{stored.Cause, "waiting to retry: " + stored.Message}
		case pod != nil && (!evicted || !pod.since.Before(j.evicted)):
			return Finding{pod.Cause, "waiting to retry: " + j.describeFailure(pod)}
		case evicted:
			return Finding{cause.Evicted, "waiting to retry: " + joinSentences(j.describeEviction(),
				"Kubernetes creates new pods after a delay that starts at 10 seconds and doubles with each lost or failed pod, up to 10 minutes")}
		}
	}
	if idle.Cause != "" {
		return idle
	}
	if pod := first(seen.Pods, func(p *PodStatus) bool { return p.Phase == Terminating && p.Cause.IsEviction() }); pod != nil {
		return Finding{pod.Cause, "waiting for the evicted pod " + pod.Name + " to terminate"}
	}
	if j.awaitsRetry && j.Message == "" {
		return Finding{cause.Starting, "waiting to retry: a pod has failed or was deleted"}
	}
	return Finding{cause.Starting, cmp.Or(j.Message, j.slowStart(seen))}
}

// slowStart returns a message for a workload that is slow to start for no known cause, or "".
func (j *Job) slowStart(seen *Observed) string {
	if created := j.Object.GetCreationTimestamp(); created.IsZero() || seen.Now.Sub(created.Time) <= operatorGracePeriod {
		return ""
	}
	pod := first(seen.Pods, func(p *PodStatus) bool { return p.Phase == corev1.PodPending })
	switch {
	case pod == nil: // The caller may lack the permission to list pods.
		return "no pod is running yet. See the events of the " + j.Kind.API
	case pod.Node == "":
		return fmt.Sprintf("waiting for a node for pod %s. See kubectl describe pod %[1]s -n %[2]s", pod.Name, pod.namespace)
	}
	return fmt.Sprintf("waiting for node %s to pull the images and run the init containers of pod %s. See kubectl describe pod %[2]s -n %[3]s",
		pod.Node, pod.Name, pod.namespace)
}

// operatorGracePeriod is how long another project's operator may take to create the first pod.
const operatorGracePeriod = time.Minute

// missingPods returns a Finding for a pod role, such as worker, whose pods the operator should have created by now.
// Otherwise it returns the zero Finding. The operator may have had to wait for other pods before it could create these
// pods.
func (j *Job) missingPods(seen *Observed) Finding {
	due := seen.Now.Add(-operatorGracePeriod)
	if j.idleRole == "" || j.idleSince.After(due) ||
		slices.ContainsFunc(seen.Pods, func(p PodStatus) bool { return p.created.After(due) || p.readySince.After(due) }) {
		return Finding{}
	}
	if refused := j.refusal(seen); refused.Cause != "" {
		return refused
	}
	return Finding{cause.Blocked,
		"its operator has created no pods for " + j.idleRole + ". The pod template may be invalid, or the operator " +
			"may be down. Check the template as a Job with kubectl create --dry-run=server, or ask an administrator for the operator's log"}
}

// whyUnhealthy returns the problem of a running workload, if there is a problem. Pods that only wait for capacity do
// not count as a problem.
func (j *Job) whyUnhealthy(seen *Observed) Finding {
	switch f := seen.Obstacle(); {
	case f.Cause.NeedsAction() || f.Cause != "" && j.Message == "" && j.Progress == "":
		return f
	case f.Cause != "" && j.Cause == cause.Of(f.Cause.QueuedReason()): // The object has only the coarser reason.
		return Finding{f.Cause, j.Message}
	}
	if f := j.missingPods(seen); f.Cause != "" {
		return f
	}
	// The container of a VM also exits when the VM reboots.
	if pod := last(seen.Pods, func(p *PodStatus) bool { return p.restartedSince(seen.Now.Add(-recentRestart)) }); pod != nil &&
		j.Kind != LightVM {
		return Finding{j.Cause, joinSentences(cmp.Or(j.Message, "running"),
			fmt.Sprintf("Pod %s restarted recently after exit code %d (restarts: %d)%s",
				pod.Name, *pod.ExitCode, pod.Restarts, withColon(pod.LastError)))}
	}
	if pod := last(seen.Pods, func(p *PodStatus) bool {
		return j.Kind.runsWithPods && p.Phase == corev1.PodFailed && p.Cause.IsFailure() && seen.Now.Sub(p.since) < recentRestart
	}); pod != nil {
		return Finding{j.Cause, joinSentences(cmp.Or(j.Message, "running"), "Recently, "+pod.Message)}
	}
	return Finding{j.Cause, j.Message}
}

// schedulerGracePeriod is how long a scheduler may take to process a new pod.
const schedulerGracePeriod = 30 * time.Second

// kubeletGracePeriod is how long a kubelet may take to report a pod. Kubernetes deletes the pods of a missing node
// after 40 s.
const kubeletGracePeriod = 8 * time.Second

// Obstacle returns why some of the pods do not run, or the zero Finding.
func (seen *Observed) Obstacle() Finding {
	if pod := first(seen.withWarnings(), func(p *PodStatus) bool {
		return p.Node != "" && p.Cause != "" && !p.hasEnded() && p.Phase != Terminating
	}); pod != nil {
		return Finding{pod.Cause, pod.Message}
	}
	if pod := first(seen.Pods, func(p *PodStatus) bool { return p.unclaimed && seen.Now.Sub(p.created) > kubeletGracePeriod }); pod != nil {
		return Finding{cause.Blocked, fmt.Sprintf("can't start: spec.nodeName is %s, and no kubelet of that name has taken pod %s. "+
			"Correct or remove nodeName", pod.Node, pod.Name)}
	}
	if v := seen.Verdict; v != nil && v.Cause != "" {
		return Finding{cause.Code(v.Cause), cmp.Or(v.Summary, v.Message)}
	}
	if pod := last(seen.Pods, func(p *PodStatus) bool { return p.Node == "" && p.Cause != "" && p.Phase == corev1.PodPending }); pod != nil {
		return Finding{pod.Cause, pod.Message}
	}
	// The scheduler writes its explanation for a waiting gang to one pod only. The scheduler therefore counts as
	// unresponsive only if no pod has an explanation.
	silent := ""
	for i := range seen.Pods {
		switch p := &seen.Pods[i]; {
		case p.Node != "" && !p.hasEnded():
			return Finding{}
		case p.silentScheduler != "" && seen.Now.Sub(p.created) > schedulerGracePeriod:
			silent = p.silentScheduler
		}
	}
	switch silent {
	case "":
		return Finding{}
	case "muster", corev1.DefaultSchedulerName:
		return Finding{cause.SchedulerUnavailable, fmt.Sprintf("can't start yet: scheduler %s is not responding; ask an administrator whether "+
			"it is running", silent)}
	}
	return Finding{cause.SchedulerUnknown,
		fmt.Sprintf("can't start: its pods name scheduler %s, which is not responding; ask an administrator to start it, or remove "+
			"schedulerName", silent)}
}

// Obstacle returns why some of the kind's pods do not run, or the zero Finding.
func (k *Kind) Obstacle(now time.Time, pods ...corev1.Pod) Finding {
	seen := Observed{Pods: k.InspectAll(pods), Now: now}
	return seen.Obstacle()
}

// first returns the matching pod whose problem began first, and the function last returns the matching pod whose
// problem began last. Both functions return nil if no pod matches, and do not depend on the order of the pods.
func first(pods []PodStatus, matches func(*PodStatus) bool) *PodStatus {
	return choose(pods, matches, 1)
}
func last(pods []PodStatus, matches func(*PodStatus) bool) *PodStatus {
	return choose(pods, matches, -1)
}

func choose(pods []PodStatus, matches func(*PodStatus) bool, order int) (chosen *PodStatus) {
	for i := range pods {
		p := &pods[i]
		if matches(p) && (chosen == nil || cmp.Or(order*p.since.Compare(chosen.since), cmp.Compare(p.Name, chosen.Name)) < 0) {
			chosen = p
		}
	}
	return chosen
}

// FailureOf returns why a pod of the kind has failed.
func (k *Kind) FailureOf(pod *corev1.Pod) Finding {
	s := k.Inspect(pod)
	return Finding{cmp.Or(s.Cause, cause.ProgramFailed), cmp.Or(s.Message, "pod "+pod.Name+" failed")}
}
