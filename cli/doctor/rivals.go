package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	config "muster.sh/muster/api/config/v1alpha1"
)

// otherSchedulers looks for some that serve the same pods: each gives away the same capacity.
func (e *examination) otherSchedulers(ctx context.Context) ([]Finding, error) {
	all, err := e.schedulers()
	if err != nil {
		return nil, err
	}
	var found []Finding
	servedBy := map[string]string{}
	for i := range all {
		c, err := config.ParseScheduler([]byte(all[i].settings))
		if err != nil || all[i].isOff() {
			continue
		}
		names := c.GangSchedulerNames()
		if c.ServeDefaultScheduler {
			names = append(names, corev1.DefaultSchedulerName)
		}
		for _, name := range names {
			if other := servedBy[name]; other != "" {
				found = append(found, Finding{Level: Fault, Problem: fmt.Sprintf("%s and %s both serve pods that name scheduler %s.", other, all[i].name(), name), Cure: "Uninstall one, or give it another schedulerName."})
			}
			servedBy[name] = all[i].name()
		}
	}
	for _, other := range others {
		ours := servedBy[other.serves]
		if ours == "" {
			continue
		}
		sign, err := e.sign(ctx, other.lease, other.pods)
		if err != nil {
			return found, err
		}
		if sign != "" {
			found = append(found, Finding{Level: Fault, Problem: fmt.Sprintf("%s runs (%s) and serves the same pods as %s.", other.what, sign, ours), Cure: other.cure})
		}
	}
	return found, nil
}

// others are schedulers whose pods Muster may be told to serve. Not all elect a leader, and not all
// run as pods that can be seen.
var others = []struct{ serves, what, lease, pods, cure string }{
	{"volcano", "Volcano's scheduler", "volcano", "app=volcano-scheduler",
		"Stop Volcano's scheduler, or remove volcano from additionalSchedulerNames (replaceVolcano=false)."},
	{corev1.DefaultSchedulerName, "kube-scheduler", "kube-scheduler", "component=kube-scheduler",
		"Stop kube-scheduler, or set serveDefaultScheduler to false."},
}

// sign is what shows that a scheduler runs: its Lease, or a pod; empty if there is neither.
func (e *examination) sign(ctx context.Context, lease, pods string) (string, error) {
	leases, err := e.Kube.CoordinationV1().Leases(metav1.NamespaceAll).List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + lease})
	if err != nil {
		return "", err
	}
	for i := range leases.Items {
		if l := &leases.Items[i]; l.Name == lease && heldBy(l) != "" {
			return "Lease " + l.Namespace + "/" + l.Name, nil
		}
	}
	running, err := e.Kube.CoreV1().Pods(metav1.NamespaceAll).List(ctx, metav1.ListOptions{LabelSelector: pods})
	if err != nil {
		return "", err
	}
	for i := range running.Items {
		if p := &running.Items[i]; p.Status.Phase == corev1.PodRunning {
			return "pod " + p.Namespace + "/" + p.Name, nil
		}
	}
	return "", nil
}

// rivals are operators of others that run the same jobs.
var rivals = []struct {
	controller config.Controller
	what, jobs string
	is         func(*appsv1.Deployment) bool
}{
	{config.SparkController, "Kubeflow's spark-operator", "SparkApplication", func(d *appsv1.Deployment) bool {
		// Its webhook is a Deployment of the same image.
		return has(d, "spark-operator", "spark-operator/controller") && d.Labels["app.kubernetes.io/component"] != "webhook"
	}},
	{config.TensorFlowController, "Kubeflow's training operator", "TFJob", func(d *appsv1.Deployment) bool { return has(d, "training-operator") }},
}

// has says whether a Deployment runs an image whose path ends so, from whatever registry.
func has(d *appsv1.Deployment, names ...string) bool {
	return slices.ContainsFunc(d.Spec.Template.Spec.Containers, func(c corev1.Container) bool {
		image, _, _ := strings.Cut(c.Image, "@")
		if colon := strings.LastIndexByte(image, ':'); colon > strings.LastIndexByte(image, '/') {
			image = image[:colon]
		}
		return slices.ContainsFunc(names, func(name string) bool { return image == name || strings.HasSuffix(image, "/"+name) })
	})
}

// otherOperators looks for some that run the same jobs as Muster's.
func (e *examination) otherOperators(ctx context.Context) ([]Finding, error) {
	ours, err := e.controllers()
	if err != nil || len(ours) == 0 {
		return nil, err
	}
	return e.rivalOperators(ctx, ours)
}

// rivalOperators returns a fault for each running operator that does the work of one of the controllers.
func (e *examination) rivalOperators(ctx context.Context, ours []config.Controller) ([]Finding, error) {
	all, err := e.Kube.AppsV1().Deployments(metav1.NamespaceAll).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	var found []Finding
	for i := range all.Items {
		d := &program{Deployment: all.Items[i]}
		for _, rival := range rivals {
			if slices.Contains(ours, rival.controller) && !d.isOff() && rival.is(&d.Deployment) {
				found = append(found, Finding{
					Level: Fault, Problem: fmt.Sprintf("%s (Deployment %s) runs each %s a second time.", rival.what, d.name(), rival.jobs),
					Cure: fmt.Sprintf("Scale it to 0, or leave %s out of operators.config.controllers of Muster's chart.", rival.controller),
				})
			}
		}
	}
	return found, nil
}
