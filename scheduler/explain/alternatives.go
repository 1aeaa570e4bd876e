package explain

import (
	"fmt"
	"net/http"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// addAlternatives predicts when a gang would start in each flavor, and with other numbers or sizes of pods. It adds no predictions if
// queries have used up their share of the scheduler's time.
func (a *API) addAlternatives(r *http.Request, id gang.ID, g *v1.Gang) error {
	var starts []core.FlavorStart
	var found []core.Alternative
	if err := a.Query(r.Context(), func(m *core.Machine) {
		a.searchAllowance.spend(a.Now, func() { found, starts = m.Alternatives(id), m.FlavorStarts(id) })
	}); err != nil {
		return err
	}
	for i := range starts {
		g.Flavors = append(g.Flavors, v1.FlavorStart{Flavor: starts[i].Flavor, Prediction: predictionOf(&starts[i].Prediction)})
	}
	g.Alternatives = make([]v1.Alternative, len(found))
	for i := range found {
		f := &found[i]
		g.Alternatives[i] = v1.Alternative{
			If: describeAlternative(f), Role: f.Role, Count: f.Count, Request: amountsOf(f.Each), CurrentRequest: amountsOf(f.WasEach),
			Foretold: predictionOf(&f.Foretold), Sooner: f.Sooner, Behind: f.Behind,
		}
	}
	return nil
}

// describeAlternative describes how an alternative differs from the gang, in terms of the scarcest kind of resource
// that the gang requests.
func describeAlternative(a *core.Alternative) string {
	if a.Each.Equal(a.WasEach) {
		verb := "were"
		if a.Count == 1 {
			verb = "was"
		}
		return fmt.Sprintf("there %s %s instead of %d", verb, gang.Count(a.Count, a.Role), a.Was)
	}
	name := resource.CPU
	for _, device := range a.WasEach.Extra {
		if a.Each.Get(device.Name) != device.Value {
			name = device.Name
		}
	}
	each := " each"
	if a.Count == 1 {
		each = ""
	}
	was := resource.Number(name, a.WasEach.Get(name))
	if a.Count != a.Was {
		was = fmt.Sprintf("%d with %s", a.Was, was)
	}
	return fmt.Sprintf("%s had %s%s, instead of %s", gang.Count(a.Count, a.Role), resource.Describe(name, a.Each.Get(name)), each, was)
}
