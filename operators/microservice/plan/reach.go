package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/api/v1alpha1"
)

// inCluster returns the in-cluster URL of a version, or "" if it has no HTTP port.
func inCluster(name, namespace string, v *Version) string {
	port := webPort(v)
	if port == nil {
		return ""
	}
	return withPort("http://"+name+"."+namespace, port.Port)
}

func withPort(url string, port int32) string {
	if port == 80 {
		return url
	}
	return fmt.Sprintf("%s:%d", url, port)
}

// setReachable sets the external URL, the addresses and the Reachable condition of a Microservice that is exposed
// outside the cluster.
func (s *status) setReachable(ms *v1alpha1.Microservice, seen *Observed, o *Options) {
	s.Addresses = nil
	var found []finding
	if len(ms.Spec.Hosts) > 0 {
		f := checkHosts(ms, seen, o)
		isRouted := f.holds || f.reason == pendingReason
		if host := string(ms.Spec.Hosts[0]); isRouted && !strings.HasPrefix(host, "*") {
			s.URL = scheme(gatewayOf(ms, o)) + "://" + host
			if len(ms.Spec.Paths) > 0 {
				s.URL += strings.TrimSuffix(string(ms.Spec.Paths[0]), "/")
			}
		}
		if c := meta.FindStatusCondition(s.Conditions, v1alpha1.MicroserviceReachable); f.reason == pendingReason && c != nil &&
			c.Status == metav1.ConditionFalse && seen.Now.Sub(c.LastTransitionTime.Time) >= acknowledgeTimeout {
			f = overdue(ms, gatewayOf(ms, o), seen)
		}
		found = append(found, f)
	}
	if ms.Spec.LoadBalancer != nil {
		s.Addresses = addresses(seen.Public)
		found = append(found, checkAddresses(s.Addresses))
	}
	if len(found) == 0 {
		meta.RemoveStatusCondition(&s.Conditions, v1alpha1.MicroserviceReachable)
		return
	}
	for _, f := range found {
		if !f.holds {
			found[0] = f
			break
		}
	}
	s.set(v1alpha1.MicroserviceReachable, found[0])
}

const (
	// pendingReason means that the Gateway has not acknowledged the latest change of a route that it had accepted.
	pendingReason = "RoutePending"
	// overdueReason replaces pendingReason after acknowledgeTimeout.
	overdueReason      = "RouteNotAcknowledged"
	acknowledgeTimeout = time.Minute
)

// IsRouted reports whether a Gateway has accepted the route of a Microservice, according to its status.
func IsRouted(ms *v1alpha1.Microservice) bool {
	c := meta.FindStatusCondition(ms.Status.Conditions, v1alpha1.MicroserviceReachable)
	return len(ms.Spec.Hosts) > 0 && c != nil && (c.Status == metav1.ConditionTrue || c.Reason == pendingReason || c.Reason == overdueReason)
}

// overdue returns the Reachable condition for a Gateway that does not acknowledge a change of the route.
func overdue(ms *v1alpha1.Microservice, gateway *v1alpha1.MicroserviceGateway, seen *Observed) finding {
	message := fmt.Sprintf("Gateway %s/%s has not acknowledged the latest change of the route, and may still use the previous route. "+
		"Ask an administrator whether the Gateway's controller is running", gateway.Namespace, gateway.Name)
	if seen.Next != nil {
		message += ". Until then, the rollout waits and the canary pods are kept"
		if !LeadsTo(seen.Route, seen.Next.Name) {
			message += fmt.Sprintf(". To remove the pods anyway, run: kubectl -n %s delete deployment %s", ms.Namespace, seen.Next.Name)
		}
	}
	return no(overdueReason, message)
}

// IsPending reports whether a Gateway may still use an earlier generation of a route. That is not the case for a route
// that no Gateway has accepted. The route may be nil.
func IsPending(route *gatewayv1.HTTPRoute) bool {
	if route == nil {
		return false
	}
	for i := range route.Status.Parents {
		parent := &route.Status.Parents[i]
		// A controller that is gone cannot remove its entry for a Gateway that the route no longer names.
		isParent := func(p gatewayv1.ParentReference) bool { return isSameParent(route, &p, &parent.ParentRef) }
		if slices.ContainsFunc(route.Spec.ParentRefs, isParent) && isBehind(route, parent) {
			return true
		}
	}
	return false
}

