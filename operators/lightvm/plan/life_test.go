package plan

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/vm/vmpod"
)

var now = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

func ago(d time.Duration) metav1.Time { return metav1.Time{Time: now.Add(-d)} }

func machineOf(image string) *v1alpha1.LightVM {
	return &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1", UID: "u"}, Spec: v1alpha1.LightVMSpec{Image: image}}
}

// podOf returns the pod of a VM that has been on a node for the given time, with the changes applied.
func podOf(vm *v1alpha1.LightVM, on time.Duration, changes ...func(*corev1.Pod)) *corev1.Pod {
	pod := Pod(vm, Options{SchedulerName: "muster"})
	pod.Spec.NodeName, pod.Status.PodIP, pod.Status.Phase = "n1", "10.0.0.7", corev1.PodRunning
	pod.Status.Conditions = []corev1.PodCondition{
		{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: ago(on)},
		{Type: corev1.PodReadyToStartContainers, Status: corev1.ConditionTrue, LastTransitionTime: ago(on)},
	}
	for _, change := range changes {
		change(pod)
	}
	return pod
}

func runs(since time.Duration, ready bool) func(*corev1.Pod) {
	return func(pod *corev1.Pod) {
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: vmpod.Container, Ready: ready, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: ago(since)}}}}
	}
}

func ends(code int32, ran time.Duration, message string) func(*corev1.Pod) {
	return func(pod *corev1.Pod) {
		pod.Status.Phase = corev1.PodFailed
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: vmpod.Container, State: corev1.ContainerState{
			Terminated: &corev1.ContainerStateTerminated{ExitCode: code, Message: message, StartedAt: ago(ran), FinishedAt: ago(0)},
		}}}
	}
}

func TestNext(t *testing.T) {
	vm := machineOf("m:1")
	for name, tc := range map[string]struct {
		pod           *corev1.Pod
		phase         v1alpha1.LightVMPhase
		message       string
		stops, delete bool
	}{
		"running":                            {podOf(vm, time.Minute, runs(time.Minute, true)), v1alpha1.LightVMRunning, "", false, false},
		"booting":                            {podOf(vm, time.Minute, runs(time.Second, false)), v1alpha1.LightVMStarting, "the operating system is booting", false, false},
		"missing or slow sshd":               {podOf(vm, 2*time.Hour, runs(2*time.Hour, false)), v1alpha1.LightVMStarting, "try the console", false, false},
		"no user namespace":                  {podOf(vm, time.Second, func(pod *corev1.Pod) { pod.Spec.HostUsers = nil }), v1alpha1.LightVMFailed, "UserNamespacesSupport", true, true},
		"powered off":                        {podOf(vm, time.Hour, ends(130, time.Hour, "")), v1alpha1.LightVMStopped, "powered off", true, true},
		"reboot without a container restart": {podOf(vm, time.Hour, ends(129, time.Hour, "")), v1alpha1.LightVMWaiting, "reboots", false, true},
		"image without init":                 {podOf(vm, time.Hour, ends(1, time.Second, "muster-vm: the image has no init\r\n")), v1alpha1.LightVMFailed, "code 1: the image has no init", true, true},
		"late failure":                       {podOf(vm, time.Hour, ends(137, time.Hour, "")), v1alpha1.LightVMWaiting, "restarting", false, true},
		"no sandbox for a minute":            {podOf(vm, time.Minute, noSandbox), v1alpha1.LightVMStarting, "kubectl describe pod t1-vm", false, false},
		"no sandbox for a second":            {podOf(vm, time.Second, noSandbox), v1alpha1.LightVMStarting, "pulling the image", false, false},
		"image pull fails":                   {podOf(vm, time.Minute, lacksImage), v1alpha1.LightVMStarting, "ImagePullBackOff", false, false},
		"image pull fails for too long":      {podOf(vm, 6*time.Minute, lacksImage), v1alpha1.LightVMFailed, "gave up after 5m", true, true},
	} {
		t.Run(name, func(t *testing.T) {
			step := Next(vm, tc.pod, Options{}, now)
			if step.Status.Phase != tc.phase || !strings.Contains(step.Status.Message, tc.message) || step.Stop != tc.stops || step.Delete != tc.delete {
				t.Errorf("got %+v", step)
			}
			if address := step.Status.Address; (address == "") != tc.delete {
				t.Errorf("got address %q", address)
			}
		})
	}
}

// A user can fix the spec of a VM that cannot start without stopping the VM first.
func TestAMachineThatHasNotStartedFollowsItsSpec(t *testing.T) {
	for name, correct := range map[string]func(*v1alpha1.LightVMSpec){
		"image":       func(s *v1alpha1.LightVMSpec) { s.Image = "m:2" },
		"keys":        func(s *v1alpha1.LightVMSpec) { s.SSHKeys = "keys" },
		"class":       func(s *v1alpha1.LightVMSpec) { s.Disk.StorageClassName = new("fast") },
		"pull secret": func(s *v1alpha1.LightVMSpec) { s.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "registry"}} },
		"toleration":  func(s *v1alpha1.LightVMSpec) { s.Tolerations = []corev1.Toleration{{Key: "gpu"}} },
		"queue":       func(s *v1alpha1.LightVMSpec) { s.Queue = "other" },
		"disk":        func(s *v1alpha1.LightVMSpec) { s.Disk.ClaimName = "mine" },
	} {
		vm := machineOf("m:1")
		pod := podOf(vm, time.Minute, lacksImage)
		vm.Generation, vm.Status.PodGeneration = 2, 1
		correct(&vm.Spec)
		for phase, recreated := range map[corev1.PodPhase]bool{corev1.PodPending: true, corev1.PodRunning: false} {
			if pod.Status.Phase = phase; Next(vm, pod, Options{}, now).Delete != recreated {
				t.Errorf("changed %s in phase %s: re-created %v", name, phase, !recreated)
			}
		}
	}
}

