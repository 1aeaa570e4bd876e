// Package services implements the service command and its subcommands.
package services

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/pause"
)

// NewCommand returns the command "muster service".
func NewCommand(c *apiclient.Caller) *cobra.Command {
	cmd := &cobra.Command{
		Use: "service", Aliases: []string{"services"}, Short: "Manage long-running services", Args: cobra.NoArgs,
		Long: `A service is a set of long-running pods that are charged to a queue. It has a DNS name in the cluster, and
optionally an external host name or IP address. It is stored as a Microservice, which you can also edit with kubectl.`,
	}
	cmd.AddCommand(newDeployCommand(c), newListCommand(c), newStatusCommand(c), newLogsCommand(c), newPromoteCommand(c),
		newAbortCommand(c), newRetryCommand(c), newRollbackCommand(c), newDeleteCommand(c))
	return cmd
}

// openService connects to the cluster and returns the service with the given name. See getObserved.
func openService(ctx context.Context, c *apiclient.Caller, name string) (*apiclient.Cluster, *v1alpha1.Microservice, error) {
	conn, err := c.Connect()
	if err != nil {
		return nil, nil, err
	}
	ms, err := getObserved(ctx, conn, name)
	return conn, ms, err
}

// getObserved returns a service after the operator has seen its latest change, so that a command can directly follow a
// deployment. If the operator does not respond within a few seconds, getObserved returns the service anyway.
func getObserved(ctx context.Context, c *apiclient.Cluster, name string) (*v1alpha1.Microservice, error) {
	const attempts, interval = 25, 200 * time.Millisecond
	for attempt := 1; ; attempt++ {
		ms, err := getService(ctx, c, name)
		if err != nil || ms.Status.ObservedGeneration == ms.Generation || attempt == attempts {
			return ms, err
		}
		if err := pause.For(ctx, interval); err != nil {
			return nil, err
		}
	}
}

var errNoServices = errors.New("the cluster has no CRD for Microservices; install Muster's chart, or apply charts/muster/crds")

// getService returns the service with the given name.
func getService(ctx context.Context, c *apiclient.Cluster, name string) (*v1alpha1.Microservice, error) {
	ms := &v1alpha1.Microservice{}
	err := c.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, ms)
	switch {
	case meta.IsNoMatchError(err):
		return nil, errNoServices
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf(`there is no service %s in namespace %s; "muster service list -A" lists all services`, name, c.Namespace)
	}
	return ms, err
}

// addressSuffix returns " at " followed by the URL and addresses of a service, or "" if it has none.
func addressSuffix(s *v1alpha1.MicroserviceStatus) string {
	at := s.Addresses
	if s.URL != "" {
		at = append([]string{s.URL}, at...)
	}
	if len(at) == 0 {
		return ""
	}
	return " at " + strings.Join(at, ", ")
}

func newDeleteCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME...", Short: "Delete services and the objects that Muster created for them", Args: cobra.MinimumNArgs(1),
		Example: "  muster service delete shop",
		Long: `Delete services with their pods, their versions and the Secrets that --secret created. A Secret that another
service, VM or notebook uses is kept until that workload is deleted.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			for _, name := range args {
				ms, err := getService(cmd.Context(), conn, name)
				if err != nil {
					return err
				}
				if err := operationsFor(conn).Delete(cmd.Context(), ms); err != nil {
					return err
				}
				fmt.Fprintf(cmd.OutOrStdout(), "service %s deleted\n", name)
			}
			return nil
		},
	}
}
