package plugin

import (
	"context"
	"testing"
	"time"

	"muster.sh/muster/scheduler/core"
)

func TestPodsAreWokenWhenTheirObstacleChanges(t *testing.T) {
	b := newBoard()
	b.held["a"], b.held["b"] = []core.Held{slot("", 1000, 1)}, []core.Held{slot("", 1000, 1)}
	c := NewContention(b)
	if c.settle() {
		t.Error("woken for nothing")
	}
	c.Refused("a", []core.Held{slot("", 1000, 1)}, nil)
	if c.settle() {
		t.Error("woken while the promise is as it was")
	}
	b.held["b"] = nil
	if c.settle() {
		t.Error("woken for a node that rejected no pod")
	}
	b.held["a"] = []core.Held{slot("x", 1000, 1)}
	if !c.settle() {
		t.Error("not woken")
	}
	if c.settle() {
		t.Error("woken twice")
	}
	c.Refused("a", b.held["a"], b.zones["a"])
	b.zones["a"] = &core.Zones{}
	if !c.settle() {
		t.Error("not woken though the node's zones are others now")
	}
	b.awaited = "a"
	c.Awaited("a")
	if c.settle() {
		t.Error("woken while others still go first")
	}
	b.awaited = ""
	if !c.settle() {
		t.Error("not woken although the node is no longer held back")
	}
}

// The reservation may end after Filter reads it, but before Filter records the rejection.
func TestAPromiseThatEndedMeanwhileWakesToo(t *testing.T) {
	c := NewContention(newBoard())
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	woken := make(chan bool, 1)
	go c.Run(ctx, func() { woken <- true })
	c.Refused("a", []core.Held{slot("", 1000, 1)}, nil)
	select {
	case <-woken:
	case <-time.After(time.Minute):
		t.Fatal("the refused pod was not woken")
	}
}
