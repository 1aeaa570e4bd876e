package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/api/v1alpha1"
)

// gatewayOf returns the Gateway of a Microservice, with its namespace defaulted, or nil if there is none.
func gatewayOf(ms *v1alpha1.Microservice, o *Options) *v1alpha1.MicroserviceGateway {
	gateway := ms.Spec.Gateway
	if gateway == nil {
		gateway = o.Gateway
	}
	if gateway == nil {
		return nil
	}
	placed := *gateway
	placed.Namespace = cmp.Or(gateway.Namespace, ms.Namespace)
	return &placed
}

// webPort returns the first HTTP port of a version, or nil.
func webPort(v *Version) *v1alpha1.MicroservicePort {
	for i := range v.Spec.Ports {
		if p := &v.Spec.Ports[i]; isHTTP(p) {
			return p
		}
	}
	return nil
}

// Route returns the HTTPRoute of a Microservice, or nil if it has no hosts, no Gateway or no HTTP port.
func Route(ms *v1alpha1.Microservice, c *RolloutPlan, o *Options) *gatewayv1.HTTPRoute {
	gateway, port := gatewayOf(ms, o), webPort(c.Serving)
	if len(ms.Spec.Hosts) == 0 || gateway == nil || port == nil {
		return nil
	}
	parent := gatewayv1.ParentReference{Name: gatewayv1.ObjectName(gateway.Name), Namespace: new(gatewayv1.Namespace(gateway.Namespace))}
	if gateway.Listener != "" {
		parent.SectionName = new(gatewayv1.SectionName(gateway.Listener))
	}
	backends := []gatewayv1.HTTPBackendRef{backend(ms.Name, port.Port, fullWeight-c.Weight)}
	if c.Next != nil {
		if nextPort := webPort(c.Next); nextPort != nil {
			canary := backend(NextName(ms.Name), nextPort.Port, c.Weight)
			if c.MarksCanary {
				canary.Filters = []gatewayv1.HTTPRouteFilter{{
					Type:                  gatewayv1.HTTPRouteFilterRequestHeaderModifier,
					RequestHeaderModifier: &gatewayv1.HTTPHeaderFilter{Set: []gatewayv1.HTTPHeader{{Name: "X-Muster-Canary", Value: "true"}}},
				}}
			}
			backends = append(backends, canary)
		}
	}
	route := &gatewayv1.HTTPRoute{ObjectMeta: objectMeta(ms, ms.Name), Spec: gatewayv1.HTTPRouteSpec{
		CommonRouteSpec: gatewayv1.CommonRouteSpec{ParentRefs: []gatewayv1.ParentReference{parent}},
		Rules:           []gatewayv1.HTTPRouteRule{{BackendRefs: backends}},
	}}
	for _, host := range ms.Spec.Hosts {
		route.Spec.Hostnames = append(route.Spec.Hostnames, gatewayv1.Hostname(host))
	}
	for _, path := range ms.Spec.Paths {
		route.Spec.Rules[0].Matches = append(route.Spec.Rules[0].Matches, gatewayv1.HTTPRouteMatch{
			Path: &gatewayv1.HTTPPathMatch{Type: ptr.To(gatewayv1.PathMatchPathPrefix), Value: new(string(path))},
		})
	}
	return route
}

func backend(service string, port, weight int32) gatewayv1.HTTPBackendRef {
	return gatewayv1.HTTPBackendRef{BackendRef: gatewayv1.BackendRef{
		BackendObjectReference: gatewayv1.BackendObjectReference{Name: gatewayv1.ObjectName(service), Port: &port}, Weight: &weight,
	}}
}

// WithoutCanaryTraffic returns a copy of a stored route that sends all requests to the stable pods. It returns nil if
// the route is nil or has no canary.
func WithoutCanaryTraffic(ms *v1alpha1.Microservice, stored *gatewayv1.HTTPRoute) *gatewayv1.HTTPRoute {
	if !LeadsTo(stored, NextName(ms.Name)) {
		return nil
	}
	route := stored.DeepCopy()
	weights := map[string]int32{ms.Name: fullWeight}
	for i := range route.Spec.Rules {
		for j := range route.Spec.Rules[i].BackendRefs {
			b := &route.Spec.Rules[i].BackendRefs[j]
			b.Weight = new(weights[string(b.Name)])
		}
	}
	return route
}

