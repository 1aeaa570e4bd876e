package auth

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"github.com/coreos/go-oidc/v3/oidc"
	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/kube/jwtclaims"
	"muster.sh/muster/notebooks-api/problem"
)

// OIDC configures an OpenID Connect issuer whose tokens are accepted in addition to the cluster's tokens. The options
// have the same meaning as the kube-apiserver flags of the same names.
type OIDC struct {
	IssuerURL, ClientID           string
	UsernameClaim, UsernamePrefix string
	GroupsClaim, GroupsPrefix     string
	CAFile                        string
	// Groups lists the groups whose members are impersonated if the cluster does not accept their tokens.
	Groups []string
	// Scopes are the scopes that a sign-in requests besides openid. Defaults to the usual scopes that the issuer lists.
	Scopes []string
}

// Check validates the options.
func (o *OIDC) Check() error {
	switch {
	case o.IssuerURL == "" && (o.ClientID != "" || len(o.Groups) > 0):
		return errors.New("--oidc-issuer-url is required with --oidc-client-id or --impersonate-groups")
	case o.IssuerURL == "":
		return nil
	case o.ClientID == "":
		return errors.New("--oidc-client-id is required: set it to the audience of the issuer's tokens")
	case !strings.HasPrefix(o.IssuerURL, "https://") && !strings.HasPrefix(o.IssuerURL, "http://"):
		return fmt.Errorf("invalid --oidc-issuer-url %q: it must begin with https:// or http://", o.IssuerURL)
	}
	for _, group := range o.Groups {
		if group == "" || strings.HasPrefix(group, systemPrefix) {
			return fmt.Errorf("invalid --impersonate-groups %q: empty names and the prefix system: are reserved for Kubernetes", group)
		}
	}
	return nil
}

// systemPrefix is the prefix of the users and groups that Kubernetes reserves.
const systemPrefix = "system:"

// Issuer checks the tokens of one OpenID Connect provider.
type Issuer struct {
	OIDC
	http *http.Client
	// google is set if the issuer is Google, which has its own way to request refresh tokens.
	google bool
	// own returns the server's token, which it uses for impersonation.
	own func() (string, error)
	// unavailable is true if the last request to the provider failed.
	unavailable atomic.Bool

	mu       sync.Mutex
	provider *oidc.Provider
	// failed is the last discovery error. Discovery is retried only after the time in the field until.
	failed error
	until  time.Time
}

// authTimeout limits each authentication request to the issuer or the cluster.
const authTimeout = 10 * time.Second

// NewIssuer returns an Issuer for the options, or nil if they have no issuer URL. Discovery is deferred until the first
// token arrives, so the server can start while the issuer is down. config holds the server's own credentials.
func NewIssuer(o OIDC, config *rest.Config) (*Issuer, error) {
	if err := o.Check(); err != nil || o.IssuerURL == "" {
		return nil, err
	}
	i := &Issuer{OIDC: o, google: o.IssuerURL == googleIssuer}
	if len(o.Groups) > 0 {
		var err error
		if i.own, err = ownToken(config); err != nil {
			return nil, err
		}
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if o.CAFile != "" {
		text, err := userfile.ReadText(o.CAFile)
		if err != nil {
			return nil, err
		}
		roots := x509.NewCertPool()
		if !roots.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("--oidc-ca-file %s contains no certificate", o.CAFile)
		}
		transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}
	}
	i.http = &http.Client{Timeout: authTimeout, Transport: availabilityTracker{transport, &i.unavailable}}
	return i, nil
}

// availabilityTracker records whether the provider is reachable, because the errors of go-oidc do not distinguish an
// outage from an invalid token.
type availabilityTracker struct {
	http.RoundTripper
	unavailable *atomic.Bool
}

// RoundTrip implements http.RoundTripper.
func (n availabilityTracker) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := n.RoundTripper.RoundTrip(r)
	n.unavailable.Store(err != nil || resp.StatusCode >= http.StatusInternalServerError)
	return resp, err
}

// issued reports whether the token's unverified iss claim names this issuer.
func (i *Issuer) issued(token string) bool {
	var claims struct {
		Issuer string `json:"iss"`
	}
	return i != nil && jwtclaims.Read(token, &claims) && claims.Issuer == i.IssuerURL
}

// discover fetches and caches the provider's metadata.
func (i *Issuer) discover() (*oidc.Provider, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.provider != nil || time.Now().Before(i.until) {
		return i.provider, i.failed
	}
	// The provider's keys are fetched with this context for as long as the server runs.
	provider, err := oidc.NewProvider(oidc.ClientContext(context.Background(), i.http), i.IssuerURL)
	if err != nil { // Cache the failure, so that waiting requests do not each repeat it.
		i.failed, i.until = i.unavailableError(err), time.Now().Add(time.Second)
		return nil, i.failed
	}
	i.provider, i.failed = provider, nil
	return provider, nil
}

func (i *Issuer) unavailableError(cause error) error {
	return problem.Later(http.StatusServiceUnavailable, time.Second, "the issuer of your token, "+i.IssuerURL+", is unavailable",
		"Try again. If the error persists, contact an administrator.").Because(cause)
}

