package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/gangmeta"
	"muster.sh/muster/internal/pod/gpuclaim"
)

const (
	// Container is the name of the application container.
	Container = "main"
	// A track is a group of pods that run the same version: stable for the serving version, and next for the canary
	// version.
	stable, next = "stable", "next"
	// filesVolume is the name of the volume with the inline files.
	filesVolume = "files"
	// drainSeconds is how long a terminating pod keeps serving, so that proxies have time to remove its endpoint.
	drainSeconds = 5
)

// template returns the pod template of a version. Any change to its output replaces the pods of all Microservices at
// the next upgrade of Muster.
func template(ms *v1alpha1.Microservice, v *Version, track string, o *Options) corev1.PodTemplateSpec {
	spec, volumes := &v.Spec, volumesOf(ms, v)
	pod := corev1.PodTemplateSpec{
		ObjectMeta: metav1.ObjectMeta{Labels: trackLabels(ms, track), Annotations: gangmeta.WithFlavors(spec.PodAnnotations, ms.Annotations)},
		Spec: corev1.PodSpec{
			SchedulerName: o.SchedulerName, PriorityClassName: ms.Spec.PriorityClassName,
			ServiceAccountName: spec.ServiceAccountName, AutomountServiceAccountToken: new(spec.ServiceAccountName != ""),
			// Also set the deprecated field. Otherwise the API server would fill it, and would copy it back to
			// serviceAccountName when a user removes serviceAccountName.
			DeprecatedServiceAccount: spec.ServiceAccountName,
			EnableServiceLinks:       new(false), // Service links add environment variables for every Service in the namespace.
			ImagePullSecrets:         spec.ImagePullSecrets, NodeSelector: spec.NodeSelector, Tolerations: spec.Tolerations,
			SecurityContext: podSecurity(spec), Containers: []corev1.Container{container(spec, volumes)}, Volumes: volumes.all,
			TerminationGracePeriodSeconds: spec.TerminationGracePeriodSeconds,
		},
	}
	withLogFiles(&pod.Spec, spec.LogFiles, o.Image)
	for i := range spec.Sidecars {
		pod.Spec.InitContainers = append(pod.Spec.InitContainers, sidecar(&spec.Sidecars[i], &pod.Spec.Containers[0]))
	}
	pod.Labels[v1alpha1.ManagedByLabel] = v1alpha1.ManagedBy
	pod.Labels[v1alpha1.MicroserviceVersionLabel] = strconv.FormatInt(v.Number, 10)
	_ = gpuclaim.ConvertPod(&pod.Spec) // servicespec.Validate has checked the resources.
	if queue := cmp.Or(ms.Spec.Queue, ms.Labels[v1alpha1.QueueLabel]); queue != "" {
		pod.Labels[v1alpha1.QueueLabel] = queue
	}
	return pod
}

// trackLabels returns the labels that select either the stable pods or the canary pods, depending on track.
func trackLabels(ms *v1alpha1.Microservice, track string) map[string]string {
	return map[string]string{v1alpha1.MicroserviceLabel: ms.Name, v1alpha1.MicroserviceTrackLabel: track}
}

func podSecurity(spec *v1alpha1.MicroserviceVersion) *corev1.PodSecurityContext {
	if spec.SecurityContext != nil {
		return spec.SecurityContext
	}
	return &corev1.PodSecurityContext{SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault}}
}

func container(spec *v1alpha1.MicroserviceVersion, volumes *volumes) corev1.Container {
	c := corev1.Container{
		Name: Container, Image: spec.Image, Command: spec.Command, Args: spec.Args, Env: spec.Env,
		EnvFrom: spec.EnvFrom, Resources: spec.Resources,
		ReadinessProbe: spec.ReadinessProbe, LivenessProbe: spec.LivenessProbe, StartupProbe: spec.StartupProbe, VolumeMounts: volumes.mounts,
		SecurityContext: &corev1.SecurityContext{AllowPrivilegeEscalation: new(false)},
		// The end of the log best explains why the application failed.
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
	// Applications that run as root may need capabilities to switch users. Non-root applications need no capabilities,
	// and the restricted Pod Security level requires dropping them.
	if security := spec.SecurityContext; security != nil && ptr.Deref(security.RunAsNonRoot, false) {
		c.SecurityContext.Capabilities = &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}}
	}
	for i := range spec.Ports {
		c.Ports = append(c.Ports, corev1.ContainerPort{
			Name: portName(&spec.Ports[i]), ContainerPort: spec.Ports[i].Port, Protocol: transport(&spec.Ports[i]),
		})
	}
	// The application keeps at least half of a short grace period for its own shutdown.
	drain := min(drainSeconds, ptr.Deref(spec.TerminationGracePeriodSeconds, corev1.DefaultTerminationGracePeriodSeconds)/2)
	if len(spec.Ports) > 0 && drain > 0 {
		c.Lifecycle = &corev1.Lifecycle{PreStop: &corev1.LifecycleHandler{Sleep: &corev1.SleepAction{Seconds: drain}}}
	}
	if c.ReadinessProbe == nil {
		c.ReadinessProbe = defaultProbe(spec)
	}
	return c
}

// sidecar returns an init container that keeps running. The kubelet stops it after the application has exited.
func sidecar(s *v1alpha1.MicroserviceSidecar, main *corev1.Container) corev1.Container {
	return corev1.Container{
		Name: s.Name, Image: s.Image, Command: s.Command, Args: s.Args, Env: s.Env, EnvFrom: s.EnvFrom, Resources: s.Resources,
		ReadinessProbe: s.ReadinessProbe, StartupProbe: s.StartupProbe, RestartPolicy: ptr.To(corev1.ContainerRestartPolicyAlways),
		VolumeMounts: main.VolumeMounts, SecurityContext: main.SecurityContext, TerminationMessagePolicy: main.TerminationMessagePolicy,
	}
}

// defaultProbe returns a TCP probe for the first port that is not UDP, or nil if there is no such port.
func defaultProbe(spec *v1alpha1.MicroserviceVersion) *corev1.Probe {
	i := slices.IndexFunc(spec.Ports, func(p v1alpha1.MicroservicePort) bool { return p.Protocol != v1alpha1.MicroserviceUDP })
	if i < 0 {
		return nil
	}
	return &corev1.Probe{
		ProbeHandler:  corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: intstr.FromInt32(spec.Ports[i].Port)}},
		PeriodSeconds: 5,
	}
}

// portName returns the name of a port. It defaults to the protocol and number, such as http-80.
func portName(p *v1alpha1.MicroservicePort) string {
	return cmp.Or(p.Name, fmt.Sprintf("%s-%d", strings.ToLower(string(cmp.Or(p.Protocol, v1alpha1.MicroserviceHTTP))), p.Port))
}

func isHTTP(p *v1alpha1.MicroservicePort) bool {
	return p.Protocol != v1alpha1.MicroserviceTCP && p.Protocol != v1alpha1.MicroserviceUDP
}

func transport(p *v1alpha1.MicroservicePort) corev1.Protocol {
	if p.Protocol == v1alpha1.MicroserviceUDP {
		return corev1.ProtocolUDP
	}
	return corev1.ProtocolTCP
}
