package kernels

import (
	"bufio"
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"muster.sh/muster/internal/notebook/jupyter"
)

var python = map[string]string{"python3": "image: notebook\ndisplayName: Python 3\nqueue: research"}

// exchange is a recorded request from JupyterLab's server to a gateway.
type exchange struct {
	Step, Method, Path, Authorization string
	Body                              any
	Status                            int
	Fields                            []string
	Length                            *int
}

func TestRecordedJupyterLabRequests(t *testing.T) {
	_, url := serve(t, python)
	file, err := os.Open("testdata/jupyterlab.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }() // It is only read.
	id := ""
	for lines := bufio.NewScanner(file); lines.Scan(); {
		var e exchange
		if err := json.Unmarshal(lines.Bytes(), &e); err != nil {
			t.Fatal(err)
		}
		status, text := call(t, "ann", e.Method, url+strings.Replace(e.Path, "ID", id, 1), e.Body)
		if status != e.Status {
			t.Fatalf("%s: %s %s: got %d %s", e.Step, e.Method, e.Path, status, text)
		}
		var fields map[string]any
		var list []map[string]any
		switch {
		case e.Length != nil:
			if err := json.Unmarshal(text, &list); err != nil || len(list) != *e.Length {
				t.Errorf("%s: %s is %s", e.Step, e.Path, text)
			}
		case e.Fields != nil:
			if err := json.Unmarshal(text, &fields); err != nil || !slices.Equal(slices.Sorted(maps.Keys(fields)), e.Fields) {
				t.Errorf("%s: %s is %s", e.Step, e.Path, text)
			}
		}
		if made, is := fields["id"].(string); is && id == "" {
			id = made
		}
		if when, is := fields["last_activity"].(string); is && !regexp.MustCompile(`\.[0-9]{6}Z$`).MatchString(when) {
			t.Errorf("Jupyter cannot parse the time %s", when)
		}
	}
}

// socket is a notebook's WebSocket.
type socket struct {
	testing.TB
	*websocket.Conn
	speaks bool
	kept   []*jupyter.Message
}

func connect(t testing.TB, user, url, id, session string, protocols ...string) *socket {
	t.Helper()
	header := http.Header{"Authorization": {"token " + user}}
	conn, resp, err := websocket.Dial(t.Context(), url+"/api/kernels/"+id+"/channels?session_id="+session, &websocket.DialOptions{HTTPHeader: header, Subprotocols: protocols})
	if err != nil {
		t.Fatal(err)
	}
	if resp.Body != nil {
		_ = resp.Body.Close()
	}
	conn.SetReadLimit(-1)
	t.Cleanup(func() { _ = conn.CloseNow() })
	return &socket{TB: t, Conn: conn, speaks: conn.Subprotocol() == jupyter.Protocol}
}

func (s *socket) run(code string) []byte {
	s.Helper()
	m := jupyter.New(jupyter.Shell, "execute_request", nil, map[string]string{"code": code})
	kind, frame := websocket.MessageText, m.Text()
	if s.speaks {
		kind, frame = websocket.MessageBinary, m.Frame()
	}
	if err := s.Write(s.Context(), kind, frame); err != nil {
		s.Fatal(err)
	}
	return m.Header
}

// next returns the next message of a type that responds to cell, or to any request if cell is nil. It keeps other
// messages, because messages on different channels are unordered.
func (s *socket) next(cell []byte, kind string) string {
	s.Helper()
	fits := func(m *jupyter.Message) bool {
		return m.Head().Type == kind && (cell == nil || strings.Contains(string(cell), m.Cause().ID))
	}
	if at := slices.IndexFunc(s.kept, fits); at >= 0 {
		m := s.kept[at]
		s.kept = slices.Delete(s.kept, at, at+1)
		return string(m.Content)
	}
	ctx, cancel := context.WithTimeout(s.Context(), 20*time.Second)
	defer cancel()
	for {
		m := s.read(ctx, kind)
		if fits(m) {
			return string(m.Content)
		}
		s.kept = append(s.kept, m)
	}
}

func (s *socket) read(ctx context.Context, wanted string) *jupyter.Message {
	s.Helper()
	form, frame, err := s.Read(ctx)
	if err != nil {
		s.Fatalf("there is no %s: %v", wanted, err)
	}
	read := jupyter.ReadText
	if s.speaks {
		read = jupyter.ReadFrame
	}
	if s.speaks != (form == websocket.MessageBinary) {
		s.Fatalf("a message comes as %v", form)
	}
	m, err := read(frame)
	if err != nil {
		s.Fatal(err)
	}
	return m
}

func TestCellsRunByBothProtocols(t *testing.T) {
	_, url := serve(t, python)
	id := start(t, "ann", url, nil)
	for name, s := range map[string]*socket{"text": connect(t, "ann", url, id, "a"), "frames": connect(t, "ann", url, id, "b", jupyter.Protocol)} {
		cell := s.run("say hello")
		if got := s.next(cell, "stream"); !strings.Contains(got, "hello") {
			t.Errorf("with %s, the output is %s", name, got)
		}
		s.next(cell, "execute_reply")
	}
	s := connect(t, "ann", url, id, "large")
	if got := s.next(s.run("write 11000000"), "stream"); !strings.Contains(got, "left out") || len(got) > 1<<10 {
		t.Errorf("11 MB of output become %.200s", got)
	}
	s = connect(t, "ann", url, id, "large", jupyter.Protocol)
	if got := s.next(s.run("write 11000000"), "stream"); len(got) < 11_000_000 {
		t.Errorf("a binary client gets %d bytes of 11 MB", len(got))
	}
}

func TestCellsAreQueuedUntilTheKernelRuns(t *testing.T) {
	c, url := serve(t, python)
	c.full = "waiting for capacity: 1 pod with 1 CPU"
	id := start(t, "ann", url, map[string]string{maxWaitVariable: "1h"})
	s := connect(t, "ann", url, id, "s")
	cell := s.run("say hello")
	if _, text := call(t, "ann", http.MethodGet, url+"/api/kernels/"+id, nil); !strings.Contains(string(text), `"starting"`) {
		t.Errorf("the kernel is %s", text)
	}
	c.free()
	if got := s.next(cell, "stream"); !strings.Contains(got, "hello") {
		t.Errorf("got the output %s", got)
	}
}

func TestStartErrorsAreInTheResponse(t *testing.T) {
	c, url := serve(t, python)
	for why, variables := range map[string]map[string]string{
		"waiting for capacity: 1 pod with 1 CPU": {timeoutVariable: "7"},
		"can't start: no node has 100 GPUs":      nil,
		"that is only 8 bytes":                   {memoryVariable: "8"},
		"KERNEL_MEMORY: invalid size":            {memoryVariable: "lots"},
		"KERNEL_GPUS: invalid GPU count \"one\"": {gpusVariable: "one"},
		"KERNEL_MAX_WAIT: invalid duration":      {maxWaitVariable: "a while"},
		"KERNEL_CPUS: invalid quantity":          {cpusVariable: "-1"},
	} {
		c.full = why
		status, text := call(t, "ann", http.MethodPost, url+"/api/kernels", Wanted{Name: "python3", Variables: variables})
		var refusal Refusal
		if err := json.Unmarshal(text, &refusal); err != nil || status < 400 || !strings.Contains(refusal.Message, why) || !strings.Contains(refusal.Reason, why) {
			t.Errorf("%s: got %d %s", why, status, text)
		}
		if len(c.jobs) > 0 {
			t.Errorf("%s: a job is left", why)
			clear(c.jobs)
		}
	}
}

func TestPodLossIsReported(t *testing.T) {
	c, url := serve(t, python)
	id := start(t, "ann", url, nil)
	s := connect(t, "ann", url, id, "s")
	s.next(s.run("count"), "execute_reply")
	cell := s.run("sleep")
	s.next(cell, "stream")
	c.lose(id, "preempted by team-b", false)
	s.requireFailure(cell, "preempted by team-b")
	for got := ""; !strings.Contains(got, "restarting"); got = s.next(nil, "status") {
	}
	c.replace(id)
	if got := s.next(s.run("count"), "stream"); !strings.Contains(got, `"1"`) {
		t.Errorf("in the new kernel, the count is %s", got)
	}
	c.lose(id, "the node is gone", true)
	for got := ""; !strings.Contains(got, "dead"); got = s.next(nil, "status") {
		if strings.Contains(got, "restarting") {
			t.Error("a kernel that has ended is reported as restarting")
		}
	}
	if status, _ := call(t, "ann", http.MethodGet, url+"/api/kernels/"+id, nil); status != http.StatusNotFound {
		t.Errorf("get of an ended kernel: got %d", status)
	}
}

// If a server stops during a cell, another server delivers the remaining output.
func TestOutputSurvivesTheServer(t *testing.T) {
	c, url := serve(t, python)
	id := start(t, "ann", url, nil)
	s := connect(t, "ann", url, id, "s")
	cell := s.run("sleep")
	s.next(cell, "stream")
	_ = s.CloseNow()
	other := c.replica(specsOf(t, python), "")
	if status, text := call(t, "ann", http.MethodPost, other+"/api/kernels/"+id+"/interrupt", nil); status != http.StatusNoContent {
		t.Fatalf("interrupt: got %d %s", status, text)
	}
	s = connect(t, "ann", other, id, "s")
	if got := s.next(cell, "execute_reply"); !strings.Contains(got, "error") {
		t.Errorf("the cell ends with %s", got)
	}
}

// If a token expires while a cell runs, the notebook is notified, and receives the rest of the cell with a new token.
func TestTokenExpiryIsReported(t *testing.T) {
	c, url := serve(t, python)
	id := start(t, "ann", url, nil)
	s := connect(t, "ann", url, id, "s")
	cell := s.run("sleep")
	s.next(cell, "stream")
	c.expire(true)
	if got := s.next(cell, "stream"); !strings.Contains(got, "token has expired") {
		t.Errorf("the cell shows %s", got)
	}
	if _, _, err := s.Read(t.Context()); websocket.CloseStatus(err) != websocket.StatusPolicyViolation {
		t.Errorf("the socket ends with %v", err)
	}
	c.expire(false)
	s = connect(t, "ann", url, id, "s")
	if status, text := call(t, "ann", http.MethodPost, url+"/api/kernels/"+id+"/interrupt", nil); status != http.StatusNoContent {
		t.Fatalf("interrupt: got %d %s", status, text)
	}
	s.next(cell, "execute_reply")
}

func TestKernelsArePrivateToTheirOwner(t *testing.T) {
	_, url := serve(t, python)
	id := start(t, "anna.berg", url, map[string]string{userVariable: "anna-berg"})
	if _, text := call(t, "anna-berg", http.MethodGet, url+"/api/kernels", nil); string(text) != "[]\n" {
		t.Errorf("another user sees %s", text)
	}
	for _, path := range []string{"", "/channels"} {
		if status, _ := call(t, "anna-berg", http.MethodGet, url+"/api/kernels/"+id+path, nil); status != http.StatusNotFound {
			t.Errorf("another user gets %d at %s", status, path)
		}
	}
	if status, text := call(t, "", http.MethodGet, url+"/api/kernels", nil); status != http.StatusUnauthorized || !strings.Contains(string(text), `"message"`) {
		t.Errorf("an anonymous request gets %d %s", status, text)
	}
}

func TestSessionLifecycle(t *testing.T) {
	_, url := serve(t, python)
	create := map[string]any{"path": "a b.ipynb", "name": "", "type": "notebook", "kernel": map[string]string{"name": "python3"}}
	status, text := call(t, "ann", http.MethodPost, url+"/api/sessions", create)
	var first, again KernelSession
	if err := json.Unmarshal(text, &first); err != nil || status != http.StatusCreated || first.Path != "a b.ipynb" || first.Kernel.ID == "" {
		t.Fatalf("create a session: got %d %s", status, text)
	}
	if _, text = call(t, "ann", http.MethodPost, url+"/api/sessions", create); json.Unmarshal(text, &again) != nil || again.Kernel.ID != first.Kernel.ID {
		t.Errorf("the same notebook gets %s", text)
	}
	one := url + "/api/sessions/" + first.ID
	if _, text = call(t, "ann", http.MethodPatch, one, map[string]string{"path": "c.ipynb"}); json.Unmarshal(text, &again) != nil || again.Path != "c.ipynb" || again.Kernel.ID != first.Kernel.ID {
		t.Errorf("renamed it is %s", text)
	}
	if _, text = call(t, "ann", http.MethodPatch, one, map[string]any{"kernel": map[string]string{"name": "python3"}}); json.Unmarshal(text, &again) != nil || again.ID != first.ID || again.Kernel.ID == first.Kernel.ID || again.Path != "c.ipynb" {
		t.Errorf("with another kernel it is %s", text)
	}
	if status, _ = call(t, "ann", http.MethodDelete, one, nil); status != http.StatusNoContent {
		t.Errorf("delete the session: got %d", status)
	}
	if _, text = call(t, "ann", http.MethodGet, url+"/api/kernels", nil); string(text) != "[]\n" {
		t.Errorf("%s is left", text)
	}
}

// Cells that wait for a pod are in the memory of one server. If that server stops, the next server reports them as
// lost.
func TestLostHeldCellsAreReported(t *testing.T) {
	c, url := serve(t, python)
	c.full = "waiting for capacity: 1 pod with 1 CPU"
	id := start(t, "ann", url, map[string]string{maxWaitVariable: "1h"})
	s := connect(t, "ann", url, id, "s")
	cell := s.run("count")
	for c.annotation(id, heldKey("s")) == "" {
		time.Sleep(time.Millisecond)
	}
	_ = s.CloseNow()
	s = connect(t, "ann", c.replica(specsOf(t, python), ""), id, "s", jupyter.Protocol)
	if got := s.next(cell, "execute_reply"); !strings.Contains(got, "Run it again") {
		t.Errorf("the cell ends with %s", got)
	}
	again := s.run("count")
	c.free()
	if got := s.next(again, "stream"); !strings.Contains(got, `"1"`) {
		t.Errorf("the kernel has counted %s", got)
	}
	if remaining := c.annotation(id, heldKey("s")); remaining != "" {
		t.Errorf("%s is still held", remaining)
	}
}

// Headless clients open their WebSockets without an Authorization header.
func TestASocketMayHaveItsTokenInThePath(t *testing.T) {
	_, url := serve(t, python)
	id := start(t, "ann", url, nil)
	for token, want := range map[string]int{"ann": http.StatusSwitchingProtocols, "ben": http.StatusNotFound, "": http.StatusNotFound} {
		conn, resp, err := websocket.Dial(t.Context(), url+"/token/"+token+"/api/kernels/"+id+"/channels", nil) //nolint:bodyclose // the library closes it
		if resp == nil || resp.StatusCode != want {
			t.Errorf("the socket for %q: got %v (%v)", token, resp, err)
		}
		if conn != nil {
			_ = conn.CloseNow()
		}
	}
}

// Headless clients give up if a kernel does not respond immediately after they connect.
func TestHeadlessClientsConnectOnceTheKernelIsReady(t *testing.T) {
	c, url := serve(t, python)
	c.full = "waiting for capacity: 1 pod with 1 CPU"
	id := start(t, "ann", url, map[string]string{maxWaitVariable: "1h"})
	connected := make(chan error, 1)
	go func() {
		conn, _, err := websocket.Dial(t.Context(), url+"/token/ann/api/kernels/"+id+"/channels", nil) //nolint:bodyclose // the library closes it
		if err == nil {
			err = conn.CloseNow()
		}
		connected <- err
	}()
	select {
	case err := <-connected:
		t.Fatalf("it is connected while there is no kernel (%v)", err)
	case <-time.After(300 * time.Millisecond):
	}
	c.free()
	if err := <-connected; err != nil {
		t.Error(err)
	}
	if _, text := call(t, "ann", http.MethodGet, url+"/api/kernels/"+id, nil); strings.Contains(string(text), `"starting"`) {
		t.Errorf("it was connected with %s", text)
	}
}

func TestACellShowsWhyItsKernelIsStuck(t *testing.T) {
	c, url := serve(t, python)
	c.full = "waiting for capacity: 1 pod with 1 CPU"
	id := start(t, "ann", url, map[string]string{maxWaitVariable: "1h"})
	c.mu.Lock()
	job := c.jobs[id]
	job.Cause, job.Message, job.NeedsAction = "VolumeUnavailable", `secret "tls" not found`, true
	pod := job.pod.DeepCopy()
	pod.Spec.NodeName, pod.Status.Conditions = "node", nil
	job.show(pod)
	c.mu.Unlock()
	s := connect(t, "ann", url, id, "s")
	cell := s.run("say hello")
	if got := s.next(cell, "stream"); !strings.Contains(got, "(VolumeUnavailable): secret") {
		t.Errorf("the cell shows %s", got)
	}
	c.free()
	if got := s.next(cell, "stream"); !strings.Contains(got, "hello") {
		t.Errorf("after the start, the cell shows %s", got)
	}
}
