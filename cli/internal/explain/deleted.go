package explain

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

// showDeleted prints the last status of a job that only the server's history has. It still returns an error, because
// scripts use the exit code of "muster status" to test whether a job exists.
func showDeleted(cmd *cobra.Command, conn *apiclient.Cluster, name string, missing error) error {
	id := workload.FindDeleted(cmd.Context(), conn, name, missing)
	var job struct {
		jobview.Status
		Pods    int `json:"pods"` // The API has a number under this name.
		Kind    string
		Deleted time.Time
	}
	request := apiclient.Request{Path: apiclient.JobsPath + "/" + url.PathEscape(id), Query: url.Values{"gone": {"true"}}}
	if id == "" || conn.Server.Do(cmd.Context(), request, &job) != nil || job.Deleted.IsZero() {
		return missing
	}
	var about output.Details
	about.Add("Job", fmt.Sprintf("%s, %s, ID %s", job.Kind, job.State, id))
	about.Add("Cause", string(job.Cause))
	t := output.TerminalOf(cmd.OutOrStdout())
	lines := append(t.Sentence(output.ToneNormal, cmp.Or(job.Message, strings.ToLower(string(job.State)))), "")
	fmt.Fprintln(cmd.OutOrStdout(), strings.Join(append(lines, withReport(t, &about, &job.Status)...), "\n"))
	return fmt.Errorf("there is no job %s in namespace %s: it was deleted at %s, and this status is from the job history",
		name, conn.Namespace, workload.FormatTime(job.Deleted, "UTC"))
}
