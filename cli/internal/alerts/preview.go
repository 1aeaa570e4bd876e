package alerts

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/metrics/metricsapi"
)

func previewOf(ctx context.Context, conn *apiclient.Cluster, rule *v1alpha1.AlertRule) (*metricsapi.AlertPreview, error) {
	if conn.Server == nil {
		return nil, errors.New(`previews need Muster's server: run "muster login URL", or set --server and --token`)
	}
	return conn.Server.PreviewAlerts(ctx, rule)
}

func newPreviewCommand(c *apiclient.Caller) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use: "preview NAME", Short: "Show when an alert rule would have fired in the last day", Args: cobra.ExactArgs(1),
		Long: `Show when an alert rule would have fired in the last day. This command needs Muster's server; see "muster login".
To preview other settings, add --dry-run to "muster alert create" or "muster alert change".`,
		Example: "  muster alert preview shop-memory",
		RunE: withRules(c, func(cmd *cobra.Command, conn *apiclient.Cluster, rule *v1alpha1.AlertRule) error {
			preview, err := previewOf(cmd.Context(), conn, rule)
			if err != nil {
				return err
			}
			if format != "" {
				return output.PrintAs(cmd.OutOrStdout(), format, preview)
			}
			fmt.Fprintln(cmd.OutOrStdout(), output.Sanitize(preview.Summary))
			t := &output.Table{Headings: []string{"WORKLOAD", "FROM", "UNTIL"}}
			for _, a := range preview.Alerts {
				t.Rows = append(t.Rows, output.Row{Cells: []string{a.Workload, timeText(a.Since), output.OrDash(timeText(a.Until))}})
			}
			if len(t.Rows) > 0 {
				printTables(cmd, t)
			}
			return nil
		}),
	}
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml")
	return cmd
}
