package plan

import (
	"cmp"
	"math"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/internal/vm/vmpod"
)

// Options holds the administrator's settings for LightVMs.
type Options struct {
	SchedulerName string
	// Image is the image that contains the Muster binary for the pod.
	Image string
	// MachineImage is the default image for VMs.
	MachineImage     string
	RuntimeClassName string
	// DataVolumes enables data volume mode, for nodes without user namespaces. In this mode, only a few directories of
	// a VM persist.
	DataVolumes bool
}

// shutdown is the time in seconds that a VM may take to shut down. systemd gives each service up to 90 seconds.
const shutdown = 100

func labels(vm *v1alpha1.LightVM) map[string]string {
	return map[string]string{v1alpha1.LightVMLabel: vm.Name, v1alpha1.ManagedByLabel: v1alpha1.ManagedBy}
}

func owner(vm *v1alpha1.LightVM) []metav1.OwnerReference {
	return []metav1.OwnerReference{*metav1.NewControllerRef(vm, v1alpha1.GroupVersion.WithKind("LightVM"))}
}

// Image returns the image of a VM, or "" if neither the VM nor the administrator specifies an image.
func Image(vm *v1alpha1.LightVM, o Options) string { return cmp.Or(vm.Spec.Image, o.MachineImage) }

// pinImage returns an image with the digest of a container's image ID, or "" if the ID has no digest. The ID itself can
// name any repository from which the node has pulled the same image.
func pinImage(image, id string) string {
	name, _, _ := strings.Cut(image, "@")
	if _, digest, found := strings.Cut(id, "@"); found {
		return name + "@" + digest
	}
	return ""
}

// Pod returns the pod of a LightVM. The scheduler treats the pod as a gang with one member, which waits in a queue and
// uses quota like any other gang.
func Pod(vm *v1alpha1.LightVM, o Options) *corev1.Pod {
	s := &vm.Spec
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: vm.Namespace, Name: vmpod.Name(vm.Name), Labels: labels(vm), OwnerReferences: owner(vm),
			Annotations: map[string]string{v1alpha1.GangMembersAnnotation: "1"},
		},
		Spec: corev1.PodSpec{
			Hostname: vm.Name, SchedulerName: o.SchedulerName, PriorityClassName: s.PriorityClassName,
			NodeSelector: s.NodeSelector, Tolerations: s.Tolerations, ImagePullSecrets: s.ImagePullSecrets,
			RestartPolicy: corev1.RestartPolicyNever, TerminationGracePeriodSeconds: ptr.To[int64](shutdown),
			// Root in the VM is an unprivileged user on the node.
			HostUsers:                    new(false),
			AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false),
			SecurityContext: &corev1.PodSecurityContext{SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault}},
			InitContainers:  []corev1.Container{installer(cmp.Or(o.Image, Image(vm, o)))},
			Containers:      []corev1.Container{machine(vm, o)},
			Volumes: []corev1.Volume{
				{Name: "muster", VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}},
				{Name: "disk", VolumeSource: diskVolume(vm)},
				{Name: "limits", VolumeSource: limits()},
			},
		},
	}
	if list := vm.Annotations[v1alpha1.FlavorsAnnotation]; list != "" {
		pod.Annotations[v1alpha1.FlavorsAnnotation] = list
	}
	_ = gpuclaim.ConvertPod(&pod.Spec) // The reconciler has checked the resources.
	if queue := cmp.Or(s.Queue, vm.Labels[v1alpha1.QueueLabel]); queue != "" {
		pod.Labels[v1alpha1.QueueLabel] = queue
	}
	if sysctls := vm.Annotations[v1alpha1.SysctlsAnnotation]; sysctls != "" {
		pod.Annotations[v1alpha1.SysctlsAnnotation] = sysctls
	}
	if o.RuntimeClassName != "" {
		pod.Spec.RuntimeClassName = &o.RuntimeClassName
	}
	if s.SSHKeys != "" {
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: "keys", VolumeSource: corev1.VolumeSource{
			Secret: &corev1.SecretVolumeSource{SecretName: s.SSHKeys, DefaultMode: ptr.To[int32](0o444)},
		}})
	}
	if class := s.Disk.StorageClassName; class != nil {
		pod.Annotations[storageClassAnnotation] = *class
	}
	withFirstStart(pod, s.FirstStart)
	withLogSources(&pod.Spec, &vm.Spec)
	if o.DataVolumes {
		withDataVolume(&pod.Spec)
	}
	return pod
}

