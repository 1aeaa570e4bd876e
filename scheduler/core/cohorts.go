package core

import (
	"iter"

	"muster.sh/muster/scheduler/gang"
)

// cohort holds the properties by which searches select gangs. A cluster has many gangs and few cohorts, so a search that
// skips whole cohorts does not slow down as the cluster grows.
type cohort struct {
	// charged is the queue that pays for the gang, and queue is the one that limits its priority.
	charged, queue string
	priority       int64
	// Each flag may stay set after the gang has lost the property.
	elastic, backfilled, overruns, terminating, leaving, ends, repels bool
}

// cohorts indexes the gangs by cohort. Changed gangs are indexed again at the next search.
type cohorts struct {
	gangs   map[cohort]map[gang.ID]*group
	of      map[gang.ID]cohort
	changed map[gang.ID]bool
}

func newCohorts() cohorts {
	return cohorts{gangs: map[cohort]map[gang.ID]*group{}, of: map[gang.ID]cohort{}, changed: map[gang.ID]bool{}}
}

func (c *cohorts) note(g *group) { c.changed[g.decl.ID] = true }

func (c *cohorts) remove(id gang.ID) {
	if old, known := c.of[id]; known {
		if delete(c.gangs[old], id); len(c.gangs[old]) == 0 {
			delete(c.gangs, old)
		}
	}
	delete(c.of, id)
	delete(c.changed, id)
}

func (g *group) cohort() cohort {
	priority, _ := g.priority()
	return cohort{
		charged: g.queues.ChargedTo(g.decl.ID), queue: g.queueName(), priority: priority,
		elastic: g.hasElastic(), backfilled: g.backfilled().before != "", terminating: g.present[bound] != g.all[bound],
		ends: g.endsByItself(), overruns: g.overruns, leaving: g.phase == Leaving, repels: g.repelling > 0,
	}
}

// gangsIn yields the gangs of the matching cohorts, in unspecified order.
func (m *Machine) gangsIn(matches func(cohort) bool) iter.Seq[*group] {
	m.cohorts.index(m.groups)
	return func(yield func(*group) bool) {
		for key, gangs := range m.cohorts.gangs {
			if !matches(key) {
				continue
			}
			for _, g := range gangs {
				if !yield(g) {
					return
				}
			}
		}
	}
}

func (c *cohorts) index(groups map[gang.ID]*group) {
	changed := c.changed
	if len(changed) == 0 {
		return
	}
	c.changed = map[gang.ID]bool{}
	for id := range changed {
		if c.remove(id); groups[id] == nil {
			continue
		}
		key := groups[id].cohort()
		if c.gangs[key] == nil {
			c.gangs[key] = map[gang.ID]*group{}
		}
		c.gangs[key][id], c.of[id] = groups[id], key
	}
}
