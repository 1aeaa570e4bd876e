package jobs

import (
	"context"
	"io"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
)

// What follows is for other parts of the API that speak of jobs in words of their own. As everywhere,
// the caller in the context may do what his rights allow.

// Submit creates the job of a manifest, or returns the one that the caller has submitted with the same
// key before.
func (a *API) Submit(ctx context.Context, manifest []byte, key string) (*Job, error) {
	told, err := a.submitJob(ctx, &SubmitRequest{Key: key, RawBody: manifest})
	if err != nil {
		return nil, err
	}
	return &told.Body, nil
}

// Labelled is a job with the labels of its object.
type Labelled struct {
	Job
	Labels map[string]string
}

// Select returns all jobs that fit and that the caller may see, the oldest first.
func (a *API) Select(ctx context.Context, f *Filter) ([]Labelled, error) {
	chosen, err := labels.Parse(f.Labels)
	if err != nil {
		return nil, err
	}
	found := slices.DeleteFunc(a.index.all(), func(r *record) bool { return !f.matches(r, chosen) })
	sees, err := a.visible(ctx, f.Namespace, found)
	if err != nil {
		return nil, err
	}
	selected := []Labelled{}
	for _, r := range found {
		if !sees(r) {
			continue
		}
		job, err := a.view(ctx, r)
		if err != nil {
			return nil, err
		}
		selected = append(selected, Labelled{job, r.labels})
	}
	return selected, nil
}

// Look returns a job, and its object as it is now.
func (a *API) Look(ctx context.Context, id string) (*Job, *unstructured.Unstructured, error) {
	its, o, err := a.find(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	job, err := a.viewOfObject(ctx, its.kind, o)
	return &job, o, err
}

// Log opens so many last lines of the log of a job's driver, chief or first pod.
func (a *API) Log(ctx context.Context, id string, lines int64) (io.ReadCloser, error) {
	log, _, err := a.openLog(ctx, &LogRequest{One: One{id}, Tail: lines})
	return log, err
}

// Remove deletes a job and everything that belongs to it.
func (a *API) Remove(ctx context.Context, id string) error {
	return a.delete(ctx, &Change{One: One{id}})
}
