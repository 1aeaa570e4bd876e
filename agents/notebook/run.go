package notebook

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/internal/notebook/oom"
)

const (
	// startTimeout is how long a server may take to respond for the first time.
	startTimeout = 4 * time.Minute
	// stopTimeout is how long a server may take to exit. The timeout is shorter than the pod's termination grace
	// period.
	stopTimeout = 25 * time.Second
	// busyCPU is the fraction of a CPU that counts as activity. Idle kernels and Spark drivers use less.
	busyCPU = 0.05
	// terminals is the directory of the container's pseudo-terminals.
	terminals = "/dev/pts"
)

// Exit is an error that holds the exit code for the process.
type Exit int

// Error returns a message with the exit code.
func (e Exit) Error() string { return fmt.Sprintf("the server exited with code %d", int(e)) }

// run starts the server, and supervises it until it exits.
func run(ctx context.Context, o *options) error {
	if err := o.check(); err != nil {
		return err
	}
	k, err := kindNamed(o.kind)
	if err != nil {
		return err
	}
	if err := o.prepare(); err != nil {
		return err
	}
	if k.kernels {
		if err := prepareJupyter(o.home, filepath.Join(o.scratch, "jupyter")); err != nil {
			return err
		}
	}
	server, err := start(k, o)
	if err != nil {
		return err
	}
	c := &supervisor{options: o, kind: k, server: server, front: newFront(k, o.path), client: &http.Client{Timeout: 10 * time.Second}}
	c.health = &health{home: o.home, cgroup: oom.Own(), announce: announce}
	go c.health.watch(ctx)
	if err := c.serve(ctx); err != nil {
		return errors.Join(err, server.Kill())
	}
	return c.watch(ctx)
}

// prepare sets up the user name and the directories that servers need and images may lack.
func (o *options) prepare() error {
	o.user = cmp.Or(os.Getenv("USER"), strconv.Itoa(os.Getuid()))
	if current, err := user.Current(); err == nil && current.Username != "" {
		o.user = current.Username
	}
	scratch, err := os.MkdirTemp("", "notebook-")
	if err != nil {
		return err
	}
	o.scratch = scratch
	database := "provider=sqlite\ndirectory=" + scratch + "/rstudio\n"
	return errors.Join(
		os.Setenv("USER", o.user), os.MkdirAll(filepath.Join(scratch, "rstudio"), 0o700),
		os.WriteFile(filepath.Join(scratch, "rstudio-database.conf"), []byte(database), 0o600),
		prepareSpark(o.sparkConf, filepath.Join(scratch, "spark")),
	)
}

// supervisor supervises a notebook server.
type supervisor struct {
	*options
	kind     *kind
	server   *process
	front    *front
	client   *http.Client
	health   *health
	idleness atomic.Pointer[idleTracker] // set once the server is ready
}

// serve starts the proxy to the server, and the readiness and activity endpoints.
func (c *supervisor) serve(ctx context.Context) error {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+notebookpod.ReadyPath, func(w http.ResponseWriter, _ *http.Request) {
		if c.idleness.Load() == nil {
			http.Error(w, "starting", http.StatusServiceUnavailable)
		}
	})
	mux.HandleFunc("GET "+notebookpod.ActivityPath, func(w http.ResponseWriter, _ *http.Request) {
		tracker := c.idleness.Load()
		if tracker == nil {
			http.Error(w, "starting", http.StatusServiceUnavailable)
			return
		}
		_ = json.NewEncoder(w).Encode(c.health.addTo(tracker.activity())) // The client may have disconnected.
	})
	for address, handler := range map[string]http.Handler{
		net.JoinHostPort("127.0.0.1", strconv.Itoa(notebookpod.Port)): c.front,
		":" + strconv.Itoa(notebookpod.ActivityPort):                  mux,
	} {
		listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
		if err != nil {
			return err
		}
		server := &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}
		go func() { _ = server.Serve(listener) }() // until the process exits
	}
	return nil
}

