package doctor

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"

	"muster.sh/muster/internal/kube/chartlabels"
)

// ingress checks that the chart's Ingress has a controller and a certificate.
func (e *examination) ingress(ctx context.Context) ([]Finding, error) {
	all, err := e.Kube.NetworkingV1().Ingresses(metav1.NamespaceAll).List(ctx, metav1.ListOptions{LabelSelector: chartlabels.Selector})
	if err != nil {
		return nil, err
	}
	classes, err := e.Kube.NetworkingV1().IngressClasses().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	if len(all.Items)+len(classes.Items) == 0 {
		return e.unmet(false, "The cluster has no IngressClass. "+
			"The console needs an Ingress controller (api.ingress) or a Gateway (api.httpRoute).",
			"Install an Ingress controller, or publish the console through a Gateway."), nil
	}
	var found []Finding
	for i := range all.Items {
		in := &all.Items[i]
		// Some Ingress controllers, such as GKE's, also serve an Ingress that has no class.
		if name := in.Spec.IngressClassName; len(in.Status.LoadBalancer.Ingress) == 0 &&
			!slices.ContainsFunc(classes.Items, func(c networkingv1.IngressClass) bool { return name != nil && c.Name == *name }) {
			found = append(found, Finding{
				Level: Fault, Problem: fmt.Sprintf("Ingress %s has no address, and names no existing IngressClass.", klog.KObj(in)),
				Fix: "Install an Ingress controller, and set the chart value api.ingress.className to its class.",
			})
		} else if len(in.Status.LoadBalancer.Ingress) == 0 {
			found = append(found, Finding{
				Level: Warning, Problem: fmt.Sprintf("Ingress %s has no address.", klog.KObj(in)),
				Fix: fmt.Sprintf("Check that the controller of IngressClass %s runs. "+
					"Some controllers serve an Ingress without publishing an address.", *name),
			})
		}
		for _, tls := range in.Spec.TLS {
			if tls.SecretName == "" {
				continue
			}
			secret, err := e.Kube.CoreV1().Secrets(in.Namespace).Get(ctx, tls.SecretName, metav1.GetOptions{})
			switch {
			case apierrors.IsNotFound(err):
				found = append(found, Finding{
					Level: Fault, Problem: fmt.Sprintf("Ingress %s has no certificate: Secret %s does not exist.", klog.KObj(in), tls.SecretName),
					Fix: fmt.Sprintf("kubectl -n %s create secret tls %s --cert=FILE --key=FILE", in.Namespace, tls.SecretName),
				})
			case err != nil:
				return found, err
			case len(secret.Data[corev1.TLSCertKey]) == 0 || len(secret.Data[corev1.TLSPrivateKeyKey]) == 0:
				found = append(found, Finding{
					Level:   Fault,
					Problem: fmt.Sprintf("Ingress %s has no certificate: Secret %s lacks tls.crt or tls.key.", klog.KObj(in), tls.SecretName),
					Fix: fmt.Sprintf("Delete the Secret, then: kubectl -n %s create secret tls %s --cert=FILE --key=FILE",
						in.Namespace, tls.SecretName),
				})
			}
		}
	}
	return found, nil
}
