package jobs

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	reflector "k8s.io/client-go/tools/cache"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/notebooks-api/history"
)

// Index caches the job data that lists and searches need, oldest first. It watches objects with the server's own
// permissions, so each caller's access must be checked separately.
type Index struct {
	mu      sync.RWMutex
	byID    map[string]*record
	ordered []*record
	// byKey indexes the jobs that were submitted with an idempotency key.
	byKey map[submissionKey]*record
	// byPods maps each pod group to its job.
	byPods map[jobview.PodGroup]*record
	evidence
	// recordedWaits maps job IDs to the last wait message that was written to the history.
	recordedWaits map[string]string
	// restoredStarts maps the IDs of jobs that are not yet in the index to their start times from the history.
	restoredStarts map[string]time.Time
	// followers maps job IDs to the channels that are notified when the job changes.
	followers map[string]map[chan struct{}]bool
	// recentlyDeleted holds the IDs of recently deleted jobs.
	recentlyDeleted *cache.LRUExpireCache
	// recorder writes events to the history. It is nil if there is no database.
	recorder *history.Recorder
}

const (
	// deletedTTL is how long a deletion is remembered, and maxDeleted is the maximum number of remembered deletions.
	deletedTTL = time.Minute
	maxDeleted = 10_000
)

// record is a job in the index. It is immutable once it is stored.
type record struct {
	kind    *jobview.Kind
	job     Job
	labels  labels.Set
	version string
	key     submissionKey
	stored  jobview.Job
	groups  []jobview.PodGroup
	report  *report.SparkRun
	// scheduleUser is the submitter of the job's schedule at the time when both were first seen.
	scheduleUser string
	// wait is the more detailed status message for callers who may list pods. It is set only if it differs from the
	// message in the field job.
	wait string
	// withPods holds the detail for callers who may list pods.
	withPods podDetail
	// recorded is the job as last written to the history.
	recorded *Job
	// recordedVersion is the version number under which the field recorded was written to the history.
	recordedVersion int64
}

// submissionKey identifies an idempotent submission.
type submissionKey struct{ namespace, user, key string }

// NewIndex returns an empty Index.
func NewIndex() *Index {
	return &Index{
		byID: map[string]*record{}, byKey: map[submissionKey]*record{}, byPods: map[jobview.PodGroup]*record{},
		evidence: newEvidence(), recordedWaits: map[string]string{}, followers: map[string]map[chan struct{}]bool{},
		recentlyDeleted: cache.NewLRUExpireCache(maxDeleted),
	}
}

func newRecord(kind *jobview.Kind, o *unstructured.Unstructured) *record {
	seen := kind.Stored(o)
	r := &record{kind: kind, job: newJobView(&seen), labels: o.GetLabels(), version: o.GetResourceVersion(), stored: seen.Compact(),
		groups: seen.PodGroups(), report: seen.Report(time.Now())}
	if key := o.GetAnnotations()[v1alpha1.IdempotencyKeyAnnotation]; key != "" {
		r.key = submissionKey{r.job.Namespace, r.job.User, key}
	}
	return r
}

func byAge(a, b *record) int {
	return cmp.Or(a.job.Created.Compare(b.job.Created), strings.Compare(a.job.ID, b.job.ID))
}

// put adds or updates an object. An object that is not a job is removed.
func (x *Index) put(kind *jobview.Kind, o *unstructured.Unstructured) {
	if !kind.IsChosen(o) {
		x.drop(string(o.GetUID()))
		return
	}
	r := newRecord(kind, o)
	x.mu.Lock()
	defer x.mu.Unlock()
	if _, gone := x.recentlyDeleted.Get(r.job.ID); gone {
		return // The response to a write can arrive after the watch event for a later deletion.
	}
	known := x.byID[r.job.ID]
	if known != nil {
		if order, err := resourceversion.CompareResourceVersion(r.version, known.version); err == nil && order < 0 {
			return
		}
		// First bring the old status up to date, so that the history records the state that callers could see until now.
		if x.stale[r.job.ID] {
			known = x.recompute(known)
		}
		r.recorded, r.recordedVersion = known.recorded, known.recordedVersion
		x.dropGroups(known)
		if x.byKey[known.key] == known { // Updating a schedule changes its key.
			delete(x.byKey, known.key)
		}
		r.scheduleUser = known.scheduleUser
		r.job.inherit(&known.job)
	} else {
		x.restoreStart(&r.job)
	}
	x.set(r)
	if known == nil && kind.IsSchedule() {
		x.adoptRuns(r)
	}
}

