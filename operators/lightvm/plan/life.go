package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/pod/podexit"
	"muster.sh/muster/internal/vm/vmpod"
	"muster.sh/muster/operators/onepod/life"
)

const (
	// sandboxGrace is how long a scheduled pod may lack a sandbox before the status lists the possible causes.
	sandboxGrace = 30 * time.Second
	// minUptimeForRestart is how long a VM must have run to be restarted after a failure. A VM that fails sooner would
	// probably fail every time.
	minUptimeForRestart = 5 * time.Minute
)

// Step is the next status of a LightVM, with the next actions.
type Step struct {
	Status v1alpha1.LightVMStatus
	life.Actions
	// NoSandbox is true if the node has not started the pod, and only the pod's events have the reason. See [Step.Explain].
	NoSandbox bool
}

// Cycle returns the transitions that change the step.
func (s *Step) Cycle() life.Cycle {
	return life.Cycle{Status: s, Actions: &s.Actions, StoppedEvent: "LightVMStopped", FailedEvent: "LightVMFailed"}
}

// Phase implements life.Status.
func (s *Step) Phase() life.Phase { return life.Phase(s.Status.Phase) }

// SetPhase implements life.Status.
func (s *Step) SetPhase(phase life.Phase, reason, message string) {
	s.setPhase(v1alpha1.LightVMPhase(phase), reason, message)
}

// Next returns the next step for a VM. The pod may be nil.
func Next(vm *v1alpha1.LightVM, pod *corev1.Pod, o Options, now time.Time) Step {
	step := Step{Status: vm.Status}
	switch {
	case vm.Spec.Stopped:
		step.Cycle().Stop(pod)
	case pod == nil:
		step.Cycle().Create()
	case pod.DeletionTimestamp != nil:
		step.Cycle().AwaitTermination()
		if why := podloss.DescribeDisruption(pod); why != "" && vm.Status.Phase == v1alpha1.LightVMRunning {
			step.Event = life.Warning("LightVMRestarted", "restarting: its pod was "+why)
		}
	case pod.Status.Phase == corev1.PodSucceeded, pod.Status.Phase == corev1.PodFailed:
		return ended(step, pod)
	case ptr.Deref(pod.Spec.HostUsers, true) && !hasDataVolume(pod):
		step.Cycle().GiveUp(cause.InvalidSetting, "the cluster ignores hostUsers: false, so root in the VM would be root on the node; ask an "+
			"administrator to enable the feature gate UserNamespacesSupport, or to set lightVMs.dataVolumes in Muster's chart")
	case vm.Generation != vm.Status.PodGeneration && IsOutdated(vm, pod, o):
		step.Cycle().Replace("re-creating the pod because the spec has changed")
	default:
		return alive(step, pod, now)
	}
	return step
}

// RetryIfChanged replaces the failure of a pod with a new start if the pod was created from an earlier spec, because the
// change may have corrected the cause.
func (s *Step) RetryIfChanged(vm *v1alpha1.LightVM) {
	if s.Stop && s.Status.Phase == v1alpha1.LightVMFailed && vm.Generation != vm.Status.PodGeneration {
		s.Cycle().Replace("re-creating the pod because the spec has changed")
		s.Stop, s.Cause, s.Event = false, "", nil
	}
}

// Explain replaces the possible reasons why a pod has no sandbox with the reason from the pod's events, if there is one. A known
// obstacle has the shorter timeout.
func (s *Step) Explain(obstacle jobview.Finding, pod *corev1.Pod, now time.Time) {
	startup := jobview.LightVM.StartupOf(pod, now)
	if startup.Finding = obstacle; obstacle.Cause.NeedsAction() {
		startup.Timeout = jobview.StuckTimeout
	}
	switch {
	case obstacle.Message == "":
	case startup.Waited >= startup.Timeout:
		s.Cycle().GiveUp(startup.Failure(""))
	default:
		s.Status.Reason, s.Status.Message = string(obstacle.Cause.QueuedReason()), obstacle.Message
	}
}

