package kernel_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	agent "muster.sh/muster/agents/kernel"
	"muster.sh/muster/agents/kernel/kerneltest"
	"muster.sh/muster/internal/notebook/jupyter"
	"muster.sh/muster/internal/notebook/jupyter/link"
)

func TestMain(m *testing.M) { kerneltest.Main(m) }

// notebook is a session of a kernel.
type notebook struct {
	testing.TB
	link  link.End
	came  chan *jupyter.Message
	kept  []*jupyter.Message
	ended chan error
	leave context.CancelFunc
}

// open connects a notebook.
func open(t testing.TB, to *kerneltest.Agent, session string) *notebook {
	n := &notebook{TB: t, came: make(chan *jupyter.Message, 1000)}
	n.connect(to, session)
	return n
}

func (n *notebook) connect(to *kerneltest.Agent, session string) {
	n.Helper()
	ctx, leave := context.WithCancel(n.Context())
	n.leave, n.ended = leave, make(chan error, 1)
	for {
		socket, resp, err := websocket.Dial(ctx, "http://"+to.Address+"/channels?relay=1&session="+session, nil)
		if err == nil {
			if resp.Body != nil {
				_ = resp.Body.Close()
			}
			go func() {
				n.ended <- n.link.Run(ctx, socket, "agent", func(frame []byte) error {
					m, err := jupyter.ReadFrame(frame)
					n.came <- m
					return err
				})
			}()
			return
		}
		select {
		case <-ctx.Done():
			n.Fatal(err)
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// run sends a cell to the kernel, and returns the request's header.
func (n *notebook) run(code string) []byte {
	m := jupyter.New(jupyter.Shell, "execute_request", nil, map[string]string{"code": code})
	n.link.Send(m.Frame())
	return m.Header
}

// await returns the next message of a type that responds to cell, or to any request if cell is nil. It keeps other
// messages, because messages on different channels are unordered.
func (n *notebook) await(cell []byte, kind string) string {
	n.Helper()
	fits := func(m *jupyter.Message) bool {
		return m.Head().Type == kind && (cell == nil || strings.Contains(string(cell), m.Cause().ID))
	}
	if at := slices.IndexFunc(n.kept, fits); at >= 0 {
		m := n.kept[at]
		n.kept = slices.Delete(n.kept, at, at+1)
		return string(m.Content)
	}
	for {
		select {
		case m := <-n.came:
			if fits(m) {
				return string(m.Content)
			}
			n.kept = append(n.kept, m)
		case <-time.After(20 * time.Second):
			n.Fatalf("there is no %s", kind)
		}
	}
}

// output runs a cell and returns its output.
func (n *notebook) output(code string) string {
	n.Helper()
	cell := n.run(code)
	var text struct{ Text string }
	if err := json.Unmarshal([]byte(n.await(cell, "stream")), &text); err != nil {
		n.Fatal(err)
	}
	n.await(cell, "execute_reply")
	return text.Text
}

// requireFailure checks that a cell shows an error with a reason, and gets an error reply and the status idle.
func (n *notebook) requireFailure(cell []byte, reason string) {
	n.Helper()
	if got := n.await(cell, "error"); !strings.Contains(got, reason) {
		n.Errorf("the cell shows %s", got)
	}
	if got := n.await(cell, "execute_reply"); !strings.Contains(got, `"status":"error"`) {
		n.Errorf("the cell ends with %s", got)
	}
	for got := ""; !strings.Contains(got, "idle"); got = n.await(cell, "status") {
	}
}

func post(t testing.TB, a *kerneltest.Agent, path string) {
	t.Helper()
	resp, err := http.Post("http://"+a.Address+path, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusNoContent {
		t.Errorf("%s: got %s", path, resp.Status)
	}
}

func TestRepliesGoToTheRequestingSession(t *testing.T) {
	a := kerneltest.Start(t, 0)
	ann, bob := open(t, a, "ann"), open(t, a, "bob")
	if got := ann.output("say hello"); got != "hello" {
		t.Errorf("got the output %q", got)
	}
	if got := bob.await(nil, "stream"); !strings.Contains(got, "hello") {
		t.Errorf("the other notebook sees %s", got)
	}
	cell := bob.run("ask")
	bob.await(cell, "input_request")
	bob.link.Send(jupyter.New(jupyter.Stdin, "input_reply", nil, map[string]string{"value": "42"}).Frame())
	if got := bob.await(cell, "stream"); !strings.Contains(got, "42") {
		t.Errorf("the kernel read %s", got)
	}
	ann.output("say bye")
	for _, m := range ann.kept {
		if m.Channel != jupyter.IOPub && strings.Contains(string(cell), m.Cause().ID) {
			t.Errorf("a notebook received another notebook's %s", m.Head().Type)
		}
	}
}

func TestACellIsInterruptedAndAKernelRestarted(t *testing.T) {
	a := kerneltest.Start(t, 0)
	n := open(t, a, "n")
	if first, second := n.output("count"), n.output("count"); first != "1" || second != "2" {
		t.Errorf("the counts are %s, %s", first, second)
	}
	cell := n.run("sleep")
	n.await(cell, "stream")
	post(t, a, "/interrupt")
	if got := n.await(cell, "execute_reply"); !strings.Contains(got, "error") {
		t.Errorf("an interrupted cell ends with %s", got)
	}
	cell = n.run("sleep")
	n.await(cell, "stream")
	post(t, a, "/restart")
	n.requireFailure(cell, "was restarted")
	if got := n.output("count"); got != "1" {
		t.Errorf("after a restart, the count is %s", got)
	}
}

func TestDeadKernelIsReportedAndRestarted(t *testing.T) {
	a := kerneltest.Start(t, 0)
	n := open(t, a, "n")
	cell := n.run("die")
	n.requireFailure(cell, "exited with code 3")
	for got := ""; !strings.Contains(got, "restarting"); got = n.await(nil, "status") {
	}
	if got := n.output("count"); got != "1" {
		t.Errorf("the count is %s", got)
	}
}

func TestOutputIsBufferedUntilReconnect(t *testing.T) {
	a := kerneltest.Start(t, 0)
	n := open(t, a, "n")
	n.output("say first")
	cell := n.run("sleep")
	n.await(cell, "stream")
	n.leave()
	<-n.ended //nolint:errcheck // Any error ends the connection.
	post(t, a, "/interrupt")
	other := open(t, a, "other")
	other.output("write 40000000") // more than the buffer holds
	n.connect(a, "n")
	if got := n.await(cell, "execute_reply"); !strings.Contains(got, "error") {
		t.Errorf("the end of the cell is missing: %s", got)
	}
	if got := n.await(nil, "stream"); !strings.Contains(got, "was dropped") {
		t.Errorf("the dropped output is not reported: %.100s", got)
	}
}

func TestMissingFileShowsHint(t *testing.T) {
	a := kerneltest.Start(t, 0)
	n := open(t, a, "n")
	cell := n.run("miss")
	if got := n.await(cell, "stream"); !strings.Contains(got, "elsewhere") {
		t.Errorf("the cell shows %s", got)
	}
}

func TestIdleKernelIsStopped(t *testing.T) {
	const idle = 300 * time.Millisecond
	a := kerneltest.Start(t, idle)
	n := open(t, a, "n")
	cell := n.run("sleep") // longer than the idle time, and quiet
	n.await(cell, "stream")
	began := stateOf(t, a)
	for now := began; now.Used.Sub(began.Used) < 3*idle; now = stateOf(t, a) {
		if now.State != "busy" {
			t.Fatalf("during a silent cell, the state is %+v", now)
		}
	}
	post(t, a, "/interrupt")
	for got := ""; !strings.Contains(got, "dead"); got = n.await(nil, "status") {
	}
	if err := <-n.ended; !errors.Is(err, link.ErrOver) {
		t.Errorf("the connection ends with %v", err)
	}
	if err := <-a.Ended; err != nil {
		t.Errorf("the agent ends with %v", err)
	}
	a.Ended <- nil
}

func stateOf(t testing.TB, a *kerneltest.Agent) (s agent.State) {
	t.Helper()
	resp, err := http.Get("http://" + a.Address + "/")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }() // It was only read.
	if err := json.NewDecoder(resp.Body).Decode(&s); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestStartFailureIsReported(t *testing.T) {
	for _, command := range [][]string{{"/no/such/program"}, {"false"}} {
		t.Run(fmt.Sprint(command), func(t *testing.T) {
			a := kerneltest.Start(t, 0, command...)
			if err := <-a.Ended; err == nil {
				t.Error("the agent exits without an error")
			}
			a.Ended <- nil
		})
	}
}

func TestACellShowsWhyItsKernelFailedToStart(t *testing.T) {
	gate := filepath.Join(t.TempDir(), "gate")
	a := kerneltest.Start(t, 0, "sh", "-c", `until [ -e "$0" ]; do sleep 0.01; done; echo No module named ipykernel >&2; exit 1`, gate)
	n := open(t, a, "n")
	cell := n.run("count")
	for n.link.Waiting() > 0 { // The agent has not received the cell yet.
		runtime.Gosched()
	}
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	n.requireFailure(cell, "exited with code 1: No module named ipykernel")
}
