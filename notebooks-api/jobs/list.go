package jobs

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/labels"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/notebooks-api/problem"
)

// Filter selects jobs.
type Filter struct {
	Namespace string   `query:"namespace" doc:"Return only jobs in this namespace. Defaults to all namespaces in which you may list jobs."`
	Name      string   `query:"name" doc:"Return only jobs with this name."`
	Search    string   `query:"search" maxLength:"320" doc:"Return only jobs whose NAMESPACE/NAME contains this text, ignoring case."`
	Schedule  string   `query:"schedule" maxLength:"253" doc:"Return only the runs of the schedule with this name or ID. If the server has a database, deleted runs are included."`
	Queue     string   `query:"queue" doc:"Return only jobs that are charged to this queue."`
	User      string   `query:"user" doc:"Return only jobs that this user submitted."`
	Kind      string   `query:"kind" doc:"Return only jobs of this kind, such as SparkApplication."`
	State     []State  `query:"state" doc:"Return only jobs in one of these comma-separated states."`
	Reason    []Reason `query:"reason" maxItems:"32" doc:"Return only jobs with one of these comma-separated reasons."`
	Labels    string   `query:"labels" example:"team=nlp,stage!=test" doc:"Return only jobs that match this label selector, in the syntax of kubectl -l."`
	Since     When     `query:"since" doc:"Return only jobs that were created at or after this time. Use a timestamp, a date, or a duration before now."`
	Before    When     `query:"before" doc:"Return only jobs that were created before this time. Accepts the same formats as since."`
	Gone      bool     `query:"gone" doc:"Also return jobs whose objects were deleted. Their field deleted holds the time of deletion."`
}

func (f *Filter) matches(r *record, selector labels.Selector) bool {
	j := &r.job
	is := func(wanted, actual string) bool { return wanted == "" || wanted == actual }
	return is(f.Namespace, j.Namespace) && is(f.Name, j.Name) && is(f.Queue, j.EffectiveQueue) && is(f.User, j.User) && is(f.Kind, j.Kind) &&
		(len(f.State) == 0 || slices.Contains(f.State, j.State)) &&
		(f.Since.IsZero() || !j.Created.Before(f.Since.Time)) && (f.Before.IsZero() || j.Created.Before(f.Before.Time)) &&
		selector.Matches(r.labels) && f.matchesSchedule(j) &&
		(f.Search == "" || strings.Contains(j.Namespace+"/"+j.Name, strings.ToLower(f.Search)))
}

func (f *Filter) matchesSchedule(j *Job) bool {
	return f.Schedule == "" || j.RunOf != nil && (f.Schedule == j.RunOf.Name || f.Schedule == j.RunOf.ID)
}

func (f *Filter) selector() (labels.Selector, error) {
	selector, err := labels.Parse(f.Labels)
	if err != nil {
		return nil, problem.New(http.StatusBadRequest, "labels: "+err.Error(), "Use the syntax of kubectl -l, such as team=nlp.")
	}
	return selector, nil
}

// includesDeleted reports whether a filter also selects deleted jobs.
func (a *API) includesDeleted(f *Filter) bool { return f.Gone || f.Schedule != "" && a.history != nil }

// podDetail holds the values of a job that lists filter and sort by, and that depend on whether the caller may list pods.
type podDetail struct {
	reason      Reason
	needsAction bool
	requests    map[string]string
}

func (j *Job) podDetail() podDetail { return podDetail{j.Reason, j.NeedsAction, j.Requests} }

// listed is a job that matches a filter.
type listed struct {
	job *Job
	podDetail
	// record is nil for a deleted job.
	record *record
}

// isStuck reports whether a queued or running job needs a person to act.
func (j listed) isStuck() bool {
	return j.needsAction && (j.job.State == Queued || j.job.State == Running)
}

// listExisting returns the jobs in the index that match a filter and that the caller may see. If withPods is set, or
// if the filter has reasons, it includes the detail from pods in the namespaces where the caller may list pods.
func (a *API) listExisting(ctx context.Context, f *Filter, withPods bool) ([]listed, error) {
	selector, err := f.selector()
	if err != nil {
		return nil, err
	}
	found := slices.DeleteFunc(a.index.all(), func(r *record) bool { return !f.matches(r, selector) })
	canSee, err := a.visible(ctx, f.Namespace, found)
	if err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(r *record) bool { return !canSee(r) })
	var seesPods map[string]bool
	if withPods || len(f.Reason) > 0 {
		if seesPods, err = a.podAccess(ctx, found); err != nil {
			return nil, err
		}
	}
	jobs := make([]listed, 0, len(found))
	for _, r := range slices.Backward(found) {
		j := listed{&r.job, r.job.podDetail(), r}
		if seesPods[r.job.Namespace] {
			j.podDetail = r.withPods
		}
		if len(f.Reason) == 0 || slices.Contains(f.Reason, j.reason) {
			jobs = append(jobs, j)
		}
	}
	return jobs, nil
}

// podAccess reports for the namespace of each job whether the caller may list pods there.
func (a *API) podAccess(ctx context.Context, jobs []*record) (map[string]bool, error) {
	everywhere, err := a.access.May(ctx, "list", podResource, "")
	allowed := map[string]bool{}
	for _, r := range jobs {
		namespace := r.job.Namespace
		if _, known := allowed[namespace]; known || err != nil {
			continue
		}
		if allowed[namespace] = everywhere; !everywhere {
			allowed[namespace], err = a.access.May(ctx, "list", podResource, namespace)
		}
	}
	return allowed, err
}

