// Package report describes the latest run of a SparkApplication: where its time went, which executors it lost, and why
// it failed. The operator keeps a Record in an annotation, which outlives the pods. All views derive a SparkRun from it.
package report

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/bookkeeping"
)

// Record is the stored form of a report. Users can edit it, like any annotation.
type Record struct {
	// Job and Submission identify the run. A copy of the application inherits the annotation, but not the record.
	Job        types.UID `json:"job"`
	Submission string    `json:"submission,omitempty"`
	// Scheduled is when the driver got a node, and Started is when its container started.
	Scheduled time.Time `json:"scheduled,omitzero"`
	Started   time.Time `json:"started,omitzero"`
	Sample    Sample    `json:"sample,omitzero"`
	// Losses is ordered by the first loss of each fault.
	Losses  []Loss  `json:"losses,omitempty"`
	Failure Failure `json:"failure,omitzero"`
	// Stopped is when the running driver was first seen without its SparkContext, and StoppedBy is its last exception.
	Stopped   time.Time `json:"stopped,omitzero"`
	StoppedBy string    `json:"stoppedBy,omitempty"`
	// Requests holds the resources that the run needs to start, if defaults change them.
	Requests corev1.ResourceList `json:"requests,omitempty"`
	// PredictionDenied is true if a policy denied the predicted executor of this run. That pod only approximates Spark's, so the
	// operator ignores such a denial when it checks an edit.
	PredictionDenied bool `json:"predictionDenied,omitempty"`
	// RejectedEdit is the last edit that did not end the run.
	RejectedEdit Edit `json:"rejectedEdit,omitzero"`
	// DelayedEdit is the last edit that had to wait for capacity.
	DelayedEdit Edit `json:"delayedEdit,omitzero"`
	Retries
}

// Edit is a generation of the spec, and the reason why it cannot run.
type Edit struct {
	Generation int64  `json:"generation"`
	Problem    string `json:"problem"`
	// Until is when a delayed edit is applied anyway.
	Until time.Time `json:"until,omitzero"`
}

// Retries records the runs with more memory since the application was last edited.
type Retries struct {
	// Memory holds the raised memory of the driver and of the executors.
	Memory map[string]PodMemory `json:"memory,omitempty"`
	// Raises counts the retries, and RaisedAfter is the submission that caused the last retry.
	Raises      int32  `json:"raises,omitempty"`
	RaisedAfter string `json:"raisedAfter,omitempty"`
}

// PodMemory is the memory of a driver or an executor.
type PodMemory struct {
	HeapMiB     int64 `json:"heapMiB"`
	OverheadMiB int64 `json:"overheadMiB"`
}

// Sample is the last result from the driver's REST API.
type Sample struct {
	At     time.Time   `json:"at"`
	Stages []SlowStage `json:"stages,omitempty"`
}

// MaxStages is the number of stages in a Sample.
const MaxStages = 5

// SlowStage is one of the stages that ran longest.
type SlowStage struct {
	ID                 int64   `json:"id"`
	Attempt            int64   `json:"attempt,omitempty"`
	Name               string  `json:"name"`
	Running            bool    `json:"running,omitempty" doc:"True if the stage was still running at the last sample."`
	Seconds            float64 `json:"seconds"`
	Tasks              int64   `json:"tasks"`
	MedianTaskSeconds  float64 `json:"medianTaskSeconds,omitempty"`
	LongestTaskSeconds float64 `json:"longestTaskSeconds,omitempty"`
	TaskSeconds        float64 `json:"taskSeconds,omitempty" doc:"The total run time of the tasks."`
	GCSeconds          float64 `json:"gcSeconds,omitempty" doc:"The part of taskSeconds that was spent in garbage collection."`
	SpilledBytes       int64   `json:"spilledBytes,omitempty" doc:"The size in memory of the data that was spilled to disk."`
}

// Loss lists the IDs of the executors that were lost to one fault.
type Loss struct {
	Fault     Fault `json:"fault"`
	Executors []int `json:"executors"`
}

// maxLost limits the executors of one Loss, and so the size of the annotation.
const maxLost = 500

// Read returns the record of an application's current run.
func Read(app *v1beta2.SparkApplication) Record {
	var stored Record
	current := Record{Job: app.UID, Submission: app.Status.SubmissionID}
	text := app.Annotations[bookkeeping.RunReport]
	if text == "" || json.Unmarshal([]byte(text), &stored) != nil || stored.Job != app.UID {
		return current
	}
	if current.Retries = stored.Retries; stored.Submission != current.Submission {
		return current
	}
	return stored
}

// Annotation returns the record as an annotation value.
func (r *Record) Annotation() string {
	text, _ := json.Marshal(r) // All numbers are finite.
	return string(text)
}

// NoteDriver records when the driver was scheduled and started.
func (r *Record) NoteDriver(driver *corev1.Pod) {
	for _, c := range driver.Status.Conditions {
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionTrue {
			r.Scheduled = c.LastTransitionTime.UTC()
		}
	}
	switch state := StateOf(driver); {
	case state.Running != nil:
		r.Started = state.Running.StartedAt.UTC()
	case state.Terminated != nil && state.Terminated.StartedAt.Unix() > 0:
		r.Started = state.Terminated.StartedAt.UTC()
	}
}

// NoteLoss records the loss of an executor once, and reports whether the record has changed.
func (r *Record) NoteLoss(executor int, fault Fault) bool {
	for i := range r.Losses {
		l := &r.Losses[i]
		if !slices.Contains(l.Executors, executor) {
			continue
		}
		if l.Fault != Crashed || fault == Crashed {
			return false
		}
		// The kubelet reports an eviction only after the container's exit.
		l.Executors = slices.DeleteFunc(l.Executors, func(id int) bool { return id == executor })
	}
	r.Losses = slices.DeleteFunc(r.Losses, func(l Loss) bool { return len(l.Executors) == 0 })
	switch i := slices.IndexFunc(r.Losses, func(l Loss) bool { return l.Fault == fault }); {
	case i < 0:
		r.Losses = append(r.Losses, Loss{fault, []int{executor}})
	case len(r.Losses[i].Executors) >= maxLost:
		return false
	default:
		r.Losses[i].Executors = append(r.Losses[i].Executors, executor)
	}
	return true
}
