package explain

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/resource"
)

// showGang prints why a gang is in its current state, when it will start, and the supporting details.
func showGang(out io.Writer, g *explainv1.Gang) error {
	t := output.TerminalOf(out)
	v := &g.Verdict
	summary := cmp.Or(v.Summary, v.Message)
	if v.Code == codeRunning {
		summary = strings.TrimSuffix(strings.Join(append([]string{summary + "."}, v.Evidence...), " "), ".")
	}
	lines := append(t.Sentence(toneOfVerdict(v), summary), "")
	lines = append(lines, t.Lines(gangDetails(g))...)
	_, err := fmt.Fprintln(out, strings.Join(lines, "\n"))
	return err
}

// codeRunning is the code in the scheduler's verdict (its explanation of a gang's state) when the gang's minimum number
// of pods is running. For this code, the verdict's evidence is appended to the summary.
const codeRunning = "Running"

// toneOfVerdict returns the display style for the scheduler's verdict on a gang.
func toneOfVerdict(v *explainv1.Verdict) output.Tone {
	switch {
	case v.Code == codeRunning || v.Code == "Reserved":
		return output.ToneNormal
	case needsAction(v):
		return output.ToneAction
	}
	return output.ToneWaiting
}

// needsAction reports whether a gang can start only after a person changes something. Older scheduler versions leave
// the verdict's cause empty.
func needsAction(v *explainv1.Verdict) bool {
	return v.NeedsAction || v.Cause == "" && slices.Contains([]string{"Refused", "TooBig", "Barred", "NeverInQueue"}, v.Code)
}

// gangDetails returns the details that are printed below a gang's summary.
func gangDetails(g *explainv1.Gang) *output.Table {
	var f output.Details
	v := &g.Verdict
	f.Add("Start time", startOf(g))
	f.Add("Fix", v.Cure)
	f.Add("Waiting for", endingsText(g.Start))
	f.Add("Images", prePullText(g.PrePull))
	f.Add("Quota used by", holdersText(g.Quota))
	addFlavors(&f, g)
	f.Add("Alternative", alternativesText(g.Alternatives))
	f.Add("End time", endOf(g))
	if g.Bound > 0 {
		f.Add("Pods", podsText(g))
	}
	if x := g.Extra; x != nil && x.Verdict != nil {
		f.Add("Pending", fmt.Sprintf("%s (%s)", output.Count(x.Waiting, "pod"), cmp.Or(x.Verdict.Summary, x.Verdict.Message)))
	}
	if v.Code == "NoRoom" && v.Wanted > 0 {
		f.Add("Capacity", fmt.Sprintf("%d of %d %s can be placed now", v.Placed, v.Wanted, rolesText(v.Role)))
	}
	if v.Code != codeRunning {
		hasOwnRow := func(sentence string) bool { return slices.Contains(v.Counts, sentence) }
		f.Add("Details", strings.Join(slices.DeleteFunc(slices.Clone(v.Evidence), hasOwnRow), " "))
	}
	f.Add("Nodes", nodesText(v))
	size, queue := fmt.Sprintf("%d pods must start together", g.Minimum), g.Queue
	if g.Place > 1 {
		queue += fmt.Sprintf(" (position %d)", g.Place)
	}
	switch {
	case g.Minimum == 0 && v.Code == "Collecting":
		size, queue = "not declared yet", "" // The gang's queue is also unknown.
	case g.Minimum == 0: // The scheduler has not read the size and queue of a refused gang.
		size, queue = "unknown", ""
	case g.Minimum == 1:
		size = "1 pod"
	}
	f.Add("Gang size", size)
	f.Add("Queue", queue)
	status := v.Code
	if !v.Since.IsZero() {
		status += " for " + duration.HumanDuration(time.Since(v.Since))
	}
	f.Add("Status", status)
	return &f.Table
}

