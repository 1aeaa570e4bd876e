package cli

import (
	"errors"

	"github.com/spf13/cobra"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/cause"
	"muster.sh/muster/internal/jobview"
)

func newExplain(c *caller) *cobra.Command {
	a, how := &asker{caller: c}, ""
	cmd := &cobra.Command{
		Use: "explain [KIND/]NAME", Short: "Explain why a workload is waiting", Args: cobra.ExactArgs(1),
		Long: explainLong,
		RunE: func(cmd *cobra.Command, args []string) error {
			g, err := a.gang(cmd, args[0])
			if how == "" && (err == nil || errors.As(err, &noGangError{})) {
				if shown, err := a.explainStatus(cmd, args[0], g); shown {
					return err
				}
			}
			if err != nil {
				return err
			}
			if g.Phase == "Waiting" {
				g.Alternatives = a.alternatives(cmd.Context(), g)
			}
			if how != "" {
				return printAs(cmd.OutOrStdout(), how, g)
			}
			return showGang(cmd.OutOrStdout(), g)
		},
	}
	a.addFlags(cmd)
	cmd.Flags().StringVarP(&how, "output", "o", "", "json or yaml")
	return cmd
}

// explainStatus shows the status of a workload if the scheduler's record, which may be nil, does not explain it: the
// workload has no gang, or its pods have nodes and do not run. It reports whether it did.
func (a *asker) explainStatus(cmd *cobra.Command, name string, g *explainv1.Gang) (bool, error) {
	on, j, pods, err := a.open(cmd.Context(), name)
	if err != nil {
		return false, nil //nolint:nilerr // The scheduler knows more kinds, such as Deployments.
	}
	seen := on.surroundingsOf(cmd.Context(), on.namespace).observed(j, pods)
	if g != nil {
		seen.Verdict = &g.Verdict
	}
	s := j.Status(seen)
	// The gang of a RayJob outlives its pods.
	active := s.State == jobview.Queued || s.State == jobview.PhaseRunning
	if g != nil && active && (s.Cause == "" || s.Cause == cause.Starting || string(s.Cause) == g.Verdict.Cause) {
		return false, nil
	}
	return true, on.showStatus(cmd.Context(), cmd.OutOrStdout(), j, pods, &s)
}
