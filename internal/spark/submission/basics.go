package submission

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/spark/sparkconf"
)

const (
	keyImage           = "spark.kubernetes.container.image"
	keyDriverImage     = "spark.kubernetes.driver.container.image"
	keyPullPolicy      = "spark.kubernetes.container.image.pullPolicy"
	keyPullSecrets     = "spark.kubernetes.container.image.pullSecrets" //nolint:gosec // This is the name of a setting.
	keyDriverPodName   = "spark.kubernetes.driver.pod.name"
	keyScheduler       = "spark.kubernetes.scheduler.name"
	keyDriverScheduler = "spark.kubernetes.driver.scheduler.name"
	keyEscalation      = "spark.kubernetes.driver.securityContext.allowPrivilegeEscalation"
	keyEscalationBoth  = "spark.kubernetes.securityContext.allowPrivilegeEscalation"

	prefixLabel          = "spark.kubernetes.driver.label."
	prefixAnnotation     = "spark.kubernetes.driver.annotation."
	prefixEnv            = "spark.kubernetes.driverEnv."
	prefixSelector       = "spark.kubernetes.node.selector."
	prefixDriverSelector = "spark.kubernetes.driver.node.selector."

	labelAppName = "spark-app-name"
)

// basics sets the metadata, placement, image, ports, environment and resources of the driver pod.
func (b *builder) basics() {
	b.labels = b.driverLabels()
	b.metadata()
	b.placement()
	b.image()
	for _, p := range b.ports() {
		b.container.Ports = append(b.container.Ports, corev1.ContainerPort{
			Name: p.name, ContainerPort: p.inPod, Protocol: corev1.ProtocolTCP,
		})
	}
	b.environment()
	resources := b.conf.DriverResources(b.app.jvm())
	b.container.Resources.Requests = merged(b.container.Resources.Requests, resources.Requests)
	b.container.Resources.Limits = merged(b.container.Resources.Limits, resources.Limits)
	b.privileges()

	b.stored[keyDriverPodName] = b.pod.Name
	b.stored["spark.app.id"] = b.id.AppID
	b.stored["spark.kubernetes.submitInDriver"] = "true"
	b.stored[sparkconf.CommonFactorKey] = b.conf.CommonFactor(b.app.jvm())
}

// driverLabels returns the user's labels, and the labels that Spark uses to find its pods.
func (b *builder) driverLabels() map[string]string {
	own := map[string]string{
		sparkconf.LabelVersion: b.app.SparkVersion,
		sparkconf.LabelAppID:   b.id.AppID,
		sparkconf.LabelRole:    sparkconf.RoleDriver,
		labelAppName:           nameLabel(b.stored[keyAppName]),
	}
	labels := b.conf.WithPrefix(prefixLabel)
	if b.line.idInLabels {
		labels = b.substituted(prefixLabel)
	}
	for key := range own {
		if value, set := labels[key]; set {
			b.conf.Fail(prefixLabel+key, value, "is a label that Spark sets itself", "remove it")
		}
	}
	return merged(labels, own)
}

// substituted returns the settings with a prefix, with {{APP_ID}} and {{EXECUTOR_ID}} replaced in their values.
func (b *builder) substituted(prefix string) map[string]string {
	found := b.conf.WithPrefix(prefix)
	names := strings.NewReplacer("{{APP_ID}}", b.id.AppID, "{{EXECUTOR_ID}}", "")
	for key, value := range found {
		found[key] = names.Replace(value)
	}
	return found
}

func (b *builder) metadata() {
	b.pod.Name = b.prefix + "-driver"
	if _, name, found := b.conf.Text(keyDriverPodName); found {
		b.pod.Name = name
	}
	b.pod.Namespace = b.namespace
	b.pod.Labels = merged(b.pod.Labels, b.labels)
	b.pod.Annotations = merged(b.pod.Annotations, b.substituted(prefixAnnotation))
}

func (b *builder) placement() {
	b.pod.Spec.RestartPolicy = corev1.RestartPolicyNever
	b.pod.Spec.NodeSelector = merged(b.pod.Spec.NodeSelector,
		merged(b.conf.WithPrefix(prefixSelector), b.conf.WithPrefix(prefixDriverSelector)))
	if _, name, found := b.conf.Text(keyDriverScheduler, keyScheduler); found {
		b.pod.Spec.SchedulerName = name
	}
}

func (b *builder) image() {
	_, image, found := b.conf.Text(keyDriverImage, keyImage)
	if !found {
		b.conf.Fail(keyImage, "", "is not set", "set it to an image that contains Spark")
	}
	if b.line.versionInImage {
		image = strings.ReplaceAll(image, "{{SPARK_VERSION}}", b.app.SparkVersion)
	}
	b.container.Image = image
	b.container.ImagePullPolicy = corev1.PullPolicy(b.oneOf(keyPullPolicy, "IfNotPresent", "Always", "Never"))
	if b.container.Name == "" {
		b.container.Name = sparkconf.DriverContainer
	}
	_, secrets, _ := b.conf.Text(keyPullSecrets)
	for _, name := range list(secrets) {
		b.pod.Spec.ImagePullSecrets = append(b.pod.Spec.ImagePullSecrets, corev1.LocalObjectReference{Name: name})
	}
}

func (b *builder) environment() {
	user := b.app.User
	if b.app.ProxyUser != "" && b.line.proxyIsUser {
		user = b.app.ProxyUser
	}
	b.setEnv("SPARK_USER", user)
	b.setEnv("SPARK_APPLICATION_ID", b.id.AppID)
	variables := b.conf.WithPrefix(prefixEnv)
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		b.setEnv(name, variables[name])
	}
	b.container.Env = append(b.container.Env, corev1.EnvVar{
		Name: "SPARK_DRIVER_BIND_ADDRESS",
		ValueFrom: &corev1.EnvVarSource{
			FieldRef: &corev1.ObjectFieldSelector{APIVersion: "v1", FieldPath: "status.podIP"},
		},
	})
}

// privileges sets allowPrivilegeEscalation on Spark's container.
func (b *builder) privileges() {
	if !b.line.limitsPrivileges {
		return
	}
	if b.container.SecurityContext == nil {
		b.container.SecurityContext = &corev1.SecurityContext{}
	}
	b.container.SecurityContext.AllowPrivilegeEscalation = new(b.conf.Boolean(keyEscalation, b.conf.Boolean(keyEscalationBoth, false)))
}

// oneOf reads a setting that must have one of the given values. The first value is the default.
func (b *builder) oneOf(key string, values ...string) string {
	_, value, found := b.conf.Text(key)
	if !found {
		return values[0]
	}
	if !slices.Contains(values, value) {
		b.conf.Fail(key, value, "is not one of "+strings.Join(values, ", "), "use one of these values")
	}
	return value
}

// merged returns a copy of first, overridden by the entries of second.
func merged[M ~map[K]V, K comparable, V any](first, second M) M {
	if len(first)+len(second) == 0 {
		return nil
	}
	both := make(M, len(first)+len(second))
	maps.Copy(both, first)
	maps.Copy(both, second)
	return both
}