// LeadsTo reports whether a route has a Service as a backend.
func LeadsTo(route *gatewayv1.HTTPRoute, service string) bool {
	return route != nil && slices.ContainsFunc(route.Spec.Rules, func(r gatewayv1.HTTPRouteRule) bool {
		return slices.ContainsFunc(r.BackendRefs, func(b gatewayv1.HTTPBackendRef) bool { return string(b.Name) == service })
	})
}

// weightOf returns the weight that a route gives to a Service. The route may be nil.
func weightOf(route *gatewayv1.HTTPRoute, service string) int32 {
	if route == nil {
		return 0
	}
	for i := range route.Spec.Rules {
		for _, b := range route.Spec.Rules[i].BackendRefs {
			if string(b.Name) == service {
				return ptr.Deref(b.Weight, 1)
			}
		}
	}
	return 0
}

// pathsOf returns the paths that a route matches.
func pathsOf(route *gatewayv1.HTTPRoute) []string {
	var paths []string
	for i := range route.Spec.Rules {
		matches := route.Spec.Rules[i].Matches
		if len(matches) == 0 {
			matches = []gatewayv1.HTTPRouteMatch{{}}
		}
		for _, match := range matches {
			paths = append(paths, ptr.Deref(ptr.Deref(match.Path, gatewayv1.HTTPPathMatch{}).Value, "/"))
		}
	}
	return paths
}

// sharedPath returns a path that two routes have in common, or "".
func sharedPath(a, b *gatewayv1.HTTPRoute) string {
	for _, path := range pathsOf(a) {
		if slices.Contains(pathsOf(b), path) {
			return path
		}
	}
	return ""
}

// Taken returns a message, with a fix, if another route already uses one of the host names of route. Otherwise it
// returns "". A stored route keeps the host names that it already uses. If two routes use the same host name, the older
// route wins, as in the Gateway API. A new route also needs free names for its backends.
func Taken(route *gatewayv1.HTTPRoute, stored *gatewayv1.HTTPRoute, others []gatewayv1.HTTPRoute) string {
	for i := range others {
		other := &others[i]
		same := other.Namespace == route.Namespace
		if !competes(route, other) {
			continue
		}
		// A route that uses the host name on another Gateway has no precedence on this Gateway.
		holds := func(host gatewayv1.Hostname) bool {
			return stored != nil && competes(stored, other) && slices.Contains(stored.Spec.Hostnames, host)
		}
		for _, host := range other.Spec.Hostnames {
			if !slices.Contains(route.Spec.Hostnames, host) || holds(host) && older(stored, other) {
				continue
			}
			if same {
				return fmt.Sprintf("host %s is taken by an HTTPRoute of Microservice %s for the path %s; choose another host in spec.hosts, "+
					"or another path in spec.paths", host, other.Labels[v1alpha1.MicroserviceLabel], sharedPath(route, other))
			}
			return fmt.Sprintf("host %s is taken by an HTTPRoute in another namespace; choose another in spec.hosts, or remove the host "+
				"from that route", host)
		}
		if same || !hasBackends(other) { // A wildcard route that only redirects, for example from HTTP to HTTPS, does not reserve host names.
			continue
		}
		for _, host := range route.Spec.Hostnames {
			if !holds(host) && Overlaps(host, other) {
				return fmt.Sprintf("host %s overlaps with a host of an HTTPRoute in another namespace, and one of the two is a wildcard; "+
					"choose another in spec.hosts", host)
			}
		}
	}
	if stored == nil {
		return backendTaken(route, others)
	}
	return ""
}

// Precedes reports whether the Microservice rival is older than ms, and requests a host name that conflicts with the
// route of ms.
func Precedes(rival, ms *v1alpha1.Microservice, route *gatewayv1.HTTPRoute, o *Options) bool {
	if !older(rival, ms) {
		return false
	}
	wanted := Route(rival, &RolloutPlan{Serving: &Version{Spec: rival.Spec.MicroserviceVersion}}, o)
	return wanted != nil && Taken(route, nil, []gatewayv1.HTTPRoute{*wanted}) != ""
}

// competes reports whether two routes are forbidden to use the same host name. Namespaces never share a host, even with
// different paths or listeners, because a page can read the cookies of its whole host. A manually created route in the
// Microservice's own namespace is exempt, so that users can send some requests for the host to other backends.
func competes(route, other *gatewayv1.HTTPRoute) bool {
	if other.Namespace != route.Namespace {
		return shareGateway(route, other) && !onlyChangesScheme(other)
	}
	return other.Name != route.Name && other.Labels[v1alpha1.MicroserviceLabel] != "" && shareGateway(route, other) &&
		sharedPath(route, other) != ""
}

