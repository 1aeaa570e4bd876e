package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
)

// ownList lists the objects of a kind of Muster's own.
type ownList struct {
	kind    *kind
	short   string
	connect func() (*cluster, error)
	objects func() client.ObjectList
	// unknown is what is said where the cluster doesn't know the kind.
	unknown error
	// table has the objects of a namespace, or of all if that is empty.
	table func(l client.ObjectList, namespace string, describe describer) *table
}

func (l *ownList) command() *cobra.Command {
	all, how := false, ""
	cmd := &cobra.Command{
		Use: "list", Short: l.short, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			on, err := l.connect()
			if err != nil {
				return err
			}
			if all {
				on.namespace = ""
			}
			return l.show(cmd, on, how)
		},
	}
	cmd.Flags().BoolVarP(&all, "all-namespaces", "A", false, "of all namespaces")
	cmd.Flags().StringVarP(&how, "output", "o", "", "json or yaml")
	return cmd
}

func (l *ownList) show(cmd *cobra.Command, on *cluster, how string) error {
	list := l.objects()
	err := on.List(cmd.Context(), list, client.InNamespace(on.namespace))
	if meta.IsNoMatchError(err) {
		return l.unknown
	}
	if err != nil {
		return err
	}
	if how != "" {
		kind, err := apiutil.GVKForObject(list, on.Scheme())
		if err != nil {
			return err
		}
		list.GetObjectKind().SetGroupVersionKind(kind)
		return printAs(cmd.OutOrStdout(), how, list)
	}
	var pods corev1.PodList
	_ = on.List(cmd.Context(), &pods, client.InNamespace(on.namespace), client.HasLabels{l.kind.Label}) // The user may lack permission.
	describe := on.surroundingsOf(cmd.Context(), on.namespace).describer(l.kind, pods.Items)
	_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(terminalOf(cmd.OutOrStdout()).lines(l.table(list, on.namespace, describe)), "\n"))
	return err
}

// namespaces adds the column that tables of all namespaces have.
func (tab *table) namespaces(of func(row int) string) {
	tab.headings = slices.Insert(tab.headings, 0, "NAMESPACE")
	for i := range tab.rows {
		tab.rows[i].cells = slices.Insert(tab.rows[i].cells, 0, of(i))
	}
}

// howManyRun says how many run of those that there are.
func howManyRun(running, all int, what string) string {
	verb := "are"
	if running == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of %s %s running.", running, count(all, what), verb)
}

// thereAreNo says that there are none, and in one namespace what makes one.
func thereAreNo(what, namespace, create string) string {
	if namespace == "" {
		return fmt.Sprintf("There are no %s.", what)
	}
	return fmt.Sprintf("There are no %s in namespace %s. %q makes one.", what, namespace, create)
}