func (x *Index) dropGroups(r *record) {
	for _, g := range r.groups {
		if x.byPods[g] == r {
			delete(x.byPods, g)
		}
	}
}

// set computes the status of a record, stores the record, and passes any change to the history.
func (x *Index) set(r *record) {
	if x.compute(r); x.recorder != nil && r.needsRecording() {
		// Pods can change the status without a new version of the object.
		r.recorded, r.recordedVersion = new(r.job), max(r.historyVersion(), r.recordedVersion+1)
		x.recorder.Add(r.liveNote(time.Now()))
	}
	at, found := slices.BinarySearchFunc(x.ordered, r, byAge)
	if found {
		x.ordered[at] = r
	} else {
		x.ordered = slices.Insert(x.ordered, at, r)
	}
	x.byID[r.job.ID] = r
	for _, g := range r.groups {
		x.byPods[g] = r
	}
	x.recordWait(r)
	if r.key.key != "" {
		x.byKey[r.key] = r
	}
	x.notify(r.job.ID)
}

func (x *Index) drop(id string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	r := x.byID[id]
	if r == nil {
		return
	}
	if x.recorder != nil {
		x.recorder.Add(r.deletedNote(time.Now()))
	}
	if at, found := slices.BinarySearchFunc(x.ordered, r, byAge); found {
		x.ordered = slices.Delete(x.ordered, at, at+1)
	}
	delete(x.byID, id)
	delete(x.recordedWaits, id)
	if x.byKey[r.key] == r {
		delete(x.byKey, r.key)
	}
	x.dropGroups(r)
	x.notify(id)
}

// replace replaces all jobs of a kind with the given objects.
func (x *Index) replace(kind *jobview.Kind, objects []any) {
	live := map[string]bool{}
	for _, object := range objects {
		if o, ok := object.(*unstructured.Unstructured); ok {
			live[string(o.GetUID())] = true
			x.put(kind, o)
		}
	}
	x.mu.RLock()
	var gone []string
	for id, r := range x.byID {
		if r.kind == kind && !live[id] {
			gone = append(gone, id)
		}
	}
	x.mu.RUnlock()
	for _, id := range gone {
		x.drop(id)
	}
}

// notify signals all channels that watch a job. Several pending notifications are merged into one.
func (x *Index) notify(id string) {
	for follower := range x.followers[id] {
		select {
		case follower <- struct{}{}:
		default:
		}
	}
}

// follow returns a channel that receives a value whenever the job changes, until stop is called.
func (x *Index) follow(id string) (changed <-chan struct{}, stop func()) {
	signal := make(chan struct{}, 1)
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.followers[id] == nil {
		x.followers[id] = map[chan struct{}]bool{}
	}
	x.followers[id][signal] = true
	return signal, func() {
		x.mu.Lock()
		defer x.mu.Unlock()
		if delete(x.followers[id], signal); len(x.followers[id]) == 0 {
			delete(x.followers, id)
		}
	}
}

// get returns the job with the given ID, or nil.
func (x *Index) get(id string) *record {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.byID[id]
}

// submitted returns the job that was submitted with a key, or nil.
func (x *Index) submitted(key submissionKey) *record {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return x.byKey[key]
}

// all returns all jobs, oldest first.
func (x *Index) all() []*record {
	x.mu.RLock()
	defer x.mu.RUnlock()
	return slices.Clone(x.ordered)
}

// kindStore adapts the index to a reflector for one job kind.
type kindStore struct {
	index *Index
	kind  *jobview.Kind
	ready func()
}

var _ reflector.ReflectorStore = kindStore{}

// Add adds an object to the index.
func (s kindStore) Add(object any) error {
	if o, ok := object.(*unstructured.Unstructured); ok {
		s.index.put(s.kind, o)
	}
	return nil
}

// Update updates an object in the index.
func (s kindStore) Update(object any) error { return s.Add(object) }

// Delete removes an object from the index.
func (s kindStore) Delete(object any) error {
	if o, ok := object.(*unstructured.Unstructured); ok {
		s.index.recentlyDeleted.Add(string(o.GetUID()), true, deletedTTL)
		s.index.drop(string(o.GetUID()))
	}
	return nil
}

// Replace replaces all objects of the kind.
func (s kindStore) Replace(objects []any, _ string) error {
	s.index.replace(s.kind, objects)
	s.ready()
	return nil
}

// Resync does nothing.
func (s kindStore) Resync() error { return nil }