// onlyChangesScheme reports whether a route redirects the requests of specific listeners to the same host, typically
// from HTTP to HTTPS, and does nothing else.
func onlyChangesScheme(route *gatewayv1.HTTPRoute) bool {
	return len(route.Spec.Rules) > 0 && !hasBackends(route) &&
		!slices.ContainsFunc(route.Spec.ParentRefs, func(p gatewayv1.ParentReference) bool { return p.SectionName == nil && p.Port == nil }) &&
		!slices.ContainsFunc(route.Spec.Rules, func(r gatewayv1.HTTPRouteRule) bool {
			return !slices.ContainsFunc(r.Filters, func(f gatewayv1.HTTPRouteFilter) bool {
				return f.RequestRedirect != nil && f.RequestRedirect.Hostname == nil
			})
		})
}

// AddsHosts reports whether a route has a host, a path or a Gateway that the stored route lacks. The stored route may
// be nil.
func AddsHosts(route, stored *gatewayv1.HTTPRoute) bool {
	return stored == nil || !shareGateway(route, stored) ||
		slices.ContainsFunc(route.Spec.Hostnames, func(host gatewayv1.Hostname) bool { return !slices.Contains(stored.Spec.Hostnames, host) }) ||
		slices.ContainsFunc(pathsOf(route), func(path string) bool { return !slices.Contains(pathsOf(stored), path) })
}

// Lost reports whether another route already used a host name when the stored route was created. An older route counts
// only if its spec has never changed, because an edited route could have added the host name later.
func Lost(stored *gatewayv1.HTTPRoute, host gatewayv1.Hostname, others []gatewayv1.HTTPRoute) bool {
	for i := range others {
		other := &others[i]
		if other.Generation == 1 && competes(stored, other) && older(other, stored) && slices.Contains(other.Spec.Hostnames, host) {
			return true
		}
	}
	return false
}

// Reserved returns a message if a route uses a host name that the administrator has reserved, and "" otherwise.
func Reserved(route *gatewayv1.HTTPRoute, reserved []string) string {
	for _, host := range route.Spec.Hostnames {
		if i := slices.IndexFunc(reserved, func(r string) bool { return covers(gatewayv1.Hostname(r), host) }); i >= 0 {
			return fmt.Sprintf("host %s is not available: the administrator has reserved %s; choose another in spec.hosts", host, reserved[i])
		}
	}
	return ""
}

// Overlaps reports whether a request can match both a host and a route.
func Overlaps(host gatewayv1.Hostname, route *gatewayv1.HTTPRoute) bool {
	return slices.ContainsFunc(route.Spec.Hostnames, func(other gatewayv1.Hostname) bool { return covers(host, other) || covers(other, host) })
}

// covers reports whether a pattern matches all requests for a host. In the Gateway API, a wildcard matches one or
// more labels.
func covers(pattern, host gatewayv1.Hostname) bool {
	suffix, wildcard := strings.CutPrefix(string(pattern), "*")
	return pattern == host || wildcard && strings.HasSuffix(string(host), suffix)
}

func hasBackends(route *gatewayv1.HTTPRoute) bool {
	return slices.ContainsFunc(route.Spec.Rules, func(r gatewayv1.HTTPRouteRule) bool { return len(r.BackendRefs) > 0 })
}

// shareGateway reports whether two routes have a Gateway in common.
func shareGateway(a, b *gatewayv1.HTTPRoute) bool {
	return slices.ContainsFunc(a.Spec.ParentRefs, func(p gatewayv1.ParentReference) bool {
		return slices.ContainsFunc(b.Spec.ParentRefs, func(q gatewayv1.ParentReference) bool { return gatewayKey(a, &p) == gatewayKey(b, &q) })
	})
}

// gatewayKey returns the namespace and name of a route's parent.
func gatewayKey(route *gatewayv1.HTTPRoute, p *gatewayv1.ParentReference) string {
	return string(ptr.Deref(p.Namespace, gatewayv1.Namespace(route.Namespace))) + "/" + string(p.Name)
}

func older(a, b metav1.Object) bool {
	if order := a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time); order != 0 {
		return order < 0
	}
	return a.GetNamespace()+"/"+a.GetName() < b.GetNamespace()+"/"+b.GetName()
}
