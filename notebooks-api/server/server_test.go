package server_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// tokenNames treats each token as the caller's name.
type tokenNames struct{}

func (tokenNames) Caller(r *http.Request) (*auth.Caller, error) {
	name, found := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !found {
		return nil, problem.Unauthorized("authentication is required")
	}
	return &auth.Caller{Name: name}, nil
}

// part is an API whose operations behave as their paths describe.
type part struct{ started, finish chan struct{} }

type text struct{ Body string }

func (p part) Register(api huma.API) {
	get := func(path string, do func(context.Context) (*text, error)) {
		huma.Register(api, huma.Operation{OperationID: path[len("/v1/"):], Method: http.MethodGet, Path: path}, func(ctx context.Context, _ *struct{}) (*text, error) { return do(ctx) })
	}
	get("/v1/me", func(ctx context.Context) (*text, error) { return &text{auth.From(ctx).Name}, nil })
	get("/v1/panic", func(context.Context) (*text, error) { panic("secret") })
	get("/v1/error", func(context.Context) (*text, error) { return nil, errors.New("secret") })
	get("/v1/slow", func(context.Context) (*text, error) {
		close(p.started)
		<-p.finish
		return &text{"done"}, nil
	})
	huma.Register(api, server.Stream(huma.Operation{OperationID: "stream", Method: http.MethodGet, Path: "/v1/stream"}, "text/plain"),
		func(context.Context, *struct{}) (*huma.StreamResponse, error) {
			return &huma.StreamResponse{Body: func(c huma.Context) {
				out := server.Flushing(c)
				_, _ = io.WriteString(out, "first\n")
				<-c.Context().Done()
				_, _ = io.WriteString(out, "last\n")
			}}, nil
		})
	huma.Register(api, huma.Operation{OperationID: "change", Method: http.MethodPost, Path: "/v1/things/{id}:change"}, func(ctx context.Context, r *struct {
		ID string `path:"id" maxLength:"5"`
	}) (*text, error) {
		server.Note(ctx, "thing", r.ID)
		return &text{r.ID}, nil
	})
}

func newServer(log io.Writer, p part) *server.Server {
	return server.New(server.Options{
		Version: "1", Callers: tokenNames{}, Requests: 1, Burst: 20, Streams: 1, Patience: time.Minute, Log: slog.New(slog.NewJSONHandler(log, nil)),
	}, p)
}

func TestErrorsIncludeTheFix(t *testing.T) {
	var log bytes.Buffer
	h := newServer(&log, part{}).Handler()
	ask := func(method, path, as string) (*httptest.ResponseRecorder, problem.Problem) {
		r := httptest.NewRequest(method, path, http.NoBody)
		if as != "" {
			r.Header.Set("Authorization", "Bearer "+as)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		var p problem.Problem
		_ = json.Unmarshal(w.Body.Bytes(), &p) // The body may not be a problem.
		return w, p
	}
	for _, c := range []struct {
		method, path, as string
		status           int
		title, detail    string
	}{
		{"GET", "/v1/me", "ann", 200, "", ""},
		{"GET", "/v1/me", "", 401, "authentication is required", "kubectl create token"},
		{"GET", "/v1/nothing", "ann", 404, "no such path", "/docs"},
		{"GET", "/v1/nothing", "", 401, "authentication is required", ""},
		{"DELETE", "/v1/me", "ann", 405, "method", "/docs"},
		{"OPTIONS", "/v1/me", "ann", 405, "method", ""},
		{"GET", "/v1/me?limt=3", "ann", 422, "query.limt unknown query parameter", "Correct the invalid fields"},
		{"POST", "/v1/things/12345678:change", "ann", 422, "path.id", "Correct the invalid fields"},
		{"GET", "/v1/panic", "ann", 500, "internal server error", "log"},
		{"GET", "/v1/error", "ann", 500, "internal server error", "log"},
		{"GET", "/livez", "", 200, "", ""},
		{"GET", "/readyz", "", 200, "", ""},
	} {
		w, p := ask(c.method, c.path, c.as)
		if w.Code != c.status || !strings.Contains(p.Title, c.title) || !strings.Contains(p.Detail, c.detail) || strings.Contains(w.Body.String(), "secret") {
			t.Errorf("%s %s: got %d: %s", c.method, c.path, w.Code, w.Body)
		}
		if c.status >= 400 && w.Header().Get("Content-Type") != "application/problem+json" {
			t.Errorf("%s %s: got the content type %s", c.method, c.path, w.Header().Get("Content-Type"))
		}
		if w.Header().Get("Access-Control-Allow-Origin") != "" {
			t.Errorf("other origins may read %s", c.path)
		}
	}
	log.Reset()
	if w, _ := ask("POST", "/v1/things/x:change", "ann"); w.Code != 200 {
		t.Errorf("change: got %d: %s", w.Code, w.Body)
	}
	for _, want := range []string{`"msg":"change"`, `"user":"ann"`, `"thing":"x"`, `"status":200`} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("%s is not in the record of a change: %s", want, &log)
		}
	}
	for range 20 {
		ask("GET", "/v1/me", "system:serviceaccount:team:one")
	}
	if w, p := ask("GET", "/v1/me", "system:serviceaccount:team:two"); w.Code != 429 || w.Header().Get("Retry-After") != "1" || p.Detail == "" {
		t.Errorf("a request over the limit: got %d: %s", w.Code, w.Body)
	}
	if w, _ := ask("GET", "/v1/me", "system:serviceaccount:other:one"); w.Code != 200 {
		t.Errorf("another tenant: got %d", w.Code)
	}
}

