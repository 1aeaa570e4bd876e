package deliver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/operators/lifecycle/notify"
)

// responseLimit is the number of bytes that are read from a response.
const responseLimit = 4 << 10

// newPoster returns a function that posts the body of a message as JSON, and checks the response. A response can repeat
// the secret URL, so check must not copy free text into its error.
func newPoster(c *config.AlertEndpoint, body func(*linkedMessage) any, check func(status int, response []byte) error) (sendFunc, error) {
	var proxy *url.URL
	if c.ProxyURL != "" {
		if proxy = parseURL(c.ProxyURL); proxy == nil {
			return nil, errors.New("invalid proxyURL: use a URL such as http://proxy.example.com:3128")
		}
	}
	client := notify.NewClient(new(net.Dialer), proxy) // An administrator chose the URL, so any address is allowed.
	return func(ctx context.Context, _ string, m *linkedMessage) error {
		address, err := readSecret(c.URLFile, "URL")
		if err != nil {
			return err
		}
		if parseURL(address) == nil {
			return errors.New("the channel's Secret does not contain an http or https URL; an administrator must correct it")
		}
		encoded, err := json.Marshal(body(m))
		if err != nil {
			return err
		}
		response, err := notify.Post(ctx, client, address, m.ID, encoded)
		if err != nil {
			return cmp.Or(networkCause(err), errors.New("the connection ended without a valid HTTP response"))
		}
		defer response.Body.Close()
		content, _ := io.ReadAll(io.LimitReader(response.Body, responseLimit)) // If check needs the body, it rejects a partial one.
		return check(response.StatusCode, content)
	}, nil
}

// parseURL returns an HTTP or HTTPS URL, or nil.
func parseURL(text string) *url.URL {
	if parsed, err := url.Parse(text); err == nil && parsed.Host != "" && (parsed.Scheme == "http" || parsed.Scheme == "https") {
		return parsed
	}
	return nil
}

func checkStatus(status int, _ []byte) error { return statusError(status, http.StatusText(status)) }

// statusError returns the error for an HTTP status, or nil if the status means success.
func statusError(status int, reason string) error {
	err := fmt.Errorf("the server returned status %d (%s)", status, reason)
	switch {
	case status/100 == 2:
		return nil
	case status >= 500 || status == http.StatusRequestTimeout || status == http.StatusTooManyRequests:
		return err
	}
	return permanentError{err}
}
