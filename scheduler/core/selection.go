package core

import (
	"cmp"
	"slices"
	"strings"

	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// Selection filters gangs. An empty field matches every gang.
type Selection struct {
	Queue, Namespace string
	// Code is the verdict code.
	Code gang.Code
	// Includes is a further condition.
	Includes func(gang.ID) bool
}

func selects(s Selection, g *group) bool {
	_, namespace, _ := g.decl.ID.Split()
	return (s.Namespace == "" || namespace == s.Namespace) &&
		(s.Includes == nil || s.Includes(g.decl.ID)) &&
		(s.Queue == "" || g.queueName() == s.Queue) &&
		(s.Code == "" || g.verdictCode() == s.Code)
}

// Census counts gangs by namespace and verdict code.
type Census map[string]map[gang.Code]int

// Census counts the selected gangs.
func (m *Machine) Census(s Selection) Census {
	out := Census{}
	for id, g := range m.groups {
		if !selects(s, g) {
			continue
		}
		_, namespace, _ := id.Split()
		if out[namespace] == nil {
			out[namespace] = map[gang.Code]int{}
		}
		out[namespace][g.verdictCode()]++
	}
	return out
}

// Page returns the records, without slots, of at most limit selected gangs whose IDs sort after the given ID. The
// function in selects the namespaces to include.
func (m *Machine) Page(s Selection, in func(namespace string) bool, after gang.ID, limit int) []Record {
	var ids []gang.ID
	for id, g := range m.groups {
		if _, namespace, _ := id.Split(); id > after && in(namespace) && selects(s, g) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	ids = ids[:min(len(ids), limit)]
	out := make([]Record, len(ids))
	for i, id := range ids {
		out[i] = m.brief(m.groups[id])
	}
	return out
}

// Named returns the records of the gangs in a namespace whose name or owner's name is name, ordered by ID. A dot
// matches a slash, because names in URL paths contain no slashes.
func (m *Machine) Named(namespace, name string) []Record {
	var out []Record
	for id, g := range m.groups {
		if _, in, own := id.Split(); in == namespace && (own == name || g.decl.Owner.Name == name || strings.ReplaceAll(own, "/", ".") == name) {
			out = append(out, m.record(g))
		}
	}
	slices.SortFunc(out, func(a, b Record) int { return cmp.Compare(a.Gang, b.Gang) })
	return out
}

// WithPods returns the records of the gangs of the given pods, and of the gangs in others. It returns at most limit
// records, ordered by ID.
func (m *Machine) WithPods(pods []gang.PodID, others []gang.ID, limit int) []Record {
	ids := map[gang.ID]bool{}
	for _, id := range others {
		if m.groups[id] != nil {
			ids[id] = true
		}
	}
	for _, pod := range pods {
		if member := m.members[pod]; member != nil && m.groups[member.Gang] != nil {
			ids[member.Gang] = true
		}
	}
	first := ordered.Keys(ids)
	out := make([]Record, min(len(first), limit))
	for i := range out {
		out[i] = m.record(m.groups[first[i]])
	}
	return out
}
