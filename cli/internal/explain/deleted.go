package explain

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
)

// showDeleted prints the last status of a job that only the server's history has. It still returns an error, because
// scripts use the exit code of "muster status" to test whether a job exists.
func showDeleted(cmd *cobra.Command, conn *apiclient.Cluster, name string, missing error) error {
	job := workload.GetDeleted(cmd.Context(), conn, workload.FindDeleted(cmd.Context(), conn, name, missing))
	if job == nil {
		return missing
	}
	var about output.Details
	about.Add("Job", fmt.Sprintf("%s, %s, ID %s", job.Kind, job.State, job.ID))
	about.Add("Cause", string(job.Cause))
	t := output.TerminalOf(cmd.OutOrStdout())
	lines := append(t.Sentence(output.ToneNormal, cmp.Or(job.Message, strings.ToLower(string(job.State)))), "")
	fmt.Fprintln(cmd.OutOrStdout(), strings.Join(append(lines, withReport(t, &about, &job.Status)...), "\n"))
	return fmt.Errorf("there is no job %s in namespace %s: it was deleted at %s, and this status is from the job history",
		name, conn.Namespace, workload.FormatTime(job.Deleted, "UTC"))
}
