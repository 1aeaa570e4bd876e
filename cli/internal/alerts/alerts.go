// Package alerts implements the alert command and its subcommands.
package alerts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/metrics/alertspec"
)

// NewCommand returns the command "muster alert".
func NewCommand(c *apiclient.Caller) *cobra.Command {
	cmd := &cobra.Command{
		Use: "alert", Aliases: []string{"alerts"}, Short: "Manage alert rules", Args: cobra.NoArgs,
		Long: `An alert rule notifies people when a metric of a workload crosses a threshold, or when an event such as a job
failure occurs. It is stored as an AlertRule, which you can also edit with kubectl.`,
	}
	cmd.AddCommand(newCreateCommand(c), newChangeCommand(c), newListCommand(c), newStatusCommand(c), newPreviewCommand(c),
		newSilenceCommand(c), newUnsilenceCommand(c), newTestCommand(c), newDeleteCommand(c))
	return cmd
}

var errNoCRD = errors.New("the cluster has no CRD for AlertRules; upgrade Muster's chart, and apply charts/muster/crds")

func getRule(ctx context.Context, c *apiclient.Cluster, name string) (*v1alpha1.AlertRule, error) {
	rule := &v1alpha1.AlertRule{}
	switch err := c.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, rule); {
	case meta.IsNoMatchError(err):
		return nil, errNoCRD
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf(`there is no alert rule %s in namespace %s; "muster alert list" lists the rules`, name, c.Namespace)
	default:
		return rule, err
	}
}

// withRules returns the body of a command that calls run for each rule in its arguments, and continues after an error.
func withRules(
	c *apiclient.Caller, run func(*cobra.Command, *apiclient.Cluster, *v1alpha1.AlertRule) error,
) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, names []string) error {
		conn, err := c.Connect()
		if err != nil {
			return err
		}
		var errs []error
		for _, name := range names {
			rule, err := getRule(cmd.Context(), conn, name)
			if err == nil {
				err = run(cmd, conn, rule)
			}
			errs = append(errs, err)
		}
		return errors.Join(errs...)
	}
}

func newDeleteCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "delete NAME...", Short: "Delete alert rules", Args: cobra.MinimumNArgs(1),
		Example: "  muster alert delete shop-memory",
		RunE: withRules(c, func(cmd *cobra.Command, conn *apiclient.Cluster, rule *v1alpha1.AlertRule) error {
			if err := operationsFor(conn).Delete(cmd.Context(), rule); err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "alert rule %s deleted\n", rule.Name)
			return nil
		}),
	}
}

func newSilenceCommand(c *apiclient.Caller) *cobra.Command {
	var duration time.Duration
	cmd := &cobra.Command{
		Use: "silence NAME...", Short: "Suppress the notifications of alert rules for some time", Args: cobra.MinimumNArgs(1),
		Long: `Suppress the notifications of alert rules. The rules are still evaluated. A new silence replaces the current one,
and "muster alert unsilence" ends it.`,
		Example: "  muster alert silence shop-memory --for 2h",
		RunE: withRules(c, func(cmd *cobra.Command, conn *apiclient.Cluster, rule *v1alpha1.AlertRule) error {
			if duration <= 0 {
				return errors.New(`--for must be greater than zero; to end a silence, use "muster alert unsilence"`)
			}
			return silence(cmd, conn, rule, duration)
		}),
	}
	cmd.Flags().Var(timespan.NewFlag(&duration, time.Hour), "for", "duration of the silence, such as 30m, 2h or 1d")
	return cmd
}

func newUnsilenceCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "unsilence NAME...", Short: "End the silences of alert rules", Args: cobra.MinimumNArgs(1),
		Example: "  muster alert unsilence shop-memory",
		RunE: withRules(c, func(cmd *cobra.Command, conn *apiclient.Cluster, rule *v1alpha1.AlertRule) error {
			return silence(cmd, conn, rule, 0)
		}),
	}
}

func silence(cmd *cobra.Command, conn *apiclient.Cluster, rule *v1alpha1.AlertRule, duration time.Duration) error {
	if err := operationsFor(conn).Silence(cmd.Context(), rule, duration); err != nil {
		return err
	}
	output.PrintNotes(cmd, alertspec.Warning(rule))
	if until := rule.Spec.SilencedUntil; until != nil {
		fmt.Fprintf(cmd.OutOrStdout(), "alert rule %s is silenced until %s\n", rule.Name, timeText(until.Time))
	} else {
		fmt.Fprintf(cmd.OutOrStdout(), "alert rule %s is no longer silenced\n", rule.Name)
	}
	return nil
}

func newTestCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "test NAME", Short: "Send a test notification to the recipients of an alert rule", Args: cobra.ExactArgs(1),
		Long: `Send a test notification to all recipients and channels of an alert rule, and print the result of each delivery.
The command fails unless every delivery succeeds. A test is not retried, and is also sent during a silence.`,
		Example: "  muster alert test shop-memory",
		RunE: withRules(c, func(cmd *cobra.Command, conn *apiclient.Cluster, rule *v1alpha1.AlertRule) error {
			test, err := operationsFor(conn).Test(cmd.Context(), rule)
			if err != nil {
				return err
			}
			printTables(cmd, notificationTable(*test))
			unsent := slices.DeleteFunc(slices.Clone(test.Deliveries), func(d v1alpha1.AlertDelivery) bool {
				return d.Result == v1alpha1.DeliverySent
			})
			if len(unsent) > 0 {
				return fmt.Errorf("the test did not reach %d of %s; for the rule's state, run: muster alert status %s -n %s",
					len(unsent), output.Count(len(test.Deliveries), "destination"), rule.Name, rule.Namespace)
			}
			return nil
		}),
	}
}
