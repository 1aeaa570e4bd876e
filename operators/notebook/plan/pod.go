package plan

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/internal/notebook/notebookspec"
	"muster.sh/muster/operators/sparkaccount"
)

// Options holds the administrator's settings for Notebooks.
type Options struct {
	SchedulerName string
	// Image is the image that contains the Muster binary for the pod. If it is empty, the Notebook's image must contain
	// the binary.
	Image string
	// IdleTimeout is the default idle timeout.
	IdleTimeout time.Duration
}

const (
	// usersGroup is the group that may write to the home volume, as in the official Jupyter images.
	usersGroup = 100
	// generationAnnotation records the generation of the Notebook that a pod was created from. The key avoids the
	// prefix muster.sh/, because the scheduler warns about unknown annotations with that prefix.
	generationAnnotation = "notebook.muster.sh/generation"
)

func labels(nb *v1alpha1.Notebook) map[string]string {
	return map[string]string{v1alpha1.NotebookLabel: nb.Name, v1alpha1.ManagedByLabel: v1alpha1.ManagedBy}
}

// Pod returns the pod of a Notebook. The scheduler treats the pod as a gang with one member, which waits in a queue and
// uses quota like any other gang.
func Pod(nb *v1alpha1.Notebook, s *v1alpha1.NotebookSettings, o Options) *corev1.Pod {
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: nb.Namespace, Name: notebookpod.Name(nb.Name), Labels: labels(nb),
			Annotations:     map[string]string{v1alpha1.GangMembersAnnotation: "1", generationAnnotation: strconv.FormatInt(nb.Generation, 10)},
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(nb, v1alpha1.GroupVersion.WithKind("Notebook"))},
		},
		Spec: corev1.PodSpec{
			SchedulerName: o.SchedulerName, RestartPolicy: corev1.RestartPolicyNever, PriorityClassName: s.PriorityClassName,
			NodeSelector: s.NodeSelector, Tolerations: s.Tolerations, SecurityContext: podSecurity(s),
			ServiceAccountName: s.ServiceAccountName, AutomountServiceAccountToken: new(s.ServiceAccountName != "" || s.Spark != nil),
			ImagePullSecrets:   s.ImagePullSecrets,
			EnableServiceLinks: new(false), // Service links add environment variables for every Service in the namespace.
			Containers:         []corev1.Container{container(nb, s, o)},
			Volumes: []corev1.Volume{
				{Name: "home", VolumeSource: homeVolume(nb, s)},
				{Name: notebookspec.BinaryVolume, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}},
			},
		},
	}
	addVolumes(&pod.Spec, s)
	if share, ok := GPUShare(s); ok {
		share.Claim(&pod.Spec)
	}
	if list := nb.Annotations[v1alpha1.FlavorsAnnotation]; list != "" {
		pod.Annotations[v1alpha1.FlavorsAnnotation] = list
	}
	if s.Queue != "" {
		pod.Labels[v1alpha1.QueueLabel] = s.Queue
	}
	if o.Image != "" {
		pod.Spec.InitContainers = []corev1.Container{notebookspec.Installer(o.Image)}
	}
	if s.Spark != nil && s.ServiceAccountName == "" {
		pod.Spec.ServiceAccountName = sparkaccount.Notebook.Name
	}
	return pod
}

// isOutdated reports whether a pod has never run, and was created from an earlier spec.
func isOutdated(nb *v1alpha1.Notebook, pod *corev1.Pod) bool {
	generation, err := strconv.ParseInt(pod.Annotations[generationAnnotation], 10, 64)
	return err == nil && generation < nb.Generation && pod.Status.Phase == corev1.PodPending
}

func podSecurity(s *v1alpha1.NotebookSettings) *corev1.PodSecurityContext {
	if s.SecurityContext != nil {
		return s.SecurityContext
	}
	return &corev1.PodSecurityContext{
		FSGroup: new(int64(usersGroup)), FSGroupChangePolicy: ptr.To(corev1.FSGroupChangeOnRootMismatch),
		SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
	}
}

func container(nb *v1alpha1.Notebook, s *v1alpha1.NotebookSettings, o Options) corev1.Container {
	binary := notebookpod.Program
	if o.Image != "" {
		binary = notebookspec.BinaryDir + "/" + binary
	}
	idle, home := o.IdleTimeout, cmp.Or(s.Home.Path, homePath)
	if s.IdleTimeout != nil {
		idle = s.IdleTimeout.Duration
	}
	c := corev1.Container{
		Name: notebookpod.Container, Image: s.Image, WorkingDir: home,
		Command: []string{binary, "server"},
		Args: []string{
			"--kind=" + string(s.Server), "--path=" + notebookpod.Path(nb.Namespace, nb.Name), "--home=" + home, "--idle-timeout=" + idle.String(),
		},
		Env:       slices.Concat([]corev1.EnvVar{{Name: "HOME", Value: home}}, s.Env),
		EnvFrom:   s.EnvFrom,
		Resources: s.Resources, SecurityContext: notebookspec.Confined(),
		Ports: []corev1.ContainerPort{{Name: "activity", ContainerPort: notebookpod.ActivityPort}},
		VolumeMounts: []corev1.VolumeMount{
			{Name: "home", MountPath: home}, {Name: notebookspec.BinaryVolume, MountPath: notebookspec.BinaryDir},
		},
		ReadinessProbe: &corev1.Probe{
			ProbeHandler: corev1.ProbeHandler{
				HTTPGet: &corev1.HTTPGetAction{Path: notebookpod.ReadyPath, Port: intstr.FromInt32(notebookpod.ActivityPort)},
			},
			PeriodSeconds: 2, TimeoutSeconds: 5,
		},
		// The end of the log best explains why the server failed.
		TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
	}
	if s.Spark != nil {
		c.Args = append(c.Args, sparkArgs(nb, s, o)...)
		c.Env = append(c.Env, corev1.EnvVar{
			Name: "MUSTER_POD_IP", ValueFrom: &corev1.EnvVarSource{FieldRef: &corev1.ObjectFieldSelector{FieldPath: "status.podIP"}},
		})
	}
	return c
}
