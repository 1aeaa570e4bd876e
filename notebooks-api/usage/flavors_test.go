package usage

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"muster.sh/muster/notebooks-api/history"
)

func TestAPodIsBilledToTheFirstFlavorOfItsNode(t *testing.T) {
	for steps, want := range map[string]string{
		"rest h100 node start pod":             "h100",
		"pod node rest h100 start":             "h100",
		"rest h100 start pod node":             "h100",
		"node start pod h100":                  "h100",
		"h100 unlabel start pod node":          "h100",
		"rest h100 node start pod unlabel pod": "h100",
		"rest h100 unlabel start pod":          "rest",
		"h100 unlabel start pod":               "",
		"rest start pod":                       "",
	} {
		t.Run(steps, func(t *testing.T) {
			s, p := newServer(t, filepath.Join(t.TempDir(), "history.db")), pod(uuid.NewString(), "team-a", nil)
			actions := map[string]func(){
				"rest":    func() { s.apply("flavors.muster.sh", `metadata: {name: rest}`) },
				"h100":    func() { s.apply("flavors.muster.sh", `{metadata: {name: h100}, spec: {nodeLabels: {model: h100}}}`) },
				"node":    func() { s.apply("nodes", `metadata: {name: node, labels: {model: h100}}`) },
				"unlabel": func() { s.apply("nodes", `metadata: {name: node}`) },
				"pod":     func() { s.observe(p, false) },
				"start":   s.start,
			}
			for step := range strings.FieldsSeq(steps) {
				actions[step]()
				s.recorder.Flush(t.Context(), time.Minute)
			}
			got, err := s.store.Usage(t.Context(), &history.UsageQuery{By: history.ByFlavor, Periods: []history.Period{{Since: time.Unix(0, 0), Until: time.Now()}}})
			if err != nil || len(got) != 1 || got[0].Name != want {
				t.Errorf("got %+v, want the flavor %q: %v", got, want, err)
			}
		})
	}
}
