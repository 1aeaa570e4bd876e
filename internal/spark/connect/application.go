package connect

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/kubeflow/spark-operator/v2/pkg/common"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	muster "muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/pod/gangmeta"
)

const (
	// Label is set on all objects that belong to a SparkConnect. Its value is the name of the SparkConnect.
	Label = common.LabelSparkConnectName
	// CreatedLabel marks the Services that the operator creates for SparkConnects.
	CreatedLabel = common.LabelCreatedBySparkOperator

	serverClass = "org.apache.spark.sql.connect.service.SparkConnectServer"
	// inImage is Spark's name for an application resource that is already on the image's classpath.
	inImage      = "spark-internal"
	serverSuffix = "-server"
	hadoopPrefix = "spark.hadoop."
)

// Application returns the SparkApplication that runs the server. It has the same name as the SparkConnect.
func Application(conn *v1alpha1.SparkConnect) *v1beta2.SparkApplication {
	spec := conn.Spec.DeepCopy()
	app := &v1beta2.SparkApplication{
		ObjectMeta: metav1.ObjectMeta{
			Name: conn.Name, Namespace: conn.Namespace, Labels: labelled(conn, conn.Labels),
			Annotations:     map[string]string{bookkeeping.ConnectGeneration: strconv.FormatInt(conn.Generation, 10)},
			OwnerReferences: []metav1.OwnerReference{ownerReference(conn)},
		},
		Spec: v1beta2.SparkApplicationSpec{
			Type: v1beta2.SparkApplicationTypeScala, Mode: v1beta2.DeployModeCluster,
			SparkVersion: spec.SparkVersion, Image: spec.Image, MainClass: new(serverClass), MainApplicationFile: new(inImage),
			SparkConf: spec.SparkConf, HadoopConf: hadoop(spec.HadoopConf), Suspend: suspend(conn),
			RestartPolicy: restartPolicy(conn),
			Driver: v1beta2.DriverSpec{
				SparkPodSpec: withReadinessProbe(podSpec(spec.Server.SparkPodSpec, common.SparkDriverContainerName), conn),
				PodName:      new(conn.Name + serverSuffix),
			},
			Executor: v1beta2.ExecutorSpec{
				SparkPodSpec: podSpec(spec.Executor.SparkPodSpec, common.Spark3DefaultExecutorContainerName),
				Instances:    spec.Executor.Instances,
			},
		},
	}
	app.Annotations = gangmeta.WithFlavors(app.Annotations, conn.Annotations)
	size(&app.Spec.Driver, conn.Spec.SparkConf)
	if unknown := conn.Annotations[bookkeeping.IgnoredFields]; unknown != "" {
		app.Annotations[bookkeeping.IgnoredFields] = strings.ReplaceAll(unknown, "spec.server.", "spec.driver.")
	}
	if spec.DynamicAllocation != nil {
		app.Spec.DynamicAllocation = new(v1beta2.DynamicAllocation(*spec.DynamicAllocation))
	}
	return app
}

// restartPolicy returns the server's restart policy. A session's server restarts only if its pod is lost. If the server
// fails, the session must end, because its client learns the reason only then.
func restartPolicy(conn *v1alpha1.SparkConnect) v1beta2.RestartPolicy {
	if conn.Labels[muster.SparkSessionLabel] != "" {
		return v1beta2.RestartPolicy{Type: v1beta2.RestartPolicyOnFailure, OnFailureRetries: ptr.To[int32](0)}
	}
	return v1beta2.RestartPolicy{Type: v1beta2.RestartPolicyAlways}
}

// suspend returns the value for the application's spec.suspend.
func suspend(conn *v1alpha1.SparkConnect) *bool {
	if conn.Annotations[muster.SuspendAnnotation] != "true" {
		return nil
	}
	return new(true)
}

// podSpec converts the pod spec of the server or the executors to a SparkApplication pod spec. It copies the image from
// the template's container to the image field, because that image must take precedence over spec.image. Otherwise
// Spark's settings would override the template's image.
func podSpec(role v1alpha1.SparkPodSpec, container string) v1beta2.SparkPodSpec {
	spec := v1beta2.SparkPodSpec{Cores: role.Cores, Memory: role.Memory, Template: role.Template}
	if role.Template == nil || len(role.Template.Spec.Containers) == 0 {
		return spec
	}
	if image := containerOf(role.Template, container).Image; image != "" {
		spec.Image = &image
	}
	return spec
}

// containerOf returns the template container that Spark uses: the container with the given name, or else the first.
func containerOf(template *corev1.PodTemplateSpec, name string) *corev1.Container {
	containers := template.Spec.Containers
	return &containers[max(0, slices.IndexFunc(containers, func(c corev1.Container) bool { return c.Name == name }))]
}

// probePeriod is the period of the server's readiness probe, in seconds.
const probePeriod = 2

// withReadinessProbe adds a probe that makes the server's pod ready only when the server listens, which is many seconds
// after the container starts. It keeps a probe that the user has set.
func withReadinessProbe(spec v1beta2.SparkPodSpec, conn *v1alpha1.SparkConnect) v1beta2.SparkPodSpec {
	port, err := portNumber(conn, ports[0].key, ports[0].unset)
	if err != nil {
		return spec // The function Service reports the invalid port, and no server is created.
	}
	if spec.Template == nil {
		spec.Template = &corev1.PodTemplateSpec{}
	}
	if len(spec.Template.Spec.Containers) == 0 {
		spec.Template.Spec.Containers = []corev1.Container{{Name: common.SparkDriverContainerName}}
	}
	server := containerOf(spec.Template, common.SparkDriverContainerName)
	if server.ReadinessProbe == nil {
		server.ReadinessProbe = &corev1.Probe{
			ProbeHandler:  corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: intstr.FromInt32(port)}},
			PeriodSeconds: probePeriod,
		}
	}
	return spec
}

// hadoop removes the optional prefix "spark.hadoop." from the keys of conf.
func hadoop(conf map[string]string) map[string]string {
	var trimmed map[string]string
	for key, value := range conf {
		if trimmed == nil {
			trimmed = map[string]string{}
		}
		trimmed[strings.TrimPrefix(key, hadoopPrefix)] = value
	}
	return trimmed
}

// IsCurrent reports whether an application was generated from the current generation of the SparkConnect. It does not
// compare specs: another operator version may generate a different spec, and such a difference must not restart the
// server.
func IsCurrent(app *v1beta2.SparkApplication, conn *v1alpha1.SparkConnect) bool {
	return app.Annotations[bookkeeping.ConnectGeneration] == strconv.FormatInt(conn.Generation, 10) &&
		ptr.Deref(app.Spec.Suspend, false) == ptr.Deref(suspend(conn), false) // Suspending does not change the generation.
}

// labelled returns a copy of labels with the label that names the SparkConnect.
func labelled(conn *v1alpha1.SparkConnect, labels map[string]string) map[string]string {
	all := maps.Clone(labels)
	if all == nil {
		all = map[string]string{}
	}
	all[Label] = conn.Name
	return all
}

func ownerReference(conn *v1alpha1.SparkConnect) metav1.OwnerReference {
	return *metav1.NewControllerRef(conn, v1alpha1.SchemeGroupVersion.WithKind("SparkConnect"))
}
