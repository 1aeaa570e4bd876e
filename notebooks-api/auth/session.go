package auth

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/singleflight"
	"k8s.io/apimachinery/pkg/util/cache"

	"muster.sh/muster/notebooks-api/problem"
)

// Sessions authenticates callers by their token, and browsers by a cookie that holds the encrypted token. The cookie
// grants the same permissions as the token, but is accepted only for same-origin requests and page navigations.
type Sessions struct {
	*Tokens
	options     SessionOptions
	cipher      cookieCipher
	crossOrigin http.CrossOriginProtection
	// renewing deduplicates concurrent token refreshes, and renewed caches their results.
	renewing singleflight.Group
	renewed  *cache.LRUExpireCache
}

// SessionOptions configure Sessions.
type SessionOptions struct {
	// KeyFile contains the key that seals cookies, which all replicas must share. Without it, sessions end when the
	// server stops.
	KeyFile string
	// PublicURL is the server's URL as browsers see it. Defaults to the URL of the request.
	PublicURL string
	// SecretFile contains the OAuth client secret, if the issuer requires one.
	SecretFile string
}

// minKeyLength is the minimum length of the session key in bytes.
const minKeyLength = 32

// NewSessions returns Sessions that validate tokens with the given Tokens.
func NewSessions(tokens *Tokens, o SessionOptions) (*Sessions, error) {
	key := []byte(rand.Text() + rand.Text())
	if o.KeyFile != "" {
		var err error
		if key, err = os.ReadFile(o.KeyFile); err != nil {
			return nil, err
		}
		if len(key) < minKeyLength {
			return nil, fmt.Errorf("--session-key-file %s has %d bytes: it must contain at least %d random bytes", o.KeyFile, len(key), minKeyLength)
		}
	}
	sealer, err := newCookieCipher(key)
	o.PublicURL = strings.TrimRight(o.PublicURL, "/")
	return &Sessions{Tokens: tokens, options: o, cipher: sealer, renewed: cache.NewLRUExpireCache(maxCallers)}, err
}

// Caller authenticates a request. The Authorization header takes precedence over the cookie.
func (s *Sessions) Caller(r *http.Request) (*Caller, error) {
	token := s.cookieToken(r)
	if r.Header.Get("Authorization") != "" || token == "" {
		return s.Tokens.Caller(r)
	}
	if err := s.checkOrigin(r); err != nil {
		return nil, problem.New(http.StatusForbidden, "cross-origin requests cannot use your cookie",
			"Send a token in the Authorization header.").Because(err)
	}
	return s.Of(r.Context(), token)
}

// checkOrigin returns an error unless the request is same-origin or a page navigation. Background requests from
// tenants' pages must not use the cookie even with safe methods such as GET, because a GET request can open a
// WebSocket.
func (s *Sessions) checkOrigin(r *http.Request) error {
	if r.Method == http.MethodGet && r.Header.Get("Sec-Fetch-Mode") == "navigate" {
		return nil
	}
	checked := *r
	checked.Method = http.MethodPost // Check always allows safe methods.
	return s.crossOrigin.Check(&checked)
}

const (
	// session is the name of the session cookie, and the purpose with which it is sealed.
	session = "muster-session"
	// sessionTTL is how long an idle browser stays signed in, unless its token expires earlier.
	sessionTTL = 24 * time.Hour
	// cookieSize is the maximum size of one cookie's value, and maxCookies is the number of cookies that a long token
	// may be split across.
	cookieSize = 3800
	maxCookies = 6
)

// cookieName returns the name of one part of a split cookie. With TLS, the __Host- prefix prevents other sites from
// setting the cookie.
func (s *Sessions) cookieName(r *http.Request, name string, part int) string {
	if part > 0 {
		name += "-" + strconv.Itoa(part)
	}
	if s.isSecure(r) {
		name = "__Host-" + name
	}
	return name
}

// publicURL returns the server's URL as the browser sees it.
func (s *Sessions) publicURL(r *http.Request) string {
	switch {
	case s.options.PublicURL != "":
		return s.options.PublicURL
	case r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https":
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

func (s *Sessions) isSecure(r *http.Request) bool {
	return strings.HasPrefix(s.publicURL(r), "https://")
}

func (s *Sessions) cookie(r *http.Request, name string, part int, value string) *http.Cookie {
	//nolint:gosec // The cookie is Secure whenever the public URL uses TLS.
	c := &http.Cookie{Name: s.cookieName(r, name, part), Value: value, Path: "/", HttpOnly: true, Secure: s.isSecure(r),
		SameSite: http.SameSiteLaxMode}
	if value == "" {
		c.MaxAge = -1
	}
	return c
}

// cookieToken returns the token in the request's cookies, or an empty string.
func (s *Sessions) cookieToken(r *http.Request) string { return s.requestGrant(r).Token }

// readCookie joins the parts of a split cookie. It returns an empty string if the cookie is missing.
func (s *Sessions) readCookie(r *http.Request, name string) string {
	var text strings.Builder
	for part := range maxCookies {
		c, err := r.Cookie(s.cookieName(r, name, part))
		if err != nil {
			break
		}
		text.WriteString(c.Value)
	}
	return text.String()
}

// saveSession stores creds in the session cookie. An empty grant deletes the cookie.
func (s *Sessions) saveSession(w http.ResponseWriter, r *http.Request, creds grant) error {
	text := ""
	if creds.Token != "" {
		var err error
		if text, err = s.cipher.seal(session, sessionTTL, creds); err != nil {
			return err
		}
	}
	if creds.Refresh != "" && len(text) > maxCookies*cookieSize {
		return s.saveSession(w, r, grant{Token: creds.Token})
	}
	return s.writeCookie(w, r, session, text)
}

// writeCookie stores text in a split cookie. An empty text deletes the cookie.
func (s *Sessions) writeCookie(w http.ResponseWriter, r *http.Request, name, text string) error {
	parts := slices.Collect(slices.Chunk([]byte(text), cookieSize))
	if len(parts) > maxCookies {
		return problem.New(http.StatusBadRequest, "the token is too long for a browser's cookies", "Use a token with fewer groups.")
	}
	for part := range maxCookies {
		value := ""
		if part < len(parts) {
			value = string(parts[part])
		}
		if _, err := r.Cookie(s.cookieName(r, name, part)); err == nil || value != "" {
			http.SetCookie(w, s.cookie(r, name, part, value))
		}
	}
	return nil
}
