package workload

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/jobview"
)

// ListCommand builds the list subcommand for notebooks, services or VMs.
type ListCommand struct {
	Kind    *jobview.Kind
	Short   string
	Connect func() (*apiclient.Cluster, error)
	Objects func() client.ObjectList
	// ErrNoCRD is returned if the cluster has no CRD for the kind.
	ErrNoCRD error
	// Table returns the table for the objects of a namespace, or of all namespaces if namespace is empty.
	Table func(l client.ObjectList, namespace string, describe Describer) *output.Table
}

// Command returns the list subcommand.
func (l *ListCommand) Command() *cobra.Command {
	all, format := false, ""
	cmd := &cobra.Command{
		Use: "list", Short: l.Short, Args: cobra.NoArgs,
		Example: fmt.Sprintf("  muster %s list\n  muster %[1]s list -A -o yaml", l.Kind.Name),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := l.Connect()
			if err != nil {
				return err
			}
			if all {
				conn.Namespace = ""
			}
			return l.show(cmd, conn, format)
		},
	}
	cmd.Flags().BoolVarP(&all, "all-namespaces", "A", false, "list objects in all namespaces")
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml")
	return cmd
}

func (l *ListCommand) show(cmd *cobra.Command, conn *apiclient.Cluster, format string) error {
	list := l.Objects()
	err := conn.List(cmd.Context(), list, client.InNamespace(conn.Namespace))
	if meta.IsNoMatchError(err) {
		return l.ErrNoCRD
	}
	if err != nil {
		return err
	}
	if format != "" {
		kind, err := apiutil.GVKForObject(list, conn.Scheme())
		if err != nil {
			return err
		}
		list.GetObjectKind().SetGroupVersionKind(kind)
		return output.PrintAs(cmd.OutOrStdout(), format, list)
	}
	var pods corev1.PodList
	_ = conn.List(cmd.Context(), &pods, client.InNamespace(conn.Namespace), client.HasLabels{l.Kind.Label}) // The user may lack permission.
	describe := SurroundingsOf(cmd.Context(), conn, conn.Namespace).Describer(l.Kind, pods.Items)
	lines := output.TerminalOf(cmd.OutOrStdout()).Lines(l.Table(list, conn.Namespace, describe))
	_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(lines, "\n"))
	return err
}

// RunningSummary returns a sentence such as "1 of 3 notebooks is running."
func RunningSummary(running, all int, noun string) string {
	verb := "are"
	if running == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of %s %s running.", running, output.Count(all, noun), verb)
}

// EmptySummary returns the sentence for an empty list. For a single namespace, it suggests the create command.
func EmptySummary(noun, namespace, create string) string {
	if namespace == "" {
		return fmt.Sprintf("There are no %s.", noun)
	}
	return fmt.Sprintf("There are no %s in namespace %s. Use %q to create one.", noun, namespace, create+" -n "+namespace)
}
