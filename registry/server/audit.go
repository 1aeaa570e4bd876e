package server

import (
	"net/http"
	"time"

	"muster.sh/muster/internal/registryapi"
)

// repeatWindow is how long identical pulls and denials count as one event. A client sends several requests for each.
const repeatWindow = 5 * time.Second

// record audits the denied requests, and the pulls, pushes and deletions of manifests. A HEAD request counts as a pull, because
// a node that already has the image's content sends no other request.
func (s *Server) record(r *request, status int, digest string) {
	isDenied := status == http.StatusForbidden || status == http.StatusConflict || status == http.StatusRequestEntityTooLarge
	preparesPush := r.Method == http.MethodHead && isPushing(r.caller, r.name())
	if r.collection == blobs && r.Method == http.MethodHead {
		return // Clients look for reusable layers in repositories that their user has not named.
	} else if !isDenied && (r.collection != manifests || preparesPush || status >= http.StatusBadRequest) {
		return
	}
	event := registryapi.ImageAuditEvent{User: r.caller.Name(), Action: r.action, Project: r.project, Image: r.Repository, Status: status}
	if r.collection == manifests {
		event.Image = withDigest(r.Reference, digest)
	}
	if preparesPush {
		event.Action = registryapi.Push
	}
	if key := event; isDenied || r.action == registryapi.Pull {
		if !isDenied {
			key.Image = r.Repository + "@" + digest // A pull names the tag first, and then the digest.
		}
		if _, isRepeated := s.recorded.Get(key); isRepeated {
			return
		}
		s.recorded.Add(key, nil, repeatWindow)
	}
	s.Audit.Record(event)
}

func withDigest(image registryapi.Reference, digest string) string {
	if digest == "" || image.IsDigest() {
		return image.String()
	}
	return image.String() + "@" + digest
}
