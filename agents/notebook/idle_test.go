package notebook

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

// A server stops only after it has been idle for the whole limit, and only after a warning.
func TestOnlyIdleServersAreStopped(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limit := time.Duration(rapid.IntRange(1, 7200).Draw(t, "limit")) * time.Second
		now := time.Unix(1_000_000, 0)
		v := newIdleTracker(limit, now)
		last, warned := now, false
		for range rapid.IntRange(1, 200).Draw(t, "looks") {
			now = now.Add(v.checkInterval())
			if rapid.IntRange(0, 50).Draw(t, "sleeps") == 0 {
				now = now.Add(10 * limit) // The machine was paused.
			}
			var used time.Time
			busy := false
			switch rapid.IntRange(0, 9).Draw(t, "use") {
			case 0:
				busy = true
				last, warned = now, false
			case 1:
				if used = now.Add(-v.checkInterval() / 2); used.After(last) {
					last, warned = used, false
				}
			case 2:
				used = now.Add(time.Hour) // A time in the future is ignored.
			}
			switch v.check(now, used, busy) {
			case warnUser:
				if warned {
					t.Fatal("warned twice")
				}
				warned = true
			case stopServer:
				if !warned || now.Sub(last) < limit {
					t.Fatalf("stopped %s after the last use, with limit %s; warned %v", now.Sub(last), limit, warned)
				}
				return
			case keepRunning:
				if now.Sub(last) >= limit {
					t.Fatalf("still running %s after the last use, with limit %s", now.Sub(last), limit)
				}
			}
		}
	})
}

func TestServerWithoutLimitKeepsRunning(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	v := newIdleTracker(0, now)
	if v.check(now.Add(1000*time.Hour), time.Time{}, false) != keepRunning || !v.activity().StopsAt.IsZero() {
		t.Error("the server was stopped")
	}
}
