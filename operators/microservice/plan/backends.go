package plan

import (
	"fmt"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// backendTaken returns a message, with a fix, if Traefik would give a Service of route the same name as a different Service
// of another route. Otherwise it returns "". Traefik merges the metrics of such Services, and before version 3.7.10 also
// their requests.
func backendTaken(route *gatewayv1.HTTPRoute, others []gatewayv1.HTTPRoute) string {
	own := map[string]string{}
	for _, service := range []string{route.Name, NextName(route.Name)} {
		own[workloadmetrics.Backend(route.Namespace, service)] = service
	}
	for i := range others {
		for _, s := range servicesOf(&others[i]) {
			name := workloadmetrics.Backend(s.namespace, s.name)
			if service, found := own[name]; found && s != (serviceKey{route.Namespace, service}) {
				return fmt.Sprintf("the name %s is taken at the gateway, which joins the namespace and the name of a service with a dash; "+
					"choose another name for this service", name)
			}
		}
	}
	return ""
}

type serviceKey struct{ namespace, name string }

// servicesOf returns the backends of a route. The route of a Microservice also reserves the Service of its next canary.
func servicesOf(route *gatewayv1.HTTPRoute) []serviceKey {
	var all []serviceKey
	if route.Labels[v1alpha1.MicroserviceLabel] != "" {
		all = append(all, serviceKey{route.Namespace, NextName(route.Name)})
	}
	for i := range route.Spec.Rules {
		for _, b := range route.Spec.Rules[i].BackendRefs {
			all = append(all, serviceKey{string(ptr.Deref(b.Namespace, gatewayv1.Namespace(route.Namespace))), string(b.Name)})
		}
	}
	return all
}
