package apiclient

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/notebook/notebookspec"
)

const notebooksPath = "/v1/notebooks"

// CreateNotebook creates a notebook.
func (s *Server) CreateNotebook(ctx context.Context, namespace, name string, o *notebookspec.Options) error {
	return s.do(ctx, call{Method: http.MethodPost, Path: notebooksPath, Body: struct {
		objectName
		*notebookspec.Options
	}{objectName{namespace, name}, o}}, nil)
}

// StopNotebook stops or starts a notebook.
func (s *Server) StopNotebook(ctx context.Context, nb *v1alpha1.Notebook, stopped bool) error {
	return s.act(ctx, objectPath(notebooksPath, nb), startOrStop(stopped), nil, nil)
}

// DeleteNotebook deletes a notebook and, if home is set, the volume that Muster created for it. It reports whether the volume was kept.
func (s *Server) DeleteNotebook(ctx context.Context, nb *v1alpha1.Notebook, home bool) (kept bool, err error) {
	q := call{Method: http.MethodDelete, Path: objectPath(notebooksPath, nb)}
	if !home {
		return true, s.do(ctx, q, nil)
	}
	q.Query = url.Values{"home": {"true"}}
	var response struct{ KeptHome string }
	if err := s.do(ctx, q, &response); err != nil && !errors.Is(err, io.EOF) { // Status 204 has no body.
		return false, err
	}
	return response.KeptHome != "", nil
}
