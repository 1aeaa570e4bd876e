package queue

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/internal/resource"
)

// Of returns the queue that a gang is charged to, given its namespace and the queue that it names, which may be empty.
func (t *Tree) Of(named, namespace string) string {
	return cmp.Or(t.resolve(named), t.home(namespace), Default)
}

// Charged is like Of, for pods that are already bound. If the named queue does not exist, or the
// namespace may not use it, Charged returns the namespace's own queue.
func (t *Tree) Charged(named, namespace string) string {
	name := t.Of(named, namespace)
	if n := t.nodes[name]; n != nil && n != t.root && t.Exists(name) && t.admits(n, namespace, t.binds) {
		return name
	}
	return t.Of("", namespace)
}

// home returns the default queue of a namespace, or "" if it has none.
func (t *Tree) home(namespace string) string { return t.resolve(t.homes[namespace]) }

// resolve returns the queue that a name refers to. YuniKorn uses the whole path, such as root.research.nlp. If no queue
// has that name, the last element of the path is used.
func (t *Tree) resolve(name string) string {
	if strings.HasPrefix(name, Root+".") && !t.isDeclared(name) {
		if last := name[strings.LastIndexByte(name, '.')+1:]; last == Default || t.isDeclared(last) {
			return last
		}
	}
	return name
}

// Exceeds reports whether the additional resources would take a queue or one of its ancestors beyond its capability.
func (t *Tree) Exceeds(name string, more resource.Vector) bool {
	for at := t.nodes[name]; at != nil; at = at.parent {
		for _, limit := range at.Capability {
			if n := more.Get(limit.Name); n > 0 && at.used.All.Get(limit.Name)+n > limit.Value {
				return true
			}
		}
	}
	return false
}

// Exists reports whether a queue is declared, or is the default queue.
func (t *Tree) Exists(name string) bool { return name == Default || t.isDeclared(name) }

func (t *Tree) isDeclared(name string) bool {
	n := t.nodes[name]
	return n != nil && n.declared
}

// Priority returns a priority capped by the MaxPriority of a queue and its ancestors.
func (t *Tree) Priority(queue string, priority int64) int64 {
	for at := t.nodes[queue]; at != nil; at = at.parent {
		if at.MaxPriority != nil {
			priority = min(priority, *at.MaxPriority)
		}
	}
	return priority
}

// Runtime returns a gang's declared runtime capped by the MaxRuntime of a queue and its ancestors. Zero means no limit.
func (t *Tree) Runtime(queue string, declared time.Duration) time.Duration {
	for at := t.nodes[queue]; at != nil; at = at.parent {
		if most := at.MaxRuntime; most > 0 && (declared == 0 || most < declared) {
			declared = most
		}
	}
	return declared
}

// Class returns the workload class that a queue or its nearest ancestor grants, or "".
func (t *Tree) Class(queue string) (class string) {
	for at := t.nodes[queue]; at != nil && class == ""; at = at.parent {
		class = at.Class
	}
	return class
}

// Notice returns the notice period of a queue, or zero.
func (t *Tree) Notice(queue string) time.Duration {
	for at := t.nodes[queue]; at != nil; at = at.parent {
		if at.Notice != nil {
			return *at.Notice
		}
	}
	return 0
}

// allowsLent reports whether the gangs of a queue may use lent capacity.
func (n *node) allowsLent() bool {
	for at := n; at != nil; at = at.parent {
		if at.AllowsLent != nil {
			return *at.AllowsLent
		}
	}
	return false
}

// mayUse reports whether a queue or one of its descendants may use a resource.
func (n *node) mayUse(name string) bool {
	return !resource.IsLent(name) || n.allowsLent() || slices.ContainsFunc(n.children, func(c *node) bool { return c.mayUse(name) })
}

// DeniedReason returns why gangs of a namespace cannot use a queue, followed by a semicolon and the fix. It returns ""
// if the gangs can use the queue. The message reveals nothing about other tenants.
func (t *Tree) DeniedReason(name, namespace string) string {
	if reason := t.lastingDenial(name, namespace); reason != "" {
		return reason
	}
	for at := t.nodes[name]; at != nil; at = at.parent {
		if at.Closed {
			return fmt.Sprintf("queue %s is closed; use another queue, or wait", at.Name)
		}
	}
	return ""
}

// IsOnlyClosed reports whether gangs of a namespace could use a queue if it were open.
func (t *Tree) IsOnlyClosed(name, namespace string) bool {
	return t.lastingDenial(name, namespace) == "" && t.DeniedReason(name, namespace) != ""
}

func (t *Tree) lastingDenial(name, namespace string) string {
	n := t.nodes[name]
	switch {
	case n == nil || !t.Exists(name) && n != t.root:
		return fmt.Sprintf("queue %s doesn't exist; create it, or use another queue", name)
	case n == t.root || len(n.children) > 0:
		return fmt.Sprintf("queue %s has child queues; use one of them, which muster queues lists", name)
	case !t.admits(n, namespace, t.binds):
		return fmt.Sprintf("namespace %s may not use queue %s; %s, or ask for access", namespace, name, t.instead(namespace))
	case n.problem != "":
		return fmt.Sprintf("queue %s is invalid: %s", name, n.problem)
	}
	return ""
}

// instead returns advice for a namespace that may not use a queue.
func (t *Tree) instead(namespace string) string {
	if home := t.home(namespace); t.binds && home != "" {
		return "omit the queue to use the default queue " + home
	}
	return "use another queue"
}

// admits reports whether a namespace may use a queue. A namespace may always use its default queue. Otherwise the
// Namespaces list of the queue or of its nearest ancestor with a list decides, and without any list all namespaces are
// admitted. If bound is true, an empty list admits no namespace. In that mode, a namespace with a default queue may use
// a queue without a list only if that queue is below the default queue.
func (t *Tree) admits(n *node, namespace string, bound bool) bool {
	home := t.home(namespace)
	if home == n.Name {
		return true
	}
	for at := n; at != nil; at = at.parent {
		if len(at.Namespaces) > 0 || bound && at.Listed {
			return slices.Contains(at.Namespaces, namespace)
		}
	}
	return !bound || home == "" || t.nodes[home].isAbove(n)
}

// WouldDeny reports whether a namespace may use a queue now, but would be denied if namespaces were restricted to their
// own queues: see Bind.
func (t *Tree) WouldDeny(name, namespace string) bool {
	n := t.nodes[name]
	return n != nil && t.admits(n, namespace, t.binds) && !t.admits(n, namespace, true)
}
