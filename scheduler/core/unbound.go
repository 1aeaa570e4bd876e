package core

import (
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/ordered"
)

// Singles is the number and the total requests of pods that belong to no gang.
type Singles struct {
	Pods int
	Of   resource.Vector
}

// Unbound describes how a queue would be affected if each namespace were restricted to its own queues
// (Options.BindNamespaces).
type Unbound struct {
	Queue    string
	Declared bool
	// Outsiders lists the namespaces that use the queue and would no longer be allowed to.
	Outsiders []string
	// Singles describes the pods that would be charged to the queue. Exceeds is true if those pods would take the queue
	// beyond its limits.
	Singles Singles
	Exceeds bool
}

// Unbound returns the queues that enabling Options.BindNamespaces would affect, ordered by name. singles holds the pods
// without a gang for each namespace that has a queue.
func (m *Machine) Unbound(singles map[string]Singles) []Unbound {
	outsiders, charges := map[string]map[string]bool{}, map[string]Singles{}
	for _, g := range m.groups {
		name, namespace := g.queueName(), g.decl.Owner.Namespace
		if !g.declared || !m.queues.WouldDeny(name, namespace) {
			continue
		}
		if outsiders[name] == nil {
			outsiders[name] = map[string]bool{}
		}
		outsiders[name][namespace] = true
	}
	for namespace, s := range singles {
		name := m.queues.Of("", namespace)
		charges[name] = Singles{charges[name].Pods + s.Pods, charges[name].Of.Add(s.Of)}
	}
	var out []Unbound
	for _, r := range m.queues.Records() {
		u := Unbound{Queue: r.Name, Declared: r.Declared, Outsiders: ordered.Keys(outsiders[r.Name]), Singles: charges[r.Name]}
		if len(u.Outsiders) > 0 || u.Singles.Pods > 0 {
			u.Exceeds = m.queues.Exceeds(r.Name, u.Singles.Of)
			out = append(out, u)
		}
	}
	return out
}
