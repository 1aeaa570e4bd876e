package lifecycle

import (
	"time"

	"k8s.io/apimachinery/pkg/util/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/jobview"
)

// deletedJobs caches recently deleted jobs, so that a job that succeeded and was deleted immediately still counts as
// succeeded.
type deletedJobs struct{ known *cache.LRUExpireCache }

const (
	// maxDeletedJobs limits the number of records. Most jobs have two records, for the name and the ID.
	maxDeletedJobs = 20_000
	deletedJobTTL  = 10 * time.Minute
)

func newDeletedJobs() *deletedJobs { return &deletedJobs{cache.NewLRUExpireCache(maxDeletedJobs)} }

// add records a deleted job under all of its names. A run that has succeeded is also recorded under the ID of its
// schedule, unless a later run is recorded there.
func (g *deletedJobs) add(k *jobview.Kind, o client.Object) {
	job, names := deletedJob{describe(k, o), jobview.IsPartOfJob(o)}, after.Names(o)
	if job.After = nil; job.End != after.Succeeded {
		job.End = after.Deleted
	} else if owner := after.ScheduleOf(o); owner != nil {
		if last, _ := g.find(k, o.GetNamespace(), string(owner.UID)); !last.Time.After(job.Time) {
			names = append(names, string(owner.UID))
		}
	}
	for _, name := range names {
		g.known.Add(deletedKey{k, o.GetNamespace(), name}, job, deletedJobTTL)
	}
}

type deletedKey struct {
	kind            *jobview.Kind
	namespace, name string
}

// deletedJob is the record of a deleted job.
type deletedJob struct {
	after.Job
	isPart bool
}

// find returns the record of a deleted job.
func (g *deletedJobs) find(k *jobview.Kind, namespace, name string) (job deletedJob, found bool) {
	value, _ := g.known.Get(deletedKey{k, namespace, name})
	job, found = value.(deletedJob)
	return job, found
}
