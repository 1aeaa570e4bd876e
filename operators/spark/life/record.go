package life

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/spark/report"
)

// storeRecord adds the changed record of the run to the step.
func (l *life) storeRecord() {
	if driver := CurrentDriver(l.App, l.Drivers); driver != nil {
		l.record.NoteDriver(driver)
	}
	l.step.Record = &l.record
}

// noteLostExecutors records the executors that have failed during the run.
func (l *life) noteLostExecutors() {
	for _, pod := range slices.Concat(l.FailedExecutors, l.Executors) {
		id, err := strconv.Atoi(pod.Labels[labelExecutorID])
		if fault := report.FaultOf(&pod); err == nil && fault != "" && l.record.NoteLoss(id, fault) {
			l.storeRecord()
		}
	}
}

// cleanupTime is how long a program may work after it has stopped its SparkContext before the status reports that.
// exitTime applies after an uncaught exception.
const cleanupTime, exitTime = 2 * time.Minute, 15 * time.Second

// stoppedContext returns a message if a running driver has outlived its SparkContext.
func (l *life) stoppedContext() (cause.Code, string) {
	const fix = "The program or one of its threads has not ended: close thread pools, or call System.exit or sys.exit. " +
		"To end it, run muster cancel "
	if l.record.Stopped.IsZero() {
		return "", ""
	}
	grace, after := cleanupTime, ""
	if l.record.StoppedBy != "" {
		grace, after = exitTime, " after "+logtail.Printable(l.record.StoppedBy)
	}
	if left := l.record.Stopped.Add(grace).Sub(l.Now); left > 0 {
		l.requeueAfter(left)
		return "", ""
	}
	return cause.SparkContextStopped,
		fmt.Sprintf("the driver still runs, although its SparkContext stopped%s. %s%s -n %s", after, fix, l.App.Name, l.App.Namespace)
}

// raiseMemory reports whether a failed run is retried with more memory. It raises the memory once for each run.
func (l *life) raiseMemory() bool {
	r := &l.record
	if !r.Failure.Fault.IsMemory() || l.MoreMemory == nil {
		return false
	}
	if r.RaisedAfter != r.Submission {
		size, ok := l.MoreMemory(r.Failure)
		if !ok {
			return false
		}
		if r.Memory == nil {
			r.Memory = map[string]report.PodMemory{}
		}
		r.Memory[r.Failure.Role], r.Raises, r.RaisedAfter = size, r.Raises+1, r.Submission
		l.storeRecord()
	}
	l.step.Events = append(l.step.Events, Event{
		corev1.EventTypeWarning, "SparkApplicationMemoryRaised", "retrying with " + r.Memory[r.Failure.Role].Describe(r.Failure.Role),
	})
	return true
}
