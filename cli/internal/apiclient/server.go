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

	"k8s.io/client-go/rest"
)

// These environment variables set the URL of Muster's server and the token. The variables take precedence over the
// saved login, and flags take precedence over the variables.
const (
	ServerVariable = "MUSTER_SERVER"
	TokenVariable  = "MUSTER_TOKEN"
)

// Server is the client for Muster's server, muster-api. The files named routes_*.go have a method for each route that the CLI uses.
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

// call is a request to Muster's server. The body is encoded as JSON.
type call struct {
	Method, Path string
	Query        url.Values
	Header       map[string]string
	Body         any
}

// Get sends a GET request and decodes the JSON response.
func (s *Server) Get(ctx context.Context, path string, into any) error {
	return s.do(ctx, call{Path: path}, into)
}

// act calls an action, such as stop, on the object at a path.
func (s *Server) act(ctx context.Context, path, action string, body, into any) error {
	return s.do(ctx, call{Method: http.MethodPost, Path: path + ":" + action, Body: body}, into)
}

// do sends a request and decodes the JSON response, unless into is nil.
func (s *Server) do(ctx context.Context, q call, into any) error {
	resp, err := s.open(ctx, q)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Close() }()
	if into == nil {
		return nil
	}
	return json.NewDecoder(io.LimitReader(resp, maxResponseBytes)).Decode(into)
}

// open sends a request and returns the response body, which the caller must close. An error response is returned as an
// *Error.
func (s *Server) open(ctx context.Context, q call) (io.ReadCloser, error) {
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

// identityTimeout limits the wait for a default namespace.
const identityTimeout = 10 * time.Second

// maxResponseBytes limits the size of a response that is read into memory.
const maxResponseBytes = 64 << 20
