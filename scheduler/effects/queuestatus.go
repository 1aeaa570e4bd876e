package effects

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/klog/v2"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	own "muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

var volcanoQueues = volcano.SchemeGroupVersion.WithResource("queues")

const (
	// queueSyncInterval is the minimum time between two syncs of Queue statuses.
	queueSyncInterval = 3 * time.Second
	// queueAccepted is the Queue condition that reports whether the spec is valid.
	queueAccepted = "Accepted"
)

// queueStatuses keeps the status of Queues up to date. A queue's usage changes with nearly every decision, so
// queueStatuses polls the queues periodically and writes only the changes.
type queueStatuses struct {
	*Config
	// written holds the last snapshot that was written for each queue.
	written map[string]queueSnapshot
	// problems holds the last problem that an event reported for each queue.
	problems map[string]string
}

// queueSnapshot holds the data from which a Queue's status is built.
type queueSnapshot struct {
	// created distinguishes a queue from an earlier queue with the same name.
	created           time.Time
	problem, warnings string
	// closed is true if the queue was closed.
	closed bool
	used   own.Vector
	budget metav1.Condition
	// These fields count the queue's gangs in four states: waiting, starting, running with at least the minimum number
	// of pods, and running with fewer pods.
	pending, inqueue, running, unknown int32
}

func newQueueStatuses(cfg *Config) *queueStatuses {
	return &queueStatuses{Config: cfg, written: map[string]queueSnapshot{}, problems: map[string]string{}}
}

func snapshotOf(r *core.QueueRecord) queueSnapshot {
	n := queueSnapshot{created: r.Created, problem: r.Problem, closed: r.Closed, used: r.Used, budget: budgetCondition(r)}
	n.warnings = strings.Join(r.Warnings, "; ")
	for code, count := range r.Gangs {
		switch code {
		case gang.Reserved:
			n.inqueue += int32(count)
		case gang.Running:
			n.running += int32(count)
		case gang.Short, gang.Leaving, gang.Kept:
			n.unknown += int32(count)
		default:
			n.pending += int32(count)
		}
	}
	return n
}

// run periodically writes changed statuses until ctx is canceled.
func (q *queueStatuses) run(ctx context.Context) {
	for {
		records, err := q.Queues(ctx)
		if err == nil {
			q.round(ctx, records)
		}
		select {
		case <-q.Clock.After(queueSyncInterval):
		case <-ctx.Done():
			return
		}
	}
}

// round updates the status of each queue that changed. Transient failures are retried in the next round.
func (q *queueStatuses) round(ctx context.Context, records []core.QueueRecord) {
	declared := map[string]bool{}
	for i := range records {
		r := &records[i]
		declared[r.Name] = r.Declared
		if snapshot := snapshotOf(r); r.Declared && !reflect.DeepEqual(q.written[r.Name], snapshot) {
			err := q.update(ctx, r.Name, snapshot)
			if isTransient(err) {
				continue
			}
			if err != nil {
				klog.FromContext(ctx).Error(err, "The status of a Queue could not be written", "queue", r.Name)
			}
			q.written[r.Name] = snapshot
		}
	}
	for name := range q.written {
		if !declared[name] {
			delete(q.written, name)
			delete(q.problems, name)
		}
	}
}

// update brings one Queue up to date.
func (q *queueStatuses) update(ctx context.Context, name string, snapshot queueSnapshot) error {
	client := q.Dynamic.Resource(volcanoQueues)
	found, err := client.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil // the Queue was deleted
	}
	if err != nil {
		return fmt.Errorf("read Queue %s: %w", name, err)
	}
	old, err := statusOfQueue(found)
	if err != nil {
		return err
	}
	if err := errors.Join(q.reportProblem(ctx, found, old, snapshot), q.reportBudget(ctx, found, old, snapshot.budget)); err != nil {
		return fmt.Errorf("send event on Queue %s: %w", name, err)
	}
	status := old.with(snapshot, q.Clock.Now())
	if equality.Semantic.DeepEqual(old, status) {
		return nil
	}
	if found.Object["status"], err = runtime.DefaultUnstructuredConverter.ToUnstructured(&status); err != nil {
		return fmt.Errorf("write status of Queue %s: %w", name, err)
	}
	// Volcano's own Queue CRD has no conditions field, so the API server drops the conditions.
	_, err = client.UpdateStatus(ctx, found, metav1.UpdateOptions{FieldValidation: metav1.FieldValidationIgnore})
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}

