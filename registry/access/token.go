// Package access authenticates the callers of the registry, and authorizes them with Kubernetes RBAC.
package access

import (
	"crypto/sha256"
	"errors"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"k8s.io/apiserver/pkg/authentication/user"

	"muster.sh/muster/internal/kube/outsideuser"
)

// Purpose restricts the use of a token.
type Purpose string

// The purposes of tokens.
const (
	// Password is a password for "docker login".
	Password Purpose = "password"
	// Bearer authenticates requests for the repositories in its scopes.
	Bearer Purpose = "bearer"
	// Forwarded passes the caller of the management API to the leading replica.
	Forwarded Purpose = "forwarded"
)

// Caller is an authenticated user.
type Caller struct {
	User user.DefaultInfo `json:"user"`
	// PodsOf is the namespace whose pull secret the caller has presented. Such a caller can only pull.
	PodsOf string `json:"podsOf,omitempty"`
	// Scopes lists the actions that the client has requested, as REPOSITORY:ACTION. A scope grants no permission.
	Scopes []string `json:"scopes,omitempty"`
}

// Name returns the name for messages and audit events. If muster-api impersonates the caller, it is the real name.
func (c *Caller) Name() string {
	if names := c.User.Extra[outsideuser.RealName]; c.User.Name == outsideuser.Name && len(names) == 1 {
		return names[0]
	}
	return c.User.Name
}

// ErrExpired is returned for a valid token that has expired.
var ErrExpired = errors.New("the login has expired")

// Signer issues and verifies the registry's tokens.
type Signer struct {
	key []byte
	now func() time.Time
}

// NewSigner returns a Signer. All replicas must have the same secret.
func NewSigner(secret []byte, now func() time.Time) *Signer {
	key := sha256.Sum256(append([]byte("tokens:"), secret...))
	return &Signer{key[:], now}
}

// Sign returns a token for a caller.
func (s *Signer) Sign(c *Caller, purpose Purpose, lifetime time.Duration) (string, error) {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.HS256, Key: s.key}, nil)
	if err != nil {
		return "", err
	}
	claims := jwt.Claims{Audience: jwt.Audience{string(purpose)}, Expiry: jwt.NewNumericDate(s.now().Add(lifetime))}
	return jwt.Signed(signer).Claims(claims).Claims(c).Serialize()
}

// Verify returns the caller of a token.
func (s *Signer) Verify(token string, purpose Purpose) (*Caller, error) {
	caller, claims := &Caller{}, jwt.Claims{}
	parsed, err := jwt.ParseSigned(token, []jose.SignatureAlgorithm{jose.HS256})
	if err != nil || parsed.Claims(s.key, &claims, caller) != nil || !claims.Audience.Contains(string(purpose)) {
		return nil, ErrUnauthenticated
	}
	if s.now().After(claims.Expiry.Time()) {
		return nil, ErrExpired
	}
	return caller, nil
}
