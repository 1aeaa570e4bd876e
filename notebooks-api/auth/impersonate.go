package auth

import (
	"errors"
	"net/http"
	"net/url"
	"slices"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/transport"

	"muster.sh/muster/internal/kube/outsideuser"
)

// ownToken returns a function that returns the server's current token. The token file may be rotated.
func ownToken(config *rest.Config) (func() (string, error), error) {
	switch {
	case config.BearerTokenFile != "":
		file := transport.NewCachedFileTokenSource(config.BearerTokenFile)
		return func() (string, error) {
			token, err := file.Token()
			if err != nil {
				return "", err
			}
			return token.AccessToken, nil
		}, nil
	case config.BearerToken != "":
		return func() (string, error) { return config.BearerToken, nil }, nil
	}
	return nil, errors.New("--impersonate-groups requires a bearer token, such as a service account token, but the server's " +
		"kubeconfig has none")
}

// impersonate returns a function that adds impersonation headers for the user's groups. The function fails after the
// user's token has expired, because the API server never sees that token and cannot check the expiry.
func (i *Issuer) impersonate(user *person, groups []string) func(http.Header) error {
	return func(h http.Header) error {
		if time.Now().After(user.until) {
			return signInAgain("your token has expired")
		}
		token, err := i.own()
		if err != nil {
			return err
		}
		h.Set("Authorization", "Bearer "+token)
		h.Set("Impersonate-User", outsideuser.Name)
		h["Impersonate-Group"] = slices.Clone(groups)
		h.Set("Impersonate-Extra-"+url.PathEscape(outsideuser.RealName), user.name)
		return nil
	}
}
