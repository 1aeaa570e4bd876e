package server

import (
	"errors"
	"net/http"
	"strconv"

	"github.com/distribution/distribution/v3"
	"github.com/opencontainers/go-digest"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/access"
	"muster.sh/muster/registry/store"
)

func (s *Server) serveCache(w http.ResponseWriter, r *request) error {
	ctx, cache := r.Context(), s.Caches[r.project]
	if r.action != registryapi.Pull {
		return store.Refuse(http.StatusForbidden, "DENIED", "%s is a read-only cache: push to %s/NAMESPACE/REPOSITORY", r.project, s.Host)
	}
	if err := s.authorize(ctx, r.caller, access.Permission{Verb: "get", Resource: registryapi.Caches, Name: r.project}); err != nil {
		return err
	}
	repository, err := cache.Repository(ctx, r.Repository)
	if err != nil {
		return err
	}
	if r.collection == manifests && !r.IsDigest() {
		if err := cache.CheckTag(ctx, repository, r.Version); err != nil {
			s.Log.Warn("cannot serve an image from a cache", "error", err)
			return err
		}
	}
	if r.collection == blobs && !cache.Has(ctx, repository.Named(), digest.Digest(r.Version)) {
		return s.serveUncached(w, r, cache, repository.Blobs(ctx))
	}
	s.delegate(w, r.Request, repository)
	return nil
}

// serveUncached sends the headers of a layer before the cache downloads it. Distribution would send them afterward, but
// containerd waits only 30 seconds for them.
func (s *Server) serveUncached(w http.ResponseWriter, r *request, cache *store.Cache, layers distribution.BlobStore) error {
	ctx, wanted := r.Context(), digest.Digest(r.Version)
	layer, err := layers.Stat(ctx, wanted)
	if errors.Is(err, distribution.ErrBlobUnknown) {
		return store.Refuse(http.StatusNotFound, "BLOB_UNKNOWN", "%s has no layer %s", r.name(), wanted)
	} else if err != nil {
		return err
	}
	if r.Method == http.MethodGet {
		release, err := cache.Reserve(ctx, wanted, layer.Size)
		if err != nil {
			return err
		}
		defer release()
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.FormatInt(layer.Size, 10))
	w.Header().Set(digestHeader, r.Version)
	if r.Method == http.MethodHead || http.NewResponseController(w).Flush() != nil {
		return nil
	}
	whole := r.Clone(ctx)
	whole.Header = http.Header{} // The status is already 200, so ranges and conditions do not apply.
	if err := layers.ServeBlob(ctx, w, whole, wanted); err != nil {
		s.Log.Warn("cannot serve a layer from a cache", "repository", r.name(), "digest", wanted, "error", err)
		panic(http.ErrAbortHandler)
	}
	return nil
}
