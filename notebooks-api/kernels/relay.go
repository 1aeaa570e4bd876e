package kernels

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/coder/websocket"
	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	agent "muster.sh/muster/agents/kernel"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/internal/notebook/jupyter"
	"muster.sh/muster/internal/notebook/jupyter/link"
	"muster.sh/muster/internal/pod/podexit"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
)

// errKernelEnded means that the kernel no longer exists.
var errKernelEnded = errors.New("the kernel has ended")

const (
	// A connection to the agent in a running pod is retried quickRetries times at the interval quickRetry. The agent
	// may not be listening yet, or the connection was interrupted.
	quickRetries = 20
	quickRetry   = 50 * time.Millisecond
	// obstacleInterval is how often the server checks why a scheduled kernel pod has not started. Polling is needed
	// because some causes appear only in events.
	obstacleInterval = 2 * time.Second
)

// relay connects to the kernel's agent, and reconnects until the kernel has ended. Only the pod's status shows that
// the kernel is lost: a connection also breaks when the API server restarts, and can stay open when a node fails.
func (c *client) relay(ctx context.Context) error {
	pods, err := c.cluster.Follow(ctx, c.kernel.Namespace, c.kernel.Name)
	if err != nil {
		return err
	}
	var (
		relay    = uuid.NewString()
		pod      *corev1.Pod
		used     types.UID // the pod that may have received the open cells
		hadPod   bool
		failures int
	)
	for pause := ioTimeout; ; {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case pod = <-pods:
		case <-time.After(pause):
		}
		hadPod = hadPod || pod != nil
		if used != "" && !stillRuns(pod, used) {
			c.reportPodLoss(ctx, pod, used)
			used = ""
		}
		if pod != nil && isRunning(pod) {
			uid, connected := pod.UID, false
			switch pod, connected, err = c.exchangeWhileRunning(ctx, pods, pod, relay); {
			case errors.Is(err, link.ErrReplaced), isDenied(err), budget.IsExceeded(err):
				return err
			case errors.Is(err, link.ErrOver):
				c.failOpenCells(ctx, "The kernel has ended. Start another kernel.")
				return errKernelEnded
			case connected:
				used, failures = uid, 0
			}
			if failures++; failures <= quickRetries {
				pause = quickRetry
				continue
			}
		}
		k, err := c.find(ctx, c.kernel.ID)
		if isNotFound(err) {
			c.failOpenCells(ctx, err.Error())
			return errors.Join(errKernelEnded, c.send(ctx, jupyter.Status("dead").Frame()))
		}
		if err == nil {
			c.reportObstacle(ctx, k, pod)
		}
		pause = recheckInterval(pod, hadPod)
	}
}

// recheckInterval returns how long to wait before checking a kernel that is not connected.
func recheckInterval(pod *corev1.Pod, hadPod bool) time.Duration {
	switch {
	case !hadPod, pod != nil && pod.Status.Phase == corev1.PodPending && pod.Spec.NodeName == "":
		return ioTimeout // There is nothing to do until the pod has a node.
	case pod != nil && pod.Status.Phase == corev1.PodPending:
		return obstacleInterval
	}
	return time.Second // The kernel is ending or getting a new pod.
}

// stillRuns reports whether pod has the given UID and runs its kernel. pod may be nil.
func stillRuns(pod *corev1.Pod, uid types.UID) bool {
	return pod != nil && pod.UID == uid && isRunning(pod)
}

// reportObstacle shows, below the last cell, the reason why the kernel does not start, if a person must fix the
// problem. Each cause is shown only once per cell.
func (c *client) reportObstacle(ctx context.Context, k *kernel, pod *corev1.Pod) {
	c.mu.Lock()
	last := string(c.last)
	c.mu.Unlock()
	if last == "" || pod != nil && pod.Status.Phase != corev1.PodPending || !k.NeedsAction || c.reported == k.Cause+last {
		return
	}
	c.reported = k.Cause + last
	_ = c.notice(ctx, "The kernel has not started ("+k.Cause+"): "+k.Message) // The read loop detects a broken socket.
}

