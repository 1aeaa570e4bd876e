package apiclient

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"sync"
	"time"

	"muster.sh/muster/internal/kube/jwtclaims"
)

// TokenPair holds the tokens that Muster's server issues at login.
type TokenPair struct {
	Token   string `json:"token"`
	Refresh string `json:"refresh"`
}

// refreshTransport adds a login's token to each request, and refreshes the token before it expires, so that
// long-running commands keep working.
type refreshTransport struct {
	http.RoundTripper
	login *Login
}

// RoundTrip implements http.RoundTripper.
func (r refreshTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	outgoing := request.Clone(request.Context())
	outgoing.Header.Set("Authorization", "Bearer "+r.token(request))
	return r.RoundTripper.RoundTrip(outgoing)
}

// refreshMargin is how long before its expiry a token is refreshed. The server accepts a refresh during the last minute
// of a token's lifetime.
const refreshMargin = 50 * time.Second

// refreshMu serializes token refreshes within this process.
var refreshMu sync.Mutex

func (r refreshTransport) token(request *http.Request) string {
	refreshMu.Lock()
	defer refreshMu.Unlock()
	if !jwtclaims.ExpiresWithin(r.login.Token, refreshMargin) {
		return r.login.Token
	}
	saved, err := LoadLogin()
	sameServer := err == nil && saved.Server == r.login.Server && saved.Refresh != ""
	if sameServer && !jwtclaims.ExpiresWithin(saved.Token, refreshMargin) { // Another process has already refreshed the token.
		r.login.Token, r.login.Refresh = saved.Token, saved.Refresh
		return r.login.Token
	}
	next, err := r.refresh(request)
	if err != nil {
		return r.login.Token // The server's response to the old token explains the fix.
	}
	r.login.Token, r.login.Refresh = next.Token, next.Refresh
	if sameServer {
		saved.Token, saved.Refresh = next.Token, next.Refresh
		_ = saved.Save() // This process can use the token even if it is not saved.
	}
	return next.Token
}

func (r refreshTransport) refresh(request *http.Request) (*TokenPair, error) {
	body, err := json.Marshal(TokenPair{Refresh: r.login.Refresh})
	if err != nil {
		return nil, err
	}
	outgoing, err := http.NewRequestWithContext(request.Context(), http.MethodPost, r.login.Server+"/login/refresh", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	outgoing.Header.Set("Content-Type", "application/json")
	resp, err := r.RoundTripper.RoundTrip(outgoing)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, ReadError(resp)
	}
	defer func() { _ = resp.Body.Close() }()
	next := &TokenPair{}
	return next, json.NewDecoder(io.LimitReader(resp.Body, maxResponseBytes)).Decode(next)
}
