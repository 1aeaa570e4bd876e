package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	explainv1 "muster.sh/muster/api/explain/v1"
)

// showGang says first why a gang is where it is, then when it starts, then what shows it.
func showGang(out io.Writer, g *explainv1.Gang) error {
	t := terminalOf(out)
	v := &g.Verdict
	summary := cmp.Or(v.Summary, v.Message)
	if v.Code == codeRunning {
		summary = strings.TrimSuffix(strings.Join(append([]string{summary + "."}, v.Evidence...), " "), ".")
	}
	lines := append(t.sentence(toneOfVerdict(v), summary), "")
	lines = append(lines, t.lines(factsOf(g))...)
	_, err := fmt.Fprintln(out, strings.Join(lines, "\n"))
	return err
}

// codeRunning is that of a gang whose minimum runs. What else there is to say of one belongs to it.
const codeRunning = "Running"

// toneOfVerdict returns the tone of a verdict.
func toneOfVerdict(v *explainv1.Verdict) tone {
	switch {
	case v.Code == codeRunning || v.Code == "Reserved":
		return calm
	case needsAction(v):
		return acts
	}
	return waits
}

// needsAction reports whether a gang waits until a person changes something. An earlier scheduler sends no cause.
func needsAction(v *explainv1.Verdict) bool {
	return v.NeedsAction || v.Cause == "" && slices.Contains([]string{"Refused", "TooBig", "Barred", "NeverInQueue"}, v.Code)
}

// factsOf are what there is to say of a gang beside its summary.
func factsOf(g *explainv1.Gang) *table {
	var f facts
	v := &g.Verdict
	start, sooner, isQuota := strings.Cut(v.Cure, " Sooner: ")
	if isQuota {
		f.say("Start", strings.TrimPrefix(start, "Can start "))
		f.say("Sooner", sooner)
	} else {
		f.say("Start", startOf(g))
		f.say("Cure", v.Cure)
	}
	f.say("After", endingsText(g.Start))
	f.say("Sooner", soonerText(g.Alternatives))
	f.say("Ends", endOf(g))
	if g.Bound > 0 {
		f.say("Pods", podsText(g))
	}
	if g.Extra != nil && g.Extra.Verdict != nil {
		f.say("Extra", fmt.Sprintf("%d more: %s", g.Extra.Waiting, cmp.Or(g.Extra.Verdict.Summary, g.Extra.Verdict.Message)))
	}
	if v.Code == "NoRoom" && v.Wanted > 0 {
		f.say("Fit now", fmt.Sprintf("%d of %d %s", v.Placed, v.Wanted, rolesText(v.Role)))
	}
	if v.Code != codeRunning {
		f.say("Now", strings.Join(slices.DeleteFunc(slices.Clone(v.Evidence), func(said string) bool { return isRow(v, said) }), " "))
	}
	f.say("Nodes", nodesText(v))
	gang := fmt.Sprintf("%d pods start together, queue %s", g.Minimum, g.Queue)
	switch {
	case g.Minimum == 0 && v.Code == "Collecting":
		gang = "not declared yet" // nor is its queue known
	case g.Minimum == 1:
		gang = "1 pod, queue " + g.Queue
	}
	if g.Place > 1 {
		gang += fmt.Sprintf(", number %d in it", g.Place)
	}
	gang += ", " + v.Code
	if !v.Since.IsZero() {
		gang += " for " + duration.HumanDuration(time.Since(v.Since))
	}
	f.say("Gang", gang)
	return &f.table
}

// endOf is when a gang ends that runs, as far as it says so or earlier runs do.
func endOf(g *explainv1.Gang) string {
	at, from := g.Ends, ""
	if told := g.Forecast; told != nil && told.Runs > 0 {
		if at.IsZero() {
			at = told.End
		}
		from = ", from " + count(told.Runs, "earlier run")
	}
	if at.IsZero() {
		return ""
	}
	return "about " + clock(at) + ", in " + duration.HumanDuration(max(time.Until(at), 0)) + from
}