func TestRequestsWaitForAServerThatHasJustStarted(t *testing.T) {
	checks := 0
	ready := func() bool { checks++; return checks > 3 }
	s := server.New(server.Options{Callers: tokenNames{}, Requests: 1, Burst: 20, Ready: ready, Log: slog.New(slog.DiscardHandler)}, part{})
	r := httptest.NewRequest(http.MethodGet, "/v1/error", http.NoBody)
	r.Header.Set("Authorization", "Bearer t")
	s.Handler().ServeHTTP(httptest.NewRecorder(), r)
	if checks <= 3 {
		t.Errorf("the request was served after %d readiness checks", checks)
	}
}

func TestDocsListAllOperationsAndLoadNothing(t *testing.T) {
	h := newServer(io.Discard, part{}).Handler()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/docs", http.NoBody))
	page := w.Body.String()
	for _, want := range []string{"GET /v1/me", "POST /v1/things/{id}:change"} {
		if !strings.Contains(page, want) {
			t.Errorf("%s is not on it", want)
		}
	}
	for _, loads := range []string{"<script", "src=", "<link", "@import", "url("} {
		if strings.Contains(page, loads) {
			t.Errorf("it has %s", loads)
		}
	}
}

// During shutdown, requests in progress get their responses, and streams are closed so that clients reconnect.
func TestGracefulShutdown(t *testing.T) {
	p := part{make(chan struct{}), make(chan struct{})}
	s := newServer(io.Discard, p)
	on, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(ctx, on, nil) }()
	get := func(path string) *http.Response {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+on.Addr().String()+path, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Authorization", "Bearer ann")
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Error(err)
			return &http.Response{Body: http.NoBody}
		}
		return resp
	}
	stream := get("/v1/stream")
	defer stream.Body.Close()
	second := get("/v1/stream")
	defer second.Body.Close()
	if second.StatusCode != http.StatusTooManyRequests {
		t.Errorf("a stream over the limit gets %s", second.Status)
	} else if text, _ := io.ReadAll(second.Body); !bytes.Contains(text, []byte("limit of 1 concurrent uploads, downloads and streams")) {
		t.Errorf("the response does not name the limit: %s", text)
	}
	slow := make(chan string, 1)
	go func() {
		resp := get("/v1/slow")
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		slow <- string(body)
	}()
	<-p.started
	end()
	if body, err := io.ReadAll(stream.Body); err != nil || string(body) != "first\nlast\n" {
		t.Errorf("the stream is %q, %v", body, err)
	}
	close(p.finish)
	if body := <-slow; body != "\"done\"\n" {
		t.Errorf("the request in progress gets %q", body)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// net/http waits 5 seconds for a connection without a request, which is longer than this server's patience.
func TestAnUnusedConnectionDoesNotFailTheShutdown(t *testing.T) {
	s := server.New(server.Options{Callers: tokenNames{}, Patience: 4 * time.Second, Log: slog.New(slog.DiscardHandler)})
	on, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, end := context.WithCancel(t.Context())
	defer end()
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(ctx, on, nil) }()
	unused, err := net.Dial("tcp", on.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer unused.Close()
	// The server accepts connections in order, so the response shows that it has accepted the unused one.
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+on.Addr().String()+"/docs", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	r.Close = true
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close()
	end()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

type counter struct{}

func (counter) Register(api huma.API) {
	type request struct {
		Body struct {
			Count int32 `json:"count"`
		}
	}
	huma.Post(api, "/v1/count", func(context.Context, *request) (*struct{}, error) { return &struct{}{}, nil })
}

func TestDecodingErrorsNameNoGoTypes(t *testing.T) {
	h := server.New(server.Options{Callers: tokenNames{}, Requests: 1, Burst: 20, Patience: time.Minute, Log: slog.New(slog.DiscardHandler)}, counter{}).Handler()
	for value, want := range map[string]string{"1.0": "count: unexpected number 1.0: use a 32-bit integer", "1e999": "use a smaller number", "true": "body.count"} {
		r, w := httptest.NewRequest(http.MethodPost, "/v1/count", strings.NewReader(`{"count": `+value+`}`)), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer ann")
		if h.ServeHTTP(w, r); !strings.Contains(w.Body.String(), want) || strings.Contains(w.Body.String(), "unmarshal") {
			t.Errorf("%s: got %s, want %q", value, w.Body, want)
		}
	}
}
