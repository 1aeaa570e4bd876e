package jobs

import (
	"context"
	"io"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"muster.sh/muster/internal/spark/defaults"
)

// The methods in this file are for packages that expose jobs through other APIs, such as Livy. They act with the
// permissions of the caller in the context.

// Submit creates a job from a manifest. If the caller has already submitted a job with the same idempotency key, it
// returns that job.
func (a *API) Submit(ctx context.Context, manifest []byte, key string) (*Job, error) {
	resp, err := a.submitJob(ctx, &SubmitRequest{SubmitParameters: SubmitParameters{Key: key}, RawBody: manifest})
	if err != nil {
		return nil, err
	}
	return &resp.Body, nil
}

// Labelled is a job with the labels of its object.
type Labelled struct {
	Job
	Labels map[string]string
}

// Select returns all jobs that match f and that the caller may see, oldest first.
func (a *API) Select(ctx context.Context, f *Filter) ([]Labelled, error) {
	selector, err := labels.Parse(f.Labels)
	if err != nil {
		return nil, err
	}
	found := slices.DeleteFunc(a.index.all(), func(r *record) bool { return !f.matches(r, selector) })
	canSee, err := a.visible(ctx, f.Namespace, found)
	if err != nil {
		return nil, err
	}
	selected := []Labelled{}
	for _, r := range found {
		if !canSee(r) {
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

// Get returns a job and its current object.
func (a *API) Get(ctx context.Context, id string) (*Job, *unstructured.Unstructured, error) {
	rec, o, err := a.find(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	job, err := a.viewFromObject(ctx, rec.kind, o)
	return &job, o, err
}

// Log opens the last lines of the log of a job's driver, chief or first pod.
func (a *API) Log(ctx context.Context, id string, lines int64) (io.ReadCloser, error) {
	log, _, err := a.openLog(ctx, &LogRequest{One: One{id}, Tail: lines})
	return log, err
}

// Remove deletes a job and everything that belongs to it.
func (a *API) Remove(ctx context.Context, id string) error {
	return a.delete(ctx, &Change{One: One{id}})
}

// SparkDefaults returns the Spark defaults of a namespace that the caller may read.
func (a *API) SparkDefaults(ctx context.Context, namespace string) defaults.Set {
	return defaults.Peek(ctx, a.objects, namespace)
}
