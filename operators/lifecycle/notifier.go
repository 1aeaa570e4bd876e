package lifecycle

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/lifecycle/notify"
)

// Notifier sends a notification when a job of one kind ends. The delivery state is an annotation of each job, so the
// Notifier needs no queue that could overflow or be lost.
type Notifier struct {
	kind   *jobview.Kind
	Client client.Client
	// Live lists the pods of failed jobs.
	Live    client.Reader
	Events  events.EventRecorder
	Send    func(ctx context.Context, to, id string, body []byte) error
	limiter *namespaceLimiter
}

const (
	// retryPeriod is how long a failed delivery is retried.
	retryPeriod = 24 * time.Hour
	// minRetryDelay and maxRetryDelay bound the delay between two attempts, which grows with the time since the first
	// attempt.
	minRetryDelay, maxRetryDelay = 5 * time.Second, 10 * time.Minute
	// maxConcurrent limits concurrent notifications in total, and maxPerNamespace limits them per namespace, so that
	// one slow server does not delay other namespaces.
	maxConcurrent, maxPerNamespace = 16, 4
	// requeueDelay is how long a notification waits when its namespace already has maxPerNamespace notifications in
	// progress.
	requeueDelay = time.Second
)

// Notification is the request body that reports the end of a job.
type Notification struct {
	// Notification is the ID of the notification. The ID stays the same across retries.
	Notification string         `json:"notification"`
	ID           types.UID      `json:"id"`
	Kind         string         `json:"kind"`
	Namespace    string         `json:"namespace"`
	Name         string         `json:"name"`
	State        jobview.Phase  `json:"state"`
	Reason       jobview.Reason `json:"reason,omitempty"`
	Cause        cause.Code     `json:"cause,omitempty"`
	Created      time.Time      `json:"created,omitzero"`
	Started      time.Time      `json:"started,omitzero"`
	Finished     time.Time      `json:"finished,omitzero"`
}

// notifyState is the delivery state of a notification. It is stored in an annotation of the job.
type notifyState struct {
	Notification string `json:"notification"`
	// Since is the Unix time of the first attempt.
	Since int64 `json:"since"`
	// Over is true if there will be no further attempts.
	Over bool `json:"over,omitempty"`
}

// notificationOf returns the notification for a job, or nil if the job has not ended.
func notificationOf(k *jobview.Kind, o client.Object) *Notification {
	j := k.Of(o)
	status := j.Status(jobview.Observed{})
	phase := status.State
	if !slices.Contains([]jobview.Phase{jobview.Succeeded, jobview.Failed, jobview.Cancelled}, phase) {
		return nil
	}
	n := &Notification{
		ID: o.GetUID(), Kind: k.API, Namespace: o.GetNamespace(), Name: o.GetName(), State: phase, Reason: status.Reason, Cause: status.Cause,
		Created: o.GetCreationTimestamp().UTC(), Started: j.Started.UTC(), Finished: j.Finished.UTC(),
	}
	identity := fmt.Sprint(n.ID, phase, j.Finished.Unix()) // A job may be resumed or edited, and end again.
	if phase == jobview.Cancelled {
		identity += j.Cancellation()
	}
	sum := sha256.Sum256([]byte(identity))
	n.Notification = hex.EncodeToString(sum[:16])
	return n
}

// Reconcile sends the notification for a job that has ended and has a notification URL.
func (n *Notifier) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	o := n.kind.New()
	if err := n.Client.Get(ctx, request.NamespacedName, o); err != nil {
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	to, notification := o.GetAnnotations()[v1alpha1.NotifyURLAnnotation], notificationOf(n.kind, o)
	if to == "" || notification == nil {
		return ctrl.Result{}, nil
	}
	now := time.Now()
	var state notifyState
	if json.Unmarshal([]byte(o.GetAnnotations()[v1alpha1.NotifyStateAnnotation]), &state) != nil ||
		state.Notification != notification.Notification {
		state = notifyState{Notification: notification.Notification, Since: now.Unix()}
	}
	if state.Over {
		return ctrl.Result{}, nil
	}
	if !n.limiter.tryAcquire(request.Namespace) {
		return ctrl.Result{RequeueAfter: requeueDelay}, nil
	}
	defer n.limiter.release(request.Namespace)
	if notification.State == jobview.Failed { // The notification ID must not depend on the pods, which may be deleted before a retry.
		job := n.kind.Of(o)
		pods, err := listPods(ctx, n.Live, &job, "status.phase!=Succeeded")
		if err != nil {
			return ctrl.Result{}, err
		}
		status := job.Status(jobview.Observed{Pods: n.kind.InspectAll(pods), Now: now})
		notification.Reason, notification.Cause = status.Reason, status.Cause
	}
	body, err := json.Marshal(notification)
	if err != nil {
		return ctrl.Result{}, err
	}
	failure := n.Send(ctx, to, notification.Notification, body)
	if ctx.Err() != nil {
		return ctrl.Result{}, ctx.Err()
	}
	elapsed := now.Sub(time.Unix(state.Since, 0))
	state.Over = failure == nil || errors.Is(failure, notify.ErrNotAllowed) || elapsed >= retryPeriod
	return n.saveState(ctx, o, state, elapsed, failure)
}

// saveState stores the delivery state of a notification, and returns when to retry.
func (n *Notifier) saveState(
	ctx context.Context, o client.Object, state notifyState, elapsed time.Duration, failure error,
) (ctrl.Result, error) {
	text, err := json.Marshal(state)
	if err != nil {
		return ctrl.Result{}, err
	}
	if string(text) != o.GetAnnotations()[v1alpha1.NotifyStateAnnotation] {
		err := patch(ctx, n.Client, n.kind, o, map[string]any{}, map[string]any{v1alpha1.NotifyStateAnnotation: string(text)})
		if errors.Is(err, errStale) {
			return ctrl.Result{RequeueAfter: requeueDelay}, nil // The notification is sent again: a duplicate is better than a loss.
		}
		if err != nil {
			return ctrl.Result{}, err
		}
		if failure != nil { // The state changes only on the first and the last attempt.
			n.Events.Eventf(o, nil, corev1.EventTypeWarning, "NotificationFailed", "Notify",
				"cannot send the completion notification to the server in %s: %.300s", v1alpha1.NotifyURLAnnotation, failure)
		}
	}
	if state.Over {
		return ctrl.Result{}, nil
	}
	return ctrl.Result{RequeueAfter: min(max(elapsed/2, minRetryDelay), maxRetryDelay)}, nil
}

// namespaceLimiter limits the number of concurrent notifications per namespace.
type namespaceLimiter struct {
	mu       sync.Mutex
	inFlight map[string]int
}

func newNamespaceLimiter() *namespaceLimiter { return &namespaceLimiter{inFlight: map[string]int{}} }

func (t *namespaceLimiter) tryAcquire(namespace string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.inFlight[namespace] >= maxPerNamespace {
		return false
	}
	t.inFlight[namespace]++
	return true
}

func (t *namespaceLimiter) release(namespace string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.inFlight[namespace]--; t.inFlight[namespace] == 0 {
		delete(t.inFlight, namespace)
	}
}
