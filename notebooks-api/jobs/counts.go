package jobs

import (
	"context"

	"muster.sh/muster/notebooks-api/history"
)

// JobCounts holds the numbers of jobs that match a filter.
type JobCounts struct {
	Total       int            `json:"total"`
	States      map[State]int  `json:"states" doc:"The number of jobs in each state. States without jobs are omitted."`
	Reasons     map[Reason]int `json:"reasons" doc:"The number of jobs with each reason. Deleted jobs are not counted."`
	NeedsAction int            `json:"needsAction" doc:"The number of queued and running jobs that need a person to act."`
	Incomplete  bool           `json:"incomplete,omitempty" doc:"True if more than 10,000 deleted jobs match. Only 10,000 are counted."`
}

// CountsResponse is a response that contains job counts.
type CountsResponse struct{ Body JobCounts }

func (c *JobCounts) add(state State, n int) {
	c.Total += n
	c.States[state] += n
}

func (a *API) countJobs(ctx context.Context, f *Filter) (*CountsResponse, error) {
	existing, err := a.listExisting(ctx, f, true)
	if err != nil {
		return nil, err
	}
	counts := JobCounts{States: map[State]int{}, Reasons: map[Reason]int{}}
	for _, j := range existing {
		counts.add(j.job.State, 1)
		if j.reason != "" {
			counts.Reasons[j.reason]++
		}
		if j.isStuck() {
			counts.NeedsAction++
		}
	}
	if a.includesDeleted(f) {
		err = a.countDeleted(ctx, f, &counts)
		counts.Incomplete = counts.Total-len(existing) >= maxScanned
	}
	return &CountsResponse{counts}, err
}

// countDeleted adds up to maxScanned deleted jobs to counts.
func (a *API) countDeleted(ctx context.Context, f *Filter, counts *JobCounts) error {
	if f.Labels != "" || f.Schedule != "" { // The database cannot apply these filters.
		deleted, err := a.listDeleted(ctx, f, nil, maxScanned)
		for i := range deleted {
			counts.add(deleted[i].State, 1)
		}
		return err
	}
	q, err := a.deletedQuery(ctx, f)
	if err != nil || q == nil {
		return err
	}
	q.Limit = maxScanned
	var stored []history.StateCount
	if stored, err = a.history.Store.CountDeletedJobs(ctx, q); err != nil {
		return databaseUnavailable(err)
	}
	for _, c := range stored {
		state := State(c.State)
		if !state.isTerminal() {
			state = Cancelled
		}
		counts.add(state, c.Count)
	}
	return nil
}