// isBehind reports whether a Gateway has not processed the current generation of a route that it may have applied
// before. A Gateway that reports no generation is never behind.
func isBehind(route *gatewayv1.HTTPRoute, parent *gatewayv1.RouteParentStatus) bool {
	c := meta.FindStatusCondition(parent.Conditions, string(gatewayv1.RouteConditionAccepted))
	return c != nil && (c.Status == metav1.ConditionUnknown ||
		c.Status == metav1.ConditionTrue && c.ObservedGeneration != 0 && c.ObservedGeneration < route.Generation)
}

func isSameParent(route *gatewayv1.HTTPRoute, a, b *gatewayv1.ParentReference) bool {
	return gatewayKey(route, a) == gatewayKey(route, b) && ptr.Deref(a.SectionName, "") == ptr.Deref(b.SectionName, "")
}

func scheme(gateway *v1alpha1.MicroserviceGateway) string {
	if gateway.TLS {
		return "https"
	}
	return "http"
}

// checkHosts reports whether a Gateway routes requests for the hosts to the Microservice.
func checkHosts(ms *v1alpha1.Microservice, seen *Observed, o *Options) finding {
	host, gateway := ms.Spec.Hosts[0], gatewayOf(ms, o)
	prefix := fmt.Sprintf("can't be reached at %s yet: ", host)
	switch {
	case !seen.HasRoutes:
		return no("NoGatewayAPI", prefix+"the Gateway API CRDs are not installed. Ask an administrator to install them, with an implementation "+
			"such as Envoy Gateway or Traefik")
	case gateway == nil:
		return no("NoGateway", prefix+"no Gateway is specified. Set spec.gateway, or ask an administrator to set microservices.gateway in "+
			"Muster's chart")
	}
	name := gateway.Namespace + "/" + gateway.Name
	if seen.Route != nil {
		for i := range seen.Route.Status.Parents {
			parent := &seen.Route.Status.Parents[i]
			accepted := meta.FindStatusCondition(parent.Conditions, string(gatewayv1.RouteConditionAccepted))
			if gatewayKey(seen.Route, &parent.ParentRef) != name || string(ptr.Deref(parent.ParentRef.SectionName, "")) != gateway.Listener ||
				accepted == nil {
				continue
			}
			if isBehind(seen.Route, parent) {
				return no(pendingReason, fmt.Sprintf("waiting for Gateway %s to acknowledge the latest change of the route", name))
			}
			return routeFinding(parent.Conditions, prefix, name, string(host))
		}
	}
	return no("NoAnswer", prefix+fmt.Sprintf("waiting for Gateway %s. If this persists, ask an administrator whether the Gateway exists and "+
		"its controller is running", name))
}

// routeFinding converts the conditions that a Gateway has set on a route to the status, reason and message of the
// Reachable condition.
func routeFinding(conditions []metav1.Condition, prefix, gateway, host string) finding {
	for _, kind := range []gatewayv1.RouteConditionType{gatewayv1.RouteConditionAccepted, gatewayv1.RouteConditionResolvedRefs} {
		if c := meta.FindStatusCondition(conditions, string(kind)); c != nil && c.Status == metav1.ConditionFalse {
			why := fmt.Sprintf("Gateway %s rejects the route: %s (%s)", gateway, cmp.Or(c.Message, "no message"), c.Reason)
			if c.Reason == string(gatewayv1.RouteReasonNotAllowedByListeners) {
				why = fmt.Sprintf("Gateway %s does not allow routes from this namespace (%s). "+
					"Ask an administrator to set allowedRoutes.namespaces on its listeners", gateway, c.Reason)
			}
			return no("RefusedByGateway", prefix+why)
		}
	}
	return yes("Reachable", fmt.Sprintf("Gateway %s routes requests for %s to this service", gateway, host))
}

// addresses returns the addresses of a load balancer, with their ports.
func addresses(service *corev1.Service) []string {
	if service == nil {
		return nil
	}
	var all []string
	for _, ingress := range service.Status.LoadBalancer.Ingress {
		address := cmp.Or(ingress.IP, ingress.Hostname)
		if strings.Contains(address, ":") {
			address = "[" + address + "]"
		}
		for _, port := range service.Spec.Ports {
			all = append(all, fmt.Sprintf("%s:%d/%s", address, port.Port, port.Protocol))
		}
	}
	return all
}

func checkAddresses(found []string) finding {
	if len(found) == 0 {
		return no("NoAddress", "waiting for a load balancer address. If none is assigned, ask an administrator to run muster doctor: "+
			"the cluster has no load balancer, or no free address")
	}
	return yes("Reachable", "reachable at "+strings.Join(found, ", "))
}
