package jobs

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// Reshape is a request to change the number of a job's pods and their resource requests.
type Reshape struct {
	Change
	Body struct {
		Role    string            `json:"role,omitempty" doc:"For a TFJob or a PyTorchJob, the role whose pods are changed, such as worker."`
		Count   int               `json:"count" minimum:"1" maximum:"10000" doc:"The new number of pods."`
		Request explainv1.Amounts `json:"request" doc:"The resource requests of each pod. Resources that are not listed keep their requests."`
	} `nameHint:"ReshapeJobRequest"`
}

// reshapeJob replaces a waiting job with a copy that has different pods. It cancels the old job before it creates the
// new one, so the two never run together.
func (a *API) reshapeJob(ctx context.Context, r *Reshape) (*JobResponse, error) {
	job, err := a.findActive(ctx, &r.Change)
	if err != nil {
		return nil, err
	}
	if state := stateOf(job); state != Queued {
		return nil, problem.New(http.StatusConflict, fmt.Sprintf("the job is not waiting: it is %s", state),
			"Cancel it, and submit it again with other pods.")
	}
	rec, o, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	if _, err := r.version(o); err != nil {
		return nil, err
	}
	changed := o.DeepCopy()
	if err := r.apply(rec.kind, changed); err != nil {
		return nil, err
	}
	s, err := newRetry(rec.kind, changed)
	if err != nil {
		return nil, err
	}
	dryRun := &submission{kind: s.kind, object: s.object.DeepCopy(), dryRun: true}
	if _, err := a.create(ctx, dryRun); err != nil {
		return nil, err
	}
	if _, err := a.cancelJob(ctx, &r.Change); err != nil {
		return nil, err
	}
	resp, err := a.create(ctx, s)
	if err != nil {
		if _, resumeErr := a.resumeJob(ctx, &Change{One: r.One}); resumeErr != nil {
			return nil, problem.New(http.StatusConflict, "the job was cancelled, but its replacement cannot be created: "+err.Error(),
				"Resume the old job, or submit it again.")
		}
		return nil, err
	}
	server.Note(ctx, "replaces", r.ID)
	return resp, nil
}

// apply applies the request to a job's manifest.
func (r *Reshape) apply(kind *jobview.Kind, o *unstructured.Unstructured) error {
	job := kind.Stored(o)
	sets := job.PodSets()
	if len(sets) == 0 || sets[0].SetCount == nil {
		return problem.New(http.StatusConflict, fmt.Sprintf("the pods of this %s cannot be changed through this API", kind.API),
			"Submit it again with another manifest.")
	}
	i := slices.IndexFunc(sets, func(s jobview.PodSet) bool { return s.Role == "" || strings.EqualFold(s.Role, r.Body.Role) })
	if i < 0 {
		return problem.New(http.StatusBadRequest, fmt.Sprintf("the job has no role %.64q", r.Body.Role), "Name one of the roles in its manifest.")
	}
	if r.Body.Request[gpuclaim.GPU] != "" && len(gpuclaim.OfPod(&sets[i].Template.Spec)) > 0 {
		return problem.New(http.StatusConflict, "a GPU share cannot be changed through this API", "Clone the job, and change its GPUs.")
	}
	if err := sets[i].SetCount(o, int64(r.Body.Count)); err != nil {
		return problem.New(http.StatusBadRequest, err.Error(), "Submit it again with another manifest.")
	}
	if len(r.Body.Request) == 0 {
		return nil
	}
	return r.applyRequest(o, slices.Concat(sets[i].TemplatePath, []string{"spec", "containers"}))
}

// applyRequest sets the requests of the pod's only container, and any matching limits. It rejects pods with several
// containers, because it cannot know how to divide the request.
func (r *Reshape) applyRequest(o *unstructured.Unstructured, path []string) error {
	containers, _, err := unstructured.NestedSlice(o.Object, path...)
	if err != nil || len(containers) != 1 {
		return problem.New(http.StatusConflict, "the pods of the job have several containers",
			"Submit it again with a manifest that sets the requests of each container.")
	}
	container, ok := containers[0].(map[string]any)
	if !ok {
		return problem.New(http.StatusConflict, "cannot decode the job's container", "Submit it again with another manifest.")
	}
	for name, text := range r.Body.Request {
		if name == "memory" && text != "0" {
			size, _, err := quantity.ParseSize(text)
			if err != nil {
				return problem.New(http.StatusBadRequest, "request.memory: "+err.Error(), "Correct the request.")
			}
			text = size.String()
		}
		if _, err := quantity.Parse(text); err != nil {
			return problem.New(http.StatusBadRequest, fmt.Sprintf("request: invalid quantity %.64q for %.64s", text, name),
				"Use a value such as 4, 500m or 16Gi.")
		}
		if name == "pods" {
			continue
		}
		for _, section := range []string{"requests", "limits"} {
			_, limited, _ := unstructured.NestedFieldNoCopy(container, "resources", section, name)
			if limited || section == "requests" {
				if err := unstructured.SetNestedField(container, text, "resources", section, name); err != nil {
					return problem.New(http.StatusConflict, err.Error(), "Submit it again with another manifest.")
				}
			}
		}
	}
	return unstructured.SetNestedSlice(o.Object, containers, path...)
}
