package jobs

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
)

// Change identifies a job to change, with an optional precondition.
type Change struct {
	One
	IfMatch string `header:"If-Match" maxLength:"64" doc:"Change the job only if its current ETag has this value."`
}

// version returns the resource version that the object must have, or an empty string if any version is accepted.
func (c *Change) version(o *unstructured.Unstructured) (string, error) {
	switch c.IfMatch {
	case "", "*":
		return "", nil
	case etag(o):
		return o.GetResourceVersion(), nil
	}
	return "", preconditionFailed()
}

func preconditionFailed() error {
	return problem.New(http.StatusPreconditionFailed, "the job has changed since you read it", "Get the job again, and send its new ETag.")
}

// findActive returns the job to change, or a problem if it has ended.
func (a *API) findActive(ctx context.Context, c *Change) (*jobview.Job, error) {
	rec, o, err := a.find(ctx, c.ID)
	if err != nil {
		return nil, err
	}
	job := rec.kind.Stored(o)
	if job.Ended {
		return nil, problem.New(http.StatusConflict, fmt.Sprintf("the job has ended: it is %s", stateOf(&job)),
			"POST …:retry runs it again as a new job.")
	}
	return &job, nil
}

// cancelJob suspends a job permanently and records the user. Unlike a deleted job, a cancelled job can still be
// inspected, and no controller recreates its pods.
func (a *API) cancelJob(ctx context.Context, c *Change) (*JobResponse, error) {
	if r := a.index.get(c.ID); r != nil && r.stored.Ended {
		if patch := r.stored.StopLeftoversPatch(a.index.status(r).Pods); patch != nil {
			return a.stopLeftovers(ctx, c, patch)
		}
	}
	job, err := a.findActive(ctx, c)
	if err != nil {
		return nil, err
	}
	if !job.CanSuspend() {
		if err := a.delete(ctx, c); err != nil {
			return nil, err
		}
		view := newJobView(job)
		view.State, view.Reason, view.Cause, view.Message = Cancelled, "", "", "deleted, because it cannot be suspended"
		return &JobResponse{Status: http.StatusOK, Body: view}, nil
	}
	return a.suspend(ctx, c, job, job.Suspension(true, auth.From(ctx).Name))
}

func (a *API) stopLeftovers(ctx context.Context, c *Change, patch []byte) (*JobResponse, error) {
	r, o, err := a.find(ctx, c.ID)
	if err == nil {
		_, err = c.version(o)
	}
	if err != nil {
		return nil, err
	}
	job := r.kind.Stored(o)
	return a.applyPatch(ctx, &job, patch)
}

func (a *API) suspendJob(ctx context.Context, c *Change) (*JobResponse, error) {
	return a.pause(ctx, c, true)
}

func (a *API) resumeJob(ctx context.Context, c *Change) (*JobResponse, error) {
	return a.pause(ctx, c, false)
}

func (a *API) pause(ctx context.Context, c *Change, suspended bool) (*JobResponse, error) {
	job, err := a.findActive(ctx, c)
	if err != nil {
		return nil, err
	}
	if !job.CanSuspend() {
		return nil, problem.New(http.StatusConflict, "the job cannot be suspended or resumed: it was started by spark-submit, or it is a "+
			"RayJob on an existing cluster", "POST …:cancel ends it.")
	}
	return a.suspend(ctx, c, job, job.Suspension(suspended, ""))
}

func (a *API) suspend(ctx context.Context, c *Change, job *jobview.Job, s jobview.Suspension) (*JobResponse, error) {
	if err := checkOwner(job); err != nil {
		return nil, err
	}
	o := &unstructured.Unstructured{}
	o.SetResourceVersion(job.Object.GetResourceVersion())
	version, err := c.version(o)
	if err != nil {
		return nil, err
	}
	if s.Owner != nil {
		if err := a.patchOwner(ctx, s.Owner, s.OwnerPatch); err != nil {
			return nil, err
		}
	}
	if version != "" {
		s.Patch["metadata"].(map[string]any)["resourceVersion"] = version
	}
	patch, err := json.Marshal(s.Patch)
	if err != nil {
		return nil, err
	}
	return a.applyPatch(ctx, job, patch)
}

func (a *API) applyPatch(ctx context.Context, job *jobview.Job, patch []byte) (*JobResponse, error) {
	patched, err := a.objects.Resource(job.Kind.Resource()).Namespace(job.Object.GetNamespace()).
		Patch(ctx, job.Object.GetName(), types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
	if apierrors.IsConflict(err) {
		return nil, preconditionFailed()
	}
	if err != nil {
		return nil, problem.Of(err)
	}
	a.index.put(job.Kind, patched)
	view, err := a.viewFromObject(ctx, job.Kind, patched)
	return &JobResponse{Status: http.StatusOK, ETag: etag(patched), Body: view}, err
}

func (a *API) patchOwner(ctx context.Context, target *metav1.PartialObjectMetadata, fields map[string]any) error {
	patch, err := json.Marshal(fields)
	if err != nil {
		return err
	}
	resource, _ := meta.UnsafeGuessKindToResource(target.GroupVersionKind())
	_, err = a.objects.Resource(resource).Namespace(target.Namespace).Patch(ctx, target.Name, types.MergePatchType, patch,
		metav1.PatchOptions{FieldManager: fieldManager})
	return problem.Of(err)
}

func (a *API) deleteJob(ctx context.Context, c *Change) (*struct{}, error) {
	return nil, a.delete(ctx, c)
}

// delete deletes a job. If a controlling object would recreate the job, it deletes that object instead.
func (a *API) delete(ctx context.Context, c *Change) error {
	rec, o, err := a.find(ctx, c.ID)
	if err != nil {
		return err
	}
	version, err := c.version(o)
	if err != nil {
		return err
	}
	if err := checkOwner(new(rec.kind.Stored(o))); err != nil {
		return err
	}
	target, options := rec.kind.Deletion(o)
	if version != "" && options.Preconditions != nil {
		options.Preconditions.ResourceVersion = &version
	}
	resource, _ := meta.UnsafeGuessKindToResource(target.GroupVersionKind())
	err = a.objects.Resource(resource).Namespace(target.Namespace).Delete(ctx, target.Name, options)
	if apierrors.IsConflict(err) {
		return preconditionFailed()
	}
	if apierrors.IsNotFound(err) {
		return nil // It was already deleted.
	}
	return problem.Of(err)
}

// checkOwner refuses a change to a part of another job.
func checkOwner(job *jobview.Job) error {
	if err := job.CheckOwner(); err != nil {
		return problem.New(http.StatusConflict, err.Error(), "")
	}
	return nil
}
