package mirror

import (
	"context"
	"errors"
	"fmt"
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

// blobPath matches the requests that the mirror serves. Manifests are small, so containerd gets them from the registry.
var blobPath = regexp.MustCompile(`^/v2((?:/[a-z0-9][a-z0-9._-]*)+/blobs/(sha256:[0-9a-f]{64}))$`)

// servePull serves a layer to containerd. After any error status, containerd tries the registry. After an incomplete
// response, it requests the rest.
func (m *mirror) servePull(background context.Context, w http.ResponseWriter, r *http.Request) {
	match, registry := blobPath.FindStringSubmatch(r.URL.Path), r.URL.Query().Get("ns")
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
	blob, err := m.open(background, r.Context(), l, match[1], offset)
	if refused := (*refusal)(nil); errors.As(err, &refused) {
		relayRefusal(w, r, refused)
		return
	} else if err != nil {
		m.Log.Warn("cannot serve a layer, so containerd uses the registry", "registry", registry, "digest", l.digest, "error", err)
		http.Error(w, "the mirror cannot serve this layer", http.StatusServiceUnavailable)
		return
	}
	defer blob.Close()
	m.sendContent(w, r, blob, offset)
}

// open authorizes a pull, and returns its layer. It starts a download if the cache lacks the layer. The download belongs to
// the context background, because other pulls and nodes share it.
func (m *mirror) open(background, ctx context.Context, l *layer, path string, offset int64) (*blobcache.Reader, error) {
	if m.isRefused(l.key) {
		return nil, errors.New("the last download of the layer has failed")
	}
	upstream, err := m.Hosts.Upstream(l.registry)
	if err != nil {
		return nil, err
	}
	address := upstream.URL.JoinPath(path)
	if address.Host != l.registry && (l.registry != "docker.io" || address.Host != "registry-1.docker.io") {
		address.RawQuery = url.Values{"ns": {l.registry}}.Encode() // The server is a proxy, as this mirror is.
	}
	l.url, l.client = address.String(), m.registries.get(upstream)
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
	case status != http.StatusForbidden && status != http.StatusNotFound:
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
