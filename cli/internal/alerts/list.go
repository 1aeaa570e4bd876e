package alerts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/alertspec"
)

func newListCommand(c *apiclient.Caller) *cobra.Command {
	all, target, format := false, "", ""
	cmd := &cobra.Command{
		Use: "list", Short: "List alert rules with their states", Args: cobra.NoArgs,
		Example: "  muster alert list\n  muster alert list --target shop -o yaml",
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			if all {
				conn.Namespace = ""
			}
			list := &v1alpha1.AlertRuleList{}
			if err := conn.List(cmd.Context(), list, client.InNamespace(conn.Namespace)); meta.IsNoMatchError(err) {
				return errNoCRD
			} else if err != nil {
				return err
			}
			noun := "alert rules"
			if target != "" {
				j, err := workload.Find(cmd.Context(), conn, target, jobview.All)
				if err != nil {
					return err
				}
				noun += " for " + j.Name()
				list.Items = slices.DeleteFunc(list.Items, func(rule v1alpha1.AlertRule) bool { return !alertspec.AppliesTo(&rule, &j.Job) })
			}
			if format != "" {
				list.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("AlertRuleList"))
				return output.PrintAs(cmd.OutOrStdout(), format, list)
			}
			t := ruleTable(list.Items)
			if all {
				t.AddNamespaces(func(row int) string { return list.Items[row].Namespace })
			}
			if len(t.Rows) == 0 {
				t.Summary = workload.EmptySummary(noun, conn.Namespace, "muster alert create")
			}
			printTables(cmd, t)
			return nil
		},
	}
	cmd.Flags().BoolVarP(&all, "all-namespaces", "A", false, "list the rules of all namespaces")
	cmd.Flags().StringVar(&target, "target", "", "list only the rules that watch this workload, as NAME or KIND/NAME")
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml")
	cmd.MarkFlagsMutuallyExclusive("all-namespaces", "target")
	return cmd
}

func ruleTable(rules []v1alpha1.AlertRule) *output.Table {
	t := &output.Table{Headings: []string{"RULE", "TARGET", "STATE", "VALUE", "CONDITION AND STATUS"}}
	for i := range rules {
		rule := &rules[i]
		text, s := alertspec.Condition(rule), &rule.Status
		if until := alertspec.SilencedUntil(rule); !until.IsZero() {
			text += "; silenced until " + timeText(until)
		}
		if message := messageOf(rule); message != "" {
			text += "; " + message
		}
		t.Rows = append(t.Rows, output.Row{Tone: tones[s.State], Cells: []string{
			rule.Name, targetText(&rule.Spec.Target), output.OrDash(string(s.State)), output.OrDash(s.Value), text,
		}})
	}
	return t
}

var tones = map[v1alpha1.AlertState]output.Tone{
	v1alpha1.AlertPending: output.ToneWaiting, v1alpha1.AlertNoData: output.ToneWaiting,
	v1alpha1.AlertFiring: output.ToneAction, v1alpha1.AlertUnavailable: output.ToneAction, v1alpha1.AlertInvalid: output.ToneAction,
}

func messageOf(rule *v1alpha1.AlertRule) string {
	if !alertspec.IsReviewed(rule) {
		return alertspec.Warning(rule)
	}
	return rule.Status.Message
}

func newStatusCommand(c *apiclient.Caller) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use: "status NAME", Aliases: []string{"describe", "get"}, Args: cobra.ExactArgs(1),
		Short: "Show an alert rule with its notifications and failed deliveries", Example: "  muster alert status shop-memory",
		RunE: withRules(c, func(cmd *cobra.Command, _ *apiclient.Cluster, rule *v1alpha1.AlertRule) error {
			if format != "" {
				rule.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("AlertRule"))
				return output.PrintAs(cmd.OutOrStdout(), format, rule)
			}
			tables := []*output.Table{ruleDetails(rule)}
			if sent := notificationTable(rule.Status.Notifications...); len(sent.Rows) > 0 {
				tables = append(tables, sent)
			}
			printTables(cmd, tables...)
			return nil
		}),
	}
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml")
	return cmd
}

func ruleDetails(rule *v1alpha1.AlertRule) *output.Table {
	f, spec := &output.Details{}, &rule.Spec
	f.Add("Rule", rule.Name)
	f.Add("Target", targetText(&spec.Target))
	f.Add("Condition", alertspec.Condition(rule))
	f.Add("Description", spec.Description)
	f.Add("Recipients", strings.Join(spec.Recipients, ", "))
	f.Add("Channels", cmp.Or(strings.Join(spec.Channels, ", "), "the default channels"))
	f.Add("State", string(rule.Status.State))
	f.Add("Value", rule.Status.Value)
	f.Add("Message", messageOf(rule))
	f.Add("Silenced until", timeText(alertspec.SilencedUntil(rule)))
	label := "Firing for"
	if rule.Status.State != v1alpha1.AlertFiring {
		label = "Last fired for" // A rule keeps its alerts while it cannot be evaluated.
	}
	for _, a := range rule.Status.Alerts {
		f.Add(label, a.Workload+" since "+timeText(a.Since.Time))
	}
	return &f.Table
}

// notificationTable returns a table with a row for each delivery.
func notificationTable(notifications ...v1alpha1.AlertNotification) *output.Table {
	t := &output.Table{Headings: []string{"NOTIFICATION", "TYPE", "TIME", "DESTINATION", "RESULT"}}
	for _, n := range notifications {
		for _, d := range n.Deliveries {
			result, tone := string(d.Result), output.ToneNormal
			if d.Result == v1alpha1.DeliveryPending && d.Attempts > 0 {
				result = "Retrying"
			}
			if d.Result != v1alpha1.DeliverySent && d.Message != "" {
				result, tone = result+": "+d.Message, output.ToneAction
			}
			t.Rows = append(t.Rows, output.Row{Tone: tone, Cells: []string{
				n.ID, string(n.Type), timeText(n.Time.Time), strings.TrimSuffix(d.Channel+":"+d.Recipient, ":"), result,
			}})
		}
	}
	return t
}

// targetText returns a text such as service/shop or service/*[team=shop].
func targetText(t *v1alpha1.AlertTarget) string {
	text := cmp.Or(t.Name, "*")
	if t.Kind != "" {
		text = t.Kind + "/" + text
	} else if t.Selector == "" {
		return "all workloads"
	}
	if t.Selector != "" {
		text += "[" + output.Sanitize(t.Selector) + "]"
	}
	return text
}

// timeText returns a time in the local time zone, or "" for the zero time.
func timeText(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.Local().Format("2006-01-02 15:04:05 MST")
}

// printTables prints tables that are separated by empty lines.
func printTables(cmd *cobra.Command, tables ...*output.Table) {
	texts := make([]string, len(tables))
	for i, t := range tables {
		texts[i] = strings.Join(output.TerminalOf(cmd.OutOrStdout()).Lines(t), "\n")
	}
	fmt.Fprintln(cmd.OutOrStdout(), strings.Join(texts, "\n\n"))
}
