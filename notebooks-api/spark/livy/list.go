package livy

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"golang.org/x/sync/errgroup"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/notebooks-api/jobs"
)

// Range selects a page of a list.
type Range struct {
	From int `query:"from" minimum:"0" doc:"The number of items to skip."`
	Size int `query:"size" default:"100" doc:"The maximum number of items in the response. A negative number or a number above 1000 means 1000."`
}

// maxPage limits the items in a page of a list.
const maxPage = 1000

// page returns the part of all that r selects.
func page[T any](all []T, r Range) []T {
	if r.Size < 0 || r.Size > maxPage {
		r.Size = maxPage
	}
	start := min(r.From, len(all))
	return all[start:min(start+r.Size, len(all))]
}

// describeEach reads the objects of jobs, and returns the description of each job that still exists. label is the
// label that holds the Livy ID.
func describeEach[T any](ctx context.Context, a *API, label string, selected []jobs.Labelled,
	describe func(context.Context, *found) (T, error)) ([]T, error) {
	const maxConcurrent = 8
	described := make([][]T, len(selected))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrent)
	for i := range selected {
		group.Go(func() error {
			job, object, err := a.jobs.Get(ctx, selected[i].ID)
			if isNotFound(err) {
				return nil // The job was just deleted.
			}
			if err != nil {
				return err
			}
			item, err := describe(ctx, &found{job: job, object: object, id: parseID(selected[i].Labels[label])})
			described[i] = []T{item}
			return err
		})
	}
	err := group.Wait()
	return append([]T{}, slices.Concat(described...)...), err
}

// Batches is a page of batches.
type Batches struct {
	Body struct {
		From     int     `json:"from"`
		Total    int     `json:"total"`
		Sessions []Batch `json:"sessions"`
	} `nameHint:"LivyBatchList"`
}

func (a *API) listBatches(ctx context.Context, r *Range) (*Batches, error) {
	all, err := a.jobs.Select(ctx, &jobs.Filter{Labels: v1alpha1.LivyBatchLabel})
	if err != nil {
		return nil, err
	}
	list := &Batches{}
	list.Body.From, list.Body.Total = r.From, len(all)
	list.Body.Sessions, err = describeEach(ctx, a, v1alpha1.LivyBatchLabel, page(all, *r), func(ctx context.Context, f *found) (Batch, error) {
		return describeBatch(ctx, f), nil
	})
	return list, err
}

// Sessions is a page of sessions.
type Sessions struct {
	Body struct {
		From     int       `json:"from"`
		Total    int       `json:"total"`
		Sessions []Session `json:"sessions"`
	} `nameHint:"LivySessionList"`
}

// listSessions returns ended sessions last, because sparkmagic reads only the first page.
func (a *API) listSessions(ctx context.Context, r *Range) (*Sessions, error) {
	all, err := a.jobs.Select(ctx, &jobs.Filter{Labels: v1alpha1.LivySessionLabel})
	if err != nil {
		return nil, err
	}
	rank := map[jobs.State]int{jobs.Succeeded: 1, jobs.Failed: 1, jobs.Cancelled: 1}
	slices.SortStableFunc(all, func(a, b jobs.Labelled) int { return cmp.Compare(rank[a.State], rank[b.State]) })
	list := &Sessions{}
	list.Body.From, list.Body.Total = r.From, len(all)
	list.Body.Sessions, err = describeEach(ctx, a, v1alpha1.LivySessionLabel, page(all, *r), a.listedSession)
	return list, err
}

// listedSession describes a session for a list. One driver that does not respond must not hide the other sessions.
func (a *API) listedSession(ctx context.Context, target *found) (Session, error) {
	s, err := a.describeSession(ctx, target)
	if statusOf(err) >= http.StatusInternalServerError {
		s.State, s.Log, err = "busy", []string{err.Error()}, nil
	}
	return s, err
}
