// Package notify sends job completion notifications to HTTP servers. Tenants choose the servers, so an administrator
// must list the allowed hosts, and response bodies are discarded.
package notify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"syscall"
	"time"
)

// Sender sends notifications.
type Sender struct {
	hosts  []string
	client *http.Client
}

// timeout limits a whole request, including the DNS lookup.
const timeout = 10 * time.Second

// New returns a Sender that connects only to the given hosts, and only at addresses that are public or in the given
// networks.
func New(hosts []string, networks []netip.Prefix) *Sender {
	dialer := &net.Dialer{Timeout: timeout, Control: func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err != nil {
			return err
		}
		return check(to.Addr(), networks)
	}}
	// No proxy is used: a proxy would resolve the host itself and bypass the address check.
	return &Sender{hosts: hosts, client: NewClient(dialer, nil)}
}

// NewClient returns a client for Post that follows no redirects. The proxy may be nil.
func NewClient(dialer *net.Dialer, proxy *url.URL) *http.Client {
	return &http.Client{
		Timeout: timeout,
		Transport: &http.Transport{
			DialContext: dialer.DialContext, Proxy: http.ProxyURL(proxy),
			DisableKeepAlives: true, MaxResponseHeaderBytes: 16 << 10, ForceAttemptHTTP2: true,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// ErrNotAllowed indicates that notifications to a URL are not allowed, so a retry cannot succeed.
var ErrNotAllowed = errors.New("notification URL not allowed")

// Check returns an error that wraps ErrNotAllowed if notifications to a URL are not allowed.
func (s *Sender) Check(text string) error {
	to, err := url.Parse(text)
	switch {
	case err != nil || to.Host == "" || to.Scheme != "http" && to.Scheme != "https":
		return fmt.Errorf("%w: invalid URL %.100q; use a URL such as https://hooks.example.com/jobs", ErrNotAllowed, text)
	case len(s.hosts) == 0:
		return fmt.Errorf("%w: notifications are off; an administrator can list hosts in operators.notifications.hosts", ErrNotAllowed)
	case !slices.ContainsFunc(s.hosts, func(host string) bool { return matches(host, to) }):
		return fmt.Errorf("%w: an administrator has to add %.100q to operators.notifications.hosts", ErrNotAllowed, to.Host)
	}
	return nil
}

// matches reports whether a URL matches a host pattern from the configuration.
func matches(host string, to *url.URL) bool {
	name, port, _ := strings.Cut(host, ":")
	hostname := strings.TrimSuffix(strings.ToLower(to.Hostname()), ".")
	if parent, wild := strings.CutPrefix(name, "*"); wild && !strings.HasSuffix(hostname, parent) || !wild && hostname != name {
		return false
	}
	if port == "" {
		return to.Port() == "" || to.Port() == "80" || to.Port() == "443"
	}
	return to.Port() == port
}

// Send sends one notification. The id must stay the same across retries.
func (s *Sender) Send(ctx context.Context, to, id string, body []byte) error {
	if err := s.Check(to); err != nil {
		return err
	}
	response, err := Post(ctx, s.client, to, id, body)
	if err != nil {
		return err
	}
	_ = response.Body.Close() // The body is not used.
	if response.StatusCode < 200 || response.StatusCode > 299 {
		return fmt.Errorf("the server returned status %d", response.StatusCode)
	}
	return nil
}

// Post posts a JSON body with its ID to a valid URL. It does not check whether the URL is allowed.
func Post(ctx context.Context, client *http.Client, to, id string, body []byte) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, to, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "muster-operators")
	request.Header.Set("Webhook-Id", id)
	response, err := client.Do(request)
	if urlErr, ok := errors.AsType[*url.Error](err); ok {
		err = urlErr.Err
	}
	return response, err
}
