package explain

import (
	"maps"
	"slices"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/output"
)

// addFlavors adds a row for each flavor in which a gang runs or can start.
func addFlavors(f *output.Details, g *explainv1.Gang) {
	for i := range g.Flavors {
		p := g.Flavors[i].Prediction
		if g.Verdict.NeedsAction && p.Verdict == nil { // A prediction ignores causes such as missing volumes.
			continue
		}
		if len(g.Flavors) == 1 && g.Start != nil && g.Start.Likely != nil { // The simulation has the better time.
			p.Estimate = nil
		}
		f.Add("Flavor "+g.Flavors[i].Flavor, predictionText(&p))
	}
	pods := map[string]int{}
	for _, s := range g.Slots {
		pods[s.Flavor]++
	}
	delete(pods, "")
	for _, flavor := range slices.Sorted(maps.Keys(pods)) {
		f.Add("Flavor "+flavor, output.Count(pods[flavor], "pod"))
	}
}

func predictionText(p *explainv1.Prediction) string {
	switch {
	case p.Verdict == nil:
		return "can start now"
	case p.Evicted != "":
		return "can start after Muster has evicted " + p.Evicted
	case p.Estimate != nil:
		return "can start " + estimateText(p.Estimate) + "; " + p.Verdict.Summary
	}
	return p.Verdict.Summary
}
