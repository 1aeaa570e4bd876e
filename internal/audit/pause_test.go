package audit_test

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"pgregory.net/rapid"

	"muster.sh/muster/internal/audit"
)

func gangOf(tl *audit.Timeline, prefix string, minimum int) audit.Gang {
	return audit.Select(tl, "ns", prefix, minimum, func(p *audit.Pod) bool { return strings.HasPrefix(p.Name, prefix) })
}

// In each history, m0 is bound to the full node "a" in the first second, and the other members wait.
func TestTheOrderOfEventsSeparatesStrandedFromDelayedGangs(t *testing.T) {
	cpu := requests("cpu=1")
	finish := func(b *logBuilder) { b.at(60).bind("m1", "b").bind("m2", "b") }
	waitForOther := func(b *logBuilder) {
		finish(b.create("other", cpu).bind("other", "b").at(50).phase("other", corev1.PodSucceeded))
	}
	restart := audit.Options{Excused: []audit.Span{{From: second(2), Until: second(10)}}}
	for _, c := range []struct {
		name    string
		history func(*logBuilder)
		opts    audit.Options
		want    audit.Kind
	}{
		{name: "the capacity was free all the time", history: finish, want: audit.Delayed},
		{name: "a benchmark counts every pause", history: finish, opts: audit.Options{Timed: true}, want: audit.Stranded},
		{name: "the gang is never completed", history: func(b *logBuilder) { b.at(60).create("other") }, want: audit.Stranded},
		{name: "the last member needs the capacity of another pod", history: waitForOther, want: audit.Stranded},
		{name: "a restart does not excuse missing capacity", history: waitForOther, opts: restart, want: audit.Stranded},
		{name: "the capacity is given away during the pause", history: func(b *logBuilder) { waitForOther(b.at(30)) }, want: audit.Stranded},
		{name: "a free node of another pool is no excuse", history: func(b *logBuilder) { waitForOther(b.node("c", "cpu=2,pods=9")) }, want: audit.Stranded},
		{name: "a new leader chooses another node", history: func(b *logBuilder) { waitForOther(b.node("c", "cpu=2,pods=9")) }, opts: restart, want: audit.Delayed},
		{name: "so does a standby", history: func(b *logBuilder) { waitForOther(b.node("c", "cpu=2,pods=9")) }, opts: audit.Options{Failover: true}, want: audit.Delayed},
		{name: "the members wait for a new node", want: audit.Stranded, history: func(b *logBuilder) {
			b.at(50).node("c", "cpu=2,pods=9").at(60).bind("m1", "c").bind("m2", "c")
		}},
		{name: "the members follow another pod on an unknown node", want: audit.Stranded, history: func(b *logBuilder) {
			b.create("other", cpu).bind("other", "c").at(50).phase("other", corev1.PodSucceeded).at(60).bind("m1", "c").bind("m2", "c")
		}},
		{name: "the scheduler works through a backlog", want: audit.Delayed, history: func(b *logBuilder) {
			finish(b.node("c", "cpu=2,pods=9").at(10).create("x", cpu).create("y", cpu).at(20).bind("x", "c").at(40).bind("y", "c"))
		}},
		{name: "the scheduler forgets the gang and binds newer pods", want: audit.Stranded, history: func(b *logBuilder) {
			finish(b.node("c", "cpu=2,pods=9").at(10).create("x", cpu).at(20).bind("x", "c").at(30).create("y", cpu).at(40).bind("y", "c"))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newLog(t).node("a", "cpu=1,pods=9").node("b", "cpu=2,pods=9").create("m0", cpu).create("m1", cpu).create("m2", cpu)
			c.history(b.at(1).bind("m0", "a"))
			tl := b.timeline()
			findings := audit.StrandedGangs(tl, []audit.Gang{gangOf(tl, "m", 3)}, c.opts)
			if len(findings) != 1 || findings[0].Kind != c.want {
				t.Errorf("got %v, want one %s", findings, c.want)
			}
		})
	}
}

// The model scheduler starts a gang only if all its members fit. Binds and completions then arrive in any order.
func TestPropertyNoDelayTurnsACorrectSchedulerIntoAFault(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		sizes := rapid.SliceOfN(rapid.IntRange(2, 4), 1, 6).Draw(rt, "sizes")
		b := newLog(t).node("a", "cpu=3,pods=9").node("b", "cpu=3,pods=9")
		free := []string{"a", "b", "a", "b", "a", "b"}
		for g, size := range sizes {
			for m := range size {
				b.create(fmt.Sprintf("g%d-%d", g, m), requests("cpu=1"))
			}
		}
		var pending []func()
		for next, now := 0, 1.0; next < len(sizes) || len(pending) > 0; now += rapid.Float64Range(0.1, 100).Draw(rt, "delay") {
			for ; next < len(sizes) && sizes[next] <= len(free); next++ {
				for m, node := range free[:sizes[next]] {
					pod := fmt.Sprintf("g%d-%d", next, m)
					pending = append(pending, func() {
						b.bind(pod, node)
						pending = append(pending, func() { b.phase(pod, corev1.PodSucceeded); free = append(free, node) })
					})
				}
				free = free[sizes[next]:]
			}
			i := rapid.IntRange(0, len(pending)-1).Draw(rt, "event")
			event := pending[i]
			pending = append(pending[:i], pending[i+1:]...)
			b.at(now)
			event()
		}
		log := b.read()
		tl := log.Timeline()
		var gangs []audit.Gang
		for g, size := range sizes {
			gangs = append(gangs, gangOf(tl, fmt.Sprintf("g%d-", g), size))
		}
		if err := audit.Judge(log, tl, audit.Case{Gangs: gangs}).Err(); err != nil {
			rt.Fatal(err)
		}
	})
}
