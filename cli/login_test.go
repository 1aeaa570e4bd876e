package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"testing"

	"golang.org/x/oauth2"
	"k8s.io/cli-runtime/pkg/genericclioptions"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/clitest"
)

// fakeBrowser is an io.Writer for a command's output. It opens the URL that the command prints.
type fakeBrowser struct {
	bytes.Buffer
	open func(page *url.URL)
}

func (b *fakeBrowser) Write(text []byte) (int, error) {
	for word := range strings.FieldsSeq(string(text)) {
		if page, err := url.Parse(word); err == nil && page.Host != "" {
			go b.open(page)
		}
	}
	return b.Buffer.Write(text)
}

func TestBrowserLoginReturnsToken(t *testing.T) {
	clitest.Isolate(t)
	challenges := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/.well-known/oauth-protected-resource":
			_, _ = io.WriteString(w, `{"authorization_servers": ["https://login.example.com"]}`)
		case "/login/token":
			var asked struct{ Code, Verifier string }
			if err := json.NewDecoder(r.Body).Decode(&asked); err != nil || asked.Code != "good" || oauth2.S256ChallengeFromVerifier(asked.Verifier) != <-challenges {
				t.Errorf("token request: %+v, %v", asked, err)
			}
			_, _ = io.WriteString(w, `{"token": "of-ann"}`)
		case "/v1/me":
			if r.Header.Get("Authorization") != "Bearer of-ann" {
				t.Errorf("request headers: %v", r.Header)
			}
			_, _ = io.WriteString(w, `{"name": "ann", "namespace": "default"}`)
		}
	}))
	defer server.Close()
	out := &fakeBrowser{open: func(page *url.URL) {
		asked := page.Query()
		challenges <- asked.Get("challenge")
		for _, state := range []string{"of another", asked.Get("state")} {
			resp, err := http.Get("http://127.0.0.1:" + asked.Get("port") + "/?" + url.Values{"code": {"good"}, "state": {state}}.Encode())
			if err != nil {
				t.Error(err)
				return
			}
			_ = resp.Body.Close()
			if ok := resp.StatusCode == http.StatusOK; ok != (state == asked.Get("state")) {
				t.Errorf("state %q: got status %s", state, resp.Status)
			}
		}
	}}
	root := NewRoot("muster")
	root.SetArgs([]string{"login", server.URL})
	var output bytes.Buffer
	root.SetOut(&output)
	root.SetErr(out)
	if err := root.ExecuteContext(t.Context()); err != nil || !strings.Contains(output.String(), "as ann, namespace default") {
		t.Errorf("got error %v, output %s", err, &output)
	}
}

func TestLoginErrorsSuggestNextStep(t *testing.T) {
	clitest.Isolate(t)
	if out, err := runWithoutKubeconfig(t, "", "login", clitest.NewServer(t, nil)); err == nil || !strings.Contains(err.Error(), "kubectl create token NAME | muster login URL --token-stdin") {
		t.Errorf("got error %v, output %s", err, out)
	}
	if _, err := runWithoutKubeconfig(t, "", "login", "http://127.0.0.1:1"); err == nil || !strings.Contains(err.Error(), "check that Muster's server is running at http://127.0.0.1:1") {
		t.Errorf("without a server: got %v", err)
	}
	if _, err := runWithoutKubeconfig(t, "", "login"); err == nil || !strings.Contains(err.Error(), "a server URL is required: muster login https://") {
		t.Errorf("without a URL: got %v", err)
	}
}

func TestLoginIsSavedInPrivateFile(t *testing.T) {
	file := clitest.Isolate(t)
	at := clitest.NewServer(t, nil)
	if out, err := runWithoutKubeconfig(t, "expired", "login", at, "--token-stdin"); err == nil || err.Error() != `the token has expired. Sign in with "muster login", or set another token with --token or $MUSTER_TOKEN` {
		t.Errorf("rejected token: got error %v, output %s", err, out)
	}
	if _, err := os.Stat(file); err == nil {
		t.Error("the rejected token was saved")
	}
	out, err := runWithoutKubeconfig(t, "of-ann\r\n", "login", at+"/", "--token-stdin")
	if err != nil || out != "signed in to "+at+" as ann, namespace team\n" {
		t.Fatalf("login: got error %v, output %s", err, out)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the file is %v, %v", info.Mode(), err)
	}
	if current, err := newTestCaller().Login(); err != nil || current == nil || current.Server != at || current.Token != "of-ann" || current.Namespace != "team" {
		t.Errorf("saved login: %+v, %v", current, err)
	}
	if out, err := runWithoutKubeconfig(t, "", "logout"); err != nil || out != "signed out\n" {
		t.Errorf("logout: got error %v, output %s", err, out)
	}
	if current, err := newTestCaller().Login(); current != nil || err != nil {
		t.Errorf("after logout: got %+v, %v", current, err)
	}
}

// newTestCaller returns a caller that has not loaded its login yet.
func newTestCaller() *apiclient.Caller {
	return &apiclient.Caller{Flags: genericclioptions.NewConfigFlags(false)}
}

func TestServerErrorsIncludeTheFix(t *testing.T) {
	clitest.Isolate(t)
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the token is sent to another server") }))
	defer elsewhere.Close()
	busy := 2
	at := clitest.NewServer(t, map[string]http.HandlerFunc{
		"/v1/queues": func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, elsewhere.URL, http.StatusMovedPermanently)
		},
		"/v1/proxy": func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "<h1>Bad gateway</h1>", http.StatusBadGateway)
		},
		"/v1/busy": func(w http.ResponseWriter, _ *http.Request) {
			if busy--; busy > 0 {
				w.Header().Set("Retry-After", "0")
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			_, _ = io.WriteString(w, `{"name": "late"}`)
		},
	})
	s, err := (&apiclient.Login{Server: at, Token: "of-ann"}).Connect()
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		"/v1/none":   "there is no such path. GET /docs lists those that there are",
		"/v1/queues": "use the URL " + elsewhere.URL,
		"/v1/proxy":  "the server returned 502 Bad Gateway: <h1>Bad gateway</h1>; check that the URL is",
	} {
		if err := s.Get(t.Context(), path, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", path, err, want)
		}
	}
	var late struct{ Name string }
	if err := s.Get(t.Context(), "/v1/busy", &late); err != nil || late.Name != "late" {
		t.Errorf("after Retry-After: got %+v, %v", late, err)
	}
	if _, err := runWithoutKubeconfig(t, "", "jobs", "--server", at, "--token", "old"); err == nil || !strings.HasPrefix(err.Error(), "the token has expired. ") {
		t.Errorf("Kubernetes client: got %v", err)
	}
	if _, err := newTestCaller().RequireServer(); err == nil || !strings.Contains(err.Error(), "muster login") {
		t.Errorf("without a server: %v", err)
	}
}
