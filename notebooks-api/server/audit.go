package server

import (
	"context"
	"time"

	"github.com/google/uuid"

	"muster.sh/muster/notebooks-api/auth"
)

// Audit records an event of a stream, such as its start or end, in the log and the audit trail. The server audits
// mutating requests itself, but a WebSocket request has the method GET. The log entry also has the request's notes.
func Audit(ctx context.Context, operation, subject, name string, status int) {
	a, ok := ctx.Value(admissionKey{}).(*admission)
	caller := auth.From(ctx)
	if !ok || caller == nil {
		return
	}
	options, subject, name := &a.server.options, clip(subject), clip(name)
	values := []any{"request", requestID(ctx), "operation", operation, "id", subject, "object", name, "status", status, "user", caller.Name}
	options.Log.Info("change", append(values, requestNotes(ctx).all()...)...)
	if options.Changed != nil {
		options.Changed(&Change{
			ID: uuid.NewString(), At: time.Now(), Caller: caller.Name, Quota: caller.Quota(), Operation: operation,
			Subject: subject, Name: name, Status: status,
		})
	}
}

// DelayShutdown makes a shutdown wait until done is called, within Options.Patience. Call it before a connection is
// hijacked, if the handler must still audit the end of its stream: net/http does not wait for hijacked connections.
func DelayShutdown(ctx context.Context) (done func()) {
	a, ok := ctx.Value(admissionKey{}).(*admission)
	if !ok {
		return func() {}
	}
	a.server.detached.Add(1)
	return a.server.detached.Done
}
