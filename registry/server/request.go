package server

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/distribution/reference"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/access"
	"muster.sh/muster/registry/store"
)

// The collections below a repository.
const (
	manifests = "manifests"
	blobs     = "blobs"
	uploads   = "blobs/uploads"
)

var (
	route = regexp.MustCompile(`^/v2/(.+)/(manifests|blobs|blobs/uploads|tags)/([^/]*)$`)
	// Distribution stores other digests as aliases, which quotas and garbage collection would miss.
	validDigest = regexp.MustCompile(`^sha256:[0-9a-f]{64}$`)
	validTag    = regexp.MustCompile(`^` + reference.TagRegexp.String() + `$`)

	errDigest = store.Refuse(http.StatusBadRequest, "DIGEST_INVALID", "invalid digest: use sha256: and 64 hexadecimal digits")
	errMethod = store.Refuse(http.StatusMethodNotAllowed, "UNSUPPORTED", "the method is not supported")
)

// request is a request of the OCI distribution API.
type request struct {
	*http.Request
	project string
	// The version is a tag, a digest or the ID of an upload.
	registryapi.Reference
	collection, action string
	caller             *access.Caller
}

func (r *request) name() string { return r.project + "/" + r.Repository }

func (s *Server) parseRequest(r *http.Request) (_ *request, err error) {
	match := route.FindStringSubmatch(r.URL.Path)
	if match == nil {
		return nil, store.Refuse(http.StatusNotFound, "UNSUPPORTED", "the path is not supported; to list images, run muster image list")
	}
	parsed := &request{Request: r, collection: match[2], action: registryapi.Push, Reference: registryapi.Reference{Version: match[3]}}
	if parsed.project, parsed.Repository, err = s.parseName(match[1]); err != nil {
		return nil, err
	}
	switch {
	case parsed.collection == uploads:
	case r.Method == http.MethodGet, r.Method == http.MethodHead:
		parsed.action = registryapi.Pull
	case r.Method == http.MethodDelete:
		parsed.action = registryapi.Delete
	}
	if isDigest := parsed.collection == blobs || parsed.IsDigest(); isDigest && !validDigest.MatchString(parsed.Version) {
		return nil, errDigest
	} else if !isDigest && parsed.collection == manifests && !validTag.MatchString(parsed.Version) {
		return nil, store.Refuse(http.StatusNotFound, "MANIFEST_UNKNOWN", "invalid tag %.140q", parsed.Version)
	}
	return parsed, nil
}

// parseName splits the name of a repository after its namespace or cache.
func (s *Server) parseName(name string) (project, repository string, err error) {
	project, repository, _ = strings.Cut(name, "/")
	_, err = reference.WithName(name)
	switch {
	case err == nil && s.Caches[project] == nil && strings.Contains(project, "."):
		err = store.Refuse(http.StatusNotFound, "NAME_UNKNOWN", "the registry has no cache %.253s: see the chart value registry.caches", project)
	case err != nil, repository == "", s.Caches[project] == nil && len(validation.IsDNS1123Label(project)) > 0:
		err = store.Refuse(http.StatusNotFound, "NAME_INVALID", "invalid name %.300q: use %s/NAMESPACE/REPOSITORY", name, s.Host)
	}
	return project, repository, err
}

var verbs = map[string]string{registryapi.Pull: "get", registryapi.Push: "create", registryapi.Delete: "delete"}

func permission(action, project, repository string) access.Permission {
	return access.Permission{Verb: verbs[action], Resource: registryapi.Repositories, Namespace: project, Name: repository}
}
