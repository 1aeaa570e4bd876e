package plugin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/klog/v2"
	fwk "k8s.io/kube-scheduler/framework"

	"muster.sh/muster/internal/pod/podcharge"
)

// Bind waits until the pod's gang is ready to be bound (see Latch), and then binds the pod. At this point, the pod has
// already passed all other plugins that could reject it, including PreBind.
func (p *Plugin) Bind(ctx context.Context, state fwk.CycleState, pod *v1.Pod, node string) *fwk.Status {
	c, err := cycleOf(state)
	if err != nil {
		return fwk.AsStatus(err)
	}
	if c.place == nil {
		return p.binder.Bind(ctx, state, pod, node)
	}
	first, err := p.Latch.waitToBind(ctx, idOf(pod), c.place.Gang, c.place.Epoch)
	if err != nil {
		return endedBy(err)
	}
	isCurrent := func() bool {
		now, ok := p.Board.Placement(idOf(pod))
		return ok && now.Epoch == c.place.Epoch && (now.Node == node || c.place.Roams)
	}
	binding := &v1.Binding{
		ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name, UID: pod.UID},
		Target:     v1.ObjectReference{Kind: "Node", Name: node},
	}
	binding.Annotations = podcharge.Annotations(pod, c.place.Queue)
	switch err := bind(ctx, p.handle.ClientSet(), first, binding, isCurrent, bindBackoff); {
	case errors.Is(err, errPlacementWithdrawn):
		return endedBy(staleRefusal(err.Error()))
	case err != nil:
		return fwk.AsStatus(&Refusal{Node: node, BindFailed: true, Reason: "bind: " + err.Error(), Cause: err})
	}
	return nil
}

var errPlacementWithdrawn = errors.New("the placement was taken back")

// bindBackoff controls the retries of a binding request while the API server is unreachable or overloaded. The retries
// last about 30 seconds, which is enough for an API server restart. After that, the failure is reported to the
// scheduler's state machine, which places the pod again.
var bindBackoff = wait.Backoff{Duration: 50 * time.Millisecond, Factor: 1.5, Jitter: 0.1, Steps: 14}

// attemptTimeout is the timeout of one binding attempt, in case the API server hangs.
const attemptTimeout = 15 * time.Second

// bind waits for the pod's turn in the queue of binding requests, and then binds the pod to the node. If the pod is
// already on the node, bind succeeds, because the response to an earlier request may have been lost. The pod may be
// assigned another node while the API server is unavailable, so isCurrent is checked before every attempt. Each retry
// waits for a new turn in the queue.
func bind(
	ctx context.Context, client kubernetes.Interface, next *bindTurn, b *v1.Binding, isCurrent func() bool, backoff wait.Backoff,
) error {
	defer func() { next.done() }()
	var last error
	err := wait.ExponentialBackoffWithContext(ctx, backoff, func(ctx context.Context) (bool, error) {
		if err := next.wait(ctx); err != nil {
			return false, err
		}
		last = attempt(ctx, client, b, isCurrent)
		next.done()
		if last == nil {
			return true, nil
		}
		if !transient(last) {
			return false, last
		}
		klog.FromContext(ctx).V(2).Info("Bind failed and is tried again", "pod", klog.KObj(b), "node", b.Target.Name, "err", last)
		next = next.turns.join()
		return false, nil
	})
	if wait.Interrupted(err) && last != nil {
		return last
	}
	return err
}

// attempt makes one attempt to bind a pod. If the pod's planned placement has changed, attempt only checks whether an
// earlier attempt succeeded.
func attempt(ctx context.Context, client kubernetes.Interface, b *v1.Binding, isCurrent func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	if isCurrent() {
		return bindOnce(ctx, client, b)
	}
	err := onNode(ctx, client, b)
	if err != nil && !transient(err) {
		return errPlacementWithdrawn
	}
	return err
}

func bindOnce(ctx context.Context, client kubernetes.Interface, b *v1.Binding) error {
	err := client.CoreV1().Pods(b.Namespace).Bind(ctx, b, metav1.CreateOptions{})
	if !apierrors.IsConflict(err) {
		return err
	}
	switch unseen := onNode(ctx, client, b); {
	case unseen == nil:
		return nil
	case transient(unseen):
		return unseen
	}
	return err
}

// onNode returns nil if the pod is bound to the node.
func onNode(ctx context.Context, client kubernetes.Interface, b *v1.Binding) error {
	now, err := client.CoreV1().Pods(b.Namespace).Get(ctx, b.Name, metav1.GetOptions{})
	switch {
	case err != nil:
		return fmt.Errorf("get the pod's node: %w", err)
	case now.UID != b.UID || now.Spec.NodeName != b.Target.Name:
		return fmt.Errorf("pod %s is not bound to node %s", b.Name, b.Target.Name)
	}
	return nil
}

// transient reports whether the same request may succeed later. A deleted pod or namespace, or a pod that is bound to
// another node, is a permanent error.
func transient(err error) bool {
	var netErr net.Error
	return apierrors.IsInternalError(err) || apierrors.IsServiceUnavailable(err) || apierrors.IsTimeout(err) ||
		apierrors.IsServerTimeout(err) || apierrors.IsTooManyRequests(err) ||
		utilnet.IsConnectionRefused(err) || utilnet.IsConnectionReset(err) || utilnet.IsProbableEOF(err) ||
		utilnet.IsHTTP2ConnectionLost(err) || errors.Is(err, context.DeadlineExceeded) || errors.As(err, &netErr)
}
