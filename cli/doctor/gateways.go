package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/klog/v2"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/kube/chartlabels"
	"muster.sh/muster/internal/pod/logtail"
)

var (
	gatewayResource = schema.GroupVersionResource{Group: gatewayv1.GroupName, Version: "v1", Resource: "gateways"}
	routeResource   = gatewayResource.GroupVersion().WithResource("httproutes")
)

const allowRoutes = "Set allowedRoutes.namespaces.from to All or Selector on the Gateway's listeners."

// gateways checks the default Gateway of Microservices, and the Gateways that Muster's HTTPRoutes refer to.
func (e *examination) gateways(ctx context.Context) ([]Finding, error) {
	defaults := e.defaultGateways()
	routes, routesErr := listVisible(e, func(namespace string) ([]gatewayv1.HTTPRoute, error) {
		return listAs[gatewayv1.HTTPRoute](ctx, e, routeResource, namespace)
	})
	if apierrors.IsNotFound(routesErr) {
		return e.unmet(len(defaults) > 0, "The Gateway API is not installed. Microservices need it for their hosts.",
			"Set the chart value gateway.enabled=true, or install another Gateway API implementation and create a Gateway."), nil
	}
	routes = slices.DeleteFunc(routes, func(r gatewayv1.HTTPRoute) bool {
		owner := metav1.GetControllerOf(&r)
		return !chartlabels.Match(r.Labels) && (owner == nil || owner.Kind != "Microservice")
	})
	found, used := refusedRoutes(routes), slices.Clone(defaults)
	for i := range routes {
		for _, parent := range routes[i].Spec.ParentRefs {
			if name := parentName(&routes[i], parent); ptr.Deref(parent.Kind, "Gateway") == "Gateway" && !slices.Contains(used, name) {
				used = append(used, name)
			}
		}
	}
	gateways, err := listAs[gatewayv1.Gateway](ctx, e, gatewayResource, metav1.NamespaceAll)
	if err != nil {
		return found, err
	}
	if len(used) == 0 && !slices.ContainsFunc(gateways, func(g gatewayv1.Gateway) bool { return isProgrammed(&g) && isShared(&g) }) {
		found = e.unmet(false, "No programmed Gateway allows routes from other namespaces. Microservices need one for their hosts.",
			"Set the chart value gateway.enabled=true, or create a Gateway and name it in microservices.gateway. "+allowRoutes)
	}
	for _, name := range used {
		var gateway *gatewayv1.Gateway
		i := slices.IndexFunc(gateways, func(g gatewayv1.Gateway) bool { return g.Namespace == name.Namespace && g.Name == name.Name })
		if i >= 0 {
			gateway = &gateways[i]
		}
		found = append(found, checkGateway(name, gateway, slices.Contains(defaults, name))...)
	}
	return found, routesErr
}

// defaultGateways returns the Gateways in the configuration of the operators, if the caller may read it.
func (e *examination) defaultGateways() []types.NamespacedName {
	operators, _ := e.operators() // The Operators check reports the error.
	var names []types.NamespacedName
	for i := range operators {
		if c, err := config.ParseOperators([]byte(operators[i].settings)); err == nil && c.Microservices.Gateway != nil {
			names = append(names, types.NamespacedName{Namespace: c.Microservices.Gateway.Namespace, Name: c.Microservices.Gateway.Name})
		}
	}
	return names
}

// checkGateway checks a Gateway that is in use. The Gateway is nil if it does not exist.
func checkGateway(name types.NamespacedName, g *gatewayv1.Gateway, isDefault bool) []Finding {
	if found := unloadedCertificates(g); len(found) > 0 {
		return found // Some controllers also report the whole Gateway as not programmed.
	}
	switch {
	case g == nil:
		return []Finding{{
			Level: Fault, Problem: fmt.Sprintf("Gateway %s does not exist.", name),
			Fix: "Create it, or correct its name in the chart's values or in the Microservice.",
		}}
	case !isProgrammed(g):
		why := "no controller has reported its status"
		if c := meta.FindStatusCondition(g.Status.Conditions, string(gatewayv1.GatewayConditionProgrammed)); c != nil {
			why = logtail.Printable(cmp.Or(c.Message, c.Reason))
		}
		return []Finding{{
			Level: Fault, Problem: fmt.Sprintf("Gateway %s is not programmed: %s.", name, why),
			Fix: fmt.Sprintf("Check that the controller of GatewayClass %s runs, and: kubectl -n %s describe gateway %s",
				g.Spec.GatewayClassName, g.Namespace, g.Name),
		}}
	case isDefault && !isShared(g):
		return []Finding{{
			Level: Warning, Problem: fmt.Sprintf("The default Gateway %s allows only routes from its own namespace.", name), Fix: allowRoutes,
		}}
	case chartlabels.Match(g.Labels) && slices.Contains(certificates(g, "https"), g.Name+"-self-signed"):
		return []Finding{{
			Level: Warning, Problem: fmt.Sprintf("Gateway %s has a self-signed certificate, which clients do not trust.", name),
			Fix: "Set the chart value gateway.tls.secretName or gateway.tls.issuerRef.",
		}}
	}
	return nil
}

