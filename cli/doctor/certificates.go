package doctor

import (
	"context"
	"crypto/x509"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/client"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/internal/kube/chartlabels"
)

// expiryNotice is how long before its end a certificate causes a warning, unless it is short-lived.
const expiryNotice = 14 * 24 * time.Hour

// certificates checks the dates and names of the certificates that Muster serves. Other checks report missing certificates.
func (e *examination) certificates(ctx context.Context) ([]Finding, error) {
	schedulers, err := e.schedulers()
	if err != nil {
		return nil, err
	}
	var found []Finding
	for i := range schedulers {
		namespace := schedulers[i].Namespace
		hosts, err := e.servedSecrets(ctx, namespace)
		if err != nil {
			return found, err
		}
		for _, name := range slices.Sorted(maps.Keys(hosts)) {
			secret, err := e.Kube.CoreV1().Secrets(namespace).Get(ctx, name, metav1.GetOptions{})
			if client.IgnoreNotFound(err) != nil {
				return found, err
			} else if err != nil || strings.HasSuffix(name, "-self-signed") {
				continue
			}
			if chain, err := cert.ParseCertsPEM(secret.Data[corev1.TLSCertKey]); err == nil {
				found = append(found, checkCertificate(chain[0], namespace+"/"+name, hosts[name], time.Now())...)
			}
		}
	}
	return found, nil
}

// servedSecrets returns the Secrets of the chart's pods, Ingresses and Gateway, with the hosts that each must cover.
func (e *examination) servedSecrets(ctx context.Context, namespace string) (map[string][]string, error) {
	hosts, own := map[string][]string{}, metav1.ListOptions{LabelSelector: chartlabels.Selector}
	deployments, err := e.Kube.AppsV1().Deployments(namespace).List(ctx, own)
	if err != nil {
		return nil, err
	}
	for _, d := range deployments.Items {
		for _, v := range d.Spec.Template.Spec.Volumes {
			if v.Secret != nil {
				hosts[v.Secret.SecretName] = nil
			}
		}
	}
	ingresses, err := e.Kube.NetworkingV1().Ingresses(namespace).List(ctx, own)
	if err != nil {
		return nil, err
	}
	for _, in := range ingresses.Items {
		for _, tls := range in.Spec.TLS {
			hosts[tls.SecretName] = append(hosts[tls.SecretName], tls.Hosts...)
		}
	}
	delete(hosts, "")
	gateways, _ := listAs[gatewayv1.Gateway](ctx, e, gatewayResource, namespace) // The Gateways check reports errors.
	routes, _ := listAs[gatewayv1.HTTPRoute](ctx, e, routeResource, namespace)
	for _, g := range gateways {
		if names := certificates(&g, "https"); len(names) == 1 {
			hosts[names[0]] = append(hosts[names[0]], httpsHosts(routes, g.Name)...)
		}
	}
	return hosts, nil
}

func httpsHosts(routes []gatewayv1.HTTPRoute, gateway string) (hosts []string) {
	for _, route := range routes {
		if slices.ContainsFunc(route.Spec.ParentRefs, func(p gatewayv1.ParentReference) bool {
			return string(p.Name) == gateway && (p.SectionName == nil || *p.SectionName == "https")
		}) {
			for _, host := range route.Spec.Hostnames {
				hosts = append(hosts, string(host))
			}
		}
	}
	return hosts
}

func checkCertificate(c *x509.Certificate, secret string, hosts []string, now time.Time) []Finding {
	uncovered := slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(hosts))), func(host string) bool {
		return c.VerifyHostname(strings.Replace(host, "*", "any", 1)) == nil
	})
	level, problem := Fault, ""
	switch left := c.NotAfter.Sub(now); {
	case left < 0:
		problem = "expired at " + c.NotAfter.Format(time.RFC3339)
	case c.NotBefore.Sub(now) > skew:
		problem = "is not valid before " + c.NotBefore.Format(time.RFC3339)
	case len(uncovered) > 0:
		problem = "is not valid for " + list(uncovered)
	case left < min(expiryNotice, c.NotAfter.Sub(c.NotBefore)/4): // cert-manager renews a certificate when a third of its time is left.
		level, problem = Warning, "expires at "+c.NotAfter.Format(time.RFC3339)
	default:
		return nil
	}
	return []Finding{{
		Level: level, Problem: fmt.Sprintf("The certificate in Secret %s %s.", secret, problem),
		Fix: "Replace the certificate. If cert-manager issues it, check the status of its Certificate.",
	}}
}
