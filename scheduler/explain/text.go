// Package explain presents the scheduler's decisions about each gang and their reasons, as text and over HTTP. It makes
// no decisions.
package explain

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// List writes one line per gang. Ages are relative to now.
func List(w io.Writer, records []core.Record, now time.Time) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "GANG\tPHASE\tBOUND\tPOSITION\tAGE\tREASON")
	for _, r := range records {
		place := "-"
		if r.Position > 0 {
			place = fmt.Sprint(r.Position)
		}
		fmt.Fprintf(t, "%s\t%s\t%d/%d\t%s\t%s\t%s\n", r.Gang, r.Phase, r.Bound, r.Min, place, age(r.Created, now), r.Verdict.Describe().Summary)
	}
	return t.Flush()
}

// Detail writes the full record of one gang.
func Detail(w io.Writer, r core.Record, now time.Time) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "Gang:\t%s\n", r.Gang)
	fmt.Fprintf(t, "Owner:\t%s %s/%s\n", r.Owner.Kind, r.Owner.Namespace, r.Owner.Name)
	fmt.Fprintf(t, "Phase:\t%s\n", r.Phase)
	fmt.Fprintf(t, "Bound:\t%d (%d required to start)\n", r.Bound, r.Min)
	fmt.Fprintf(t, "Age:\t%s\n", age(r.Created, now))
	fmt.Fprintf(t, "Queue:\t%s\n", r.Queue)
	if r.Position > 0 {
		fmt.Fprintf(t, "Queue position:\t%d\n", r.Position)
	}
	fmt.Fprintf(t, "Reason:\t%s\n", r.Verdict)
	if x := r.Extra; x != nil {
		fmt.Fprintf(t, "Additional pods:\t%d running, %d waiting: %s\n", x.Running, x.Waiting, x.Verdict)
	}
	if r.Start != nil {
		fmt.Fprintf(t, "Start:\t%s\n", startText(r.Start))
	}
	if !r.Ends.IsZero() {
		fmt.Fprintf(t, "Ends:\texpected at %s\n", r.Ends.Format(time.RFC3339))
	}
	if f := r.Forecast; f != nil {
		fmt.Fprintf(t, "Forecast:\t%s\n", forecastText(f))
	}
	if err := t.Flush(); err != nil {
		return err
	}
	return slots(w, r.Slots)
}

// forecastText formats a predicted end time, with the number of runs that it is based on.
func forecastText(f *core.Forecast) string {
	text := "ends by " + f.At.Format(time.RFC3339)
	if f.Runs > 0 {
		text += ", from " + gang.Plural(f.Runs, "earlier run", "earlier runs")
	}
	return text
}

func startText(s *core.Start) string {
	text := "unknown: " + s.Unknown
	if !s.At.IsZero() {
		text = fmt.Sprintf("at %s at the latest, on %s", s.At.Format(time.RFC3339), gang.Plural(s.Nodes, "node", "nodes"))
	} else if !s.Estimate.IsZero() {
		text = "about " + s.Estimate.Format(time.RFC3339) + "; " + s.Unknown
	}
	if s.At.IsZero() && s.Nodes > 0 {
		text += "; " + gang.Plural(s.Nodes, "node is", "nodes are") + " reserved for this gang"
	}
	if s.Moved != "" {
		text += "; its booking has moved later: " + s.Moved
	}
	return text
}

func slots(w io.Writer, list []core.SlotRecord) error {
	if len(list) == 0 {
		return nil
	}
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "\nROLE\tNODE\tPOD\tREQUESTS")
	for _, s := range list {
		pod, role := s.Pod, s.Role
		if pod == "" {
			pod = "(expected)"
		}
		if s.Elastic {
			role += " (elastic)"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", strings.TrimSpace(role), s.Node, pod, s.Request)
	}
	return t.Flush()
}

func age(since, now time.Time) string {
	if since.IsZero() {
		return "-"
	}
	return now.Sub(since).Truncate(time.Second).String()
}
