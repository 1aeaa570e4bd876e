package main

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
)

// progressInterval is the longest time for which a test run prints nothing.
const progressInterval = time.Minute

// progress tracks the top-level tests that are running.
type progress struct {
	mu    sync.Mutex
	tests map[string]bool
}

func (p *progress) note(e *event) {
	if e.Test == "" || strings.Contains(e.Test, "/") {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	switch e.Action {
	case "run", "cont":
		p.tests[e.Test] = true
	case "pause", "pass", "fail", "skip":
		delete(p.tests, e.Test)
	}
}

func (p *progress) String() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.tests) == 0 {
		return "still compiling"
	}
	return "still running " + strings.Join(slices.Sorted(maps.Keys(p.tests)), ", ")
}

// report prints the progress at every tick, until done is closed.
func (p *progress) report(w io.Writer, ticks <-chan time.Time, done <-chan struct{}) {
	for {
		select {
		case <-ticks:
			_, _ = fmt.Fprintln(w, "  ", p)
		case <-done:
			return
		}
	}
}
