package terminal

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/tools/remotecommand"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// fixture is a server with one service. A credential has the form USER or USER/TOKEN.
type fixture struct {
	*testing.T
	url string

	mu sync.Mutex
	// denied holds the result of the permission check for each credential that fails it.
	denied  map[string]error
	audited []string
	log     strings.Builder
	// checks receives the credential of each successful permission check.
	checks chan string
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, denied: map[string]error{"viewer": nil}, checks: make(chan string)}
	service := jobview.Microservice.Object()
	service.SetNamespace("team")
	service.SetName("shop")
	a := New(Options{
		Access: f, Passes: f, Objects: dynamicfake.NewSimpleDynamicClient(runtime.NewScheme(), service),
		Cluster: fake.NewSimpleClientset(podOf("shop", "shop-1"), podOf("cart", "cart-1")),
	})
	a.checkInterval = 5 * time.Millisecond
	a.executor = func(_ context.Context, t *target, o corev1.PodExecOptions) (remotecommand.Executor, error) {
		return fakeShell{t.container, o.Command[0]}, nil
	}
	s := httptest.NewServer(server.New(server.Options{
		Callers: f, Requests: 1000, Burst: 1000, Streams: 100, Log: slog.New(slog.NewTextHandler(f, nil)),
		Changed: func(c *server.Change) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.audited = append(f.audited, fmt.Sprint(c.Caller, " ", c.Operation, " ", c.Subject, " ", c.Name, " ", c.Status))
		},
	}, a).Handler())
	t.Cleanup(s.Close)
	f.url = s.URL
	return f
}

func podOf(service, name string) *corev1.Pod {
	running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name, Labels: map[string]string{v1alpha1.MicroserviceLabel: service}},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "main"}}},
		Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{
			{Name: "main", State: running}, {Name: "distroless", State: running}, {Name: "crashed"},
		}},
	}
}

func (f *fixture) Write(line []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.log.Write(line)
}

func (f *fixture) Caller(r *http.Request) (*auth.Caller, error) {
	return f.Holder(r.Context(), r.Header.Get("Authorization"), "")
}

func (f *fixture) Pass(r *http.Request, _ string) (string, error) {
	return r.Header.Get("Authorization"), nil
}

func (f *fixture) Holder(_ context.Context, credential, _ string) (*auth.Caller, error) {
	user, _, _ := strings.Cut(credential, "/")
	return &auth.Caller{Name: user, Groups: []string{credential}}, nil
}

func (f *fixture) May(ctx context.Context, verb string, resource schema.GroupResource, _ string) (bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	credential := auth.From(ctx).Groups[0]
	if err, denied := f.denied[credential]; denied {
		return false, err
	}
	select {
	case f.checks <- credential:
	default:
	}
	return verb == "create" && resource.Resource == "pods/exec", nil
}

func (f *fixture) deny(credential string, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.denied[credential] = err
}

// fakeShell is a command in a container whose only shell is bash. The shell prints its size and five bytes of input.
type fakeShell struct{ container, command string }

func (fakeShell) Stream(remotecommand.StreamOptions) error { return errors.ErrUnsupported }

func (s fakeShell) StreamWithContext(ctx context.Context, o remotecommand.StreamOptions) error {
	if s.container == "distroless" || s.command != "bash" {
		return fmt.Errorf("OCI runtime exec failed: exec: %q: executable file not found in $PATH", s.command)
	}
	if !o.Tty {
		return nil
	}
	size := o.TerminalSizeQueue.Next()
	if size == nil {
		return ctx.Err()
	}
	input, err := io.ReadAll(io.LimitReader(o.Stdin, 5))
	_, writeErr := fmt.Fprintf(o.Stdout, "%dx%d %s", size.Width, size.Height, input)
	return errors.Join(err, writeErr)
}

func (f *fixture) dial(credential, origin, query string) (*websocket.Conn, int) {
	f.Helper()
	header := http.Header{"Authorization": {credential}, "Origin": {origin}}
	socket, response, err := websocket.Dial(f.Context(), f.url+"/v1/services/team.shop/terminal?"+query, //nolint:bodyclose // Dial closes it
		&websocket.DialOptions{HTTPHeader: header})
	if response == nil {
		f.Fatal(err)
	}
	if err == nil {
		f.Cleanup(func() { _ = socket.CloseNow() })
	}
	return socket, response.StatusCode
}

// open opens a terminal, and requires that the first notice has the given code.
func (f *fixture) open(credential, query, code string) *websocket.Conn {
	f.Helper()
	socket, status := f.dial(credential, f.url, query)
	if socket == nil {
		f.Fatalf("got status %d", status)
	}
	f.expect(socket, code)
	return socket
}

