package trial

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/audit"
)

// judge computes the results from the audit log.
func (m *measured) judge() error {
	log, err := audit.Open(m.cluster.AuditLogPath())
	if err != nil {
		return err
	}
	timeline := log.Timeline()
	gangs := m.gangs(timeline)
	if m.Scenario.Mode == scenario.Burst {
		gangs = m.applications(timeline)
	}
	verdict := audit.Judge(log, timeline, audit.Case{Gangs: gangs, Options: audit.Options{End: time.Now(), Timed: true}})
	m.result.take(verdict, m.Contender.Blind)
	m.times(gangs)
	switch m.Scenario.Mode {
	case scenario.Stream:
		m.judgeStream(gangs, verdict.Writes)
	case scenario.Contention:
		m.judgeContest(withoutPlaceholders(timeline), gangs)
	case scenario.Trace:
		m.judgeReplay(withoutPlaceholders(timeline), gangs)
		return m.writeHistory(gangs)
	default:
		m.writes(verdict.Writes)
	}
	return nil
}

// withoutPlaceholders returns a timeline with only the pods of the workload. YuniKorn reserves capacity with pods of its own,
// which do no work, and which it deletes later.
func withoutPlaceholders(tl *audit.Timeline) *audit.Timeline {
	workload := *tl
	workload.Pods = slices.DeleteFunc(slices.Clone(tl.Pods), func(p *audit.Pod) bool { return p.Labels[contender.GangLabel] == "" })
	return &workload
}

// writes records the number of API writes and events per gang for the scheduler under test.
func (m *measured) writes(w audit.WriteCounts) {
	n := float64(m.Scenario.Gangs)
	m.result.Writes = float64(w.All.Sum(func(w audit.Write) bool { return m.wrote(w) && w.Resource != "pods/binding" }).Done) / n
	m.result.Events = float64(w.Events.Sum(m.wrote).Done) / n
}

// wrote reports whether the scheduler under test made the API write.
func (m *measured) wrote(w audit.Write) bool { return slices.Contains(m.Contender.Users, w.User) }

func (m *measured) gangs(tl *audit.Timeline) []audit.Gang {
	sizes := map[string]int{}
	for _, a := range m.Scenario.Arrivals() {
		sizes[a.Name] = a.Size
	}
	members := map[string][]*audit.Pod{}
	for _, p := range tl.Pods {
		if name := p.Labels[contender.GangLabel]; name != "" && p.Namespace == scenario.Namespace {
			members[name] = append(members[name], p)
		}
	}
	var gangs []audit.Gang
	for name, pods := range members {
		least := cmp.Or(sizes[name], m.Scenario.Size)
		if m.Scenario.Plain {
			least = 1
		}
		gangs = append(gangs, audit.Gang{Namespace: scenario.Namespace, Name: name, Min: least, Members: pods})
	}
	slices.SortFunc(gangs, func(a, b audit.Gang) int { return strings.Compare(a.Name, b.Name) })
	return gangs
}

func (m *measured) times(gangs []audit.Gang) {
	since := func(created, bound time.Time) float64 {
		if created.Before(m.began) {
			created = m.began
		}
		return bound.Sub(created).Seconds()
	}
	var pods, starts []float64
	for _, g := range gangs {
		for _, p := range g.Members {
			if !p.Bound.Known() {
				continue
			}
			m.result.Binds = append(m.result.Binds, p.Bound.By.Sub(m.began).Seconds())
			pods = append(pods, since(p.Created.By, p.Bound.By))
		}
	}
	for _, t := range audit.Times(gangs) {
		if !t.MinBound.IsZero() {
			starts = append(starts, since(t.Created, t.MinBound))
		}
	}
	for _, list := range [][]float64{m.result.Binds, pods, starts} {
		slices.Sort(list)
	}
	m.result.GangLatencies = starts
	m.result.Bound = len(m.result.Binds)
	if m.result.Bound > 0 {
		m.result.Span = m.result.Binds[m.result.Bound-1]
	}
	m.result.PodLatency, m.result.GangLatency = distribution(pods), distribution(starts)
}
