package mirror

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"muster.sh/muster/node/mirror/blobcache"
	"muster.sh/muster/node/mirror/hostsconfig"
)

const (
	// authorizeTimeout is shorter than the 30 seconds for which containerd waits for the mirror's response.
	authorizeTimeout = 20 * time.Second
	// registryTimeout is the longest wait for one piece from a registry.
	registryTimeout = 30 * time.Second
	// firstPieceTimeout lets a pull-through cache store a whole layer before it sends any. containerd gives up after five minutes.
	firstPieceTimeout = 4 * time.Minute
)

// layer is a blob in a registry, with the credentials of one pull.
type layer struct {
	registry, digest      string
	key                   blobcache.Key
	url                   string
	authorization, accept string
	client                *http.Client
}

// registryClients holds one client for each TLS configuration in containerd's directory.
type registryClients struct{ clients sync.Map }

func (r *registryClients) get(u *hostsconfig.Upstream) *http.Client {
	key := hostsconfig.Upstream{Authorities: u.Authorities, SkipVerify: u.SkipVerify}
	client, found := r.clients.Load(key)
	if !found {
		transport := http.DefaultTransport.(*http.Transport).Clone()
		// HTTP/2 would buffer megabytes for each download.
		transport.DisableCompression, transport.ForceAttemptHTTP2 = true, false
		transport.TLSClientConfig = &tls.Config{InsecureSkipVerify: u.SkipVerify} //nolint:gosec // containerd has the same setting.
		if trusted, err := x509.SystemCertPool(); err == nil && trusted.AppendCertsFromPEM([]byte(u.Authorities)) {
			transport.TLSClientConfig.RootCAs = trusted
		}
		client, _ = r.clients.LoadOrStore(key, &http.Client{Transport: transport, CheckRedirect: checkRedirect})
	}
	return client.(*http.Client)
}

// checkRedirect keeps the credentials from other servers. By default, net/http sends them to subdomains and other ports.
func checkRedirect(next *http.Request, earlier []*http.Request) error {
	if first := earlier[0].URL; next.URL.Host != first.Host || next.URL.Scheme != first.Scheme {
		next.Header.Del("Authorization")
	}
	if len(earlier) >= 10 {
		return errors.New("too many redirects")
	}
	return nil
}

func (l *layer) request(ctx context.Context, method, byteRange string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, l.url, http.NoBody)
	if err != nil {
		return nil, errors.New("invalid URL")
	}
	for name, value := range map[string]string{
		"Authorization": l.authorization, "Accept": l.accept, "Range": byteRange, "User-Agent": "muster-mirror",
	} {
		if value != "" {
			request.Header.Set(name, value)
		}
	}
	response, err := l.client.Do(request)
	if withURL := (*url.Error)(nil); errors.As(err, &withURL) {
		err = withURL.Err // The URL of a redirect can contain a signature.
	}
	return response, err
}

// refusal is a registry's decision not to serve a layer to the caller.
type refusal struct {
	status     int
	challenges []string
}

// Error returns the status.
func (r *refusal) Error() string { return "the registry responded with " + strconv.Itoa(r.status) }

// authorize asks the registry whether the caller may pull the layer, and returns the layer's size.
func (l *layer) authorize(ctx context.Context) (blobcache.Size, error) {
	ctx, cancel := context.WithTimeout(ctx, authorizeTimeout)
	defer cancel()
	size, err := l.probe(ctx, http.MethodHead, "")
	var refused *refusal
	if err == nil && size >= 0 || ctx.Err() != nil || errors.As(err, &refused) && refused.status == http.StatusUnauthorized {
		return size, err
	}
	// Some registries redirect to a URL that is signed only for GET.
	return l.probe(ctx, http.MethodGet, "bytes=0-0")
}

// probe returns the size in the response to a request, which is negative if it is unknown.
func (l *layer) probe(ctx context.Context, method, byteRange string) (blobcache.Size, error) {
	response, err := l.request(ctx, method, byteRange)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return blobcache.Size(response.ContentLength), nil
	case http.StatusPartialContent:
		_, total, _ := strings.Cut(response.Header.Get("Content-Range"), "/")
		size, err := strconv.ParseInt(total, 10, 64)
		return blobcache.Size(size), err
	}
	return 0, &refusal{response.StatusCode, response.Header.Values("WWW-Authenticate")}
}

// download appends the missing pieces from the registry. It resumes a broken response that has made progress.
func (l *layer) download(ctx context.Context, w *blobcache.Writer, buffer []byte) error {
	for {
		before := w.Next()
		if err := l.downloadRest(ctx, w, buffer); !errors.As(err, &sourceError{}) || w.Next() == before {
			return err
		}
	}
}

func (l *layer) downloadRest(ctx context.Context, w *blobcache.Writer, buffer []byte) error {
	ctx, progress, stop := withStallTimeout(ctx, registryTimeout)
	defer stop()
	offset, byteRange := w.Next()*blobcache.PieceSize, ""
	if offset > 0 {
		byteRange = fmt.Sprintf("bytes=%d-", offset)
	}
	response, err := l.request(ctx, http.MethodGet, byteRange)
	if err != nil {
		return sourceError{err}
	}
	defer response.Body.Close()
	progress(firstPieceTimeout)
	switch {
	case response.StatusCode == http.StatusOK: // The registry may have ignored the range.
		for range w.Next() {
			if _, err := io.CopyN(io.Discard, response.Body, blobcache.PieceSize); err != nil {
				return sourceError{err}
			}
			progress(registryTimeout)
		}
	case response.StatusCode != http.StatusPartialContent:
		return &refusal{status: response.StatusCode}
	}
	for !w.IsComplete() {
		piece := buffer[:w.Size().PieceSize(w.Next())]
		if _, err := io.ReadFull(response.Body, piece); err != nil {
			return sourceError{err}
		}
		if err := w.Append(blobcache.Seal(w.Next(), piece)); err != nil {
			return err
		}
		progress(registryTimeout)
	}
	return nil
}
