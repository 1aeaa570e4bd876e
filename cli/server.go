package cli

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

// These name Muster's server, and the token for it, where neither a flag nor "muster login" does.
const (
	serverVariable = "MUSTER_SERVER"
	tokenVariable  = "MUSTER_TOKEN"
)

// server is Muster's, muster-api, as the caller reaches it.
type server struct {
	*login
	http *http.Client
}

// errNoServer is the error of a command that needs the server, and has none.
var errNoServer = errors.New(`this needs Muster's server; name it by "muster login URL", or by --server and --token`)

// server returns the connection to Muster's server, or nil if none is configured.
func (c *caller) server() (*server, error) {
	its, err := c.login()
	if its == nil || err != nil {
		return nil, err
	}
	return its.connect()
}

// needServer is server for what the cluster alone can't tell.
func (c *caller) needServer() (*server, error) {
	s, err := c.server()
	if s == nil && err == nil {
		err = errNoServer
	}
	return s, err
}

func (l *login) connect() (*server, error) {
	config := l.config()
	config.Wrap(func(to http.RoundTripper) http.RoundTripper { return reached{to, l.elsewhere()} })
	by, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	// One who follows to another host would send the token there.
	return &server{l, &http.Client{Transport: by.Transport, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}, nil
}

// config is that of clients which the server is asked with.
func (l *login) config() *rest.Config {
	token, tokenFile := l.bearer()
	config := &rest.Config{
		Host: l.Server, BearerToken: token, BearerTokenFile: tokenFile,
		TLSClientConfig: rest.TLSClientConfig{CAFile: l.CertificateAuthority, Insecure: l.Insecure},
	}
	if l.Refresh != "" {
		config.BearerToken = ""
		config.Wrap(func(to http.RoundTripper) http.RoundTripper { return renewing{to, l} })
	}
	return config
}

func (l *login) elsewhere() string {
	return fmt.Sprintf(`is Muster's server up at %s? "muster login" and --server name another, and --context a cluster`, l.Server)
}

// question is one to the server. The body may be of any type that JSON has.
type question struct {
	method, path string
	query        url.Values
	header       map[string]string
	body         any
}

// get asks for a path, and reads the answer, which is JSON.
func (s *server) get(ctx context.Context, path string, into any) error {
	return s.ask(ctx, question{path: path}, into)
}

// ask sends a question, and reads the answer, which is JSON. It may be nil.
func (s *server) ask(ctx context.Context, q question, into any) error {
	answer, err := s.open(ctx, q)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Close() }() // it was read
	if into == nil {
		return nil
	}
	return json.NewDecoder(io.LimitReader(answer, maxAnswer)).Decode(into)
}

// open sends a question, and returns the answer as it is. Whoever has it closes it. What the server
// refuses is a *refusal.
func (s *server) open(ctx context.Context, q question) (io.ReadCloser, error) {
	var body []byte
	if q.body != nil {
		var err error
		if body, err = json.Marshal(q.body); err != nil {
			return nil, err
		}
	}
	for tries := 1; ; tries++ {
		request, err := http.NewRequestWithContext(ctx, cmp.Or(q.method, http.MethodGet), s.Server+q.path, bytes.NewReader(body))
		if err != nil {
			return nil, err
		}
		request.URL.RawQuery = q.query.Encode()
		if body != nil {
			request.Header.Set("Content-Type", "application/json")
		}
		for name, value := range q.header {
			request.Header.Set(name, value)
		}
		answer, err := s.http.Do(request)
		if err != nil {
			return nil, err
		}
		if answer.StatusCode < http.StatusMultipleChoices {
			return answer.Body, nil
		}
		refused := refusalOf(answer)
		if refused.after == 0 || tries == mostTries {
			return nil, refused
		}
		select {
		case <-ctx.Done():
			return nil, refused
		case <-time.After(refused.after):
		}
	}
}

// mostTries bounds how often the server is asked the same that has it come again later.
const mostTries = 5
