package notebook

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"time"
)

// front is a reverse proxy to the notebook server that records user activity. An open browser tab sends many requests
// without user input, so only requests that modify something count as activity.
type front struct {
	*httputil.ReverseProxy
	prefix string
	// changed is the Unix time of the last modifying request, and sent is the total number of bytes sent to the server.
	changed, sent atomic.Int64
}

func newFront(k *kind, prefix string) *front {
	f := &front{prefix: prefix}
	inner := fmt.Sprintf("127.0.0.1:%d", innerPort)
	var dialer net.Dialer
	f.ReverseProxy = &httputil.ReverseProxy{
		FlushInterval: -1,
		Transport: &http.Transport{
			DisableCompression: true, MaxIdleConnsPerHost: 16, IdleConnTimeout: time.Minute,
			DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
				conn, err := dialer.DialContext(ctx, "tcp", inner)
				return &counted{conn, &f.sent}, err
			},
		},
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host = "http", inner
			p.Out.URL.RawQuery = p.In.URL.RawQuery // unmodified
			for _, name := range []string{"X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"} {
				if values := p.In.Header.Values(name); len(values) > 0 {
					p.Out.Header[name] = values
				}
			}
			if k.relative {
				p.Out.URL.Path, p.Out.URL.RawPath = "/"+strings.TrimPrefix(p.In.URL.Path, prefix), ""
				if raw := p.In.URL.RawPath; raw != "" {
					p.Out.URL.RawPath = "/" + strings.TrimPrefix(raw, prefix)
				}
			}
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) {
			http.Error(w, "The notebook server is not responding. It may still be starting.", http.StatusServiceUnavailable)
		},
	}
	return f
}

// ServeHTTP proxies a request to the server.
func (f *front) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !strings.HasPrefix(r.URL.EscapedPath(), f.prefix) {
		http.Redirect(w, r, f.prefix, http.StatusFound)
		return
	}
	switch r.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
	default:
		// RStudio's web UI constantly polls this path for events.
		if !strings.HasSuffix(r.URL.Path, "/events/get_events") {
			f.changed.Store(time.Now().Unix())
		}
	}
	f.ReverseProxy.ServeHTTP(w, r)
}

// counted is a connection that counts the bytes written.
type counted struct {
	net.Conn
	sent *atomic.Int64
}

// Write writes to the connection and counts the bytes.
func (c *counted) Write(part []byte) (int, error) {
	n, err := c.Conn.Write(part)
	c.sent.Add(int64(n))
	return n, err
}
