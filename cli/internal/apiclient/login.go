package apiclient

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/atomicfile"
	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/kube/jwtclaims"
)

// Login holds the address and credentials for Muster's server. "muster login" saves it to a file.
type Login struct {
	Server string `json:"server"`
	// Namespace is the default namespace.
	Namespace string `json:"namespace,omitempty"`
	Token     string `json:"token,omitempty"`
	// Refresh is the refresh token, which the server exchanges for a new Token.
	Refresh string `json:"refresh,omitempty"`
	// TokenFile is the path of a token file that another process may renew.
	TokenFile            string `json:"tokenFile,omitempty"`
	CertificateAuthority string `json:"certificateAuthority,omitempty"`
	Insecure             bool   `json:"insecure,omitempty"`
}

// fileVariable is the environment variable that overrides the path of the login file.
const fileVariable = "MUSTER_CONFIG"

// LoginFile returns the path of the file that stores the login.
func LoginFile() (string, error) {
	if named := os.Getenv(fileVariable); named != "" {
		return named, nil
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("%w; set $%s to the path of the login file", err, fileVariable)
	}
	return filepath.Join(dir, "muster", "config.yaml"), nil
}

// LoadLogin returns the saved login, or an empty login if none is saved.
func LoadLogin() (*Login, error) {
	name, err := LoginFile()
	if err != nil {
		return &Login{}, nil // A user without a home directory has no saved login.
	}
	text, err := os.ReadFile(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return &Login{}, nil
	case err != nil:
		return nil, err
	}
	saved := &Login{}
	if err := yaml.UnmarshalStrict(text, saved); err != nil {
		return nil, fmt.Errorf(`%s: %w; run "muster login" to rewrite the file`, name, err)
	}
	return saved, nil
}

// Save writes the login to a file that only the user can read.
func (l *Login) Save() error {
	name, err := LoginFile()
	if err != nil {
		return err
	}
	text, err := yaml.Marshal(l)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(name, text, 0o600)
}

// Login returns the login for Muster's server that the flags, the environment or the login file select. It returns nil
// if these sources select a Kubernetes cluster or no server at all. The result is cached.
func (c *Caller) Login() (*Login, error) {
	if !c.loginLoaded {
		c.loginLoaded = true
		c.cachedLogin, c.loginErr = c.findLogin()
	}
	return c.cachedLogin, c.loginErr
}

func (c *Caller) findLogin() (*Login, error) {
	flag := *c.Flags.APIServer
	if flag == "" && c.selectsCluster() {
		return nil, nil
	}
	selected, err := LoadLogin()
	if err != nil {
		return nil, err
	}
	if named := cmp.Or(flag, strings.TrimSpace(os.Getenv(ServerVariable))); named != "" {
		address, err := ServerURL(named)
		if err != nil {
			return nil, err
		}
		if address != selected.Server {
			selected = &Login{Server: address}
		}
	}
	if selected.Server == "" {
		return nil, nil
	}
	selected.CertificateAuthority = cmp.Or(*c.Flags.CAFile, selected.CertificateAuthority)
	selected.Insecure = *c.Flags.Insecure || selected.Insecure
	if flag != "" && !selected.isMuster() {
		return nil, nil // --server is a Kubernetes API server, as in kubectl.
	}
	if token := cmp.Or(*c.Flags.BearerToken, strings.TrimSpace(os.Getenv(TokenVariable))); token != "" {
		selected.Token, selected.TokenFile, selected.Refresh = token, "", ""
	}
	return selected, nil
}

// selectsCluster reports whether a flag selects a cluster or a Kubernetes identity.
func (c *Caller) selectsCluster() bool {
	f := c.Flags
	return cmp.Or(*f.KubeConfig, *f.Context, *f.ClusterName, *f.AuthInfoName, *f.CertFile, *f.Impersonate) != ""
}

// ServerURL normalizes a server address that the user typed.
func ServerURL(text string) (string, error) {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	address, err := url.Parse(text)
	if err != nil || address.Host == "" || address.Scheme != "https" && address.Scheme != "http" {
		return "", fmt.Errorf("invalid server URL %q: use a URL such as https://muster.example.com", text)
	}
	address.RawQuery, address.Fragment, address.User = "", "", nil
	return strings.TrimRight(address.String(), "/"), nil
}

// defaultNamespace returns the namespace of the token's service account, or else asks the server, which knows the user's team.
// If that fails, the command's own request reports the error.
func (l *Login) defaultNamespace() string {
	token := l.Token
	if text, err := userfile.ReadContent(l.TokenFile); err == nil {
		token = string(text)
	}
	var claims struct {
		Subject string `json:"sub"`
	}
	jwtclaims.Read(token, &claims) // The subject stays empty for an opaque token.
	if account, ok := strings.CutPrefix(claims.Subject, "system:serviceaccount:"); ok {
		namespace, _, _ := strings.Cut(account, ":")
		return namespace
	}
	var me Identity
	if s, err := l.Connect(); err == nil {
		ctx, cancel := context.WithTimeout(context.Background(), identityTimeout)
		defer cancel()
		me, _ = s.Me(ctx)
	}
	return cmp.Or(me.Namespace, metav1.NamespaceDefault)
}

// IsLocal reports whether a server URL has a loopback host, as it does with port forwarding.
func IsLocal(server string) bool {
	address, err := url.Parse(server)
	if err != nil {
		return false
	}
	ip := net.ParseIP(address.Hostname())
	return address.Hostname() == "localhost" || ip != nil && ip.IsLoopback()
}

// isMuster reports whether the login's URL points to Muster's server. Muster's server is recognized by its problem
// details (RFC 9457) response to an anonymous request. isMuster sends no token, because the token may be meant for
// another server.
func (l *Login) isMuster() bool {
	const timeout = 10 * time.Second
	anonymous := Login{Server: l.Server, CertificateAuthority: l.CertificateAuthority, Insecure: l.Insecure}
	config := anonymous.Config()
	config.Timeout = timeout
	httpClient, err := rest.HTTPClientFor(config)
	if err != nil {
		return false
	}
	resp, err := httpClient.Get(l.Server + "/v1/me")
	if err != nil {
		return false // The actual request reports the error.
	}
	defer func() { _ = resp.Body.Close() }() // Only the headers are needed.
	return isProblem(resp)
}

// kubernetes returns the configuration for Kubernetes clients that read objects through Muster's server.
func (l *Login) kubernetes() *rest.Config {
	config := l.Config()
	config.Host += "/v1/kubernetes"
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return statusTransport{next} })
	return config
}

// bearer returns the token and the token file to pass to client-go. Given a file, client-go reads the file again when
// the token is renewed. However, client-go cannot decode a byte-order mark or UTF-16, so bearer decodes such a file
// once and returns the token itself.
func (l *Login) bearer() (token, file string) {
	if data, err := os.ReadFile(l.TokenFile); err == nil {
		if text := userfile.Content(data); !bytes.Equal(text, data) {
			return strings.TrimSpace(string(text)), ""
		}
	}
	return l.Token, l.TokenFile
}