func (f *fixture) expect(socket *websocket.Conn, code string) {
	f.Helper()
	var n notice
	if err := wsjson.Read(f.Context(), socket, &n); err != nil || n.Code != code {
		f.Errorf("got notice %+v and error %v, want code %s", n, err, code)
	}
}

func (f *fixture) send(socket *websocket.Conn, kind websocket.MessageType, text string) {
	f.Helper()
	if err := socket.Write(f.Context(), kind, []byte(text)); err != nil {
		f.Fatal(err)
	}
}

func TestSessionIsRelayedAndAuditedWithoutItsContent(t *testing.T) {
	f := newFixture(t)
	socket := f.open("ann", "pod=shop-1", "Connected")
	f.send(socket, websocket.MessageText, `{"columns": 100, "rows": 30, "paused": true}`)
	f.send(socket, websocket.MessageBinary, "s3cr3")
	f.send(socket, websocket.MessageText, `{"paused": false}`)
	if _, output, err := socket.Read(t.Context()); string(output) != "100x30 s3cr3" {
		t.Fatalf("got output %q and error %v", output, err)
	}
	f.expect(socket, "Exited")
	f.mu.Lock()
	defer f.mu.Unlock()
	want := []string{"ann open-terminal team.shop Pod/team/shop-1/main 200", "ann close-terminal team.shop Pod/team/shop-1/main 200"}
	if !slices.Equal(f.audited, want) {
		t.Errorf("audited %q, want %q", f.audited, want)
	}
	if log := f.log.String(); strings.Contains(log, "s3cr3") || !strings.Contains(log, "reason=Exited") {
		t.Errorf("got log %s", log)
	}
}

func TestRefusals(t *testing.T) {
	for name, c := range map[string]struct {
		user, origin, query string
		status              int
	}{
		"another origin":             {"ann", "https://other.example.com", "pod=shop-1", http.StatusForbidden},
		"another port":               {"ann", "http://127.0.0.1:1", "pod=shop-1", http.StatusForbidden},
		"a sandboxed page":           {"ann", "null", "pod=shop-1", http.StatusForbidden},
		"no permission":              {"viewer", "", "pod=shop-1", http.StatusForbidden},
		"another workload's pod":     {"ann", "", "pod=cart-1", http.StatusNotFound},
		"a missing pod":              {"ann", "", "pod=shop-2", http.StatusNotFound},
		"a container that has ended": {"ann", "", "pod=shop-1&container=crashed", http.StatusConflict},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			if _, status := f.dial(c.user, c.origin, c.query); status != c.status {
				t.Errorf("got status %d, want %d", status, c.status)
			}
			f.mu.Lock()
			defer f.mu.Unlock()
			if len(f.audited) != 1 || !strings.HasSuffix(f.audited[0], fmt.Sprint(c.status)) {
				t.Errorf("audited %q", f.audited)
			}
		})
	}
}

func TestImageWithoutShell(t *testing.T) {
	newFixture(t).open("ann", "pod=shop-1&container=distroless", "NoShell")
}

func TestSessionsAreLimitedPerUser(t *testing.T) {
	f := newFixture(t)
	var last *websocket.Conn
	for range maxSessions {
		last = f.open("ann", "pod=shop-1", "Connected")
	}
	f.open("ann", "pod=shop-1", "TooManyTerminals")
	f.open("bob", "pod=shop-1", "Connected")
	f.send(last, websocket.MessageText, "not JSON")
	f.expect(last, "InvalidMessage")
	f.open("ann", "pod=shop-1", "Connected")
}

func TestSessionEndsWithTheCallersAccess(t *testing.T) {
	for code, err := range map[string]error{
		"Forbidden": nil, "SessionExpired": problem.Unauthorized("expired"), "ClusterUnreachable": errors.New("connection refused"),
	} {
		f := newFixture(t)
		socket := f.open("ann", "pod=shop-1", "Connected")
		f.send(socket, websocket.MessageText, `{"renewal": "bob"}`) // Another user's pass does not extend the session.
		f.deny("ann", err)
		f.expect(socket, code)
	}
}

func TestRenewalReplacesTheCredential(t *testing.T) {
	f := newFixture(t)
	socket := f.open("ann/old", "pod=shop-1", "Connected")
	f.send(socket, websocket.MessageText, `{"renewal": "ann/new"}`)
	var reading sync.WaitGroup
	reading.Go(func() { f.expect(socket, "SessionExpired") }) // Only a client that reads responds to pings.
	for credential := range f.checks {
		if credential == "ann/new" {
			break
		}
	}
	f.deny("ann/new", problem.Unauthorized("expired"))
	reading.Wait()
}
