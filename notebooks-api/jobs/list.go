package jobs

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/labels"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/problem"
)

// Filter selects jobs.
type Filter struct {
	Namespace string  `query:"namespace" doc:"Return only jobs in this namespace. Defaults to all namespaces in which you may list jobs."`
	Name      string  `query:"name" doc:"Return only jobs with this name."`
	Schedule  string  `query:"schedule" maxLength:"253" doc:"Return only the runs of the schedule with this name or ID. If the server has a database, deleted runs are included."`
	Queue     string  `query:"queue" doc:"Return only jobs that are charged to this queue."`
	User      string  `query:"user" doc:"Return only jobs that this user submitted through this API."`
	Kind      string  `query:"kind" doc:"Return only jobs of this kind, such as SparkApplication."`
	State     []State `query:"state" doc:"Return only jobs in one of these comma-separated states."`
	Labels    string  `query:"labels" example:"team=nlp,stage!=test" doc:"Return only jobs that match this label selector, in the syntax of kubectl -l."`
	Since     When    `query:"since" doc:"Return only jobs that were created at or after this time. Use a timestamp, a date, or a duration before now."`
	Before    When    `query:"before" doc:"Return only jobs that were created before this time. Accepts the same formats as since."`
	Gone      bool    `query:"gone" doc:"Also return jobs whose objects were deleted. Their field deleted holds the time of deletion."`
}

func (f *Filter) matches(r *record, selector labels.Selector) bool {
	j := &r.job
	is := func(wanted, actual string) bool { return wanted == "" || wanted == actual }
	return is(f.Namespace, j.Namespace) && is(f.Name, j.Name) && is(f.Queue, j.EffectiveQueue) && is(f.User, j.User) && is(f.Kind, j.Kind) &&
		(len(f.State) == 0 || slices.Contains(f.State, j.State)) &&
		(f.Since.IsZero() || !j.Created.Before(f.Since.Time)) && (f.Before.IsZero() || j.Created.Before(f.Before.Time)) &&
		selector.Matches(r.labels) && f.matchesSchedule(j)
}

func (f *Filter) matchesSchedule(j *Job) bool {
	return f.Schedule == "" || j.RunOf != nil && (f.Schedule == j.RunOf.Name || f.Schedule == j.RunOf.ID)
}

// position is the sort key of a job in lists. It stays valid when other jobs are added or deleted.
type position struct {
	created time.Time
	id      string
}

func (p position) String() string {
	return base64.RawURLEncoding.EncodeToString([]byte(strconv.FormatInt(p.created.Unix(), 10) + " " + p.id))
}

func parseCursor(cursor string) (position, error) {
	text, err := base64.RawURLEncoding.DecodeString(cursor)
	at, id, ok := strings.Cut(string(text), " ")
	seconds, notNumber := strconv.ParseInt(at, 10, 64)
	if err != nil || !ok || notNumber != nil {
		return position{}, invalidCursor()
	}
	return position{time.Unix(seconds, 0).UTC(), id}, nil
}

func invalidCursor() error {
	return problem.New(http.StatusBadRequest, "invalid cursor",
		"Send the value of next from the previous page, or no cursor for the first page.")
}

// before returns the jobs that are older than position p.
func before(all []*record, p position) []*record {
	at, _ := slices.BinarySearchFunc(all, &record{job: Job{Created: p.created, ID: p.id}}, byAge)
	return all[:at]
}

// page returns a page of the jobs that the caller may see, newest first, and the cursor of the next page.
func (a *API) page(ctx context.Context, f *Filter, cursor string, limit int) (jobs []Job, next string, err error) {
	selector, err := labels.Parse(f.Labels)
	if err != nil {
		return nil, "", problem.New(http.StatusBadRequest, "labels: "+err.Error(), "Use the syntax of kubectl -l, such as team=nlp.")
	}
	all := a.index.all()
	var from *position
	if cursor != "" {
		start, err := parseCursor(cursor)
		if err != nil {
			return nil, "", err
		}
		from, all = &start, before(all, start)
	}
	found := slices.DeleteFunc(all, func(r *record) bool { return !f.matches(r, selector) })
	canSee, err := a.visible(ctx, f.Namespace, found)
	if err != nil {
		return nil, "", err
	}
	jobs = []Job{}
	for _, r := range slices.Backward(found) {
		if !canSee(r) {
			continue
		}
		job, err := a.view(ctx, r)
		if err != nil {
			return nil, "", err
		}
		if jobs = append(jobs, job); len(jobs) > limit {
			break
		}
	}
	if f.Gone || f.Schedule != "" && a.history != nil {
		gone, err := a.listDeleted(ctx, f, selector, from, limit+1)
		if err != nil {
			return nil, "", err
		}
		jobs = append(jobs, gone...)
		slices.SortFunc(jobs, func(a, b Job) int { return byAge(&record{job: b}, &record{job: a}) })
	}
	if len(jobs) > limit {
		jobs = jobs[:limit]
		last := jobs[limit-1]
		next = position{last.Created, last.ID}.String()
	}
	return jobs, next, nil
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
