package alerts

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/alertspec"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// addRuleFlags adds the flags of the commands that create and change a rule.
func addRuleFlags(cmd *cobra.Command) {
	var metrics []string
	for _, m := range workloadmetrics.All {
		metrics = append(metrics, m.Name)
	}
	fs := cmd.Flags()
	fs.SortFlags = false
	fs.String("target", "", "workload or schedule to watch, as NAME or KIND/NAME (default: all workloads in the namespace)")
	fs.String("kind", "", "watch all workloads of a kind, such as service or job")
	fs.StringP("selector", "l", "", "watch the workloads with these labels, such as team=shop")
	fs.String("metric", "", "metric or event: "+strings.Join(metrics, ", "))
	fs.String("above", "", "fire above this value, such as 50%, 2Gi or 300ms")
	fs.String("below", "", "fire below this value")
	fs.String("aggregation", "", "how to combine the values of a workload's pods: avg, max, min or sum (default avg)")
	fs.String("for", "", "how long the condition must hold, such as 5m")
	fs.StringSlice("to", nil, "mail addresses, and user IDs to mention in WeCom (comma-separated or repeated)")
	fs.StringSlice("channel", nil, "channels that the administrator has defined (comma-separated or repeated; default: the default channels)")
	fs.String("description", "", "plain text to include in each notification")
	fs.Bool("dry-run", false, "print the AlertRule and its preview without storing it; recipients and channels are not checked")
	for flag, words := range map[string][]string{
		"metric": metrics, "aggregation": {"avg", "max", "min", "sum"}, "kind": strings.Split(jobview.Names(jobview.All), ", "),
	} {
		cobra.CheckErr(cmd.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)))
	}
}

// textFlag returns the value of a flag, or nil if the flag is not set.
func textFlag(cmd *cobra.Command, name string) *string {
	if flag := cmd.Flag(name); flag.Changed {
		return new(flag.Value.String())
	}
	return nil
}

// listFlag returns the values of a flag. The result is nil only if the flag is not set.
func listFlag(cmd *cobra.Command, name string) []string {
	if !cmd.Flag(name).Changed {
		return nil
	}
	values, _ := cmd.Flags().GetStringSlice(name) // The flag has this type.
	return append([]string{}, values...)
}

// optionsOf returns the options for the flags that are set.
func optionsOf(cmd *cobra.Command, conn *apiclient.Cluster) (o *alertspec.Options, err error) {
	if cmd.Flag("above").Changed && cmd.Flag("below").Changed {
		return nil, errors.New("a rule has one threshold: use either --above or --below, or create two rules")
	}
	o = &alertspec.Options{
		Metric: textFlag(cmd, "metric"), Aggregation: textFlag(cmd, "aggregation"), For: textFlag(cmd, "for"),
		Description: textFlag(cmd, "description"), Recipients: listFlag(cmd, "to"), Channels: listFlag(cmd, "channel"),
	}
	for flag, comparison := range map[string]v1alpha1.AlertComparison{"above": v1alpha1.AlertAbove, "below": v1alpha1.AlertBelow} {
		if threshold := textFlag(cmd, flag); threshold != nil {
			o.Threshold, o.Comparison = threshold, new(string(comparison))
		}
	}
	if cmp.Or(textFlag(cmd, "target"), textFlag(cmd, "kind"), textFlag(cmd, "selector")) != nil {
		o.Target, err = targetOf(cmd, conn)
	}
	return o, err
}

// targetOf returns the target that the flags select. It looks up the kind of a workload that is given only by name.
func targetOf(cmd *cobra.Command, conn *apiclient.Cluster) (*v1alpha1.AlertTarget, error) {
	t := &v1alpha1.AlertTarget{Kind: cmd.Flag("kind").Value.String(), Selector: cmd.Flag("selector").Value.String()}
	named := cmd.Flag("target").Value.String()
	if named == "" {
		return t, nil
	}
	if t.Kind != "" {
		named = t.Kind + "/" + named
	}
	kind, name, hasKind := strings.Cut(named, "/")
	if hasKind && (jobview.Named(kind) == nil || len(validation.IsDNS1123Subdomain(name)) > 0) {
		return nil, fmt.Errorf("invalid --target %q: use NAME or KIND/NAME, with one of the kinds %s", named, jobview.Names(jobview.All))
	}
	switch j, err := workload.Find(cmd.Context(), conn, named, jobview.All); {
	case err == nil:
		t.Kind, t.Name = j.Kind.Name, j.Object.GetName()
	case !errors.As(err, &workload.NoJobError{}):
		return nil, fmt.Errorf("--target: %w", err)
	case !hasKind:
		return nil, fmt.Errorf("--target: there is no workload %s in namespace %s; for a workload that does not exist yet, "+
			"add its kind, such as service/%[1]s", named, conn.Namespace)
	default:
		t.Kind, t.Name = kind, name
		output.PrintNotes(cmd, fmt.Sprintf("there is no workload %s in namespace %s; the rule applies when it is created", named, conn.Namespace))
	}
	return t, nil
}

// withFlagName replaces the field in the error for an invalid setting with its flag.
func withFlagName(cmd *cobra.Command, err error) error {
	invalid := fault.Of(err)
	if invalid == nil || invalid.Field == "" {
		return err
	}
	oneOf := func(flags ...string) string {
		for _, flag := range flags {
			if cmd.Flags().Changed(flag) {
				return "--" + flag
			}
		}
		return "--" + strings.Join(flags, " or --")
	}
	flag := map[string]string{
		"name": "invalid rule name", "target.name": "--target", "target.kind": oneOf("target", "kind", "metric"), "target.selector": "--selector",
		"threshold": oneOf("above", "below"), "comparison": oneOf("above", "below"), "recipients": "--to", "channels": "--channel",
	}[invalid.Field]
	return fmt.Errorf("%s: %s", cmp.Or(flag, "--"+invalid.Field), output.Sanitize(invalid.Problem))
}
