package cli

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/cli/doctor"
)

// faulty is the exit status where a cluster has faults. A command that fails has another.
const faulty = 2

// ExitStatus is the error of a command that has said all that there is to say, and ends so.
type ExitStatus int

// Error names the status.
func (s ExitStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }

func newDoctor(c *caller) *cobra.Command {
	a, how := &asker{caller: c}, ""
	cmd := &cobra.Command{
		Use: "doctor", Short: "Look for what keeps Muster from working, and say the cure", Args: cobra.NoArgs,
		Long: `doctor checks versions, CRDs, RBAC, queues, unreachable webhooks, competing schedulers and operators,
and the service accounts of Spark drivers in the namespace. It changes nothing. Run it as an
administrator; for other users it lists the checks that it could not run.

The exit status is 2 if there is a fault, and 0 if there are only warnings.`,
		Example: "  muster doctor\n  muster doctor -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := a.examine(cmd.Context())
			if err != nil {
				return err
			}
			if how != "" {
				err = printAs(cmd.OutOrStdout(), how, r)
			} else {
				_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(terminalOf(cmd.OutOrStdout()).report(r), "\n"))
			}
			if err == nil && r.Count(doctor.Fault) > 0 {
				err = ExitStatus(faulty)
			}
			return err
		},
	}
	cmd.Flags().StringVarP(&how, "output", "o", "", "json or yaml")
	return cmd
}

// connectToAll is a connection to a cluster, and one for its objects of any kind.
func (a *asker) connectToAll() (*cluster, dynamic.Interface, error) {
	on, err := a.connect()
	if err != nil {
		return nil, nil, err
	}
	_, config, err := a.names()
	if err != nil {
		return nil, nil, err
	}
	config.QPS = -1
	objects, err := dynamic.NewForConfig(config)
	return on, objects, err
}

// examine looks at the cluster that the kubeconfig names, by all checks or those that are named. One
// that can't be reached is an error.
func (a *asker) examine(ctx context.Context, checks ...string) (*doctor.Report, error) {
	on, objects, err := a.connectToAll()
	if err != nil {
		return nil, err
	}
	if _, err := on.pods.Discovery().ServerVersion(); err != nil {
		return nil, err
	}
	return doctor.Examine(ctx, &doctor.Cluster{Kube: on.pods, Objects: objects, Namespace: on.namespace, Answers: func(ctx context.Context) error {
		_, err := a.queuePage(ctx, url.Values{"limit": {"1"}})
		return err
	}}, checks...), nil
}

// levelNames are those of levels on a terminal, the worst first.
var levelNames = []struct {
	level doctor.Level
	name  string
	tone  tone
}{{doctor.Fault, "Fault", acts}, {doctor.Warning, "Warning", waits}, {doctor.NotChecked, "Not checked", calm}}

// report is one as lines: first how it stands, then each finding with its cure. What keeps several
// checks from being made is told once.
func (t terminal) report(r *doctor.Report) []string {
	summary, as := summaryOf(r)
	lines := t.sentence(as, summary)
	if len(r.Findings) == 0 {
		return lines
	}
	unmade := map[string][]string{}
	for _, f := range r.Findings {
		if f.Level == doctor.NotChecked {
			unmade[f.Problem] = append(unmade[f.Problem], f.Check)
		}
	}
	var all facts
	for _, of := range levelNames {
		for _, f := range r.Findings {
			text := f.Problem
			if f.Level == doctor.NotChecked {
				text = strings.Join(unmade[f.Problem], ", ") + ": " + f.Problem
			}
			if f.Level != of.level || f.Level == doctor.NotChecked && f.Check != unmade[f.Problem][0] {
				continue
			}
			all.say(of.name, text)
			all.rows[len(all.rows)-1].tone = of.tone
			all.say("", f.Cure)
		}
	}
	return append(append(lines, ""), t.lines(&all.table)...)
}

func summaryOf(r *doctor.Report) (string, tone) {
	faults, warnings, unmade := r.Count(doctor.Fault), r.Count(doctor.Warning), r.Count(doctor.NotChecked)
	and := ""
	if warnings > 0 {
		and = "; " + count(warnings, "warning")
	}
	if unmade > 0 {
		and += fmt.Sprintf("; %d of %s could not be made", unmade, count(len(r.Checks), "check"))
	}
	switch {
	case faults == 1:
		return "1 fault keeps Muster, or jobs, from working" + and, acts
	case faults > 1:
		return fmt.Sprintf("%d faults keep Muster, or jobs, from working%s", faults, and), acts
	case and != "":
		return "no fault found" + and, calm
	}
	return fmt.Sprintf("all is well: %s found nothing wrong", count(len(r.Checks), "check")), calm
}