func noSandbox(pod *corev1.Pod) { pod.Status.Conditions = pod.Status.Conditions[:1] }

func lacksImage(pod *corev1.Pod) {
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: vmpod.Container, State: corev1.ContainerState{
		Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff", Message: "no such image"},
	}}}
}

// A reboot keeps the address of a VM and resets its uptime.
func TestRebootIsReported(t *testing.T) {
	vm := machineOf("m:1")
	vm.Status = Next(vm, podOf(vm, time.Hour, runs(time.Hour, true)), Options{}, now).Status
	again := podOf(vm, time.Hour, runs(time.Second, false), func(pod *corev1.Pod) {
		pod.Status.ContainerStatuses[0].LastTerminationState.Terminated = &corev1.ContainerStateTerminated{ExitCode: vmpod.ExitReboot}
	})
	vm.Status = Next(vm, again, Options{}, now).Status
	if s := vm.Status; s.Phase != v1alpha1.LightVMStarting || s.Message != "it reboots" || s.Address == "" || s.StartedAt != nil {
		t.Errorf("during the reboot: got %+v", s)
	}
	again.Status.ContainerStatuses[0].Ready = true
	if s := Next(vm, again, Options{}, now).Status; s.Phase != v1alpha1.LightVMRunning || !s.StartedAt.Time.Equal(now.Add(-time.Second)) {
		t.Errorf("after the reboot: got %+v", s)
	}
}

func TestStoppedVMKeepsItsMessage(t *testing.T) {
	vm := machineOf("m:1")
	vm.Spec.Stopped = true
	vm.Status = v1alpha1.LightVMStatus{Phase: v1alpha1.LightVMFailed, Message: "no init"}
	if step := Next(vm, podOf(vm, time.Hour), Options{}, now); !step.Delete || step.Status.Message != "no init" {
		t.Errorf("got %+v", step)
	}
}

func TestTheReasonFromThePodsEventsIsReported(t *testing.T) {
	vm := machineOf("m:1")
	for waited, phase := range map[time.Duration]v1alpha1.LightVMPhase{time.Minute: v1alpha1.LightVMStarting, 6 * time.Minute: v1alpha1.LightVMFailed} {
		pod := podOf(vm, waited, noSandbox)
		step := Next(vm, pod, Options{}, now)
		step.Explain(jobview.Finding{Cause: cause.VolumeUnavailable, Message: `secret "keys" not found`}, pod, now)
		if !step.NoSandbox || step.Status.Phase != phase || !strings.HasPrefix(step.Status.Message, `secret "keys" not found`) {
			t.Errorf("after %s: got %+v", waited, step)
		}
	}
}

func TestAnEvictionIsReported(t *testing.T) {
	vm := machineOf("m:1")
	pod := podOf(vm, time.Hour, runs(time.Hour, true))
	vm.Status = Next(vm, pod, Options{}, now).Status
	pod.DeletionTimestamp = new(ago(0))
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue, Message: "Eviction API: evicting"}}
	if event := Next(vm, pod, Options{}, now).Event; event == nil || event.Reason != "LightVMRestarted" {
		t.Errorf("got event %+v", event)
	}
}

func TestStatusHasTheGrantedSize(t *testing.T) {
	for want, condition := range map[string]corev1.PodCondition{
		"waiting for the resize: node n does not have enough free capacity for 4 CPUs and 1.5 GiB of memory;": {Type: corev1.PodResizePending, Reason: corev1.PodReasonDeferred},
		"node n is too small for 4 CPUs and 1.5 GiB of memory,":                                               {Type: corev1.PodResizePending, Reason: corev1.PodReasonInfeasible},
		"the node cannot apply this size: why":                                                                {Type: corev1.PodResizeInProgress, Reason: corev1.PodReasonError},
	} {
		vm := machineOf("debian")
		vm.Spec.Resources.Limits = amounts("4", "1G")
		pod := podOf(vm, time.Hour, runs(time.Hour, true))
		pod.Spec.NodeName, pod.Spec.Containers[0].Resources.Requests = "n", amounts("3999m", "1536Mi")
		pod.Status.ContainerStatuses[0].Resources = &corev1.ResourceRequirements{Limits: amounts("1", "1000000000")}
		condition.Status, condition.Message = corev1.ConditionTrue, "why"
		pod.Status.Conditions = append(pod.Status.Conditions, condition)
		vm.Status = Next(vm, pod, Options{}, now).Status
		if s := vm.Status; s.CPU != "1" || s.Memory != "1G" || !strings.HasPrefix(s.Message, want) {
			t.Errorf("got the status %+v, want the message %q", s, want)
		}
		vm.Spec.Stopped = true
		if s := Next(vm, nil, Options{}, now).Status; s.CPU != "" || s.Memory != "" {
			t.Errorf("a stopped VM has the status %+v", s)
		}
	}
}

func TestAStoppedVMKeepsTheDigestOfItsImage(t *testing.T) {
	for id, want := range map[string]string{"other/name@sha256:1": "m:1@sha256:1", "sha256:2": ""} {
		pod := podOf(machineOf("m:1"), time.Minute, runs(time.Second, true))
		pod.Status.ContainerStatuses[0].ImageID = id
		step := alive(Step{}, pod, now)
		if step.setPhase(v1alpha1.LightVMStopped, "", ""); step.Status.PinnedImage != want {
			t.Errorf("got %q for the ID %s, want %q", step.Status.PinnedImage, id, want)
		}
	}
}