// queueStatus is Volcano's Queue status plus the fields that Muster's Queue CRD adds.
type queueStatus struct {
	volcano.QueueStatus `json:",inline"`
	Conditions          []metav1.Condition `json:"conditions,omitempty"`
}

func statusOfQueue(u *unstructured.Unstructured) (queueStatus, error) {
	var q struct {
		Status queueStatus `json:"status"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &q); err != nil {
		return queueStatus{}, fmt.Errorf("read status of Queue %s: %w", u.GetName(), err)
	}
	return q.Status, nil
}

// with returns a copy of the status that is updated from a snapshot.
func (s queueStatus) with(n queueSnapshot, now time.Time) queueStatus {
	s.State = n.state(s.State)
	s.Pending, s.Inqueue, s.Running, s.Unknown = n.pending, n.inqueue, n.running, n.unknown
	s.Allocated = amounts(n.used)
	s.Conditions = slices.Clone(s.Conditions)
	meta.SetStatusCondition(&s.Conditions, n.accepted(now))
	setBudgetCondition(&s.Conditions, n.budget, now)
	return s
}

// state returns the state of a Queue. Users close a Queue by setting Closed or Closing, and reopen it by setting any
// other state. The scheduler then chooses between Closed and Closing, depending on whether the queue still uses
// resources.
func (n *queueSnapshot) state(old volcano.QueueState) volcano.QueueState {
	closed := old == volcano.QueueStateClosed || old == volcano.QueueStateClosing
	switch {
	case closed && n.used.IsZero():
		return volcano.QueueStateClosed
	case closed:
		return volcano.QueueStateClosing
	case n.problem != "":
		return volcano.QueueStateUnknown
	}
	return volcano.QueueStateOpen
}

// invalid is the prefix of messages about an invalid Queue.
const invalid = "invalid: "

func (n *queueSnapshot) accepted(now time.Time) metav1.Condition {
	c := metav1.Condition{Type: queueAccepted, Status: metav1.ConditionTrue, Reason: "Accepted", LastTransitionTime: metav1.NewTime(now)}
	if c.Message = n.warnings; n.problem != "" {
		c.Status, c.Reason, c.Message = metav1.ConditionFalse, "Refused", invalid+n.problem
	}
	return c
}

// reportProblem sends an event if the Queue's problem has changed. If the Queue's condition already shows the problem,
// a previous leader has sent the event.
func (q *queueStatuses) reportProblem(
	ctx context.Context, found *unstructured.Unstructured, old queueStatus, snapshot queueSnapshot,
) error {
	name := found.GetName()
	before, known := q.problems[name]
	if c := meta.FindStatusCondition(old.Conditions, queueAccepted); !known && c != nil && c.Status == metav1.ConditionFalse {
		if before = c.Reason; c.Message == snapshot.accepted(time.Time{}).Message {
			before = snapshot.problem
		}
	}
	if before != snapshot.problem {
		if err := q.sendQueueEvent(ctx, found, snapshot.problem); err != nil {
			return err
		}
	}
	q.problems[name] = snapshot.problem
	return nil
}

func (q *queueStatuses) sendQueueEvent(ctx context.Context, found *unstructured.Unstructured, problem string) error {
	e := objectEvent{about: referenceTo(found), kind: v1.EventTypeWarning, reason: "QueueRefused", note: invalid + problem, at: q.Clock.Now()}
	if problem == "" {
		e.kind, e.reason, e.note = v1.EventTypeNormal, "QueueAccepted", "valid again"
	}
	return q.sendEvent(ctx, e)
}
