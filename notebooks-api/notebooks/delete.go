package notebooks

import (
	"context"
	"net/http"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/volumeusers"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// DeleteRequest selects a Notebook and, optionally, its home volume.
type DeleteRequest struct {
	One
	Home bool `query:"home" doc:"Also delete the home volume with all files, if Muster created it for this notebook."`
}

// DeleteResponse has a body only if the home volume was kept although the request asked to delete it.
type DeleteResponse struct {
	Status int
	Body   KeptHome
}

// KeptHome names a volume that was not deleted.
type KeptHome struct {
	KeptHome string `json:"keptHome" doc:"The PersistentVolumeClaim that was kept because Muster did not create it for this notebook."`
}

func (a *API) delete(ctx context.Context, r *DeleteRequest) (*DeleteResponse, error) {
	nb, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	claim := ""
	if r.Home {
		claim = nb.Status.ClaimName
	}
	server.Note(ctx, "notebook", r.ID)
	outcome, err := volumeusers.DeleteWithClaim(ctx, a.options.Statuses.Objects(), nb, v1alpha1.NotebookLabel, claim)
	if outcome == volumeusers.Kept {
		return &DeleteResponse{Status: http.StatusOK, Body: KeptHome{claim}}, nil
	}
	return &DeleteResponse{Status: http.StatusNoContent}, problem.Of(err)
}