// prePullText describes the progress of pulling a gang's images on its planned nodes.
func prePullText(p *explainv1.PrePull) string {
	if p == nil {
		return ""
	}
	text := fmt.Sprintf("pulled on %d of %s", p.Pulled, output.Count(p.Nodes, "planned node"))
	if p.Pulling > 0 {
		text += ", " + output.Count(p.Pulling, "pull") + " in progress"
	}
	if p.Problem != "" {
		text += "; " + p.Problem
	}
	return text
}

// endOf describes when a running gang will end, based on the duration that the user specified or on earlier runs.
func endOf(g *explainv1.Gang) string {
	at, from := g.Ends, ""
	if forecast := g.Forecast; forecast != nil && forecast.Runs > 0 {
		if at.IsZero() {
			at = forecast.End
		}
		from = ", estimated from " + output.Count(forecast.Runs, "finished job")
	}
	if at.IsZero() {
		return ""
	}
	if late := time.Since(at); late >= time.Second {
		return "expected at " + output.Clock(at) + ", " + duration.HumanDuration(late) + " ago" + from
	}
	return "about " + output.Clock(at) + ", in " + duration.HumanDuration(max(time.Until(at), 0)) + from
}

// startOf describes when a gang will start, or returns "" if nothing is known.
func startOf(g *explainv1.Gang) string {
	switch {
	case g.Phase == "Leaving" || !needsAction(&g.Verdict):
	case g.Verdict.Code == "Reserved":
		return "as soon as its volumes and devices are ready"
	default:
		return "never, unless the workload or the cluster changes"
	}
	s := g.Start
	if s == nil {
		return ""
	}
	text := "unknown: " + s.Unknown
	if s.WhyNoEstimate != "" && s.Nodes == 0 {
		text = "unknown: " + s.WhyNoEstimate
	} else if s.WhyNoEstimate != "" {
		text += ", and " + s.WhyNoEstimate
	}
	switch {
	case !s.At.IsZero(): // An upper bound is rounded up.
		text = fmt.Sprintf("%s at the latest, in %s, on %s",
			output.ClockAfter(s.At), duration.HumanDuration(max(time.Until(s.At), 0)), output.Count(s.Nodes, "node"))
		if s.Likely != nil && s.At.Sub(s.Likely.At) > 2*time.Minute && cmp.Or(s.Supposed, s.By).IsZero() {
			text += "; likely " + output.LikelyStart(s.Likely)
		}
	case s.Likely != nil:
		text = fmt.Sprintf("likely %s, in %s; 80 %% chance from %s",
			output.Clock(s.Likely.At), duration.HumanDuration(max(time.Until(s.Likely.At), 0)), output.LikelyRange(s.Likely))
	case !s.Supposed.IsZero():
		text = estimateText(s) + ", if the jobs ahead of it start and end on time, and no other job goes first"
	case !s.By.IsZero():
		text = estimateText(s) + ", unless other jobs go first; sooner if jobs without a declared runtime end"
	case g.Verdict.Code == "OverQuota" && s.Nodes == 0 && s.WhyNoEstimate == "":
		text = "unknown: other jobs must first release quota or capacity"
	case s.Nodes > 0:
		text += "; " + output.CountWithVerb(s.Nodes, "node") + " reserved for this job, unless a job goes before it"
	}
	if s.Moved != "" && cmp.Or(s.At, s.Supposed, s.By).IsZero() && s.Likely == nil {
		text += "; the previous estimate no longer holds: " + s.Moved
	} else if s.Moved != "" && !cmp.Or(s.At, s.Supposed, s.By).IsZero() {
		text += "; its booking has moved later: " + s.Moved
	}
	if sooner := cmp.Or(s.Supposed, s.By); !sooner.IsZero() && !s.At.IsZero() && output.Clock(sooner) != output.Clock(s.At) {
		return estimateText(s) + " in another flavor; otherwise " + text
	}
	return text
}

