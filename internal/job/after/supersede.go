package after

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// successor returns the newer run of the same schedule that makes a waiting run unnecessary, or nil. The parameter open
// holds the unfinished jobs that the waiting run depends on. The run is kept while one of those jobs is not also a
// dependency of the newer run, because otherwise no run would ever start after an upstream schedule whose runs overlap.
func (kinds Kinds) successor(job metav1.Object, me *Job, open []types.UID, find func(Reference) []Job) *Job {
	owner := ScheduleOf(job)
	if owner == nil || me.Retry {
		return nil
	}
	for _, schedule := range find(Reference{kinds[strings.ToLower(owner.Kind)], owner.Name}) {
		if schedule.ID != owner.UID || schedule.Schedule == nil {
			continue
		}
		for _, run := range schedule.Schedule.runs() {
			if !run.Time.After(me.Time) || len(open) > 0 && run.End != Open {
				continue
			}
			for _, r := range run.After {
				id := run.resolve(r, find(r), time.Time{}).ID
				open = slices.DeleteFunc(open, func(other types.UID) bool { return other == id })
			}
			if len(open) > 0 {
				return nil
			}
			return &run
		}
	}
	return nil
}
