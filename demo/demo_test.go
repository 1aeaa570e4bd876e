package main

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/demo"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
)

// playIn runs the demo in a test and returns its output and exit status.
func playIn(t *testing.T, o options) (printed string, status int) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts a whole cluster: not with -short")
	}
	o.apps, o.timeout = leastApps, 30*time.Minute // only ends a hung test
	var out bytes.Buffer
	status = play(t.Context(), o, demo.NewConsole(io.MultiWriter(&out, t.Output())))
	return out.String(), status
}

func expectEnd(t *testing.T, printed string, status int, want string) {
	t.Helper()
	if status != 0 || !strings.HasSuffix(printed, "\n"+want+"\n") {
		t.Errorf("ended with status %d, not with %q", status, want)
	}
}

func TestTheDemoOnSimulatedNodes(t *testing.T) {
	t.Run("under Muster all applications finish, and some wait for others", func(t *testing.T) {
		printed, status := playIn(t, options{scheduler: musterScheduler, simulate: true})
		expectEnd(t, printed, status, "demo: ok (simulated: no Spark ran)")
		if !strings.Contains(printed, "pending: ") {
			t.Error("no application has waited")
		}
		if !strings.Contains(printed, "/console/") {
			t.Error("the output lacks the console's URL")
		}
	})
	t.Run("under the default scheduler they block each other", func(t *testing.T) {
		slowtest.Skip(t)
		printed, status := playIn(t, options{scheduler: defaultScheduler, simulate: true})
		expectEnd(t, printed, status, "demo: deadlock shown (simulated: no Spark ran)")
	})
}

func TestTheDemoOnRealNodes(t *testing.T) {
	if missing := localcluster.MissingForNodes(t.Context(), t.TempDir()); len(missing) > 0 {
		t.Skip(missing)
	}
	printed, status := playIn(t, options{scheduler: musterScheduler})
	expectEnd(t, printed, status, "demo: ok")
}
