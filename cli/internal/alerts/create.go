package alerts

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/metrics/alertspec"
)

func newCreateCommand(c *apiclient.Caller) *cobra.Command {
	cmd := &cobra.Command{
		Use: "create NAME --metric METRIC", Short: "Create an alert rule", Args: cobra.ExactArgs(1),
		Long: `Create an alert rule, and show how often it would have fired in the last day. The rule fires separately for each
workload. For CPU and memory, a percentage refers to a pod's limit, or to its request if the pod has no limit.
If the rule is invalid, the command fails and leaves no rule. The error for an unknown channel lists the available channels.`,
		Example: `  muster alert create shop-memory --target shop --metric memory --above 50% --for 5m \
    --to ann@example.com,bob --channel mail,wecom
  muster alert create failures --metric jobFailed --to ann@example.com
  muster alert create idle-gpus --selector team=vision --metric gpu --below 5% --for 1h --to ann@example.com --dry-run`,
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			rule := &v1alpha1.AlertRule{ObjectMeta: metav1.ObjectMeta{Namespace: conn.Namespace, Name: args[0]}}
			switch err := store(cmd, conn, rule, "created", operationsFor(conn).Create); {
			case meta.IsNoMatchError(err):
				return errNoCRD
			case apierrors.IsAlreadyExists(err):
				return fmt.Errorf(`alert rule %s already exists in namespace %s; choose another name, or use "muster alert change"`,
					rule.Name, rule.Namespace)
			default:
				return err
			}
		},
	}
	addRuleFlags(cmd)
	return cmd
}

func newChangeCommand(c *apiclient.Caller) *cobra.Command {
	cmd := &cobra.Command{
		Use: "change NAME", Aliases: []string{"update", "set"}, Short: "Change an alert rule", Args: cobra.ExactArgs(1),
		Long: `Change the settings whose flags you set. An empty value restores the default. --to and --channel replace the
whole list, --target, --kind and --selector replace the whole target, and a new --metric needs a new threshold.
If the result is invalid, the command fails and the rule keeps its settings.`,
		Example: "  muster alert change shop-memory --above 80%\n  muster alert change shop-memory --to ann@example.com --channel mail",
		RunE: withRules(c, func(cmd *cobra.Command, conn *apiclient.Cluster, rule *v1alpha1.AlertRule) error {
			return store(cmd, conn, rule, "changed", operationsFor(conn).Change)
		}),
	}
	addRuleFlags(cmd)
	return cmd
}

// store applies the flags to a rule with an operation, or prints the result for --dry-run. Then it prints the preview.
func store(
	cmd *cobra.Command, conn *apiclient.Cluster, rule *v1alpha1.AlertRule, done string,
	operation func(context.Context, *v1alpha1.AlertRule, *alertspec.Options) error,
) error {
	o, err := optionsOf(cmd, conn)
	if err != nil {
		return err
	}
	if rule.UID != "" && reflect.ValueOf(*o).IsZero() {
		return errors.New(`nothing to change: set a flag such as --above or --to; see "muster alert change --help"`)
	}
	wanted := &v1alpha1.AlertRule{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "AlertRule"},
		ObjectMeta: metav1.ObjectMeta{Namespace: rule.Namespace, Name: rule.Name}, Spec: *rule.Spec.DeepCopy(),
	}
	if err := o.Apply(wanted); err != nil {
		return withFlagName(cmd, err)
	}
	if cmd.Flag("dry-run").Value.String() == "true" {
		if err := output.PrintAll(cmd.OutOrStdout(), []client.Object{wanted}); err != nil {
			return err
		}
		preview, err := previewOf(cmd.Context(), conn, wanted)
		if err != nil {
			conn.Note.Printf("the preview is unavailable: %v", err)
		} else {
			conn.Note.Printf("%s", preview.Summary)
		}
		return nil
	}
	if err := operation(cmd.Context(), rule, o); err != nil {
		return withFlagName(cmd, err)
	}
	output.PrintNotes(cmd, alertspec.Warning(rule))
	fmt.Fprintf(cmd.OutOrStdout(), "alert rule %s %s: %s: %s\n", rule.Name, done, targetText(&rule.Spec.Target), alertspec.Condition(rule))
	if preview, err := previewOf(cmd.Context(), conn, rule); err == nil {
		fmt.Fprintln(cmd.OutOrStdout(), output.Sanitize(preview.Summary))
	} else if conn.Server != nil {
		conn.Note.Printf("the preview is unavailable: %v", err)
	}
	return nil
}
