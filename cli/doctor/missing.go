package doctor

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"muster.sh/muster/internal/kube/chartlabels"
)

// missingWorkloads reports the components whose Deployment or DaemonSet was deleted. Other checks take them for disabled. Each
// workload of the chart has a Service or a service account, which then remains without pods.
func (e *examination) missingWorkloads(ctx context.Context) ([]Finding, error) {
	if schedulers, err := e.schedulers(); len(schedulers) == 0 { // In a local cluster, components can run outside pods.
		return nil, err
	}
	ours := metav1.ListOptions{LabelSelector: chartlabels.Selector}
	templates, err := e.podTemplates(ctx)
	if err != nil {
		return nil, err
	}
	services, err := e.Kube.CoreV1().Services(metav1.NamespaceAll).List(ctx, ours)
	if err != nil {
		return nil, err
	}
	ours.LabelSelector += "," + chartlabels.Component + " notin (setup, teams)"
	accounts, err := e.Kube.CoreV1().ServiceAccounts(metav1.NamespaceAll).List(ctx, ours)
	if err != nil {
		return nil, err
	}
	var missing []string
	require := func(o *metav1.ObjectMeta, uses func(corev1.PodTemplateSpec) bool) {
		if !slices.ContainsFunc(templates[o.Namespace], uses) {
			missing = append(missing, o.Namespace+"/"+o.Name)
		}
	}
	for _, s := range services.Items {
		require(&s.ObjectMeta, func(t corev1.PodTemplateSpec) bool {
			return labels.SelectorFromSet(s.Spec.Selector).Matches(labels.Set(t.Labels))
		})
	}
	for _, a := range accounts.Items {
		require(&a.ObjectMeta, func(t corev1.PodTemplateSpec) bool { return t.Spec.ServiceAccountName == a.Name })
	}
	slices.Sort(missing)
	var found []Finding
	for _, name := range slices.Compact(missing) {
		found = append(found, Finding{
			Level: Fault, Problem: fmt.Sprintf("%s is installed, but its Deployment or DaemonSet is missing.", name),
			Fix: "Run helm upgrade, or sync the release, to create it again.",
		})
	}
	return found, nil
}

// podTemplates returns the pod templates of the chart's Deployments and DaemonSets, by namespace.
func (e *examination) podTemplates(ctx context.Context) (map[string][]corev1.PodTemplateSpec, error) {
	deployments, err := e.Kube.AppsV1().Deployments(metav1.NamespaceAll).List(ctx, metav1.ListOptions{LabelSelector: chartlabels.Selector})
	if err != nil {
		return nil, err
	}
	templates := map[string][]corev1.PodTemplateSpec{}
	for _, d := range deployments.Items {
		templates[d.Namespace] = append(templates[d.Namespace], d.Spec.Template)
	}
	daemons, err := e.daemonSets()
	for _, d := range daemons {
		templates[d.Namespace] = append(templates[d.Namespace], d.Spec.Template)
	}
	return templates, err
}
