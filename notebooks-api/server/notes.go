package server

import (
	"context"
	"slices"
	"sync"

	"github.com/danielgtaylor/huma/v2"
)

// notes holds the details of a request for the log and the audit trail.
type notes struct {
	id string
	// operation is the matched operation, or nil. subject is the request's id parameter.
	operation *huma.Operation
	subject   string
	// skipAudit is true if the request is excluded from the audit trail.
	skipAudit bool
	// dryRun is true if the request only validates a change.
	dryRun bool

	mu     sync.Mutex
	values []any
}

type notesKey struct{}

func requestNotes(ctx context.Context) *notes {
	n, _ := ctx.Value(notesKey{}).(*notes)
	if n == nil {
		return &notes{}
	}
	return n
}

func requestID(ctx context.Context) string { return requestNotes(ctx).id }

// Note adds a key and value to the request's log entry.
func Note(ctx context.Context, name, value string) {
	n := requestNotes(ctx)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.values = append(n.values, name, clip(value))
}

// SkipAudit excludes a request from the audit trail. Use it if the trail already has the request's effect: the request
// repeats an earlier request with the same idempotency key, or it has stored audit events itself.
func SkipAudit(ctx context.Context) { requestNotes(ctx).skipAudit = true }

// DryRun marks a request as a dry run in the log and the audit trail.
func DryRun(ctx context.Context) { requestNotes(ctx).dryRun = true }

func (n *notes) all() []any {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.values)
}
