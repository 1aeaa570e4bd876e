// Package diagnostics implements the commands that check an installation: doctor, demo and version.
package diagnostics

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/cli/doctor"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/pod/podport"
)

// exitFaults is the exit status if the cluster has faults. A failed command exits with 1.
const exitFaults = 2

// NewDoctorCommand returns the command "muster doctor".
func NewDoctorCommand(c *apiclient.Caller) *cobra.Command {
	a, format, preflight := &apiclient.Scheduler{Caller: c}, "", false
	cmd := &cobra.Command{
		Use: "doctor", Short: "Check the cluster for problems and suggest fixes", Args: cobra.NoArgs,
		Long: `Check Muster's components, CRDs, RBAC and queues, and their dependencies: nodes, container runtimes,
GPUs, Pod Security, storage, Gateways, webhooks and the aggregated API. It also finds competing schedulers and
operators, and checks the service accounts of Spark drivers in the namespace. It changes nothing. Run it as an
administrator; for other users it lists the checks that it could not run.

If Muster is not installed, or with --preflight, it also warns about missing prerequisites of optional components.

The exit status is 2 if there is a fault, and 0 if there are only warnings.`,
		Example: "  muster doctor\n  muster doctor --preflight\n  muster doctor -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := examine(cmd.Context(), a, preflight)
			if err != nil {
				return err
			}
			if format != "" {
				err = output.PrintAs(cmd.OutOrStdout(), format, r)
			} else {
				_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(formatReport(output.TerminalOf(cmd.OutOrStdout()), r), "\n"))
			}
			if err == nil && r.Count(doctor.Fault) > 0 {
				err = output.ExitStatus(exitFaults)
			}
			return err
		},
	}
	cmd.Flags().StringVarP(&format, "output", "o", "", "output format: json or yaml")
	cmd.Flags().BoolVar(&preflight, "preflight", false, "also check the requirements of components that are not installed yet")
	return cmd
}

// connectDynamic returns a connection to the cluster and a dynamic client.
func connectDynamic(a *apiclient.Scheduler) (*apiclient.Cluster, dynamic.Interface, error) {
	conn, err := a.Connect()
	if err != nil {
		return nil, nil, err
	}
	_, config, err := a.RestConfig()
	if err != nil {
		return nil, nil, err
	}
	config.QPS = -1
	objects, err := dynamic.NewForConfig(config)
	return conn, objects, err
}

// examine runs the named checks, or all checks, on the current cluster. It returns an error if the cluster is
// unreachable.
func examine(ctx context.Context, a *apiclient.Scheduler, preflight bool, checks ...string) (*doctor.Report, error) {
	conn, objects, err := connectDynamic(a)
	if err != nil {
		return nil, err
	}
	if _, err := conn.Kube.Discovery().ServerVersion(); err != nil {
		return nil, err
	}
	ping := func(ctx context.Context) error {
		_, err := a.QueuePage(ctx, url.Values{"limit": {"1"}})
		return err
	}
	dialPod := func(ctx context.Context, namespace, name string, port int32) (net.Conn, error) {
		_, config, err := a.RestConfig()
		if err != nil {
			return nil, err
		}
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
		return podport.Dial(ctx, config, podport.URL(conn.Kube.CoreV1().RESTClient(), pod), port)
	}
	target := &doctor.Cluster{
		Kube: conn.Kube, Objects: objects, Namespace: conn.Namespace, Answers: ping, DialPod: dialPod, Preflight: preflight,
	}
	return doctor.Examine(ctx, target, checks...), nil
}

// levelNames lists the label and color of each level, the most severe first.
var levelNames = []struct {
	level doctor.Level
	name  string
	tone  output.Tone
}{
	{doctor.Fault, "Fault", output.ToneAction},
	{doctor.Warning, "Warning", output.ToneWaiting},
	{doctor.NotChecked, "Not checked", output.ToneNormal},
}

// formatReport formats a report: a summary, and then each finding with its fix. An error that prevented several checks is
// shown once.
func formatReport(t output.Terminal, r *doctor.Report) []string {
	summary, color := summaryOf(r)
	lines := t.Sentence(color, summary)
	if len(r.Findings) == 0 {
		return lines
	}
	skipped, findings := map[string][]string{}, slices.Clone(r.Findings)
	for i := range findings {
		if f := &findings[i]; f.Level == doctor.NotChecked {
			if f.Forbidden {
				f.Problem = "you lack permissions; use -o json to list them"
			}
			skipped[f.Problem] = append(skipped[f.Problem], f.Check)
		}
	}
	var all output.Details
	for _, level := range levelNames {
		for _, f := range findings {
			text := f.Problem
			if f.Level == doctor.NotChecked {
				text = strings.Join(skipped[f.Problem], ", ") + ": " + f.Problem
			}
			if f.Level != level.level || f.Level == doctor.NotChecked && f.Check != skipped[f.Problem][0] {
				continue
			}
			all.Add(level.name, text)
			all.Rows[len(all.Rows)-1].Tone = level.tone
			all.Add("", f.Fix)
		}
	}
	return append(append(lines, ""), t.Lines(&all.Table)...)
}

func summaryOf(r *doctor.Report) (string, output.Tone) {
	faults, warnings, skipped := r.Count(doctor.Fault), r.Count(doctor.Warning), r.Count(doctor.NotChecked)
	suffix := ""
	if warnings > 0 {
		suffix = "; " + output.Count(warnings, "warning")
	}
	if skipped > 0 {
		suffix += fmt.Sprintf("; %d of %s could not run", skipped, output.Count(len(r.Checks), "check"))
	}
	switch {
	case faults == 1:
		return "1 fault prevents Muster or some jobs from working" + suffix, output.ToneAction
	case faults > 1:
		return fmt.Sprintf("%d faults prevent Muster or some jobs from working%s", faults, suffix), output.ToneAction
	case suffix != "":
		return "no faults found" + suffix, output.ToneNormal
	}
	return fmt.Sprintf("no problems found in %s", output.Count(len(r.Checks), "check")), output.ToneNormal
}
