package server

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"time"

	"github.com/distribution/distribution/v3"
	"github.com/opencontainers/go-digest"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/store"
)

// idleTimeout is how long a request may send no data.
const idleTimeout = 5 * time.Minute

// serveUpload lets distribution write a layer, within the limits of the project.
func (s *Server) serveUpload(
	w http.ResponseWriter, r *request, project *store.Project, repository distribution.Repository, policy store.Policy,
) (err error) {
	response := &heldResponse{header: http.Header{}, status: http.StatusOK}
	chunk := store.Chunk{Repository: r.Repository, ID: r.Version, Body: withIdleTimeout(w, r.Body), Size: r.ContentLength}
	if r.Method == http.MethodPut {
		chunk.Digest = digest.Digest(r.URL.Query().Get("digest"))
	}
	switch inner := r.Clone(r.Context()); {
	case (r.Method == http.MethodPost) != (chunk.ID == ""):
		return errMethod
	case r.Method == http.MethodPut && !validDigest.MatchString(chunk.Digest.String()):
		return errDigest
	case r.Method == http.MethodPost:
		if !s.mayMount(r) {
			inner.URL.RawQuery = "" // The client then uploads the layer.
		}
		err = project.StartUpload(r.Context(), r.Repository, func() (string, digest.Digest) {
			s.delegate(response, inner, repository)
			return response.header.Get("Docker-Upload-UUID"), digest.Digest(response.header.Get(digestHeader))
		})
	default:
		err = project.ContinueUpload(r.Context(), policy, chunk, func(body io.Reader) {
			inner.Body = io.NopCloser(body)
			s.delegate(response, inner, repository)
		})
		if err != nil {
			drain(w, r.Body)
		}
	}
	if err == nil {
		maps.Copy(w.Header(), response.header)
		w.WriteHeader(response.status)
		_, _ = response.WriteTo(w) // The client has disconnected.
	}
	return err
}

// drain discards the rest of a refused body for up to a minute. A client that is still sending would otherwise report a
// broken connection instead of the reason.
func drain(w http.ResponseWriter, body io.Reader) {
	if http.NewResponseController(w).SetReadDeadline(time.Now().Add(time.Minute)) == nil {
		_, _ = io.Copy(io.Discard, body) // The refusal is sent in any case.
	}
}

// mayMount reports whether a request names a layer that the caller may pull from the same project.
func (s *Server) mayMount(r *request) bool {
	query := r.URL.Query()
	project, repository, err := s.parseName(query.Get("from"))
	return err == nil && project == r.project && validDigest.MatchString(query.Get("mount")) &&
		s.authorize(r.Context(), r.caller, permission(registryapi.Pull, project, repository)) == nil
}

// heldResponse holds a response until the project has accepted the request.
type heldResponse struct {
	bytes.Buffer
	header http.Header
	status int
}

// Header returns the headers.
func (h *heldResponse) Header() http.Header { return h.header }

// WriteHeader sets the status.
func (h *heldResponse) WriteHeader(status int) { h.status = status }

type idleReader struct {
	io.Reader
	control *http.ResponseController
}

func withIdleTimeout(w http.ResponseWriter, body io.Reader) io.Reader {
	return idleReader{body, http.NewResponseController(w)}
}

// Read fails if no data arrives within idleTimeout.
func (r idleReader) Read(data []byte) (int, error) {
	_ = r.control.SetReadDeadline(time.Now().Add(idleTimeout)) // The read reports a closed connection.
	defer func() { _ = r.control.SetReadDeadline(time.Time{}) }()
	return r.Reader.Read(data)
}
