package lifecycle

import (
	"context"
	"errors"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
)

// byName is the name of the cache index that finds jobs by the results of namesOf.
const byName = "names"

// namesOf returns the names in a dependency that can lead to a job: the result of after.Names, and the name and ID of
// the job's schedule.
func namesOf(o client.Object) []string {
	names := after.Names(o)
	if owner := after.ScheduleOf(o); owner != nil {
		names = append(names, owner.Name, string(owner.UID))
	}
	return names
}

// finder finds the jobs and schedules that dependencies refer to, for one decision.
type finder struct {
	*Reconciler
	namespace string
	// live makes the finder complete the cached matches from the API server. Each kind has its own cache, so the caches
	// can show a job without the upstream run or retry that was created just before it.
	live  bool
	found map[after.Reference][]after.Job
	// reruns holds the current retries and manual runs of each kind that the finder has listed.
	reruns map[*jobview.Kind][]client.Object
	// err holds the errors of all requests. If it is set, the results are incomplete.
	err error
}

func (r *Reconciler) newFinder(namespace string, live bool) *finder {
	return &finder{
		Reconciler: r, namespace: namespace, live: live, found: map[after.Reference][]after.Job{}, reruns: map[*jobview.Kind][]client.Object{},
	}
}

// find returns the jobs and schedules that match a reference.
func (f *finder) find(ctx context.Context, ref after.Reference) []after.Job {
	if _, known := f.found[ref]; !known {
		f.found[ref] = f.findJobs(ctx, ref)
		for _, other := range f.watched() {
			if k := other.scheduleKind; k != nil && (ref.Kind == "" || ref.Kind == k.Name) {
				f.found[ref] = append(f.found[ref], f.findSchedules(ctx, other.Reconciler, ref.Name)...)
			}
		}
	}
	return f.found[ref]
}

// findJobs returns the jobs that match a reference. A deleted job matches only if no existing job matches, or if it is
// the recorded retry of an existing job. A job that is part of another job has the lowest priority: for example, a
// RayJob creates a submitter Job with the same name.
func (f *finder) findJobs(ctx context.Context, ref after.Reference) []after.Job {
	var existing, deleted, parts []after.Job
	for _, other := range f.watched() {
		k := other.kind
		if ref.Kind != "" && ref.Kind != k.Name {
			continue
		}
		matches := func(o client.Object) bool { return slices.Contains(after.Names(o), ref.Name) }
		objects := f.cached(ctx, other.Client, k, ref.Name, matches)
		last, wasDeleted := f.deleted.find(k, f.namespace, ref.Name)
		if f.live && (len(objects) > 0 || wasDeleted) {
			objects = f.refresh(ctx, other.Reconciler, objects, ref.Name, matches)
		}
		for _, o := range objects {
			if jobview.IsPartOfJob(o) {
				parts = append(parts, describe(k, o))
			} else {
				existing = append(existing, f.describe(ctx, k, o))
			}
			for _, retry := range after.RerunsOf(o, k.Name) {
				if !slices.ContainsFunc(objects, func(o client.Object) bool { return o.GetUID() == retry.ID }) {
					existing = append(existing, retry)
				}
			}
		}
		switch {
		case !wasDeleted || len(objects) > 0:
		case last.isPart:
			parts = append(parts, last.Job)
		default:
			deleted = append(deleted, last.Job)
		}
	}
	switch {
	case len(existing) > 0:
		return existing
	case len(deleted) > 0:
		return deleted
	}
	return parts
}

// findSchedules returns the schedules with a name or ID that create the jobs of a reconciler, with their runs.
func (f *finder) findSchedules(ctx context.Context, runs *Reconciler, name string) (found []after.Job) {
	k := runs.scheduleKind
	for _, o := range f.cached(ctx, runs.Client, k, name, func(o client.Object) bool { return slices.Contains(after.Names(o), name) }) {
		if f.live { // Read the schedule before its runs, so that no run that its status names is missed.
			if o = f.get(ctx, runs.Live, k, o.GetName()); o == nil {
				continue
			}
		}
		view, id := k.Of(o), string(o.GetUID())
		schedule := view.Upstream(time.Now())
		isRun := func(run client.Object) bool {
			owner := after.ScheduleOf(run)
			return owner != nil && string(owner.UID) == id
		}
		objects := f.cached(ctx, runs.Client, k.Runs, id, isRun)
		if f.live {
			objects = f.refresh(ctx, runs, objects, schedule.Last.Name, isRun)
		}
		for _, run := range objects {
			schedule.Runs = append(schedule.Runs, f.describe(ctx, k.Runs, run))
		}
		if last, wasDeleted := f.deleted.find(k.Runs, f.namespace, id); wasDeleted {
			schedule.Runs = append(schedule.Runs, last.Job)
		}
		found = append(found, after.Job{Reference: after.Reference{Kind: k.Name, Name: o.GetName()}, ID: o.GetUID(), Schedule: schedule})
	}
	return found
}

func describe(k *jobview.Kind, o client.Object) after.Job {
	return jobview.Awaitable.Describe(o, k.Name, endOf(k, o))
}

// cached returns the matching objects among the objects that the index byName holds for a name.
func (f *finder) cached(
	ctx context.Context, c client.Client, k *jobview.Kind, name string, matches func(client.Object) bool,
) []client.Object {
	objects, err := listCached(ctx, c, k, f.namespace, client.MatchingFields{byName: name})
	f.err = errors.Join(f.err, err)
	return slices.DeleteFunc(objects, func(o client.Object) bool { return !matches(o) })
}

// refresh adds the current versions of the matching retries, manual runs and the job with a name to the cached jobs.
func (f *finder) refresh(
	ctx context.Context, of *Reconciler, objects []client.Object, name string, matches func(client.Object) bool,
) []client.Object {
	reruns, isListed := f.reruns[of.kind]
	if !isListed {
		list := of.kind.List()
		f.err = errors.Join(f.err, of.Live.List(ctx, list, client.InNamespace(f.namespace), client.HasLabels{bookkeeping.RerunLabel}))
		for i := range list.Items {
			reruns = append(reruns, of.kind.Stored(&list.Items[i]).Object)
		}
		f.reruns[of.kind] = reruns
	}
	for _, o := range append(slices.Clip(reruns), f.get(ctx, of.Live, of.kind, name)) {
		if o != nil && matches(o) {
			objects = append(slices.DeleteFunc(objects, func(old client.Object) bool { return old.GetName() == o.GetName() }), o)
		}
	}
	return objects
}

// get reads an object from the API server. It returns nil if there is no such object.
func (f *finder) get(ctx context.Context, live client.Reader, k *jobview.Kind, name string) client.Object {
	if name == "" {
		return nil
	}
	o := k.Object()
	if err := live.Get(ctx, types.NamespacedName{Namespace: f.namespace, Name: name}, o); err != nil {
		f.err = errors.Join(f.err, client.IgnoreNotFound(err))
		return nil
	}
	return k.Stored(o).Object
}

// listCached lists the cached objects of a kind by an index.
func listCached(
	ctx context.Context, c client.Client, k *jobview.Kind, namespace string, index client.MatchingFields,
) (objects []client.Object, err error) {
	var list client.ObjectList = k.List()
	if typed, err := c.Scheme().New(list.GetObjectKind().GroupVersionKind()); err == nil && k.HasGoType() {
		list = typed.(client.ObjectList)
	}
	if err := c.List(ctx, list, client.InNamespace(namespace), index); err != nil {
		return nil, err
	}
	err = meta.EachListItem(list, func(o runtime.Object) error {
		objects = append(objects, o.(client.Object))
		return nil
	})
	return objects, err
}
