package core

import (
	"time"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/ledger"
	"muster.sh/muster/scheduler/planner"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// environment holds the state from which a gang derives its needs, its quota and its expected runtime.
//
// It gives no access to the records of other gangs, to holds, to preemptions or to decisions. A method of group therefore changes
// only its own gang and that gang's slots. Rules that relate gangs to each other are methods of Machine.
type environment struct {
	opts    Options
	now     time.Time
	book    *ledger.Book
	queues  *queue.Tree
	pools   poolIndex
	history booking.History
	windows *window.Calendar
	// nodes counts the changes to each node's own state.
	nodes map[string]uint64
	// backoffs holds the tenant backoffs by namespace.
	backoffs map[string]backoff
	// belowMinimum holds the started gangs that lack required members. withUnplaced holds the started gangs that have a
	// waiting member without reserved capacity.
	belowMinimum, withUnplaced *queue.FIFO
}

func newEnvironment(opts Options, queues *queue.Tree) *environment {
	book := ledger.New()
	book.SetIndex(&planner.Index{MinNodes: minIndexedNodes})
	return &environment{
		opts: opts, book: book, queues: queues, pools: poolIndex{book: book}, windows: &window.Calendar{},
		nodes: map[string]uint64{}, backoffs: map[string]backoff{}, belowMinimum: queue.NewFIFO(), withUnplaced: queue.NewFIFO(),
	}
}