// limits returns a downward API volume with the CPU and memory limits from the pod's spec, and the limits that the
// kubelet has applied.
func limits() corev1.VolumeSource {
	file := func(name, of, unit string) corev1.DownwardAPIVolumeFile {
		return corev1.DownwardAPIVolumeFile{Path: name, ResourceFieldRef: &corev1.ResourceFieldSelector{
			ContainerName: vmpod.Container, Resource: of, Divisor: resource.MustParse(unit),
		}}
	}
	granted := func(name string) corev1.DownwardAPIVolumeFile {
		return corev1.DownwardAPIVolumeFile{Path: vmpod.Granted + name, FieldRef: &corev1.ObjectFieldSelector{
			FieldPath: "metadata.annotations['" + grantedAnnotation(name) + "']",
		}}
	}
	return corev1.VolumeSource{DownwardAPI: &corev1.DownwardAPIVolumeSource{Items: []corev1.DownwardAPIVolumeFile{
		file(vmpod.LimitOfCPU, "limits.cpu", "1m"), file(vmpod.LimitOfMemory, "limits.memory", "1"),
		granted(vmpod.LimitOfCPU), granted(vmpod.LimitOfMemory),
	}}}
}

// installer returns the init container that copies the Muster binary into the pod, so that VM images need not include
// it. sshd requires the binary to be owned by root.
func installer(image string) corev1.Container {
	resources := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m"), corev1.ResourceMemory: resource.MustParse("64Mi")}
	return corev1.Container{
		Name: "muster", Image: image, Command: []string{vmpod.Program, "install", vmpod.ProgramDir},
		Resources: corev1.ResourceRequirements{Requests: resources, Limits: resources},
		SecurityContext: &corev1.SecurityContext{
			RunAsUser: ptr.To[int64](0), RunAsGroup: ptr.To[int64](0),
			AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		},
		VolumeMounts: []corev1.VolumeMount{{Name: "muster", MountPath: vmpod.ProgramDir}},
	}
}

// machine returns the container whose first process executes systemd.
func machine(vm *v1alpha1.LightVM, o Options) corev1.Container {
	c := corev1.Container{
		Name: vmpod.Container, Image: Image(vm, o), Command: []string{vmpod.ProgramDir + "/" + vmpod.Program, "start"}, WorkingDir: "/",
		Resources: vm.Spec.Resources,
		// The container's terminal is the VM's console, which "kubectl attach" connects to.
		TTY: true, Stdin: true,
		// A reboot restarts the same container, which keeps the disk and the address.
		RestartPolicy: ptr.To(corev1.ContainerRestartPolicyNever),
		RestartPolicyRules: []corev1.ContainerRestartRule{{
			Action: corev1.ContainerRestartRuleActionRestart,
			ExitCodes: &corev1.ContainerRestartRuleOnExitCodes{
				Operator: corev1.ContainerRestartRuleOnExitCodesOpIn, Values: []int32{vmpod.ExitReboot},
			},
		}},
		SecurityContext: &corev1.SecurityContext{
			RunAsUser: ptr.To[int64](0), RunAsGroup: ptr.To[int64](0),
			Capabilities: &corev1.Capabilities{Add: []corev1.Capability{
				"SYS_BOOT",  // to distinguish a reboot from a power-off
				"SYS_ADMIN", // to mount the disk, only in the pod's user namespace; dropped before systemd starts
				"SYS_TIME",  // to count the uptime from the VM's start; also dropped before systemd starts
			}},
			// The default profile denies all mounts.
			AppArmorProfile: &corev1.AppArmorProfile{Type: corev1.AppArmorProfileTypeUnconfined},
		},
		Ports: []corev1.ContainerPort{{Name: "ssh", ContainerPort: vmpod.SSHPort}},
		VolumeMounts: []corev1.VolumeMount{
			{Name: "muster", MountPath: vmpod.ProgramDir}, {Name: "disk", MountPath: vmpod.DiskDir},
			{Name: "limits", MountPath: vmpod.LimitsDir, ReadOnly: true},
		},
		// sshd logs each probe, so probes are frequent only during the boot. The startup probe must never restart the VM.
		StartupProbe:   &corev1.Probe{ProbeHandler: sshProbe(), PeriodSeconds: 1, TimeoutSeconds: 5, FailureThreshold: math.MaxInt32},
		ReadinessProbe: &corev1.Probe{ProbeHandler: sshProbe(), PeriodSeconds: 30, TimeoutSeconds: 5},
		Lifecycle: &corev1.Lifecycle{
			PreStop: &corev1.LifecycleHandler{Exec: &corev1.ExecAction{Command: []string{vmpod.Inside + "/" + vmpod.Program, "stop"}}},
		},
		// The last console output best explains why a VM did not start.
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
	if vm.Spec.SSHKeys != "" {
		c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "keys", MountPath: vmpod.KeysDir, ReadOnly: true})
	}
	return c
}

func sshProbe() corev1.ProbeHandler {
	return corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: intstr.FromInt32(vmpod.SSHPort)}}
}
