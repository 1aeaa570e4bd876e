package auth_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/kube/outsideuser"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/auth/authtest"
	"muster.sh/muster/notebooks-api/problem"
)

func bearer(token string) *http.Request {
	r := httptest.NewRequest(http.MethodGet, "/", http.NoBody)
	r.Header.Set("Authorization", "Bearer "+token)
	return r
}

type claims = map[string]any

func TestIssuerUsersGetOnlyListedGroups(t *testing.T) {
	var headers atomic.Pointer[http.Header]
	cluster, _ := apiServer(t, &headers)
	outside := authtest.NewIssuer(t, "muster")
	issuer, err := auth.NewIssuer(auth.OIDC{IssuerURL: outside.URL, ClientID: "muster", UsernameClaim: "name", UsernamePrefix: "oidc:", GroupsClaim: "groups", GroupsPrefix: "oidc:", Groups: []string{"oidc:nlp"}}, &rest.Config{BearerToken: "of-the-server"})
	if err != nil {
		t.Fatal(err)
	}
	tokens := auth.NewTokens(cluster, issuer)
	nlp := []string{"nlp", "all"}
	for name, c := range map[string]struct {
		claims claims
		status int
		want   string // the user name, or part of the error
	}{
		"a member":                       {claims{"name": "Anna.Berg@example.org", "groups": nlp}, 0, "oidc:Anna.Berg@example.org"},
		"a member with a non-ASCII name": {claims{"name": "jörg", "groups": "nlp"}, 0, "oidc:jörg"},
		"a member with a long name":      {claims{"name": strings.Repeat("n", 80), "groups": nlp}, 0, "oidc:" + strings.Repeat("n", 80)},
		"a member of no listed group":    {claims{"name": "eve", "groups": []string{"all"}}, 403, `none of your groups may use this server: ["oidc:all"]`},
		"a member of no group":           {claims{"name": "eve"}, 403, "none of your groups"},
		"a token for another audience":   {claims{"name": "eve", "groups": nlp, "aud": "wiki"}, 401, `the token's audience is ["wiki"], but this server requires "muster"`},
		"a token for several audiences":  {claims{"name": "ann", "groups": nlp, "aud": []string{"wiki", "muster"}}, 0, "oidc:ann"},
		"an expired token":               {claims{"name": "ann", "groups": nlp, "exp": time.Now().Add(-time.Hour).Unix()}, 401, "the token expired at "},
		"a token that is not valid yet":  {claims{"name": "ann", "groups": nlp, "nbf": time.Now().Add(time.Hour).Unix()}, 401, ""},
		"a token without a name":         {claims{"sub": "1", "groups": nlp}, 401, `no claim "name"`},
		"a name with a line end":         {claims{"name": "ann\r\nImpersonate-User: admin", "groups": nlp}, 403, "is reserved or invalid"},
		"a token of another issuer":      {claims{"name": "eve", "groups": nlp, "iss": "https://example.org"}, 401, "the cluster rejected the token"},
	} {
		t.Run(name, func(t *testing.T) {
			caller, err := tokens.Caller(bearer(outside.Token(c.claims)))
			if c.status != 0 {
				var p *problem.Problem
				if !errors.As(err, &p) || p.Status != c.status || !strings.Contains(p.Title, c.want) || p.Detail == "" {
					t.Errorf("got caller %+v, error %v", caller, err)
				}
				return
			}
			if err != nil || caller.Name != c.want {
				t.Fatalf("got caller %+v, error %v", caller, err)
			}
			if _, err := cluster.CoreV1().Pods("a").List(auth.With(t.Context(), caller), metav1.ListOptions{}); err != nil {
				t.Fatal(err)
			}
			h := *headers.Load()
			if h.Get("Authorization") != "Bearer of-the-server" || h.Get("Impersonate-User") != outsideuser.Name || strings.Join(h.Values("Impersonate-Group"), " ") != "oidc:nlp" || h.Get("Impersonate-Extra-Muster.sh%2Fuser") != c.want {
				t.Errorf("the request to the cluster has the headers %v", h)
			}
		})
	}

	var before []string
	for i := range 100 {
		before = append(before, outside.Token(claims{"name": "ann", "groups": nlp, "jti": i}))
	}
	outside.Rotate()
	if caller, err := tokens.Caller(bearer(outside.Token(claims{"name": "ann", "groups": nlp, "jti": "after"}))); err != nil || caller.Name != "oidc:ann" {
		t.Errorf("with a new key: got %+v, %v", caller, err)
	}
	// The library returns new keys shortly before it drops the old keys.
	for _, old := range before {
		if _, err = tokens.Caller(bearer(old)); err != nil {
			break
		}
		<-time.After(50 * time.Millisecond)
	}
	if err == nil || !strings.Contains(err.Error(), "is not signed with a key that "+outside.URL+" currently publishes: Sign in again") {
		t.Errorf("with an old key: got %v", err)
	}
	outside.Rotate()
	last := outside.Token(claims{"name": "ann", "groups": nlp})
	outside.Close()
	var p *problem.Problem
	if _, err := tokens.Caller(bearer(last)); !errors.As(err, &p) || p.Status != http.StatusServiceUnavailable || !strings.Contains(p.Title, "is unavailable") {
		t.Errorf("while the issuer is unavailable: got %v", err)
	}
}

// A user whom the cluster authenticates keeps their own permissions. Impersonation is off by default.
func TestTheClusterIsAskedFirst(t *testing.T) {
	var headers atomic.Pointer[http.Header]
	cluster, _ := apiServer(t, &headers)
	outside := authtest.NewIssuer(t, "muster")
	issuer, err := auth.NewIssuer(auth.OIDC{IssuerURL: outside.URL, ClientID: "muster", GroupsClaim: "groups"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	tokens := auth.NewTokens(cluster, issuer)
	if caller, err := tokens.Caller(bearer("of-ann")); err != nil || caller.Name != "ann" {
		t.Errorf("got caller %+v, error %v", caller, err)
	}
	if _, err := tokens.Caller(bearer(outside.Token(claims{"sub": "ann", "groups": "system:masters"}))); err == nil || !strings.Contains(err.Error(), "you are signed in as "+outside.URL+"#ann, but the cluster does not accept your token") {
		t.Errorf("without listed groups: got %v", err)
	}
}

func TestInvalidOptionsAreRejected(t *testing.T) {
	for want, o := range map[string]auth.OIDC{
		"--oidc-issuer-url":                   {Groups: []string{"a"}},
		"--oidc-client-id":                    {IssuerURL: "https://a"},
		"must begin with https:// or http://": {IssuerURL: "a", ClientID: "b"},
		"reserved for Kubernetes":             {IssuerURL: "https://a", ClientID: "b", Groups: []string{"system:masters"}},
	} {
		if err := o.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %s", o, err, want)
		}
	}
}
