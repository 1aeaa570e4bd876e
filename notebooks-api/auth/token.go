package auth

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"strings"
	"time"

	"golang.org/x/sync/singleflight"
	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/kube/jwtclaims"
	"muster.sh/muster/notebooks-api/problem"
)

const (
	// reviewTTL is how long the identity of a token is cached. Authorization is not cached here.
	reviewTTL = time.Minute
	// trustedTTL is how long a token that was valid is exempt from the limit on failed logins.
	trustedTTL = time.Hour
	// maxCallers is the maximum number of cached callers.
	maxCallers = 10_000
	// maxToken is the maximum length of a token. It allows for tokens with many groups.
	maxToken = 16 << 10
)

// Tokens authenticates callers by Kubernetes tokens and OpenID Connect tokens.
type Tokens struct {
	cluster  kubernetes.Interface
	issuer   *Issuer
	homes    Homes
	known    *cache.LRUExpireCache
	reviews  singleflight.Group
	failures failures
}

// reviewed is the caller of a valid token, and the time at which the token must be reviewed again.
type reviewed struct {
	caller *Caller
	until  time.Time
}

// NewReviewer returns the client for [NewTokens]. It has its own connections and uses HTTP/1.1, because the API
// server closes an HTTP/2 connection after each 401. On the shared connection, each failed login would force a new
// TLS handshake on all callers, and could fail their requests.
func NewReviewer(config *rest.Config) (kubernetes.Interface, error) {
	config = rest.CopyConfig(config)
	config.NextProtos = []string{"http/1.1"}
	anonymous, client, err := Client(config)
	if err != nil {
		return nil, err
	}
	return kubernetes.NewForConfigAndClient(anonymous, client)
}

// NewTokens returns a Tokens that sends a SelfSubjectReview as each caller, so the server needs no permission to review
// tokens. cluster must be built from Client. issuer may be nil. homes are the entries of [Homes].
func NewTokens(cluster kubernetes.Interface, issuer *Issuer, homes ...string) *Tokens {
	return &Tokens{cluster: cluster, issuer: issuer, homes: homes, known: cache.NewLRUExpireCache(maxCallers), failures: newFailures()}
}

// crossOrigin rejects cross-origin writes.
var crossOrigin = http.NewCrossOriginProtection()

// Caller authenticates a request. Clients that support only basic authentication send the token as the password, with
// any user name.
func (t *Tokens) Caller(request *http.Request) (*Caller, error) {
	scheme, token, _ := strings.Cut(request.Header.Get("Authorization"), " ")
	token = strings.TrimSpace(token)
	if _, password, is := request.BasicAuth(); is {
		if err := crossOrigin.Check(request); err != nil { // Browsers add saved passwords to requests from any page.
			return nil, problem.New(http.StatusForbidden, "cross-origin requests cannot use basic authentication", "")
		}
		scheme, token = "Bearer", password
	}
	if queryToken := request.URL.Query().Get("token"); queryToken != "" && scheme == "" &&
		strings.EqualFold(request.Header.Get("Upgrade"), "websocket") {
		scheme, token = "Bearer", queryToken // Browsers cannot add headers to WebSocket requests.
	}
	switch {
	case scheme == "":
		return nil, problem.Unauthorized("authentication is required")
	case !strings.EqualFold(scheme, "Bearer") && !strings.EqualFold(scheme, "token") || token == "": // Jupyter uses the scheme "token".
		return nil, problem.Unauthorized("the Authorization header has no bearer token")
	}
	caller, err := t.Of(request.Context(), token)
	// An expired token is always refused with 401, because that status makes clients renew it.
	if throttled := (throttledError{}); errors.As(err, &throttled) && !jwtclaims.ExpiresWithin(token, 0) {
		return nil, problem.Later(http.StatusTooManyRequests, time.Second, "too many failed logins from your address: "+throttled.refusal.Title,
			throttled.refusal.Detail)
	}
	return caller, err
}

// Of returns the caller that a token identifies.
func (t *Tokens) Of(ctx context.Context, token string) (*Caller, error) {
	if len(token) > maxToken || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, problem.Unauthorized("the token is not a valid Kubernetes token")
	}
	digest := sha256.Sum256([]byte(token))
	id := hex.EncodeToString(digest[:])
	review := func() (*Caller, error) {
		// Concurrent requests with the same token share one review, even if the first request is canceled.
		found, err, _ := t.reviews.Do(id, func() (any, error) { return t.review(context.WithoutCancel(ctx), id, token) })
		if asUnauthorized(err) != nil {
			t.known.Remove(id)
		}
		if err != nil {
			return nil, err
		}
		return found.(*Caller), nil
	}
	known, found := t.known.Get(id)
	if !found {
		return t.failures.attempt(ctx, review)
	}
	if last := known.(reviewed); time.Now().Before(last.until) {
		return last.caller, nil
	}
	return review()
}

// asUnauthorized returns the problem in err if its status is 401, or nil.
func asUnauthorized(err error) *problem.Problem {
	var p *problem.Problem
	if errors.As(err, &p) && p.Status == http.StatusUnauthorized {
		return p
	}
	return nil
}

// review authenticates a token with the cluster, and falls back to the issuer if the cluster rejects it.
func (t *Tokens) review(ctx context.Context, id, token string) (*Caller, error) {
	ctx, cancel := context.WithTimeout(ctx, authTimeout)
	defer cancel()
	token = strings.Clone(token) // The cached caller must not keep the whole header or URL in memory.
	caller := &Caller{id: id, authorize: func(h http.Header) error {
		h.Set("Authorization", "Bearer "+token)
		return nil
	}}
	review, err := t.cluster.AuthenticationV1().SelfSubjectReviews().Create(With(ctx, caller), &authenticationv1.SelfSubjectReview{},
		metav1.CreateOptions{})
	ttl := reviewTTL
	switch {
	case err == nil:
		caller.Name, caller.Groups = review.Status.UserInfo.Username, review.Status.UserInfo.Groups
	case !apierrors.IsUnauthorized(err) || !t.issuer.issued(token):
		return nil, problem.Of(err)
	default:
		var until time.Time
		if caller, until, err = t.issuer.caller(ctx, token); err != nil {
			return nil, err
		}
		caller.id, ttl = id, min(ttl, time.Until(until))
	}
	caller.home = t.homes.of(caller.Groups)
	t.known.Add(id, reviewed{caller, time.Now().Add(ttl)}, trustedTTL)
	return caller, nil
}
