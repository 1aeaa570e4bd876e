package explain

import (
	"net/http"
	"strings"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// heldGPUs describes the GPUs of a gang. alsoIdle lists pods as NAMESPACE/NAME, with commas. Pods that are gone, or that the caller
// may not see, are ignored.
func (a *API) heldGPUs(r *http.Request, id gang.ID, alsoIdle string) (*v1.HeldGPUs, error) {
	pods := strings.FieldsFunc(alsoIdle, func(c rune) bool { return c == ',' })
	if len(pods) > v1.MaxAlsoIdle {
		return nil, invalid("alsoIdle lists more than %d pods", v1.MaxAlsoIdle)
	}
	var others []gang.ID
	sees := a.accessChecker(r)
	for _, pod := range pods {
		namespace, name, _ := strings.Cut(pod, "/")
		if may, err := sees(namespace); err != nil {
			return nil, err
		} else if !may {
			continue
		}
		if record, err := a.find(r, namespace, v1.Named{Kind: "pod", Name: name}); err == nil && record.Gang != id {
			others = append(others, record.Gang)
		}
	}
	var held core.HeldGPUs
	err := a.Query(r.Context(), func(m *core.Machine) { held = core.GPUsOf(m, id, others...) })
	return &v1.HeldGPUs{
		Whole: held.Whole, HasShares: held.HasShares, AreAwaited: held.AreAwaited, Idle: idlePolicyOf(held.Idle),
		WouldSuffice: held.WouldSuffice, WouldStartAtOnce: held.WouldStartAtOnce,
	}, err
}