// isDenied reports whether err is an authentication or authorization failure.
func isDenied(err error) bool {
	var p *problem.Problem
	return err != nil && errors.As(problem.Of(err), &p) && (p.Status == http.StatusUnauthorized || p.Status == http.StatusForbidden)
}

// reportPodLoss notifies the client that the kernel has ended with the pod lost, and fails the open cells. newest is
// the kernel's newest pod, or nil.
func (c *client) reportPodLoss(ctx context.Context, newest *corev1.Pod, lost types.UID) {
	text := "The kernel has ended with its pod"
	if newest == nil || newest.UID == lost {
		text += podEndCause(newest)
	}
	text += ". If the kernel restarts, its variables are lost."
	if !c.failOpenCells(ctx, text) {
		_ = c.notice(ctx, text)
	}
	c.held.resume()
	// JupyterLab treats this status as a crash and reconnects, so a kernel that was shut down must not report it.
	if _, err := c.find(ctx, c.kernel.ID); !isNotFound(err) {
		_ = c.send(ctx, jupyter.Status("restarting").Frame()) // The read loop detects a broken socket.
	}
}

// podEndCause returns a sentence suffix that explains why a pod ended, or an empty string.
func podEndCause(pod *corev1.Pod) string {
	const deleted = ", which was deleted"
	if pod == nil {
		return deleted
	}
	if exceeded := nodeeviction.ExceededShare(pod); exceeded != nil {
		return ", which was evicted: " + exceeded.Message
	}
	if how := podloss.DescribeDisruption(pod); how != "" {
		return ", which was " + how
	}
	if pod.DeletionTimestamp != nil {
		return deleted
	}
	for _, status := range pod.Status.ContainerStatuses {
		switch end := status.State.Terminated; {
		case end == nil || status.Name != container:
		case podexit.KindOf(end) == podexit.OutOfMemory:
			return ": " + agent.OutOfMemory(podexit.MemoryLimit(pod, container))
		default:
			return fmt.Sprintf(": its container exited with code %d", end.ExitCode)
		}
	}
	return ""
}

// exchangeWhileRunning is like exchange, but also returns as soon as the pod no longer runs. It returns the newest pod
// that it received from pods.
func (c *client) exchangeWhileRunning(
	ctx context.Context, pods <-chan *corev1.Pod, pod *corev1.Pod, relay string,
) (newest *corev1.Pod, connected bool, err error) {
	running, stop := context.WithCancel(ctx)
	last := make(chan *corev1.Pod, 1)
	go func() {
		defer stop()
		current := pod
		for stillRuns(current, pod.UID) && running.Err() == nil {
			select {
			case current = <-pods:
			case <-running.Done():
			}
		}
		last <- current
	}()
	// A canceled write would close the client's socket, so messages are delivered with the outer context.
	connected, err = c.exchange(running, pod, relay, func(frame []byte) error { return c.deliver(ctx, frame) })
	stop()
	return <-last, connected, err
}

// exchange exchanges messages with the agent in pod. connected reports whether the connection was established.
func (c *client) exchange(ctx context.Context, pod *corev1.Pod, relay string, receive func([]byte) error) (connected bool, err error) {
	query := url.Values{"session": {c.session}, "relay": {relay}}
	timeoutCtx, cancel := context.WithTimeout(ctx, ioTimeout)
	defer cancel()
	socket, resp, err := websocket.Dial(timeoutCtx, c.agentURL(ctx, pod, "/channels?"+query.Encode()),
		&websocket.DialOptions{HTTPClient: c.agents, Host: "localhost"})
	if resp != nil && resp.StatusCode == http.StatusConflict {
		return false, link.ErrReplaced
	}
	if err != nil {
		return false, err
	}
	if resp.Body != nil {
		defer func() { _ = resp.Body.Close() }()
	}
	if err := c.handOver(ctx); err != nil {
		return true, errors.Join(err, socket.CloseNow())
	}
	c.cachePod(c.kernel.ID, pod)
	return true, c.link.Run(ctx, socket, string(pod.UID), receive)
}
