package core

import "fmt"

// cohortsAreCurrent checks that a search by cohort finds every gang with running pods that a full scan would find.
func cohortsAreCurrent(s Seen) error {
	m := s.Machine
	m.cohorts.index(m.groups)
	for id, g := range m.groups {
		got, want := m.cohorts.of[id], g.cohort()
		want.elastic, want.backfilled, want.terminating = want.elastic || got.elastic, want.backfilled || got.backfilled, want.terminating || got.terminating
		want.ends, want.leaving = want.ends || got.ends, want.leaving || got.leaving
		if got.terminating != want.terminating || got.leaving != want.leaving || g.phase != Collecting && got.ends != want.ends || g.declared && g.phase == Started && (got != want || m.cohorts.gangs[got][id] != g) {
			return fmt.Errorf("%s is indexed as %+v, want %+v", id, got, want)
		}
	}
	return nil
}
