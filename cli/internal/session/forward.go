package session

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/streaming/pkg/httpstream"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/pause"
	"muster.sh/muster/internal/pod/podport"
)

// NewForwardCommand returns the command "muster port-forward".
func NewForwardCommand(c *apiclient.Caller) *cobra.Command {
	var s Selector
	cmd := &cobra.Command{
		Use: "port-forward [KIND/]NAME [LOCAL:]PORT...", Short: "Forward local ports to a running workload", Args: cobra.MinimumNArgs(2),
		Long: `Forward ports on 127.0.0.1 to a pod of a workload, until you interrupt the command or the pod ends.
The form :PORT selects a free local port.`,
		Example: "  muster port-forward train 6006\n  muster port-forward service/shop 8080:80",
		RunE: func(cmd *cobra.Command, args []string) error {
			t, err := s.Find(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			return t.Forward(cmd.Context(), args[1:], cmd.ErrOrStderr(), func(local, remote uint16) {
				fmt.Fprintf(cmd.OutOrStdout(), "forwarding 127.0.0.1:%d to port %d of pod %s\n", local, remote, t.Pod.Name)
			})
		},
	}
	s.addFlags(cmd, false)
	return cmd
}

// ErrEnded means that a pod has ended.
var ErrEnded = errors.New("the pod has ended")

// outageLimit is how long forwarding may fail after it has worked.
const outageLimit = 10 * time.Minute

// Forward forwards ports in kubectl's format until the context ends, which is not an error. It calls listening for each port. After a
// lost connection to the cluster, it listens on the same ports again.
func (t *Target) Forward(ctx context.Context, ports []string, errOut io.Writer, listening func(local, remote uint16)) error {
	var open []string
	err := t.forwardUntilEnd(ctx, ports, errOut, func(local, remote uint16) {
		open = append(open, fmt.Sprintf("%d:%d", local, remote))
		listening(local, remote)
	})
	for lost := (time.Time{}); len(open) > 0 && err != nil && !errors.Is(err, ErrEnded) && !apierrors.IsForbidden(err); {
		if errors.Is(err, portforward.ErrLostConnectionToPod) {
			lost = time.Now()
			fmt.Fprintf(errOut, "lost the connection to pod %s; connecting again\n", t.Pod.Name)
		}
		if time.Since(lost) > outageLimit || pause.For(ctx, time.Second) != nil {
			break
		}
		err = t.forwardUntilEnd(ctx, open, errOut, func(_, _ uint16) {})
	}
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("forward ports to pod %s: %w", t.Pod.Name, err)
	}
	return nil
}

func (t *Target) forwardUntilEnd(ctx context.Context, ports []string, errOut io.Writer, listening func(local, remote uint16)) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	go func() {
		if awaitEnd(ctx, t.Cluster, t.Pod) == nil {
			end(ErrEnded)
		}
	}()
	err := t.forward(ctx, ports, errOut, listening)
	if errors.Is(context.Cause(ctx), ErrEnded) {
		return ErrEnded
	}
	return err
}

// lastingDialer keeps its connection open until a context ends. client-go would close it, with all its streams, after one error.
type lastingDialer struct {
	httpstream.Dialer
	ctx context.Context
}

// Dial implements httpstream.Dialer.
func (d lastingDialer) Dial(protocols ...string) (httpstream.Connection, string, error) {
	conn, protocol, err := d.Dialer.Dial(protocols...)
	if err != nil {
		return nil, "", err
	}
	context.AfterFunc(d.ctx, func() { _ = conn.Close() }) // Nothing waits for its data.
	return lastingConnection{conn}, protocol, nil
}

type lastingConnection struct{ httpstream.Connection }

// Close does nothing.
func (lastingConnection) Close() error { return nil }

func (t *Target) forward(ctx context.Context, ports []string, errOut io.Writer, listening func(local, remote uint16)) error {
	dialer, err := podport.NewDialer(t.Config, podport.URL(t.Cluster.Kube.CoreV1().RESTClient(), t.Pod))
	if err != nil {
		return err
	}
	dialer = lastingDialer{dialer, ctx}
	ready := make(chan struct{})
	forwarder, err := portforward.NewOnAddressesForStreamingWithContext(ctx, dialer, []string{"127.0.0.1"}, ports, ready, io.Discard, errOut)
	if err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- forwarder.ForwardPorts() }()
	select {
	case err := <-ended:
		return err
	case <-ready:
	}
	open, err := forwarder.GetPorts()
	if err != nil {
		return err
	}
	for _, port := range open {
		listening(port.Local, port.Remote)
	}
	return <-ended
}

// awaitEnd waits until a pod has terminated or is deleted. This is needed because the kubelet keeps forwarding to a
// terminated pod. It returns an error if the user may not watch pods or the context ends.
func awaitEnd(ctx context.Context, c *apiclient.Cluster, pod *corev1.Pod) error {
	pods := c.Kube.CoreV1().Pods(pod.Namespace)
	for {
		now, err := pods.Get(ctx, pod.Name, metav1.GetOptions{})
		switch {
		case apierrors.IsNotFound(err):
			return nil
		case err != nil:
			return err
		case now.UID != pod.UID, now.Status.Phase == corev1.PodSucceeded, now.Status.Phase == corev1.PodFailed:
			return nil
		}
		changes, err := pods.Watch(ctx, metav1.ListOptions{
			FieldSelector: fields.OneTermEqualSelector("metadata.name", pod.Name).String(), ResourceVersion: now.ResourceVersion,
		})
		if err != nil {
			return err
		}
		<-changes.ResultChan() // Check again after a change or when the watch ends.
		changes.Stop()
	}
}
