package plan

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/internal/yamltext"
)

const (
	sparkConfDir  = "/etc/spark/conf"
	hadoopConfDir = "/etc/hadoop/conf"
)

// template returns the pod template of the driver or the executors: the user's template, plus the spec fields that have
// no equivalent Spark property.
func (p *planner) template(r role) *corev1.Pod {
	pod := &corev1.Pod{}
	if r.pod.Template != nil {
		pod.ObjectMeta, pod.Spec = *r.pod.Template.ObjectMeta.DeepCopy(), *r.pod.Template.Spec.DeepCopy()
	}
	spec := &pod.Spec
	if len(spec.Containers) == 0 {
		spec.Containers = []corev1.Container{{Name: r.container}}
	}
	container := containerOf(spec, r)
	p.shapeContainer(container, r)
	p.shapeVolumes(spec, container, r)
	p.shapePod(spec, r)
	return pod
}

// containerOf returns the container that Spark will use: the container with the default name, or else the first.
func containerOf(spec *corev1.PodSpec, r role) *corev1.Container {
	return &spec.Containers[max(0, slices.IndexFunc(spec.Containers, func(c corev1.Container) bool { return c.Name == r.container }))]
}

// executorTemplate returns the executor pod template as YAML, or "" if the template would be empty.
func (p *planner) executorTemplate(r role) (string, error) {
	pod := p.template(r)
	container := containerOf(&pod.Spec, r)
	container.Env = append(container.Env, r.pod.Env...)
	if equality.Semantic.DeepEqual(pod.Spec, corev1.PodSpec{Containers: []corev1.Container{{Name: r.container}}}) &&
		r.pod.Template == nil {
		return "", nil
	}
	pod.APIVersion, pod.Kind = "v1", "Pod"
	text, err := yamltext.Marshal(pod)
	if err != nil {
		return "", field.Invalid(r.path.Child("template"), "", fmt.Sprintf("cannot be encoded: %v", err))
	}
	return string(text), nil
}

func (p *planner) shapeContainer(c *corev1.Container, r role) {
	c.EnvFrom = append(c.EnvFrom, r.pod.EnvFrom...)
	for _, port := range r.ports {
		c.Ports = append(c.Ports, corev1.ContainerPort{
			Name: port.Name, ContainerPort: port.ContainerPort, Protocol: corev1.Protocol(port.Protocol),
		})
	}
	replace(&c.Lifecycle, r.lifecycle)
	replace(&c.SecurityContext, r.pod.SecurityContext)
	if gpu := r.pod.GPU; gpu != nil && gpu.Quantity > 0 {
		if c.Resources.Limits == nil {
			c.Resources.Limits = corev1.ResourceList{}
		}
		c.Resources.Limits[corev1.ResourceName(gpu.Name)] = *resource.NewQuantity(gpu.Quantity, resource.DecimalSI)
	}
	if port, exposed := p.metricsPort(r); exposed {
		c.Ports = append(c.Ports, port)
	}
}

func (p *planner) shapePod(spec *corev1.PodSpec, r role) {
	spec.HostAliases = append(spec.HostAliases, r.pod.HostAliases...)
	spec.Tolerations = append(spec.Tolerations, r.pod.Tolerations...)
	addContainers(&spec.InitContainers, r.pod.InitContainers)
	addContainers(&spec.Containers, r.pod.Sidecars)
	replace(&spec.Affinity, r.pod.Affinity)
	replace(&spec.DNSConfig, r.pod.DNSConfig)
	replace(&spec.SecurityContext, r.pod.PodSecurityContext)
	replace(&spec.TerminationGracePeriodSeconds, r.pod.TerminationGracePeriodSeconds)
	replace(&spec.ShareProcessNamespace, r.pod.ShareProcessNamespace)
	if r.pod.HostNetwork != nil && *r.pod.HostNetwork {
		// On the host network, cluster DNS names resolve only with this policy.
		spec.HostNetwork, spec.DNSPolicy = true, corev1.DNSClusterFirstWithHostNet
	}
	if class := text(r.priorityClass); class != "" {
		spec.PriorityClassName, spec.Priority, spec.PreemptionPolicy = class, nil, nil
	}
}

// replace sets *to to value, unless value is nil.
func replace[T any](to **T, value *T) {
	if value != nil {
		*to = value
	}
}

// addContainers appends the containers that a template does not already have.
func addContainers(to *[]corev1.Container, more []corev1.Container) {
	for _, c := range more {
		if !slices.ContainsFunc(*to, func(own corev1.Container) bool { return own.Name == c.Name && own.Image == c.Image }) {
			*to = append(*to, *c.DeepCopy())
		}
	}
}

// configDirEnv returns the environment variables that point to the mounted configuration directories.
func (p *planner) configDirEnv() []corev1.EnvVar {
	var env []corev1.EnvVar
	if text(p.app.Spec.HadoopConfigMap) != "" {
		env = append(env, corev1.EnvVar{Name: "HADOOP_CONF_DIR", Value: hadoopConfDir})
	}
	if text(p.app.Spec.SparkConfigMap) != "" {
		env = append(env, corev1.EnvVar{Name: "SPARK_CONF_DIR", Value: sparkConfDir})
	}
	return env
}
