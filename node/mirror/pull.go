package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"muster.sh/muster/node/mirror/blobcache"
)

// maxPulls limits the responses to containerd, each of which holds one frame in memory.
const maxPulls = 64

// contentPath matches the requests that the mirror serves.
var contentPath = regexp.MustCompile(`^/v2((?:/[a-z0-9][a-z0-9._-]*)+/(?:blobs|manifests)/(sha256:[0-9a-f]{64}))$`)

// servePull serves a layer to containerd. After any error status, containerd tries the registry. After an incomplete
// response, it requests the rest.
func (m *mirror) servePull(background context.Context, w http.ResponseWriter, r *http.Request) {
	match, registry := contentPath.FindStringSubmatch(r.URL.Path), r.URL.Query().Get("ns")
	offset, ok := rangeStart(r)
	if r.Method != http.MethodGet || match == nil || !ok {
		http.NotFound(w, r)
		return
	}
	select {
	case m.pulls <- struct{}{}:
		defer func() { <-m.pulls }()
	default:
		http.Error(w, "too many pulls", http.StatusServiceUnavailable)
		return
	}
	l := &layer{registry: registry, digest: match[2], key: blobcache.KeyOf(registry, match[2]), authorization: r.Header.Get("Authorization")}
	err := m.serveContent(background, w, r, l, match[1], offset)
	if errors.Is(err, context.DeadlineExceeded) { // Otherwise each layer would wait as long.
		m.refuse(blobcache.KeyOf(registry, ""))
	}
	if refused := (*refusal)(nil); errors.As(err, &refused) {
		if refused.status != http.StatusUnauthorized { // Every pull begins with a challenge.
			m.Log.Warn("the registry refused a pull", "registry", registry, "digest", l.digest, "status", refused.status)
		}
		relayRefusal(w, r, refused)
	} else if err != nil {
		m.Log.Warn("cannot serve a layer, so containerd uses the registry", "registry", registry, "digest", l.digest, "error", err)
		http.Error(w, "the mirror cannot serve this layer", http.StatusServiceUnavailable)
	}
}

func (m *mirror) serveContent(background context.Context, w http.ResponseWriter, r *http.Request, l *layer, path string, from int64) error {
	if m.isRefused(l.key) || m.isRefused(blobcache.KeyOf(l.registry, "")) {
		return errors.New("the last download of the layer has failed, or the registry did not respond")
	}
	upstream, err := m.Hosts.Upstream(l.registry)
	if err != nil {
		return err
	}
	//nolint:gosec // The path has matched contentPath.
	address := upstream.URL.JoinPath(path)
	if address.Host != l.registry && (l.registry != "docker.io" || address.Host != "registry-1.docker.io") {
		address.RawQuery = url.Values{"ns": {l.registry}}.Encode() // The server is a proxy, as this mirror is.
	}
	l.url, l.client = address.String(), m.registries.get(upstream)
	if strings.HasSuffix(path, "/manifests/"+l.digest) {
		return relayManifest(w, r, l)
	}
	blob, err := m.open(background, r.Context(), l, from)
	if err == nil {
		defer blob.Close()
		m.sendContent(w, r, blob, from)
	}
	return err
}

// relayManifest passes on the registry's response. containerd reports only the error of its first host, so a mirror without
// manifests would hide a rate limit behind "not found".
func relayManifest(w http.ResponseWriter, r *http.Request, l *layer) error {
	ctx, cancel := context.WithTimeout(r.Context(), authorizeTimeout)
	defer cancel()
	l.accept = strings.Join(r.Header.Values("Accept"), ", ")
	response, err := l.request(ctx, http.MethodGet, "")
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return &refusal{response.StatusCode, response.Header.Values("WWW-Authenticate")}
	}
	w.Header().Set("Content-Type", response.Header.Get("Content-Type"))
	if _, err := io.Copy(w, response.Body); err != nil {
		panic(http.ErrAbortHandler)
	}
	return nil
}

// open authorizes a pull, and returns its layer. It starts a download if the cache lacks the layer. The download belongs to
// the context background, because other pulls and nodes share it.
func (m *mirror) open(background, ctx context.Context, l *layer, offset int64) (*blobcache.Reader, error) {
	size, err := l.authorize(ctx)
	if err != nil {
		return nil, err
	}
	if offset > 0 { // A download from the start would delay a pull that resumes.
		if blob := m.cache.Get(l.key); blob != nil {
			return blob, nil
		}
		return nil, errors.New("the pull resumes a layer that is not in the cache")
	}
	blob, writer, err := m.cache.GetOrCreate(l.key, l.digest, size)
	if writer != nil {
		go m.download(background, l, writer)
	}
	return blob, err
}

// relayRefusal passes on a registry's challenge, with which containerd gets a token. Registries also send a challenge for a
// valid token without access, which the mirror reports as 403.
func relayRefusal(w http.ResponseWriter, r *http.Request, refused *refusal) {
	status := refused.status
	lacksAccess := slices.ContainsFunc(refused.challenges, func(c string) bool { return strings.Contains(c, `error="insufficient_scope"`) })
	switch {
	case status == http.StatusUnauthorized && lacksAccess && r.Header.Get("Authorization") != "":
		status = http.StatusForbidden
	case status == http.StatusUnauthorized:
		w.Header()["Www-Authenticate"] = refused.challenges
	case status != http.StatusForbidden && status != http.StatusNotFound && status != http.StatusTooManyRequests:
		status = http.StatusBadGateway
	}
	http.Error(w, refused.Error(), status)
}

func (m *mirror) sendContent(w http.ResponseWriter, r *http.Request, blob *blobcache.Reader, offset int64) {
	size := blob.Size()
	w.Header().Set("Content-Type", "application/octet-stream")
	switch {
	case offset >= int64(size):
		w.WriteHeader(http.StatusRequestedRangeNotSatisfiable)
		return
	case r.Header.Get("Range") != "":
		setRange(w, offset, int64(size), int64(size))
	default:
		w.Header().Set("Content-Length", strconv.FormatInt(int64(size), 10))
	}
	buffer := m.buffers.Get().(*frameBuffer)
	defer m.buffers.Put(buffer)
	for i, skip := offset/blobcache.PieceSize, offset%blobcache.PieceSize; i < size.Pieces(); i, skip = i+1, 0 {
		// The headers must not wait for the first piece, because containerd has a timeout for them.
		if http.NewResponseController(w).Flush() != nil {
			return
		}
		frame, err := blob.Frame(r.Context(), i, buffer[:])
		if err == nil {
			_, err = w.Write(frame[skip:size.PieceSize(i)])
		}
		if err != nil {
			return
		}
	}
}

var openRange = regexp.MustCompile(`^(?:bytes=([0-9]{1,18})-)?$`)

// rangeStart returns the offset in a request's Range header, which is optional. Only a range without an end is supported.
func rangeStart(r *http.Request) (offset int64, ok bool) {
	match := openRange.FindStringSubmatch(r.Header.Get("Range"))
	if match == nil {
		return 0, false
	}
	offset, _ = strconv.ParseInt(match[1], 10, 64) // An absent header yields zero.
	return offset, true
}

// setRange writes the header of a response with the bytes from start to before end.
func setRange(w http.ResponseWriter, start, end, size int64) {
	w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", start, end-1, size))
	w.Header().Set("Content-Length", strconv.FormatInt(end-start, 10))
	w.WriteHeader(http.StatusPartialContent)
}