// watch waits until the server is ready, and then until it exits or becomes idle.
func (c *supervisor) watch(ctx context.Context) error {
	const pollInterval = 250 * time.Millisecond
	deadline := time.NewTimer(startTimeout)
	for !c.responds(ctx) {
		select {
		case code := <-c.server.ended:
			return exit(code)
		case <-deadline.C:
			return errors.Join(fmt.Errorf("the server has not responded within %s", startTimeout), c.stop())
		case <-ctx.Done():
			return c.stop()
		case <-time.After(pollInterval):
		}
	}
	tracker := newIdleTracker(c.idle, time.Now())
	c.idleness.Store(tracker)
	seen := &processes{proc: "/proc", server: c.server.Pid, self: os.Getpid()}
	seen.sample() // Discard the CPU time of the server's startup, which is not user activity.
	ticker := time.NewTicker(tracker.checkInterval())
	defer ticker.Stop()
	for before, sent := time.Now(), c.front.sent.Load(); ; {
		select {
		case code := <-c.server.ended:
			return exit(code)
		case <-ctx.Done():
			return c.stop()
		case now := <-ticker.C:
			used, busy := c.activity(ctx, seen, now.Sub(before))
			total := c.front.sent.Load()
			busy = busy || c.kind.typing > 0 && total-sent > c.kind.typing
			before, sent = now, total
			switch tracker.check(now, used, busy) {
			case warnUser:
				c.warn(tracker)
			case stopServer:
				return c.stopIdle()
			}
		}
	}
}

func exit(code int) error {
	if code == 0 {
		return nil
	}
	return Exit(code)
}

// responds reports whether the server returns any HTTP response.
func (c *supervisor) responds(ctx context.Context) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.inner()+"api", http.NoBody)
	if err != nil {
		return false
	}
	response, err := c.client.Do(request)
	if err != nil {
		return false
	}
	return response.Body.Close() == nil
}

// inner returns the base URL of the server.
func (c *supervisor) inner() string {
	base := fmt.Sprintf("http://127.0.0.1:%d", innerPort)
	if c.kind.relative {
		return base + "/"
	}
	return base + c.path
}

// activity returns when the server was last used, and whether it is busy now.
func (c *supervisor) activity(ctx context.Context, seen *processes, since time.Duration) (used time.Time, busy bool) {
	computed, command := seen.sample()
	busy = command || computed > busyCPU*since.Seconds()
	used = time.Unix(c.front.changed.Load(), 0)
	if typed := typedAt(terminals); typed.After(used) {
		used = typed
	}
	if !c.kind.kernels {
		return used, busy
	}
	last, running, err := kernelActivity(ctx, c.client, c.inner())
	if err != nil { // The server is probably too busy to respond.
		fmt.Fprintln(os.Stderr, "muster-notebook: assuming that the server is in use:", err)
		return used, true
	}
	if last.After(used) {
		used = last
	}
	return used, busy || running
}

// warn announces on all terminals that the server will stop soon. The Notebook's status also shows the warning.
func (c *supervisor) warn(tracker *idleTracker) {
	at := tracker.activity().StopsAt
	announce(fmt.Sprintf("This notebook is idle and will stop at %s (UTC). To keep it running, press a key here or run a cell.",
		at.Format(time.TimeOnly)))
}

// stopIdle stops an idle server, and writes the reason to the termination log.
func (c *supervisor) stopIdle() error {
	why := fmt.Sprintf("idle for %s", short(c.idle))
	fmt.Fprintln(os.Stderr, "muster-notebook: stopping the server:", why)
	text, err := json.Marshal(notebookpod.Ending{Reason: "Idle", Message: why})
	if err != nil {
		return err
	}
	_ = c.stop() // The exit code does not matter.
	return os.WriteFile(c.ending, text, 0o644)
}

// short formats a duration without trailing zero units: 2h, not 2h0m0s.
func short(d time.Duration) string {
	text := d.String()
	for _, zero := range []string{"m0s", "h0m"} {
		if len(text) > len(zero) && text[len(text)-len(zero):] == zero {
			text = text[:len(text)-len(zero)+1]
		}
	}
	return text
}

// stop sends SIGTERM to the server, so that it can shut down its kernels, and kills it after stopTimeout.
func (c *supervisor) stop() error {
	if err := c.server.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case code := <-c.server.ended:
		return exit(code)
	case <-time.After(stopTimeout):
		return c.server.Kill()
	}
}