// firstPage sorts the jobs that come after position from. It returns up to limit jobs, and the cursor of the next page.
func (o order) firstPage(jobs []listed, from *position, limit int) (page []listed, next string) {
	type placed struct {
		position
		job *listed
	}
	sorted := make([]placed, 0, len(jobs))
	for i := range jobs {
		if p := o.position(jobs[i]); from == nil || o.compare(*from, p) < 0 {
			sorted = append(sorted, placed{p, &jobs[i]})
		}
	}
	slices.SortFunc(sorted, func(a, b placed) int { return o.compare(a.position, b.position) })
	if len(sorted) > limit {
		sorted, next = sorted[:limit], o.cursor(sorted[limit-1].position)
	}
	for _, p := range sorted {
		page = append(page, *p.job)
	}
	return page, next
}

// maxScanned limits the deleted jobs that one request counts, or sorts in an order that the database cannot provide.
const maxScanned = 10_000

// deletedCandidates returns the deleted jobs that can be on the page after position from. incomplete reports that it
// has omitted older jobs because of maxScanned.
func (a *API) deletedCandidates(ctx context.Context, r *ListRequest, o order, from *position) (jobs []Job, incomplete bool, err error) {
	if o.sort != newestFirst && o.sort != byState {
		jobs, err = a.listDeleted(ctx, &r.Filter, nil, maxScanned)
		return jobs, len(jobs) == maxScanned, err
	}
	if from != nil && o.sort == byState && from.number < rankFinished {
		from = nil // All deleted jobs have finished, so they come after this position.
	}
	jobs, err = a.listDeleted(ctx, &r.Filter, from, r.Limit+1)
	return jobs, false, err
}

func (a *API) listJobs(ctx context.Context, r *ListRequest) (*List, error) {
	o, from, err := parseCursor(r.Sort, r.Cursor)
	if err != nil {
		return nil, err
	}
	jobs, err := a.listExisting(ctx, &r.Filter, o.sort != newestFirst)
	if err != nil {
		return nil, err
	}
	list := &List{}
	if a.includesDeleted(&r.Filter) {
		var deleted []Job
		if deleted, list.Body.Incomplete, err = a.deletedCandidates(ctx, r, o, from); err != nil {
			return nil, err
		}
		for i := range deleted {
			jobs = append(jobs, listed{job: &deleted[i], podDetail: deleted[i].podDetail()})
		}
	}
	jobs, list.Body.Next = o.firstPage(jobs, from, r.Limit)
	list.Body.Items = make([]Job, len(jobs))
	starts := sync.OnceValue(func() schedulerclient.Starts { return a.scheduler.Starts(ctx, r.Namespace) }) // The scheduler checks access.
	for i, j := range jobs {
		if j.record == nil {
			list.Body.Items[i] = *j.job
			continue
		}
		view, pods, err := a.viewWithPods(ctx, j.record)
		if err != nil {
			return nil, err
		}
		if r.Starts && view.State == Queued && a.scheduler != nil {
			view.showStart(starts(), pods)
		}
		list.Body.Items[i] = view
	}
	return list, a.addLastRuns(ctx, list.Body.Items)
}

// showStart sets the likely start of a queued job.
func (j *Job) showStart(starts schedulerclient.Starts, pods []jobview.PodStatus) {
	names := make([]string, len(pods))
	for i := range pods {
		names[i] = pods[i].Name
	}
	start := starts.Of(j.Namespace, j.Kind+"/"+j.Name, cause.Code(j.Cause), names)
	j.LikelyStart, j.WhyNoEstimate = start.Likely, start.WhyNone
}

// scope is a job kind in a namespace, the unit in which access to jobs is checked.
type scope struct {
	kind      *jobview.Kind
	namespace string
}

const (
	// maxScopes limits the access reviews for one request, and maxConcurrentReviews limits how many run concurrently.
	maxScopes            = 1024
	maxConcurrentReviews = 16
)

// visible returns a predicate that reports whether the caller may list a job.
func (a *API) visible(ctx context.Context, namespace string, found []*record) (func(*record) bool, error) {
	scopes := map[scope]bool{}
	everywhere := map[*jobview.Kind]bool{}
	for _, r := range found {
		scopes[scope{r.kind, r.job.Namespace}] = false
	}
	if namespace != "" {
		for _, kind := range kinds {
			scopes[scope{kind, namespace}] = false
		}
	} else { // One cluster-wide review per kind is enough for administrators.
		for _, kind := range kinds {
			allowed, err := a.access.May(ctx, "list", kind.Resource().GroupResource(), "")
			if err != nil {
				return nil, err
			}
			everywhere[kind] = allowed
		}
	}
	var unchecked []scope
	for p := range scopes {
		if !everywhere[p.kind] {
			unchecked = append(unchecked, p)
		}
	}
	if len(unchecked) > maxScopes {
		return nil, problem.New(http.StatusBadRequest,
			fmt.Sprintf("cannot check your permissions because more than %d namespaces have jobs", maxScopes/len(kinds)), "Specify a namespace.")
	}
	allowed := make([]bool, len(unchecked))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxConcurrentReviews)
	for i, p := range unchecked {
		group.Go(func() (err error) {
			allowed[i], err = a.access.May(ctx, "list", p.kind.Resource().GroupResource(), p.namespace)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	for i, p := range unchecked {
		scopes[p] = allowed[i]
	}
	if namespace != "" && !slices.Contains(allowed, true) {
		return nil, problem.New(http.StatusForbidden, fmt.Sprintf("you do not have permission to list jobs in namespace %s", namespace),
			"Ask an administrator of the namespace for permission, for example through the Kubernetes role view.")
	}
	return func(r *record) bool { return everywhere[r.kind] || scopes[scope{r.kind, r.job.Namespace}] }, nil
}
