package images

import (
	"fmt"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
)

// NewRegistryCommand returns the "registry" command.
func NewRegistryCommand(c *apiclient.Caller) *cobra.Command {
	cmd := &cobra.Command{Use: "registry", Short: "Log in to Muster's image registry"}
	cmd.AddCommand(&cobra.Command{
		Use: "login", Short: "Configure Docker, Podman and skopeo for Muster's image registry", Args: cobra.NoArgs,
		Long: `Get a temporary password that is valid only for the registry, and store it as "docker login" does: in config.json in
$DOCKER_CONFIG or ~/.docker, or in the credential helper that this file names. The password is also stored in
$REGISTRY_AUTH_FILE if that variable is set, or else in Podman's auth.json if that file exists.`,
		Example: "  muster registry login",
		RunE: func(cmd *cobra.Command, _ []string) error {
			registry, namespace, err := connect(c)
			if err != nil {
				return err
			}
			login, err := registry.Login(cmd.Context())
			if err != nil {
				return err
			}
			for _, path := range authFiles() {
				location, err := storeLogin(path, login)
				if err != nil {
					return fmt.Errorf("store the login in %s: %w", path, err)
				}
				fmt.Fprintln(cmd.OutOrStdout(), "Stored the password in", location)
			}
			if conn, err := c.Connect(); err == nil {
				switch err := conn.Get(cmd.Context(), client.ObjectKey{Name: namespace}, &corev1.Namespace{}); {
				case apierrors.IsNotFound(err):
					output.PrintNotes(cmd, "namespace "+namespace+" does not exist, so it cannot hold images; select another with -n")
				case apierrors.IsForbidden(err):
					output.PrintNotes(cmd, "namespace "+namespace+" does not exist, or you may not read it; select another with -n")
				}
			}
			host := output.Sanitize(login.Host)
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Logged in to %s as %s until %s\nName your images %s/%s/REPOSITORY:TAG\n",
				host, output.Sanitize(login.User), login.Expires.Local().Format("2006-01-02 15:04 MST"), host, namespace)
			return err
		},
	})
	return cmd
}
