package apiclient

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/cli-runtime/pkg/genericclioptions"

	"muster.sh/muster/cli/internal/clitest"
)

func TestLoginPrecedence(t *testing.T) {
	clitest.Isolate(t)
	muster := clitest.NewServer(t, nil)
	kubernetes := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" {
			t.Error("a token was sent to an unidentified server")
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer kubernetes.Close()
	if err := (&Login{Server: "https://kept", Token: "kept"}).Save(); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		server, context, token string // flags
		variable               string
		want, wantToken        string
	}{
		"no overrides":                         {want: "https://kept", wantToken: "kept"},
		"the environment sets another server":  {variable: "other.example.com/muster/", want: "https://other.example.com/muster"},
		"the environment sets the same server": {variable: "https://kept", want: "https://kept", wantToken: "kept"},
		"a flag sets the token":                {token: "given", want: "https://kept", wantToken: "given"},
		"a flag names Muster's server":         {server: muster, variable: "https://other", token: "given", want: muster, wantToken: "given"},
		"a flag names an API server":           {server: kubernetes.URL, variable: "https://other", token: "given"},
		"a flag names a context":               {context: "kind", variable: "https://other"},
		"the flag names an unreachable server": {server: "http://127.0.0.1:1"},
		"the flag has an invalid URL":          {server: "ftp://muster", want: "invalid server URL"},
		"the variable has an invalid URL":      {variable: "https://", want: "invalid server URL"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(ServerVariable, c.variable)
			testCaller := newTestCaller()
			testCaller.Flags.APIServer, testCaller.Flags.Context, testCaller.Flags.BearerToken = &c.server, &c.context, &c.token
			current, err := testCaller.Login()
			switch {
			case err != nil:
				if c.want == "" || !strings.Contains(err.Error(), c.want) {
					t.Error(err)
				}
			case current == nil:
				if c.want != "" {
					t.Errorf("got the cluster, want %s", c.want)
				}
			case current.Server != c.want || current.Token != c.wantToken:
				t.Errorf("got %s with token %q, want %s with %q", current.Server, current.Token, c.want, c.wantToken)
			}
		})
	}
}

// newTestCaller returns a Caller that has not loaded its login yet.
func newTestCaller() *Caller { return &Caller{Flags: genericclioptions.NewConfigFlags(false)} }

func TestATokenFromTheEnvironmentUsesTheNamespaceOfItsTeam(t *testing.T) {
	clitest.Isolate(t)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/me" && r.Header.Get("Authorization") == "Bearer of-ann" {
			_, _ = w.Write([]byte(`{"name": "ann", "namespace": "nlp"}`))
		}
	}))
	defer server.Close()
	t.Setenv(ServerVariable, server.URL)
	for token, want := range map[string]string{"of-ann": "nlp", "expired": "default"} {
		t.Setenv(TokenVariable, token)
		if got, _, err := newTestCaller().RestConfig(); got != want || err != nil {
			t.Errorf("token %s: got namespace %q, want %q: %v", token, got, want, err)
		}
	}
}
