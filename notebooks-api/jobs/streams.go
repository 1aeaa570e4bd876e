package jobs

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"muster.sh/muster/notebooks-api/server"
)

func (a *API) registerStreams(api huma.API) {
	events := server.Stream(operation("follow-job", http.MethodGet, pathJob+"/events", "Watch a job for changes", 404), "text/event-stream")
	events.Description = "A stream of server-sent events. The data of each event is the whole job. The first event is sent immediately, " +
		"unless its ID equals Last-Event-ID. Later events are sent when the job changes. The stream ends when the job ends."
	huma.Register(api, events, a.followJob)
	a.registerLogs(api)
}

// FollowRequest is a request to watch a job.
type FollowRequest struct {
	One
	Last string `header:"Last-Event-ID" maxLength:"64" doc:"The ID of the last event that the client received."`
}

// heartbeatInterval is how often a stream sends a keep-alive comment and rechecks the caller's permission.
const heartbeatInterval = 15 * time.Second

func (a *API) followJob(ctx context.Context, r *FollowRequest) (*huma.StreamResponse, error) {
	f := &follower{API: a, last: r.Last}
	var seen bool
	var err error
	onNewStack(func() {
		if f.record, _, err = a.find(ctx, r.ID); err == nil {
			event, err := f.next(ctx)
			seen = err == nil && event == "" && f.ended
		}
	})
	if err != nil {
		return nil, err
	}
	if seen {
		// Status 204 stops a browser's EventSource from reconnecting.
		return &huma.StreamResponse{Body: func(c huma.Context) { c.SetStatus(http.StatusNoContent) }}, nil
	}
	f.last = r.Last
	return &huma.StreamResponse{Body: func(c huma.Context) {
		c.SetHeader("Content-Type", "text/event-stream")
		c.SetHeader("Cache-Control", "no-store")
		c.SetHeader("X-Accel-Buffering", "no") // Otherwise nginx would buffer the events.
		server.Feed(c, f.run)
	}}, nil
}

// onNewStack runs do in a new goroutine and waits for the goroutine to finish. The calling goroutine's stack therefore
// stays small. This matters because Go doubles a stack that overflows, and each of thousands of idle streams holds a
// stack.
func onNewStack(do func()) {
	done := make(chan any)
	go func() {
		defer func() { done <- recover() }()
		do()
	}()
	if panicked := <-done; panicked != nil {
		panic(panicked) // Repeat the panic in the request's goroutine, so that only this request fails.
	}
}

// follower streams the events of one job to one client. An event's ID is a hash of its content, so a client can resume
// on any replica.
type follower struct {
	*API
	record *record
	last   string
	ended  bool
}

// next returns the next event, or an empty string if the job is unchanged.
func (f *follower) next(ctx context.Context) (string, error) {
	now := f.index.get(f.record.job.ID)
	if now == nil {
		f.ended = true
		return "event: deleted\ndata: {}\n\n", nil
	}
	job, err := f.view(ctx, now)
	if err != nil {
		return "", err
	}
	f.ended = job.State == Succeeded || job.State == Failed || job.State == Cancelled
	data, err := json.Marshal(job)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(data)
	id := hex.EncodeToString(sum[:8])
	if id == f.last {
		return "", nil
	}
	f.last = id
	return fmt.Sprintf("id: %s\nevent: job\ndata: %s\n\n", id, data), nil
}

// run sends events until the job ends or the client disconnects.
func (f *follower) run(ctx context.Context, out io.Writer) {
	changed, stop := f.index.follow(f.record.job.ID)
	defer stop()
	ticker := time.NewTicker(heartbeatInterval)
	defer ticker.Stop()
	for {
		var event string
		var err error
		if onNewStack(func() { event, err = f.next(ctx) }); err != nil {
			return
		}
		if _, err := io.WriteString(out, event); err != nil || f.ended {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-ticker.C:
			if _, err := io.WriteString(out, ": still there\n\n"); err != nil || !f.maySee(ctx) {
				return
			}
		}
	}
}

// maySee reports whether the caller may still get the job.
func (f *follower) maySee(ctx context.Context) bool {
	var err error
	onNewStack(func() {
		var allowed bool
		allowed, err = f.access.May(ctx, "get", f.record.kind.Resource().GroupResource(), f.record.job.Namespace)
		if err == nil && !allowed { // The caller may have permission for only this object.
			_, err = f.getObject(ctx, f.record)
		}
	})
	return err == nil
}
