package plan

import (
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/api/v1alpha1"
)

func amounts(cpu, memory string) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(memory)}
}

func TestTheMachineSeesTheGrantedSizeAndIsChargedForGrowth(t *testing.T) {
	size := func(cpu, memory string) corev1.ResourceRequirements {
		list := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(memory)}
		return corev1.ResourceRequirements{Requests: list, Limits: list}
	}
	// The node has refused 100 CPUs, so the queue is charged for 1.
	vm, granted := &v1alpha1.LightVM{Spec: v1alpha1.LightVMSpec{Resources: size("100", "1Gi")}}, size("1", "1Gi")
	pod := Pod(vm, Options{})
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "machine", Resources: &granted, AllocatedResources: granted.Requests}}
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodResizePending, Status: corev1.ConditionTrue, Reason: corev1.PodReasonInfeasible}}
	annotated := WithGrantedSize(pod)
	if annotated.Annotations[grantedAnnotation("cpu")] != "1000" || annotated.Annotations[grantedAnnotation("memory")] != "1073741824" || WithGrantedSize(annotated) != nil {
		t.Errorf("the annotations are %v", annotated.Annotations)
	}
	vm.Spec.Resources = size("4", "512Mi")
	if growth := Growth(pod, Resize(vm, pod)); len(growth) != 1 || growth.Cpu().Value() != 3 {
		t.Errorf("the growth is %v, want 3 CPUs", growth)
	}
}

func TestVMHasNoPrivilegesOnItsNode(t *testing.T) {
	vm := machineOf("m:1")
	vm.Spec.Queue, vm.Spec.FirstStart = "games", "echo $(hostname) > /tmp/$$"
	pod := Pod(vm, Options{SchedulerName: "muster", Image: "muster:1"})
	s := pod.Spec
	if *s.HostUsers || *s.AutomountServiceAccountToken || s.HostNetwork || s.HostPID || s.Containers[0].SecurityContext.Privileged != nil {
		t.Errorf("got pod spec %+v", s)
	}
	if pod.Labels[v1alpha1.QueueLabel] != "games" || s.SchedulerName != "muster" || s.InitContainers[0].Image != "muster:1" {
		t.Errorf("got pod %+v", pod)
	}
	if script := s.Containers[0].Env[0].Value; script != "echo $$(hostname) > /tmp/$$$$" {
		t.Errorf("Kubernetes would expand variables in %q", script)
	}
}

func TestAMachineIsResizedWhileItRuns(t *testing.T) {
	vm := machineOf("m:1")
	vm.Spec.Resources.Limits = amounts("2", "2Gi")
	pod := podOf(vm, time.Hour, runs(time.Hour, true))
	pod.Spec.Containers[0].Resources.Requests = amounts("2", "2Gi") // as the API server does
	if got := Resize(vm, pod); got != nil {
		t.Errorf("resized to %+v", got.Spec.Containers[0].Resources)
	}
	vm.Spec.Resources.Limits = amounts("2000m", "4Gi")
	got := Resize(vm, pod).Spec.Containers[0].Resources
	if got.Requests.Memory().String() != "4Gi" || got.Limits.Memory().String() != "4Gi" || got.Requests.Cpu().String() != "2" {
		t.Errorf("resized to %+v", got)
	}
	// An unscheduled pod is replaced by a pod with the new size.
	pod.Spec.NodeName, vm.Generation, vm.Status.PodGeneration = "", 2, 1
	if !Next(vm, pod, Options{}, now).Delete {
		t.Error("the pod with the old size is kept")
	}
	// Changes that the cluster made to a new pod are kept.
	if vm.Status.PodGeneration = 2; Next(vm, pod, Options{}, now).Delete {
		t.Error("the pod is re-created in a loop")
	}
}

func TestAllocatedNodePortsAreKept(t *testing.T) {
	vm := machineOf("m:1")
	vm.Spec.Expose = &v1alpha1.LightVMExpose{Ports: []v1alpha1.LightVMPort{{Port: 22}, {Port: 53, Protocol: corev1.ProtocolUDP}}}
	services := Services(vm)
	names := []string{services[0].Name, services[1].Name}
	if !slices.Equal(names, []string{"t1-ports", "t1"}) {
		t.Fatalf("got Services %v", names)
	}
	is := services[0].DeepCopy()
	is.Spec.Ports[0].NodePort, is.Spec.Ports[1].NodePort = 30001, 30002
	if Differs(is, services[0]) {
		t.Error("allocated node ports are replaced")
	}
	vm.Spec.Expose.Ports[0].NodePort = 30022
	if !Differs(is, Services(vm)[0]) {
		t.Error("an explicit node port is ignored")
	}
}

func TestDataVolumeModeAddsNoCapabilities(t *testing.T) {
	vm, o := machineOf("m:1"), Options{DataVolumes: true}
	pod := podOf(vm, time.Hour, runs(time.Hour, true))
	node := pod.Spec.NodeName
	pod.Spec = Pod(vm, o).Spec
	pod.Spec.NodeName = node
	if security := pod.Spec.Containers[0].SecurityContext; pod.Spec.HostUsers != nil || security.Capabilities != nil || security.AppArmorProfile != nil {
		t.Errorf("got security context %+v", security)
	}
	if status := Next(vm, pod, o, now).Status; status.Phase != v1alpha1.LightVMRunning || status.Message != "" || status.DataVolume != onlyData {
		t.Errorf("got %+v", status)
	}
}

func TestThePodGetsThePullSecretsOfTheVM(t *testing.T) {
	vm := machineOf("m:1")
	vm.Spec.ImagePullSecrets = []corev1.LocalObjectReference{{Name: "registry"}}
	if got := Pod(vm, Options{}).Spec.ImagePullSecrets; !slices.Equal(got, vm.Spec.ImagePullSecrets) {
		t.Errorf("the pod has the pull secrets %v", got)
	}
}

func TestOnlyDeclaredLogSourcesGetSidecars(t *testing.T) {
	vm := &v1alpha1.LightVM{}
	plain := Pod(vm, Options{})
	if len(plain.Spec.InitContainers) != 1 {
		t.Errorf("a VM without log sources has the init containers %v", plain.Spec.InitContainers)
	}
	vm.Spec.LogJournal, vm.Spec.LogFiles = true, []v1alpha1.LogFile{{Name: "app", Path: "/var/log/app.log"}}
	if got := Pod(vm, Options{}).Spec.InitContainers; len(got) != 3 || got[1].Name != "log-journal" || got[2].Name != "log-app" {
		t.Errorf("got the init containers %v", got)
	}
	if !IsOutdated(vm, plain, Options{}) {
		t.Error("the pod without sidecars is not outdated")
	}
}

func TestAResizeKeepsTheQoSClassOfAVMWithoutLimits(t *testing.T) {
	vm := machineOf("m:1")
	pod := podOf(vm, time.Hour, runs(time.Hour, true))
	pod.Status.QOSClass, vm.Spec.Resources.Limits = corev1.PodQOSBurstable, amounts("2", "2Gi")
	resized := Resize(vm, pod)
	if got := resized.Spec.Containers[0].Resources; got.Requests.Cpu().String() != "1999m" || got.Limits.Cpu().String() != "2" {
		t.Errorf("resized to %+v", got)
	}
	if Resize(vm, resized) != nil {
		t.Error("the pod is resized in a loop")
	}
}