// endingsText lists the jobs that must finish before a gang can start.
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
				name += " at " + output.Clock(step.At)
			}
			names = append(names, name)
		}
	}
	if more := len(names) - maxEndings; more > 0 {
		names = append(names[:maxEndings], fmt.Sprintf("%d more", more))
	}
	if others > 0 {
		names = append(names, output.Count(others, "job")+" of other tenants")
	}
	if len(names) == 0 {
		return ""
	}
	if s.At.IsZero() && s.Likely != nil && s.Steps[0].At.After(s.Likely.Latest) { // For example, a window ends before these jobs.
		return "other capacity, or else the pods of these jobs to end: " + strings.Join(names, ", ")
	}
	return "the pods of these jobs to end: " + strings.Join(names, ", ")
}

// maxEndings limits the number of jobs that endingsText names.
const maxEndings = 6

// estimateText returns an estimated start time in the words that the console also uses.
func estimateText(s *explainv1.Start) string {
	if !s.By.IsZero() {
		return "probably by " + output.ClockAfter(s.By)
	}
	return "about " + output.Clock(s.Supposed)
}

// holdersText lists the gangs that use the quota that a gang waits for.
func holdersText(q *explainv1.QuotaUse) string {
	if q == nil {
		return ""
	}
	var holders []string
	times := map[string]int{}
	for _, h := range q.Holders[:min(len(q.Holders), maxEndings)] {
		name, amount := "another tenant", h.Amount
		if h.Name != "" {
			name = h.Namespace + "/" + h.Name
		}
		if parsed, err := quantity.Parse(h.Amount); err == nil {
			value := parsed.Value()
			if resource.Unit(q.Resource) > 1 {
				value = parsed.MilliValue()
			}
			amount = resource.Describe(q.Resource, value)
		}
		if !h.Ends.IsZero() {
			amount += " until " + output.Clock(h.Ends)
		}
		text := fmt.Sprintf("%s (%s)", name, amount)
		if times[text]++; times[text] == 1 {
			holders = append(holders, text)
		}
	}
	for i, text := range holders {
		if times[text] > 1 {
			holders[i] = fmt.Sprintf("%d × %s", times[text], text)
		}
	}
	if more := max(len(q.Holders)-maxEndings, 0) + q.More; more > 0 {
		holders = append(holders, fmt.Sprintf("%d more", more))
	}
	return strings.Join(holders, ", ")
}

// alternativesText lists the changes that would let a gang start sooner.
func alternativesText(all []explainv1.Alternative) string {
	changes := map[string][]string{}
	var starts []string
	behind := 0
	for i := range all {
		a := &all[i]
		start := "after queuing"
		switch {
		case a.Foretold.Starts: // Older scheduler versions do not set Sooner.
			start = "now"
		case !a.Sooner:
			continue
		case a.Foretold.Estimate != nil:
			start = estimateText(a.Foretold.Estimate)
		}
		if changes[start] == nil {
			starts = append(starts, start)
		}
		changes[start], behind = append(changes[start], a.If), a.Behind
	}
	if len(starts) == 0 {
		return ""
	}
	for i, start := range starts {
		starts[i] = start + " if " + strings.Join(changes[start], "; or if ")
	}
	text := "the job would start " + strings.Join(starts, "; or ")
	if behind > 0 {
		text += fmt.Sprintf(" (if you submit it again, %s will go first)", output.Count(behind, "waiting job"))
	}
	return text
}

// podsText counts the running pods. It does not call the pods beyond the minimum count optional, because a PodGroup's
// minResources can cover them.
func podsText(g *explainv1.Gang) string {
	if g.Bound <= g.Minimum {
		return fmt.Sprintf("%d of %d running", g.Bound, g.Minimum)
	}
	return fmt.Sprintf("%d running (%d required to start)", g.Bound, g.Minimum)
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

// nodesText lists how many nodes each constraint rules out.
func nodesText(v *explainv1.Verdict) string {
	if len(v.RuledOut) == 0 {
		return ""
	}
	var reasons []string
	for _, r := range v.RuledOut {
		reasons = append(reasons, fmt.Sprintf("%d of %d ruled out (%s)", r.Nodes, v.Nodes, cmp.Or(r.Reason, r.Constraint)))
	}
	if v.Placed > 0 {
		return "for the remaining pods, " + strings.Join(reasons, ", ")
	}
	return strings.Join(reasons, ", ")
}
