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

// Forward forwards ports in kubectl's format until the context ends, which is not an error. It calls listening for each port.
func (t *Target) Forward(ctx context.Context, ports []string, errOut io.Writer, listening func(local, remote uint16)) error {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	go func() {
		if awaitEnd(ctx, t.Cluster, t.Pod) == nil {
			end(ErrEnded)
		}
	}()
	err := t.forward(ctx, ports, errOut, listening)
	if errors.Is(context.Cause(ctx), ErrEnded) {
		err = ErrEnded
	}
	if err != nil {
		return fmt.Errorf("forward ports to pod %s: %w", t.Pod.Name, err)
	}
	return nil
}

// forward connects again with the same ports, because client-go gives up after one refused connection to the pod.
func (t *Target) forward(ctx context.Context, ports []string, errOut io.Writer, listening func(local, remote uint16)) error {
	var open []string
	err := t.forwardOnce(ctx, ports, errOut, func(local, remote uint16) {
		open = append(open, fmt.Sprintf("%d:%d", local, remote))
		listening(local, remote)
	})
	for errors.Is(err, portforward.ErrLostConnectionToPod) && pause.For(ctx, 100*time.Millisecond) == nil {
		fmt.Fprintf(errOut, "lost a connection to pod %s, whose port may not be open yet; connecting again\n", t.Pod.Name)
		err = t.forwardOnce(ctx, open, errOut, func(_, _ uint16) {})
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func (t *Target) forwardOnce(ctx context.Context, ports []string, errOut io.Writer, listening func(local, remote uint16)) error {
	dialer, err := podport.NewDialer(t.Config, podport.URL(t.Cluster.Kube.CoreV1().RESTClient(), t.Pod))
	if err != nil {
		return err
	}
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
