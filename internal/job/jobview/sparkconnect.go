package jobview

import (
	sparkv1alpha1 "github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/spark/connect"
)

// SparkConnect is the kind of SparkConnects. A SparkApplication of the same name runs the server, and lists of jobs
// show that application.
var SparkConnect = &Kind{
	Name: "sparkconnect", API: "SparkConnect", Class: ServerClass,
	Title:     "Spark Connect server",
	GangOwner: Owner{Kind: "SparkApplication", Name: "%s"},
	Version:   sparkv1alpha1.SchemeGroupVersion,
	Templates: []string{"spec.server.template", "spec.executor.template"},
	Label:     Spark.Label, Role: Spark.Role, Container: Spark.Container, lead: Spark.lead,
	runsWithPods: true, resubmitsDriver: true, runsSpark: true,
	typed: lenient.Reader[sparkv1alpha1.SparkConnect](),
	read:  func(o client.Object) Job { return readSparkConnect(o.(*sparkv1alpha1.SparkConnect)) },
	planned: func(o client.Object) corev1.ResourceList {
		return plannedRequests(connect.Application(o.(*sparkv1alpha1.SparkConnect)))
	},
}

func readSparkConnect(conn *sparkv1alpha1.SparkConnect) Job {
	j := Job{State: "Pending", Queue: sparkQueue(connect.Application(conn)), Wanted: 1,
		Paused: conn.Annotations[v1alpha1.SuspendAnnotation] == "true"}
	if ready := meta.FindStatusCondition(conn.Status.Conditions, string(sparkv1alpha1.SparkConnectConditionServerPodReady)); ready != nil {
		j.Message = ready.Message
	}
	switch {
	case j.Paused:
		j.State = suspended
	case conn.Status.State == sparkv1alpha1.SparkConnectStateReady:
		j.State, j.Message = "Running", ""
	case conn.Status.State == sparkv1alpha1.SparkConnectStateFailed:
		j.State, j.Failed = "Failed", true
	}
	return j
}
