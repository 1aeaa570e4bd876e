package audit

import (
	"fmt"
	"slices"
	"strings"
	"time"

	auditv1 "k8s.io/apiserver/pkg/apis/audit/v1"
)

// decision is the audit annotation that records whether a request was authorized.
const decision = "authorization.k8s.io/decision"

// permission is a component's permission to use a verb on a resource in a namespace.
type permission struct{ component, verb, group, resource, namespace string }

func (r permission) String() string {
	return fmt.Sprintf("may not %s %s of group %q in namespace %q", r.verb, r.resource, r.group, r.namespace)
}

// notePermission records whether a request from a Muster component was authorized. A denial means that the chart's RBAC
// rules no longer match the component. Other users are ignored, because tests expect some of their requests to be
// denied.
func (l *Log) notePermission(event *auditv1.Event, r *request) {
	component := event.User.Username[strings.LastIndexByte(event.User.Username, ':')+1:] // This also works for service accounts.
	if !strings.HasPrefix(component, "muster-") || event.ImpersonatedUser != nil {       // The component impersonates another user.
		return
	}
	perm := permission{component, r.verb, r.group, r.resource, r.namespace}
	if r.subresource != "" {
		perm.resource += "/" + r.subresource
	}
	switch event.Annotations[decision] {
	case "allow":
		l.granted[perm] = true
	case "forbid":
		l.refused[perm] = append(l.refused[perm], r.at.After)
	}
}

// missingPermissions returns one finding for each RBAC permission that a Muster component was denied. An API server
// denies requests until it has loaded the RBAC roles. A denial therefore does not count during an outage, or if the permission
// was granted at another time.
func missingPermissions(log *Log) []Finding {
	var missing []Finding
	isReady := func(at time.Time) bool {
		return !slices.ContainsFunc(log.outages, func(s Span) bool { return at.After(s.From) && at.Before(s.Until) })
	}
	for r, times := range log.refused {
		if i := slices.IndexFunc(times, isReady); i >= 0 && !log.granted[r] {
			at := times[i]
			missing = append(missing, Finding{Kind: MissingPermission, Object: r.component, At: at, Until: at, Detail: r.String()})
		}
	}
	return missing
}
