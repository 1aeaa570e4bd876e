package apiclient

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
)

// These environment variables set the URL of Muster's server and the token. The variables take precedence over the
// saved login, and flags take precedence over the variables.
const (
	ServerVariable = "MUSTER_SERVER"
	TokenVariable  = "MUSTER_TOKEN"
)

// Server is a client for Muster's server, muster-api.
type Server struct {
	*Login
	HTTP *http.Client
}

// errNoServer is returned by commands that need Muster's server if none is configured.
var errNoServer = errors.New(`this command needs Muster's server: run "muster login URL", or set --server and --token`)

// Server returns the connection to Muster's server, or nil if none is configured.
func (c *Caller) Server() (*Server, error) {
	current, err := c.Login()
	if current == nil || err != nil {
		return nil, err
	}
	return current.Connect()
}

// RequireServer is like Server, but fails if no server is configured.
func (c *Caller) RequireServer() (*Server, error) {
	s, err := c.Server()
	if s == nil && err == nil {
		err = errNoServer
	}
	return s, err
}

// Connect returns a client for the login's server. The client does not follow redirects.
func (l *Login) Connect() (*Server, error) {
	config := l.Config()
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return hintTransport{next, l.unreachableHint()} })
	httpClient, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	// Following a redirect would send the token to another host.
	return &Server{
		l, &http.Client{
			Transport: httpClient.Transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		},
	}, nil
}

// Config returns the client configuration for the server.
func (l *Login) Config() *rest.Config {
	token, tokenFile := l.bearer()
	config := &rest.Config{
		Host: l.Server, BearerToken: token, BearerTokenFile: tokenFile,
		TLSClientConfig: rest.TLSClientConfig{CAFile: l.CertificateAuthority, Insecure: l.Insecure},
	}
	if l.Refresh != "" {
		config.BearerToken = ""
		config.Wrap(func(next http.RoundTripper) http.RoundTripper { return refreshTransport{next, l} })
	}
	return config
}

func (l *Login) unreachableHint() string {
	return fmt.Sprintf(`check that Muster's server is running at %s, or select another with "muster login" or --server, `+
		`or a cluster with --context`, l.Server)
}

// Request is a request to Muster's server. The body is encoded as JSON.
type Request struct {
	Method, Path string
	Query        url.Values
	Header       map[string]string
	Body         any
}

// Get sends a GET request and decodes the JSON response.
func (s *Server) Get(ctx context.Context, path string, into any) error {
	return s.Do(ctx, Request{Path: path}, into)
}

// Do sends a request and decodes the JSON response, unless into is nil.
func (s *Server) Do(ctx context.Context, q Request, into any) error {
	resp, err := s.Open(ctx, q)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Close() }()
	if into == nil {
		return nil
	}
	return json.NewDecoder(io.LimitReader(resp, MaxResponseBytes)).Decode(into)
}

// Open sends a request and returns the response body, which the caller must close. An error response is returned as an
// *apiError.
func (s *Server) Open(ctx context.Context, q Request) (io.ReadCloser, error) {
	var body []byte
	if q.Body != nil {
		var err error
		if body, err = json.Marshal(q.Body); err != nil {
			return nil, err
		}
	}
	for tries := 1; ; tries++ {
		request, err := http.NewRequestWithContext(ctx, cmp.Or(q.Method, http.MethodGet), s.Server+q.Path, bytes.NewReader(body))
		if err != nil {
			return nil, err
		}
		request.URL.RawQuery = q.Query.Encode()
		if body != nil {
			request.Header.Set("Content-Type", "application/json")
		}
		for name, value := range q.Header {
			request.Header.Set(name, value)
		}
		resp, err := s.HTTP.Do(request)
		if err != nil {
			return nil, err
		}
		if resp.StatusCode < http.StatusMultipleChoices {
			return resp.Body, nil
		}
		apiErr := ReadError(resp)
		if apiErr.retryAfter == 0 || tries == maxAttempts {
			return nil, apiErr
		}
		select {
		case <-ctx.Done():
			return nil, apiErr
		case <-time.After(apiErr.retryAfter):
		}
	}
}

// maxAttempts limits how often a request is sent if the server responds with Retry-After.
const maxAttempts = 5

// Identity is the user of a token, and that user's default namespace.
type Identity struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace"`
}

// identityTimeout limits the wait for a default namespace.
const identityTimeout = 10 * time.Second

// Me returns the identity of the login's token.
func (s *Server) Me(ctx context.Context) (me Identity, err error) {
	err = s.Get(ctx, "/v1/me", &me)
	return me, err
}

// JobsPath is the path of the job collection in the HTTP API.
const JobsPath = "/v1/jobs"

// ObjectPath returns the path of an object in a collection of the HTTP API.
func ObjectPath(collection string, object metav1.Object) string {
	return collection + "/" + url.PathEscape(object.GetNamespace()+"."+object.GetName())
}

// MaxResponseBytes limits the size of a response that is read into memory.
const MaxResponseBytes = 64 << 20