// certificates returns the names of the Secrets with a listener's certificates.
func certificates(g *gatewayv1.Gateway, listener gatewayv1.SectionName) []string {
	var names []string
	for _, l := range g.Spec.Listeners {
		if l.Name == listener && l.TLS != nil {
			for _, ref := range l.TLS.CertificateRefs {
				names = append(names, string(ref.Name))
			}
		}
	}
	return names
}

// unloadedCertificates reports the listeners whose certificate is missing or invalid. The Gateway may be nil.
func unloadedCertificates(g *gatewayv1.Gateway) []Finding {
	if g == nil {
		return nil
	}
	var found []Finding
	for _, l := range g.Status.Listeners {
		c := meta.FindStatusCondition(l.Conditions, string(gatewayv1.ListenerConditionResolvedRefs))
		if c != nil && c.Status == metav1.ConditionFalse && c.Reason == string(gatewayv1.ListenerReasonInvalidCertificateRef) {
			found = append(found, Finding{
				Level: Fault, Problem: fmt.Sprintf("Listener %s of Gateway %s cannot load its certificate from Secret %s: %s.",
					l.Name, klog.KObj(g), list(certificates(g, l.Name)), logtail.Printable(c.Message)),
				Fix: fmt.Sprintf("Create the TLS Secret, or if cert-manager issues it: kubectl -n %s describe certificates", g.Namespace),
			})
		}
	}
	return found
}

func isProgrammed(g *gatewayv1.Gateway) bool {
	return meta.IsStatusConditionTrue(g.Status.Conditions, string(gatewayv1.GatewayConditionProgrammed))
}

// isShared reports whether a Gateway has a listener that allows routes from other namespaces.
func isShared(g *gatewayv1.Gateway) bool {
	return slices.ContainsFunc(g.Spec.Listeners, func(l gatewayv1.Listener) bool {
		return l.AllowedRoutes != nil && l.AllowedRoutes.Namespaces != nil &&
			ptr.Deref(l.AllowedRoutes.Namespaces.From, gatewayv1.NamespacesFromSame) != gatewayv1.NamespacesFromSame
	})
}

// refusedRoutes reports the HTTPRoutes that their Gateway has rejected. It returns one finding for each combination of
// Gateway and rejection reason.
func refusedRoutes(routes []gatewayv1.HTTPRoute) []Finding {
	type refusal struct{ gateway, reason string }
	refused := map[refusal][]string{}
	for i := range routes {
		for _, parent := range routes[i].Status.Parents {
			c := meta.FindStatusCondition(parent.Conditions, string(gatewayv1.RouteConditionAccepted))
			if c != nil && c.Status == metav1.ConditionFalse {
				key := refusal{parentName(&routes[i], parent.ParentRef).String(), c.Reason}
				refused[key] = append(refused[key], klog.KObj(&routes[i]).String())
			}
		}
	}
	var found []Finding
	order := func(a, b refusal) int {
		return cmp.Or(cmp.Compare(a.gateway, b.gateway), cmp.Compare(a.reason, b.reason))
	}
	for _, key := range slices.SortedFunc(maps.Keys(refused), order) {
		f := Finding{
			Level: Fault, Problem: fmt.Sprintf("Gateway %s refuses these HTTPRoutes (%s): %s.", key.gateway, key.reason, list(refused[key])),
			Fix: "See their conditions with kubectl describe httproute.",
		}
		if key.reason == string(gatewayv1.RouteReasonNotAllowedByListeners) {
			f.Fix = allowRoutes
		}
		found = append(found, f)
	}
	return found
}

func parentName(route *gatewayv1.HTTPRoute, parent gatewayv1.ParentReference) types.NamespacedName {
	return types.NamespacedName{Namespace: cmp.Or(string(ptr.Deref(parent.Namespace, "")), route.Namespace), Name: string(parent.Name)}
}

// listAs lists the objects of a resource and converts them to the Go type T.
func listAs[T any](ctx context.Context, e *examination, resource schema.GroupVersionResource, namespace string) ([]T, error) {
	page, err := e.Objects.Resource(resource).Namespace(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	objects := make([]T, len(page.Items))
	for i := range objects {
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(page.Items[i].Object, &objects[i]); err != nil {
			return nil, fmt.Errorf("decode %s %s: %w", resource.Resource, klog.KObj(&page.Items[i]), err)
		}
	}
	return objects, nil
}
