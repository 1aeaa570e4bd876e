package server

import (
	"cmp"
	"io"
	"net/http"

	"github.com/felixge/httpsnoop"
	"github.com/opencontainers/go-digest"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/store"
)

const (
	maxManifestSize = 4 << 20
	digestHeader    = "Docker-Content-Digest"
)

func (s *Server) serveOCI(w http.ResponseWriter, plain *http.Request) error {
	w.Header().Set("Docker-Distribution-API-Version", "registry/2.0")
	if plain.URL.Path == "/v2/" {
		_, err := s.authenticate(w, plain, "", "")
		return err
	}
	r, err := s.parseRequest(plain)
	if err != nil {
		return err
	}
	if r.caller, err = s.authenticate(w, plain, r.name(), r.action); err != nil {
		return err
	}
	w.Header().Del("Docker-Distribution-API-Version") // Distribution's handlers add it.
	serve, cache := s.serveProject, s.Caches[r.project]
	if cache != nil {
		serve = s.serveCache
	}
	if r.action != registryapi.Pull || isPushing(r.caller, r.name()) || cache != nil {
		if forwarded, err := s.Forward(w, plain); forwarded || err != nil {
			return cmp.Or(err, errForwarded)
		}
	}
	result := httpsnoop.CaptureMetricsFn(w, func(w http.ResponseWriter) {
		if err := serve(w, r); err != nil {
			s.writeOCIError(w, plain, err)
		}
	})
	s.record(r, result.Code, w.Header().Get(digestHeader))
	return nil
}

func (s *Server) serveProject(w http.ResponseWriter, r *request) error {
	ctx := r.Context()
	// A push first checks which layers exist. That response has no body, so the upload reports a missing permission instead.
	checksLayer := r.collection == blobs && r.Method == http.MethodHead && isPushing(r.caller, r.name())
	if err := s.authorize(ctx, r.caller, permission(r.action, r.project, r.Repository)); err != nil && checksLayer {
		return store.Refuse(http.StatusNotFound, "BLOB_UNKNOWN", "unknown layer")
	} else if err != nil {
		return err
	}
	policy, err := s.Cluster.Policy(r.project)
	if err != nil && r.action == registryapi.Push {
		return err
	}
	project, err := s.project(ctx, r.project)
	if err == nil && checksLayer {
		err = project.Retain(ctx, digest.Digest(r.Version))
	}
	if err != nil {
		return err
	}
	repository, err := project.Repository(ctx, r.Repository)
	switch {
	case err != nil:
		return err
	case r.action == registryapi.Pull:
		s.delegate(w, r.Request, repository)
		return nil
	case r.action == registryapi.Delete:
		return s.serveDeletion(w, r, project, policy)
	case r.collection == uploads:
		return s.serveUpload(w, r, project, repository, policy)
	case r.collection == manifests && r.Method == http.MethodPut:
		return putManifest(w, r, project, policy)
	}
	return errMethod
}

func putManifest(w http.ResponseWriter, r *request, project *store.Project, policy store.Policy) error {
	payload, err := io.ReadAll(io.LimitReader(withIdleTimeout(w, r.Body), maxManifestSize+1))
	if err != nil {
		return err
	} else if len(payload) > maxManifestSize {
		return store.Refuse(http.StatusRequestEntityTooLarge, "MANIFEST_INVALID", "the manifest is larger than 4 MiB")
	}
	stored, err := project.PutManifest(r.Context(), policy, r.Reference, r.Header.Get("Content-Type"), payload)
	if err == nil {
		w.Header().Set("Location", "/v2/"+r.name()+"/manifests/"+stored.String())
		w.Header().Set(digestHeader, stored.String())
		w.WriteHeader(http.StatusCreated)
	}
	return err
}

func (s *Server) serveDeletion(w http.ResponseWriter, r *request, project *store.Project, policy store.Policy) error {
	err := errMethod
	switch r.collection {
	case blobs:
		err = project.DeleteLayer(r.Context(), r.Repository, digest.Digest(r.Version))
	case manifests:
		_, err = project.Delete(r.Context(), policy, store.Deletion{Image: r.Reference, Pods: s.Cluster.UsesByName(r.project)})
	}
	if err == nil {
		w.WriteHeader(http.StatusAccepted)
	}
	return err
}
