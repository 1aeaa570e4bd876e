package auth

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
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

// explainRefusal adds the caller's real name and ignored groups to a refusal, which names only the shared user.
func (c *Caller) explainRefusal(response *http.Response) {
	const maxStatus = 64 << 10
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxStatus)) // The caller gets the error from the rest of the body.
	decoded, _, _ := scheme.Codecs.UniversalDeserializer().Decode(body, nil, nil)
	if status, is := decoded.(*metav1.Status); is {
		status.Message += fmt.Sprintf("; you are signed in as %s, and these groups are not in --impersonate-groups: %.500s",
			c.Name, strings.Join(c.ignoredGroups, ", "))
		status.APIVersion, status.Kind = "v1", "Status"
		body, _ = json.Marshal(status) // A Status can always be encoded.
		response.ContentLength = -1
		response.Header.Del("Content-Length")
		response.Header.Set("Content-Type", "application/json")
	}
	response.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(body), response.Body), response.Body}
}
