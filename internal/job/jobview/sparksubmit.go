package jobview

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/spark/sparkconf"
)

// Submitted is the workload kind for applications that spark-submit starts directly. The driver pod is the only
// Kubernetes object that represents such an application, and provides the application's name.
var Submitted = &Kind{
	Name: "pod", API: "Pod",
	Title:     "spark-submit job",
	Version:   corev1.SchemeGroupVersion,
	selected:  sparkconf.LabelRole + "=" + sparkconf.RoleDriver + ",!" + Spark.Label,
	typed:     lenient.Reader[corev1.Pod](),
	read:      func(o client.Object) Job { return readDriver(o.(*corev1.Pod)) },
	run:       func(o client.Object) Run { return driverRun(o.(*corev1.Pod)) },
	Label:     sparkconf.LabelAppID,
	claims:    func(p *corev1.Pod) bool { return p.Labels[Spark.Label] == "" },
	group:     func(o client.Object) string { return o.GetLabels()[sparkconf.LabelAppID] },
	Role:      Spark.Role,
	Container: Spark.Container,
	lead:      Spark.lead,
	HasUI:     true,
	runsSpark: true,
}

func readDriver(driver *corev1.Pod) Job {
	j := Job{State: string(driver.Status.Phase), Queue: QueueOf(driver), Wanted: 1}
	j.Started = timeOf(driver.Status.StartTime)
	j.Failed = driver.Status.Phase == corev1.PodFailed
	j.Ended = j.Failed || driver.Status.Phase == corev1.PodSucceeded
	var last *corev1.ContainerStateTerminated
	for _, status := range driver.Status.ContainerStatuses {
		if exit := status.State.Terminated; exit != nil && j.Ended && exit.FinishedAt.After(j.Finished) {
			j.Finished, last = exit.FinishedAt.Time, exit
		}
	}
	if j.Failed {
		f := Spark.FailureOf(driver)
		j.Cause, j.Message = f.Cause, f.Message
		by := driver.Annotations[v1alpha1.CancelledByAnnotation]
		if code := recordedCause(driver, by); code != "" { // Muster's operators end a driver pod by setting a deadline in the past.
			j.Cause, j.Message = code, "stopped by "+by
		}
	} else if j.Ended && podloss.Interrupted(driver, last) {
		j.Failed, j.Cause, j.Message = true, cause.Evicted, "driver was "+cmp.Or(podloss.DescribeDisruption(driver), "deleted")
	}
	return j
}

func driverRun(driver *corev1.Pod) Run {
	return Run{
		Starting: driver.Status.Phase == corev1.PodPending && driver.Spec.NodeName != "" &&
			driver.Annotations[v1alpha1.CancelledByAnnotation] == "",
		InQueue: metav1.GetControllerOf(driver) == nil,
	}
}