// person is the user that a token identifies.
type person struct {
	name   string
	groups []string
	until  time.Time
}

// verify checks the signature, expiry and audience of a token, and returns the parsed token.
func (i *Issuer) verify(ctx context.Context, token string) (*oidc.IDToken, error) {
	provider, err := i.discover()
	if err != nil {
		return nil, err
	}
	found, err := provider.Verifier(&oidc.Config{SkipClientIDCheck: true}).Verify(ctx, token)
	var expired *oidc.TokenExpiredError
	switch {
	case errors.As(err, &expired):
		return nil, signInAgain("the token expired at " + expired.Expiry.UTC().Format(time.RFC3339))
	case err != nil && i.unavailable.Load():
		return nil, i.unavailableError(err)
	case err != nil:
		return nil, signInAgain("the token is not signed with a key that " + i.IssuerURL + " currently publishes").Because(err)
	case !slices.Contains(found.Audience, i.ClientID):
		return nil, signInAgain(fmt.Sprintf("the token's audience is %.200q, but this server requires %q", found.Audience, i.ClientID))
	}
	return found, nil
}

// verifyNonce verifies a token, and checks that it contains the nonce.
func (i *Issuer) verifyNonce(ctx context.Context, token, nonce string) error {
	found, err := i.verify(ctx, token)
	if err == nil && found.Nonce != nonce {
		err = signInAgain("the token's nonce does not match this sign-in")
	}
	return err
}

// check verifies a token and returns its user.
func (i *Issuer) check(ctx context.Context, token string) (*person, error) {
	found, err := i.verify(ctx, token)
	if err != nil {
		return nil, err
	}
	claims := map[string]any{}
	if err := found.Claims(&claims); err != nil {
		return nil, signInAgain("cannot decode the token's claims").Because(err)
	}
	name, err := i.username(claims)
	if err != nil {
		return nil, err
	}
	return &person{name, i.groupNames(claims), found.Expiry}, nil
}

func signInAgain(title string) *problem.Problem {
	return problem.New(http.StatusUnauthorized, title, "Sign in again, and send the new token.")
}

const emailClaim = "email"

// username derives the user name from the claims, as kube-apiserver does.
func (i *Issuer) username(claims map[string]any) (string, error) {
	claim := i.UsernameClaim
	if claim == "" {
		claim = "sub"
	}
	name, _ := claims[claim].(string)
	if name == "" {
		return "", signInAgain(fmt.Sprintf("the token has no claim %q, which is required for the user name", claim))
	}
	if verified, present := claims["email_verified"]; claim == emailClaim && present && verified != true {
		return "", signInAgain("the issuer has not verified your e-mail address")
	}
	switch {
	case i.UsernamePrefix == "-":
	case i.UsernamePrefix != "":
		name = i.UsernamePrefix + name
	case claim != emailClaim:
		name = i.IssuerURL + "#" + name
	}
	if strings.HasPrefix(name, systemPrefix) || strings.ContainsFunc(name, unicode.IsControl) {
		return "", problem.New(http.StatusForbidden, fmt.Sprintf("the user name %.200q is reserved or invalid", name),
			"Ask an administrator for another user name, or for a user name prefix.")
	}
	return name, nil
}

// groupNames returns the user's groups. The claim can be a string or a list of strings.
func (i *Issuer) groupNames(claims map[string]any) []string {
	if i.GroupsClaim == "" {
		return nil
	}
	all, isList := claims[i.GroupsClaim].([]any)
	if !isList {
		all = []any{claims[i.GroupsClaim]}
	}
	var groups []string
	for _, value := range all {
		if name, ok := value.(string); ok && name != "" {
			groups = append(groups, i.GroupsPrefix+name)
		}
	}
	return groups
}

// caller returns the caller for a token that the cluster does not accept, and the token's expiry. The caller has the
// permissions of those groups that are listed in --impersonate-groups.
func (i *Issuer) caller(ctx context.Context, token string) (*Caller, time.Time, error) {
	user, err := i.check(ctx, token)
	if err != nil {
		return nil, time.Time{}, err
	}
	allowed := slices.DeleteFunc(slices.Clone(user.groups), func(group string) bool { return !slices.Contains(i.Groups, group) })
	switch {
	case len(i.Groups) == 0:
		return nil, time.Time{},
			problem.New(http.StatusForbidden, fmt.Sprintf("you are signed in as %s, but the cluster does not accept your token", user.name),
				"Send a Kubernetes token, or ask an administrator to configure the issuer in kube-apiserver or to add your group to "+
					"--impersonate-groups.")
	case len(allowed) == 0:
		return nil, time.Time{},
			problem.New(http.StatusForbidden,
				fmt.Sprintf("you are signed in as %s, but none of your groups may use this server: %.500q", user.name, user.groups),
				"Send a Kubernetes token, or ask an administrator to add one of your groups to --impersonate-groups.")
	}
	caller := &Caller{Name: user.name, Groups: allowed, external: true, authorize: i.impersonate(user, allowed)}
	caller.ignoredGroups = slices.DeleteFunc(slices.Clone(user.groups), func(group string) bool { return slices.Contains(allowed, group) })
	return caller, user.until, nil
}
