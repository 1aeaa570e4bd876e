package diagnostics

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/kube/chartlabels"
	"muster.sh/muster/internal/version"
)

// versionTimeout limits how long "muster version" waits for the server or the cluster.
const versionTimeout = 5 * time.Second

// NewVersionCommand returns the command "muster version".
func NewVersionCommand(c *apiclient.Caller) *cobra.Command {
	var clientOnly bool
	cmd := &cobra.Command{
		Use: "version", Short: "Show the versions of the client and of the server or scheduler", Args: cobra.NoArgs,
		Long: `Print the version of this client. After "muster login", also print the version of the server. With a
kubeconfig, print the scheduler's image, or "unknown" if you may not list Deployments in all namespaces.
If the server or the cluster is unreachable, the command prints a warning and succeeds.`,
		Example: "  muster version\n  muster version --client",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := fmt.Fprintln(cmd.OutOrStdout(), "Client:", version.Get()); err != nil || clientOnly {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), versionTimeout)
			defer cancel()
			line, err := remoteVersion(ctx, c)
			if err != nil {
				cmd.PrintErrln("Warning: cannot get the version of the server or scheduler:", err)
				return nil
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), line)
			return err
		},
	}
	cmd.Flags().BoolVar(&clientOnly, "client", false, "show only the version of the client")
	return cmd
}

// remoteVersion returns a line with the server's version or, without a login, with the scheduler's image.
func remoteVersion(ctx context.Context, c *apiclient.Caller) (string, error) {
	s, err := c.Server()
	if err != nil {
		return "", err
	}
	if s != nil {
		release, err := s.Version(ctx)
		return "Server: " + output.FirstLine(release), err
	}
	conn, err := c.Connect()
	if err != nil {
		return "", err
	}
	schedulers, err := conn.Kube.AppsV1().Deployments(metav1.NamespaceAll).List(ctx,
		metav1.ListOptions{LabelSelector: chartlabels.Select("scheduler")})
	if apierrors.IsForbidden(err) { // Most users lack this permission.
		return "Scheduler: unknown (visible only to cluster administrators)", nil
	}
	if err != nil {
		return "", err
	}
	var images []string
	for i := range schedulers.Items {
		d := &schedulers.Items[i]
		image := d.Spec.Template.Spec.Containers[0].Image
		if d.Status.Replicas > d.Status.UpdatedReplicas {
			image += " (rollout not finished: replicas of an earlier version still run)"
		}
		images = append(images, image)
	}
	if len(images) == 0 {
		return "", errors.New("the cluster has no Deployment of the scheduler")
	}
	slices.Sort(images)
	return "Scheduler: " + strings.Join(slices.Compact(images), ", "), nil
}
