package command

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/input/timespan"
)

func newTokenCommand() *cobra.Command {
	var dir, team string
	lifetime := 24 * time.Hour
	command := &cobra.Command{
		Use:   "token",
		Short: "Print a token for the HTTP API",
		Long: `Print a token for the cluster's HTTP API. The token belongs to a service account
that has the permissions of a namespace administrator in every namespace.`,
		Example: "  export TOKEN=$(muster-local token)",
		Args:    cobra.NoArgs,
		RunE: func(command *cobra.Command, _ []string) error {
			state, err := clusterState(dir)
			if err != nil {
				return err
			}
			var token string
			if team != "" || state.Spec.Platform != nil {
				token, err = teamToken(&state.Spec, team)
			} else {
				token, err = requestToken(command.Context(), state.Kubeconfig, lifetime)
			}
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(command.OutOrStdout(), token)
			return err
		},
	}
	addDirFlag(command, &dir)
	command.Flags().StringVar(&team, "team", "", "with a cluster from --platform, print the permanent token of this team's member")
	command.Flags().Var(timespan.NewFlag(&lifetime, lifetime), "duration", "how long the token is valid")
	return command
}

func requestToken(ctx context.Context, kubeconfig string, lifetime time.Duration) (string, error) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return "", fmt.Errorf("load kubeconfig: %w", err)
	}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return "", fmt.Errorf("create client: %w", err)
	}
	return localcluster.APIToken(ctx, client, lifetime)
}
