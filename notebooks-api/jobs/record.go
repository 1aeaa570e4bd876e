package jobs

import (
	"strconv"
	"time"

	"k8s.io/client-go/dynamic"

	"muster.sh/muster/notebooks-api/history"
)

// Record makes the index write all later job changes to the history.
func (x *Index) Record(recorder *history.Recorder) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.recorder = recorder
}

// Client returns the client with the server's own permissions, for other watches that feed the history.
func (w *Watcher) Client() dynamic.Interface { return w.objects }

// Inventory returns all existing jobs, for the history recorder.
func (x *Index) Inventory() []history.TrackedObject {
	all := x.all()
	objects := make([]history.TrackedObject, len(all))
	for i, r := range all {
		objects[i] = history.TrackedObject{ID: r.job.ID, Note: r.liveNote(time.Now())}
	}
	return objects
}

// needsRecording reports whether the job's state, reason, message, user or times have changed since the job was last
// recorded. A job's progress changes constantly, so progress is written only together with another change.
func (r *record) needsRecording() bool {
	if r.recorded == nil {
		return true
	}
	a, b := r.recorded, &r.job
	return a.State != b.State || a.Reason != b.Reason || a.Message != b.Message || a.User != b.User ||
		!a.Started.Equal(b.Started) || !a.Finished.Equal(b.Finished)
}

// liveNote returns the history event for an existing job.
func (r *record) liveNote(now time.Time) history.Note {
	return func() []history.Entry { return []history.Entry{r.entry(time.Time{}), r.state(now)} }
}

// recordWait writes the reason why a job is waiting to the history, if it has changed.
func (x *Index) recordWait(r *record) {
	message := r.wait
	if x.recorder == nil || x.recordedWaits[r.job.ID] == message {
		return
	}
	if message == "" {
		delete(x.recordedWaits, r.job.ID)
		return
	}
	x.recordedWaits[r.job.ID] = message
	wait := &history.Wait{Job: r.job.ID, Since: time.Now(), Message: message}
	x.recorder.Add(func() []history.Entry { return []history.Entry{wait} })
}

// deletedNote returns the history event for a deleted job.
func (r *record) deletedNote(now time.Time) history.Note {
	return func() []history.Entry { return []history.Entry{r.entry(now)} }
}

func (r *record) entry(deleted time.Time) *history.Job {
	j := new(r.job)
	j.Report = r.report // Airflow deletes an application as soon as it ends.
	return &history.Job{
		ID: j.ID, Kind: j.Kind, Namespace: j.Namespace, Name: j.Name, Queue: j.EffectiveQueue, Submitter: j.User, State: string(j.State),
		Version: r.historyVersion(), Created: j.Created, Deleted: deleted, Labels: r.labels, Shown: j,
	}
}

func (r *record) state(now time.Time) *history.State {
	j := &r.job
	if j.State.isTerminal() && !j.Finished.IsZero() {
		now = j.Finished
	}
	return &history.State{Job: j.ID, Version: r.historyVersion(), Since: now, State: string(j.State), Reason: string(j.Reason),
		Message: j.Message}
}

// historyVersion returns the version of the record in the history. Resource versions are integers that increase.
func (r *record) historyVersion() int64 {
	n, _ := strconv.ParseInt(r.version, 10, 64)
	return max(n, r.recordedVersion)
}
