// Package images implements "muster image" and "muster registry", the commands for Muster's image registry.
package images

import (
	"context"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/internal/registryapi"
)

// NewCommand returns the "image" command.
func NewCommand(c *apiclient.Caller) *cobra.Command {
	cmd := &cobra.Command{Use: "image", Aliases: []string{"images"}, Short: "List and delete images in Muster's registry"}
	cmd.AddCommand(newListCommand(c), newDeleteCommand(c))
	return cmd
}

// operations has the methods of [registryapi.Client].
type operations interface {
	Project(ctx context.Context, namespace string) (*registryapi.ImageProject, error)
	Delete(ctx context.Context, namespace string, image registryapi.Reference, force bool) (*registryapi.ImageDeletion, error)
	Login(ctx context.Context) (*registryapi.RegistryLogin, error)
}

// connect returns a client for the registry, and the selected namespace.
func connect(c *apiclient.Caller) (operations, string, error) {
	conn, err := c.Connect()
	if err != nil {
		return nil, "", err
	}
	if conn.Server != nil {
		return apiclient.Images{Server: conn.Server}, conn.Namespace, nil
	}
	return registryapi.Client{REST: conn.Kube.Discovery().RESTClient()}, conn.Namespace, nil
}

func formatSize(bytes int64) string { return workloadmetrics.Bytes.Format(float64(bytes)) }
