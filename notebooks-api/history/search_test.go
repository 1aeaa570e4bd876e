package history

import (
	"testing"

	"github.com/google/uuid"
)

func TestDeletedJobsAreSearchedAndCounted(t *testing.T) {
	onBoth(t, func(t *testing.T, open func() *Store) {
		s := open()
		for name, shown := range map[string]map[string]string{
			"train-1": {"reason": "OutOfMemory"}, "train-2": {"message": `"reason":"OutOfMemory"`}, "report": {"reason": "Refused"},
		} {
			write(t, s, &Job{ID: uuid.NewString(), Kind: "Job", Namespace: "a", Name: name, State: "Failed", Created: began, Deleted: at(1), Shown: shown})
		}
		for _, c := range []struct {
			query Query
			want  int
		}{
			{Query{Search: "ain-"}, 2}, {Query{Search: "a/rep"}, 1}, {Query{Search: "%"}, 0}, {Query{Search: "train_"}, 0}, {Query{Search: `!\`}, 0},
			{Query{Reasons: []string{"OutOfMemory"}}, 1}, {Query{Search: "rep", Reasons: []string{"OutOfMemory", "Refused"}}, 1},
			{Query{In: []Scope{{"Job", "b"}}}, 0}, {Query{In: []Scope{}}, 0},
		} {
			c.query.Limit = 10
			counted := 0
			for _, n := range must[[]StateCount](t)(s.CountDeletedJobs(t.Context(), &c.query)) {
				counted += n.Count
			}
			if found := must[[]DeletedJob](t)(s.DeletedJobs(t.Context(), &c.query)); len(found) != c.want || counted != c.want {
				t.Errorf("%+v finds %d jobs and counts %d, want %d", c.query, len(found), counted, c.want)
			}
		}
	})
}
