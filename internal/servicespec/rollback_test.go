package servicespec

import (
	"fmt"
	"strings"
	"testing"

	"muster.sh/muster/api/v1alpha1"
)

// versions returns a history with one version for each image, numbered from 1.
func versions(images ...string) (history []Version) {
	for i, image := range images {
		history = append(history, Version{Number: int64(i + 1), Spec: v1alpha1.MicroserviceVersion{Image: image}})
	}
	return history
}

// A rollback skips the canary steps, but the next new version does not.
func TestAnEarlierVersionNeedsNoSteps(t *testing.T) {
	history := versions("a", "b", "b", "c")
	for name, tc := range map[string]struct {
		to, promote int64
		trial       *v1alpha1.MicroserviceTrial
	}{
		"to an old version, which gets a new number": {1, 5, nil},
		"to the serving version":                     {3, 0, nil},
		"to a copy of the serving version":           {2, 0, nil},
		"to the baseline of the canary":              {1, 0, &v1alpha1.MicroserviceTrial{From: 1}},
		"to the last version, which was rolled back": {4, 4, nil},
	} {
		ms := &v1alpha1.Microservice{Status: v1alpha1.MicroserviceStatus{Version: 3, Rollout: tc.trial}}
		if got := withoutSteps(ms, history, Find(history, tc.to)); got != tc.promote {
			t.Errorf("%s: version %d is promoted, want %d", name, got, tc.promote)
		}
	}
}

func TestRollbackChoosesTheLastVersionThatServed(t *testing.T) {
	for name, tc := range map[string]struct {
		images, outcomes, spec string
		serving, to            int64
		canaries               bool
		want                   string
	}{
		"after a failed version":          {"a b c", "Served Failed Served", "c", 3, 0, true, "chose 1"},
		"after an aborted version":        {"a b c", "Served Aborted Served", "c", 3, 0, true, "chose 1"},
		"after a broken image":            {"a b c", "Served Superseded Served", "c", 3, 0, false, "chose 1"},
		"during a rollout":                {"a b c", "Served Served RollingOut", "c", 2, 0, true, "chose 2"},
		"after an abort":                  {"a b c", "Served Served Aborted", "b", 2, 0, true, "chose 1"},
		"after an undone rollback":        {"a b c b", "Served Served Served Aborted", "c", 3, 0, true, "chose 2"},
		"a copy has failed":               {"a b a", "Served Served Failed", "b", 2, 0, true, "no earlier version"},
		"the first version":               {"a", "Served", "a", 1, 0, true, "no earlier version"},
		"a named version":                 {"a b c", "Served Failed Served", "c", 3, 2, true, "chose 2"},
		"an unknown version":              {"a b", "Served Served", "b", 2, 3, true, "the stored versions are 1, 2"},
		"earlier release":                 {"a b c", "", "b", 2, 0, false, "chose 1"},
		"earlier release, with canaries":  {"a b c", "", "c", 3, 0, true, "such as --to 2"},
		"earlier release, during a trial": {"a b c", "", "c", 2, 0, true, "chose 2"},
		"earlier release, named":          {"a b c", "", "c", 3, 1, true, "chose 1"},
	} {
		ms := &v1alpha1.Microservice{Status: v1alpha1.MicroserviceStatus{Version: tc.serving}}
		if ms.Spec.Image = tc.spec; tc.canaries {
			ms.Spec.Rollout = &v1alpha1.MicroserviceRollout{}
		}
		for i, outcome := range strings.Fields(tc.outcomes) {
			ms.Status.History = append(ms.Status.History, v1alpha1.MicroserviceRecord{Version: int64(i + 1), Outcome: v1alpha1.MicroserviceOutcome(outcome)})
		}
		v, err := choose(ms, versions(strings.Fields(tc.images)...), tc.to)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint("chose ", v.Number)
		}
		if !strings.Contains(got, tc.want) {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestChangedFieldsAreNamed(t *testing.T) {
	before := &v1alpha1.MicroserviceVersion{Image: "shop:1", Args: []string{}}
	after := &v1alpha1.MicroserviceVersion{Image: "shop:1", Command: []string{"serve"}}
	if got := changedFields(before, after); len(got) != 1 || got[0] != "command" {
		t.Errorf("got %q", got)
	}
}
