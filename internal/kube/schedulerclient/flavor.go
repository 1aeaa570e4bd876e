package schedulerclient

import (
	"slices"

	explainv1 "muster.sh/muster/api/explain/v1"
)

// FlavorOf returns the flavor in which all pods of a forecast would start, or "".
func FlavorOf(placings []explainv1.Placing) string {
	if len(placings) == 0 || slices.ContainsFunc(placings, func(p explainv1.Placing) bool { return p.Flavor != placings[0].Flavor }) {
		return ""
	}
	return placings[0].Flavor
}
