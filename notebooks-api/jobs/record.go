package jobs

import (
	"strconv"
	"time"

	"k8s.io/client-go/dynamic"

	"muster.sh/muster/notebooks-api/history"
)

// Record has whatever becomes of jobs written into the history from now on.
func (x *Index) Record(recorder *history.Recorder) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.recorder = recorder
}

// Client returns the client with the server's own permissions, for other watches that feed the history.
func (w *Watcher) Client() dynamic.Interface { return w.objects }

// Inventory is what the history has to know of all jobs that there are.
func (x *Index) Inventory() []history.Thing {
	all := x.all()
	things := make([]history.Thing, len(all))
	for i, r := range all {
		things[i] = history.Thing{ID: r.job.ID, Note: r.seen(time.Now())}
	}
	return things
}

// isNews says whether a job has changed in what the history tells. Its progress does all the time, and
// is written with what comes next.
func (r *record) isNews() bool {
	if r.recorded == nil {
		return true
	}
	a, b := r.recorded, &r.job
	return a.State != b.State || a.Reason != b.Reason || a.Message != b.Message || !a.Finished.Equal(b.Finished)
}

// seen is what there is to write of a job that is there.
func (r *record) seen(now time.Time) history.Note {
	return func() []history.Entry { return []history.Entry{r.entry(time.Time{}), r.state(now)} }
}

// noteWait has the history know what a job waits for, if that has changed.
func (x *Index) noteWait(r *record) {
	why := r.wait
	if x.recorder == nil || x.told[r.job.ID] == why {
		return
	}
	if why == "" {
		delete(x.told, r.job.ID)
		return
	}
	x.told[r.job.ID] = why
	wait := &history.Wait{Job: r.job.ID, Since: time.Now(), Message: why}
	x.recorder.Add(func() []history.Entry { return []history.Entry{wait} })
}

// deleted is what there is to write of a job that is gone.
func (r *record) deleted(now time.Time) history.Note {
	return func() []history.Entry { return []history.Entry{r.entry(now)} }
}

func (r *record) entry(deleted time.Time) *history.Job {
	j := &r.job
	return &history.Job{
		ID: j.ID, Kind: j.Kind, Namespace: j.Namespace, Name: j.Name, Queue: j.EffectiveQueue, Submitter: j.User, State: string(j.State),
		Version: r.number(), Created: j.Created, Deleted: deleted, Labels: r.labels, Shown: j,
	}
}

func (r *record) state(now time.Time) *history.State {
	j := &r.job
	if j.State.isEnd() && !j.Finished.IsZero() {
		now = j.Finished
	}
	return &history.State{Job: j.ID, Version: r.number(), Since: now, State: string(j.State), Reason: string(j.Reason), Message: j.Message}
}

// number returns the version of the record in the history. Resource versions are integers that increase.
func (r *record) number() int64 {
	n, _ := strconv.ParseInt(r.version, 10, 64)
	return max(n, r.recordedVersion)
}
