package history

import (
	"slices"
	"testing"

	"github.com/google/uuid"
)

func TestUsageIsGroupedAndFilteredByFlavor(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s := open()
		plain := Pod{ID: uuid.NewString(), Namespace: "a", CPU: 1000, Started: at(0), Ended: at(7200)}
		resized := Pod{ID: uuid.NewString(), Namespace: "a", Flavor: "h100", CPU: 1000, GPU: 2, Started: at(0), Ended: at(7200)}
		write(t, s, &plain, &resized, &Sample{At: at(0), Idle: []Idle{{Namespace: "a", GPU: 1}}})
		resized.CPU, resized.Sized, resized.Flavor = 4000, at(3600), "renamed"
		write(t, s, &resized)
		for _, c := range []struct {
			query UsageQuery
			want  []Usage
		}{
			{UsageQuery{By: ByFlavor}, []Usage{{Pods: 1, CPU: 2}, {Name: "h100", Pods: 1, CPU: 5, GPU: 4}}},
			{UsageQuery{By: ByNamespace, Flavor: "h100"}, []Usage{{Name: "a", Pods: 1, CPU: 5, GPU: 4}}},
			{UsageQuery{By: ByFlavor, Flavor: "renamed"}, nil},
			{UsageQuery{By: ByFlavor, In: []string{"b"}}, nil},
		} {
			c.query.Periods = []Period{{at(0), at(86400)}}
			if got := must[[]Usage](t)(s.Usage(t.Context(), &c.query)); !slices.Equal(got, c.want) {
				t.Errorf("%+v: got %+v, want %+v", c.query, got, c.want)
			}
			if idle := must[[]IdleDay](t)(s.Idle(t.Context(), &c.query)); len(idle) > 0 {
				t.Errorf("%+v: got the idle hours of all flavors: %+v", c.query, idle)
			}
		}
	})
}
