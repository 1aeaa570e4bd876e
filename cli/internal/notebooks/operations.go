package notebooks

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/kube/volumeusers"
	"muster.sh/muster/internal/notebook/notebookspec"
)

// operations creates, stops and deletes notebooks, through either the Kubernetes API or Muster's server.
type operations interface {
	CreateNotebook(ctx context.Context, namespace, name string, w *notebookspec.Options) error
	StopNotebook(ctx context.Context, nb *v1alpha1.Notebook, stopped bool) error
	DeleteNotebook(ctx context.Context, nb *v1alpha1.Notebook, home bool) (kept bool, err error)
}

// operationsFor returns the implementation for a connection.
func operationsFor(conn *apiclient.Cluster) operations {
	if conn.Server != nil {
		return conn.Server
	}
	return directNotebooks{conn}
}

// directNotebooks implements operations with the Kubernetes API.
type directNotebooks struct{ *apiclient.Cluster }

// CreateNotebook implements operations.
func (d directNotebooks) CreateNotebook(ctx context.Context, namespace, name string, w *notebookspec.Options) error {
	nb, _, err := w.Notebook(namespace, name)
	if err != nil {
		return err
	}
	err = d.Create(ctx, nb)
	if meta.IsNoMatchError(err) {
		return errNoNotebooks
	}
	return apiclient.NameTaken(err, "notebook", nb)
}

// StopNotebook implements operations.
func (d directNotebooks) StopNotebook(ctx context.Context, nb *v1alpha1.Notebook, stopped bool) error {
	return d.Patch(ctx, nb, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"stopped":%t}}`, stopped)))
}

// DeleteNotebook implements operations.
func (d directNotebooks) DeleteNotebook(ctx context.Context, nb *v1alpha1.Notebook, home bool) (bool, error) {
	claim := ""
	if home {
		claim = nb.Status.ClaimName
	}
	outcome, err := volumeusers.DeleteWithClaim(ctx, d.Cluster, nb, v1alpha1.NotebookLabel, claim)
	return !home || outcome == volumeusers.Kept, err
}