// setPhase sets the phase of a VM, and clears the status fields that belong to the previous phase.
func (s *Step) setPhase(phase v1alpha1.LightVMPhase, reason, message string) {
	old := s.Status
	if old.FirstStart.State == v1alpha1.FirstStartRunning {
		old.FirstStart = v1alpha1.LightVMFirstStart{} // The shutdown has interrupted the script.
	}
	s.Status = v1alpha1.LightVMStatus{
		Phase: phase, Reason: reason, Message: message, Hostname: old.Hostname, Image: old.Image, PodGeneration: old.PodGeneration,
		ClaimName: old.ClaimName, DiskSize: old.DiskSize, ReservedAddress: old.ReservedAddress, FirstStart: old.FirstStart,
		PinnedImage: old.PinnedImage,
	}
}

// Hold records in the status why a spec change cannot be applied to the VM's existing pod. It adds a warning event with
// the given reason, unless the step already has an event.
func (s *Step) Hold(reason, message string) {
	s.Status.Message, s.Event = message, cmp.Or(s.Event, life.Warning(reason, message))
}

// alive returns the step for a VM whose pod is pending, starting or running.
func alive(step Step, pod *corev1.Pod, now time.Time) Step {
	container := containerOf(pod)
	running := container.State.Running
	if running != nil {
		step.Status.PinnedImage = pinImage(pod.Spec.Containers[0].Image, container.ImageID)
	}
	switch {
	case running != nil && container.Ready:
		if step.Status.Phase != v1alpha1.LightVMRunning || !running.StartedAt.Equal(step.Status.StartedAt) {
			step.setPhase(v1alpha1.LightVMRunning, "", "")
			step.Status.StartedAt, step.Status.FirstStart = running.StartedAt.DeepCopy(), firstStartAtBoot(pod)
			step.Event = life.Normal("LightVMStarted", "the VM accepts SSH connections")
		}
		step.Status.Reason, step.Status.Message = "", ResizeWaits(pod)
		if hasDataVolume(pod) {
			step.Status.DataVolume = onlyData
		}
	case running != nil && running.StartedAt.Equal(step.Status.StartedAt): // The VM is overloaded, or its node is unreachable.
		step.Status.Message = noSSH
	case running != nil && now.Sub(running.StartedAt.Time) >= jobview.StuckTimeout: // No timeout applies, because the image may lack sshd.
		step.setPhase(v1alpha1.LightVMStarting, string(jobview.Starting), noSSH)
	case reboots(container.State), reboots(container.LastTerminationState):
		step.setPhase(v1alpha1.LightVMStarting, string(jobview.Starting), "it reboots")
		step.After = jobview.StuckTimeout
	case running != nil:
		step.setPhase(v1alpha1.LightVMStarting, string(jobview.Starting), "the operating system is booting")
		step.After = jobview.StuckTimeout
	default:
		step = starting(step, pod, now)
	}
	if !step.Delete {
		step.Status.Address, step.Status.Node = pod.Status.PodIP, pod.Spec.NodeName
		step.Status.CPU, step.Status.Memory = grantedAmount(pod, corev1.ResourceCPU), grantedAmount(pod, corev1.ResourceMemory)
		if actual, reserved := pod.Status.PodIP, step.Status.ReservedAddress; actual != "" && reserved != "" && actual != reserved {
			step.Status.Message = cmp.Or(step.Status.Message, fmt.Sprintf(
				"the VM has the address %s instead of its reserved address %s: the network of node %s does not assign fixed addresses; ask an "+
					"administrator to configure it", actual, reserved, pod.Spec.NodeName))
		}
	}
	return step
}

// noSSH is the status message of a running VM whose SSH port does not respond.
const noSSH = "the SSH port does not respond; try the console with kubectl exec or muster vm console"

// reboots reports whether a container exited for a reboot.
func reboots(state corev1.ContainerState) bool {
	return state.Terminated != nil && state.Terminated.ExitCode == vmpod.ExitReboot
}

