package jobs

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/jobview"
)

// maxPodStatuses bounds the pods in a response. Pods with a problem come first.
const maxPodStatuses = 200

// show copies a status into the response.
func (j *Job) show(s *jobview.Status) {
	j.State, j.Reason, j.Cause, j.Message, j.NeedsAction = State(s.State), Reason(s.Reason), string(s.Cause), s.Message, s.NeedsAction
	j.EffectiveQueue, j.Requests = s.Queue, nil
	for name, amount := range s.Requests {
		if j.Requests == nil {
			j.Requests = map[string]string{}
		}
		j.Requests[string(name)] = amount.String()
	}
}

// notePeak remembers the highest requests, which outlast the pods.
func (j *Job) notePeak(requests corev1.ResourceList) {
	for name, amount := range requests {
		if peak, _ := resource.ParseQuantity(j.PeakRequests[string(name)]); amount.Cmp(peak) > 0 {
			raised := map[string]string{}
			maps.Copy(raised, j.PeakRequests) // Earlier records share the map.
			raised[string(name)], j.PeakRequests = amount.String(), raised
		}
	}
}

// maxOOMKilled bounds Job.OOMKilled.
const maxOOMKilled = 10

// noteOOMKills remembers the pods that ran out of memory. A Spark driver deletes such a pod at once, and can still succeed.
func (j *Job) noteOOMKills(pods []jobview.PodStatus) {
	for i := range pods {
		if p := &pods[i]; j.isNewOOMKill(p) {
			j.OOMKilled = append(slices.Clip(j.OOMKilled), p.Role) // Earlier records share the slice.
		}
	}
}

// isNewOOMKill reports whether noteOOMKills adds a pod. A pod that is older than the job belongs to an earlier job.
func (j *Job) isNewOOMKill(p *jobview.PodStatus) bool {
	return p.OOMKilled && !p.Created().Before(j.Created) && len(j.OOMKilled) < maxOOMKilled && !slices.Contains(j.OOMKilled, p.Role)
}

// compute sets the status of a record from the observed cluster state. record.job gets the status for callers who may
// not list pods: only the state, and the cause of a failure. The reason why pods are waiting is stored in record.wait.
func (x *Index) compute(r *record) {
	seen := x.observed(r)
	s := r.stored.Status(seen)
	r.job.noteOOMKills(s.Pods)
	r.job.noteStart(s.Pods)
	r.job.show(&s)
	r.job.noteRequeue(time.Now(), r.stored.EvictedAt(), s.Pods)
	r.job.noteRelease(time.Now())
	if r.kind.RunsSpark() { // The object does not state the requests.
		r.job.notePeak(s.Requests)
	}
	r.withPods = r.job.podDetail()
	if r.wait = ""; s.State != jobview.Failed {
		own := r.stored.Status(jobview.Observed{NamespaceQueue: seen.NamespaceQueue})
		if s.Message != own.Message {
			r.wait = s.Message
		}
		if own.State != s.State {
			if own.State, own.Reason = s.State, ""; !own.NeedsAction { // A problem such as an invalid annotation is shown in every job state.
				own.Cause = ""
			}
		}
		own.Queue = s.Queue
		s = own
	}
	r.job.show(&s)
	x.inheritUser(r)
}

// status returns the full current status of a job.
func (x *Index) status(r *record) jobview.Status {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return r.stored.Status(x.observed(r))
}

// view returns a job as the caller may see it in a list.
func (a *API) view(ctx context.Context, r *record) (Job, error) {
	job, _, err := a.viewWithPods(ctx, r)
	return job, err
}

// viewWithPods also returns the pods of the job, if the caller may list pods.
func (a *API) viewWithPods(ctx context.Context, r *record) (Job, []jobview.PodStatus, error) {
	job, s := r.job, a.index.status(r)
	job.Schedule = r.stored.Timing(time.Now())
	if len(s.Pods) == 0 && s.Message == job.Message {
		return job, nil, nil
	}
	allowed, err := a.access.May(ctx, "list", podResource, job.Namespace)
	if !allowed {
		return job, nil, err
	}
	job.show(&s)
	return job, s.Pods, err
}

// viewFromObject returns the API representation of a job's object, including its pods.
func (a *API) viewFromObject(ctx context.Context, kind *jobview.Kind, o *unstructured.Unstructured) (Job, error) {
	r := newRecord(kind, o)
	a.index.mu.RLock()
	if known := a.index.byID[r.job.ID]; known != nil {
		r.job.inherit(&known.job)
	}
	a.index.compute(r)
	a.index.mu.RUnlock()
	job, pods, err := a.viewWithPods(ctx, r)
	slices.SortFunc(pods, func(a, b jobview.PodStatus) int {
		return cmp.Or(cmp.Compare(min(len(b.Cause), 1), min(len(a.Cause), 1)), jobview.CompareRoles(a.Role, b.Role), cmp.Compare(a.Name, b.Name))
	})
	job.PodStatuses, job.Report = pods[:min(len(pods), maxPodStatuses)], r.report
	return job, err
}