// isRow says whether a sentence of the evidence is what a row of its own says.
func isRow(v *explainv1.Verdict, said string) bool {
	return len(v.RuledOut) > 0 && strings.HasPrefix(said, fmt.Sprintf("Of %d node", v.Nodes)) ||
		v.Wanted > 0 && (strings.HasPrefix(said, fmt.Sprintf("%d fit", v.Placed)) || strings.HasPrefix(said, "None of them fit"))
}

// startOf is when a gang starts, as far as that is known.
func startOf(g *explainv1.Gang) string {
	if g.Phase != "Leaving" && needsAction(&g.Verdict) {
		return "never, unless it or the cluster changes"
	}
	s := g.Start
	if s == nil {
		return ""
	}
	text := "unknown: " + s.Unknown
	switch {
	case !s.At.IsZero():
		text = fmt.Sprintf("%s at the latest, in %s, on %s", clock(s.At), duration.HumanDuration(max(time.Until(s.At), 0)), count(s.Nodes, "node"))
	case !s.Supposed.IsZero():
		text = "about " + clock(s.Supposed) + ", if those before it start as soon as they fit, and all run as long as they say"
	case s.Nodes > 0:
		text += "; " + are(s.Nodes, "node") + " kept for it"
	}
	if s.Moved != "" {
		text += "; later than before: " + s.Moved
	}
	return text
}

// endingsText says who has to end before a gang starts.
func endingsText(s *explainv1.Start) string {
	if s == nil {
		return ""
	}
	var names []string
	others := 0
	for _, step := range s.Steps {
		others += step.Others
		for _, ended := range step.Ended {
			name := ended.Namespace + "/" + ended.Name
			if !step.At.IsZero() {
				name += " at " + clock(step.At)
			}
			names = append(names, name)
		}
	}
	if more := len(names) - mostEndings; more > 0 {
		names = append(names[:mostEndings], fmt.Sprintf("%d more", more))
	}
	if others > 0 {
		names = append(names, count(others, "job")+" of other tenants")
	}
	if len(names) == 0 {
		return ""
	}
	return "these have ended: " + strings.Join(names, ", ")
}

// mostEndings bounds how many are named that have to end.
const mostEndings = 6

// soonerText says what would have a gang start now.
func soonerText(all []explainv1.Alternative) string {
	var now []string
	for i := range all {
		if all[i].Foretold.Starts {
			now = append(now, all[i].If)
		}
	}
	if len(now) == 0 {
		return ""
	}
	return "now, if " + strings.Join(now, "; or if ")
}

// clock is a time as a clock beside the terminal shows it, with the day if that is another.
func clock(at time.Time) string {
	if at = at.Local(); at.Format(time.DateOnly) == time.Now().Format(time.DateOnly) {
		return at.Format("15:04")
	}
	return at.Format("Mon 2 Jan 15:04")
}

func podsText(g *explainv1.Gang) string {
	extra := g.Bound - g.Minimum
	if extra <= 0 {
		return fmt.Sprintf("%d of %d running", g.Bound, g.Minimum)
	}
	return fmt.Sprintf("%d running: %d of the minimum, %d extra", g.Bound, g.Minimum, extra)
}

func rolesText(role string) string {
	switch role {
	case "", "default":
		return "pods"
	case "ps":
		return "parameter servers"
	case "driver", "executor", "worker", "chief", "master", "evaluator":
		return role + "s"
	}
	return "pods of role " + role
}

// nodesText says what rules out how many nodes.
func nodesText(v *explainv1.Verdict) string {
	if len(v.RuledOut) == 0 {
		return ""
	}
	var reasons []string
	for _, r := range v.RuledOut {
		reasons = append(reasons, fmt.Sprintf("%d %s", r.Nodes, cmp.Or(r.Reason, r.Constraint)))
	}
	return fmt.Sprintf("of %d: %s", v.Nodes, strings.Join(reasons, ", "))
}

// count is a number of things.
func count(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}