// starting returns the step for a VM whose pod is waiting for a node, for its image, or for the container to start.
func starting(step Step, pod *corev1.Pod, now time.Time) Step {
	s := jobview.LightVM.StartupOf(pod, now)
	lacksSandbox := s.IsScheduled && podexit.TrueSince(pod, corev1.PodReadyToStartContainers).IsZero()
	if step.NoSandbox = lacksSandbox && s.Message == "" && s.Waited >= sandboxGrace; step.NoSandbox {
		s.Message = sandboxHint(pod)
	}
	step.Cycle().Start(&s, "pulling the image and booting", "the operating system has not started")
	if lacksSandbox { // A new event of the pod causes no reconciliation.
		step.After = min(step.After, sandboxGrace-s.Waited%sandboxGrace)
	}
	return step
}

// sandboxHint returns a message that lists the possible reasons why a node cannot start a pod.
func sandboxHint(pod *corev1.Pod) string {
	needs := "the disk"
	for _, v := range pod.Spec.Volumes {
		if v.Secret != nil {
			needs += ", Secret " + v.Secret.SecretName
		}
	}
	if name := pod.Spec.RuntimeClassName; name != nil {
		needs += ", the handler of RuntimeClass " + *name
	}
	if !hasDataVolume(pod) {
		needs += ", user namespaces (without them, an administrator sets lightVMs.dataVolumes)"
	}
	return fmt.Sprintf("the node cannot start the pod yet; one of these is missing: %s; for details, run: kubectl describe pod %s -n %s",
		needs, pod.Name, pod.Namespace)
}

// ended returns the step for a VM whose pod has terminated: the VM was powered off, has failed, or is rebooting on a
// cluster that does not restart the container.
func ended(step Step, pod *corev1.Pod) Step {
	end := endOf(pod)
	switch why := reasonOf(pod, end); {
	case podloss.Disrupted(pod), end.ExitCode != 0 && podexit.Runtime(&end) > minUptimeForRestart && !isRequestedExit(end):
		step.Cycle().Replace("restarting: " + why)
		step.Event = life.Warning("LightVMRestarted", "restarting: "+why)
	case end.ExitCode == vmpod.ExitReboot:
		step.Cycle().Replace("it reboots")
	case end.ExitCode == vmpod.ExitPowerOff, pod.Status.Phase == corev1.PodSucceeded:
		step.Cycle().End(v1alpha1.LightVMPoweredOff, "the VM was powered off from within")
	default:
		step.Cycle().GiveUp(jobview.LightVM.FailureOf(pod).Cause, why)
	}
	return step
}

// isRequestedExit reports whether the VM exited for a reboot or a power-off.
func isRequestedExit(end corev1.ContainerStateTerminated) bool {
	return end.ExitCode == vmpod.ExitReboot || end.ExitCode == vmpod.ExitPowerOff
}

// reasonOf returns a message that explains why a pod failed.
func reasonOf(pod *corev1.Pod, end corev1.ContainerStateTerminated) string {
	message := strings.TrimSpace(end.Message)
	return podexit.Why(pod, &end, "the operating system", strings.TrimPrefix(message, vmpod.Program+": "))
}

// containerOf returns the status of the VM's container.
func containerOf(pod *corev1.Pod) corev1.ContainerStatus {
	i := slices.IndexFunc(pod.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool { return s.Name == vmpod.Container })
	if i < 0 {
		return corev1.ContainerStatus{}
	}
	return pod.Status.ContainerStatuses[i]
}

// endOf returns the terminated state of the VM's container, or of an init container that failed.
func endOf(pod *corev1.Pod) corev1.ContainerStateTerminated {
	if end := containerOf(pod).State.Terminated; end != nil {
		return *end
	}
	for _, s := range pod.Status.InitContainerStatuses {
		if end := s.State.Terminated; end != nil && end.ExitCode != 0 {
			return *end
		}
	}
	return corev1.ContainerStateTerminated{}
}
