package notebooks

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/kube/volumeusers"
	"muster.sh/muster/internal/notebook/notebookspec"
)

// operations creates, stops and deletes notebooks, through either the Kubernetes API or Muster's server.
type operations interface {
	createNotebook(ctx context.Context, name string, w *notebookspec.Options) error
	stopNotebook(ctx context.Context, name string, stopped bool) error
	// deleteNotebook deletes a notebook and, if home is set, the volume that Muster created for it. It reports
	// whether the notebook's volume was kept.
	deleteNotebook(ctx context.Context, nb *v1alpha1.Notebook, home bool) (kept bool, err error)
}

// operationsFor returns the implementation for a connection.
func operationsFor(conn *apiclient.Cluster) operations {
	if conn.Server != nil {
		return remoteNotebooks{conn.Server, conn.Namespace}
	}
	return directNotebooks{conn}
}

// directNotebooks implements operations with the Kubernetes API.
type directNotebooks struct{ *apiclient.Cluster }

func (d directNotebooks) createNotebook(ctx context.Context, name string, w *notebookspec.Options) error {
	nb, _, err := w.Notebook(d.Namespace, name)
	if err != nil {
		return err
	}
	err = d.Create(ctx, nb)
	if meta.IsNoMatchError(err) {
		return errNoNotebooks
	}
	return err
}

func (d directNotebooks) stopNotebook(ctx context.Context, name string, stopped bool) error {
	patch, err := json.Marshal(map[string]any{"spec": map[string]any{"stopped": stopped}})
	if err != nil {
		return err
	}
	nb := &v1alpha1.Notebook{ObjectMeta: metav1.ObjectMeta{Namespace: d.Namespace, Name: name}}
	return d.Patch(ctx, nb, client.RawPatch(types.MergePatchType, patch))
}

func (d directNotebooks) deleteNotebook(ctx context.Context, nb *v1alpha1.Notebook, home bool) (bool, error) {
	claim := ""
	if home {
		claim = nb.Status.ClaimName
	}
	outcome, err := volumeusers.DeleteWithClaim(ctx, d.Cluster, nb, v1alpha1.NotebookLabel, claim)
	return !home || outcome == volumeusers.Kept, err
}

const notebooksPath = "/v1/notebooks"

// notebookPath returns the path of a notebook in the HTTP API.
func notebookPath(namespace, name string) string {
	return notebooksPath + "/" + url.PathEscape(namespace+"."+name)
}

// remoteNotebooks calls /v1/notebooks for one namespace.
type remoteNotebooks struct {
	*apiclient.Server
	namespace string
}

func (s remoteNotebooks) createNotebook(ctx context.Context, name string, w *notebookspec.Options) error {
	return s.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: notebooksPath, Body: struct {
		Namespace string `json:"namespace"`
		Name      string `json:"name"`
		*notebookspec.Options
	}{s.namespace, name, w}}, nil)
}

func (s remoteNotebooks) stopNotebook(ctx context.Context, name string, stopped bool) error {
	verb := map[bool]string{true: ":stop", false: ":start"}[stopped]
	return s.Do(ctx, apiclient.Request{Method: http.MethodPost, Path: notebookPath(s.namespace, name) + verb}, nil)
}

func (s remoteNotebooks) deleteNotebook(ctx context.Context, nb *v1alpha1.Notebook, home bool) (bool, error) {
	q := apiclient.Request{Method: http.MethodDelete, Path: notebookPath(nb.Namespace, nb.Name)}
	if !home {
		return true, s.Do(ctx, q, nil)
	}
	q.Query = url.Values{"home": {"true"}}
	var response struct {
		KeptHome string `json:"keptHome"`
	}
	if err := s.Do(ctx, q, &response); err != nil && !errors.Is(err, io.EOF) { // Status 204 has no body.
		return false, err
	}
	return response.KeptHome != "", nil
}
