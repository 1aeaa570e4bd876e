package cluster

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	corev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/kube/nodequarantine"
)

func newReleaseCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "release NAME", Short: "Release a node from quarantine", Args: cobra.ExactArgs(1),
		Long: `Release a node from quarantine, so that it accepts pods again. Earlier failures no longer count
against the node. You need permission to get and patch nodes.`,
		Example: "  muster nodes release worker-1",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			if err := release(cmd.Context(), conn.Kube.CoreV1().Nodes(), args[0]); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Released node %s from quarantine.\n", args[0])
			return err
		},
	}
}

// release removes the taint. The operators then record the release.
func release(ctx context.Context, nodes corev1.NodeInterface, name string) error {
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		n, err := nodes.Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		state, base := nodequarantine.Read(n), client.MergeFromWithOptions(n.DeepCopy(), client.MergeFromWithOptimisticLock{})
		if state.Effect != nodequarantine.Quarantined {
			return fmt.Errorf("node %s is not quarantined; run muster nodes to see the state of each node", name)
		}
		state.Effect = ""
		if err := state.Write(n); err != nil {
			return err
		}
		patch, err := base.Data(n)
		if err == nil {
			_, err = nodes.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
		}
		return err
	})
}
