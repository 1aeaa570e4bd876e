package jobs

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// Lookup returns an existing or deleted job with its history, if the caller may see it. The object is nil if the job
// was deleted.
func (a *API) Lookup(ctx context.Context, id string) (*Job, *unstructured.Unstructured, error) {
	job, o, err := a.Get(ctx, id)
	if err == nil {
		a.addHistory(ctx, job)
	}
	if !isNotFound(err) || a.history == nil {
		return job, o, err
	}
	deleted, historyErr := a.getDeletedJob(ctx, id)
	switch {
	case historyErr != nil:
		return nil, nil, historyErr
	case deleted == nil:
		return nil, nil, err
	}
	return &deleted.Body, nil, nil
}
