package jobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"strings"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/podport"
	"muster.sh/muster/internal/spark/sparkconf"
)

// NewUICommand returns the command "muster ui".
func NewUICommand(c *apiclient.Caller) *cobra.Command {
	port := uint16(0)
	cmd := &cobra.Command{
		Use: "ui NAME", Short: "Forward a local port to the web UI of a Spark driver", Args: cobra.ExactArgs(1),
		Long: `Forward a port on 127.0.0.1 to the web UI of a Spark driver, until you interrupt the command or the driver ends.

For a finished application, the command names the history server, if there is one. After "muster login", it also
serves that application's web UI, even if the application was deleted.`,
		Example: "  muster ui pi\n  muster ui pi --port 4040",
		RunE:    func(cmd *cobra.Command, args []string) error { return showUI(cmd, c, args[0], port) },
	}
	cmd.Flags().Uint16Var(&port, "port", 0, "local port on 127.0.0.1; 0 selects a free port")
	return cmd
}

// showUI forwards a port to the web UI until the command is interrupted or the driver terminates.
func showUI(cmd *cobra.Command, c *apiclient.Caller, name string, port uint16) error {
	conn, j, pods, err := workload.Open(cmd.Context(), c, name)
	if errors.As(err, &workload.NoJobError{}) {
		if id := workload.FindDeleted(cmd.Context(), conn, name, err); id != "" {
			deleted := &metav1.PartialObjectMetadata{ObjectMeta: metav1.ObjectMeta{Name: path.Base(name), UID: types.UID(id)}}
			j = &workload.Job{Job: jobview.Job{Kind: jobview.Spark, Object: deleted}}
			return serveUI(cmd.Context(), conn.Server, cmd.OutOrStdout(), j, port)
		}
	}
	if err != nil {
		return err
	}
	_, config, err := c.RestConfig()
	if err != nil {
		return err
	}
	driver, remotePort, err := uiTarget(j, pods)
	if s := conn.Server; s != nil && (err == nil || j.Ended && j.Kind.HasUI) { // The server also serves the UI of finished jobs.
		return serveUI(cmd.Context(), s, cmd.OutOrStdout(), j, port)
	}
	if err != nil {
		return err
	}
	f := forwarding{
		config: config, to: podport.URL(conn.Kube.CoreV1().RESTClient(), driver), local: port, remote: remotePort, errOut: cmd.ErrOrStderr(),
	}
	ctx, end := context.WithCancelCause(cmd.Context())
	defer end(nil)
	go func() {
		if awaitEnd(ctx, conn, driver) == nil {
			end(errEnded)
		}
	}()
	err = f.run(ctx, func(at string) {
		fmt.Fprintf(cmd.OutOrStdout(), "%s is at %s until this command ends\n", j.Name(), at)
	})
	switch {
	case errors.Is(context.Cause(ctx), errEnded):
		fmt.Fprintf(cmd.OutOrStdout(), "the driver of %s has ended\n", j.Name())
	case err != nil:
		return fmt.Errorf("forward a port to pod %s: %w", driver.Name, err)
	}
	return nil
}

var errEnded = errors.New("the driver has ended")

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

// uiTarget returns the pod and port that serve a job's web UI.
func uiTarget(j *workload.Job, pods []corev1.Pod) (*corev1.Pod, int32, error) {
	if !j.Kind.HasUI {
		return nil, 0, fmt.Errorf("%s has no UI; only Spark applications have one", j.Name())
	}
	driver, err := j.LogPod(pods, "driver")
	if err != nil {
		return nil, 0, err
	}
	// A pod's phase changes some time after its container exits.
	switch phase, history := driver.Status.Phase, historyURL(j); {
	case history != "":
		return nil, 0, fmt.Errorf("%s is %s; see the history server at %s", j.Name(), j.State, history)
	case phase != corev1.PodRunning:
		return nil, 0, fmt.Errorf("%s has a UI only while its driver runs: pod %s is %s", j.Name(), driver.Name, phase)
	case j.Ended:
		return nil, 0, fmt.Errorf("%s has a UI only while its driver runs: it is %s", j.Name(), j.State)
	}
	port := sparkconf.UIPort(driver)
	if port == 0 {
		return nil, 0, fmt.Errorf("pod %s has no port named %s", driver.Name, sparkconf.UIPortName)
	}
	return driver, port, nil
}

// historyURL returns the URL of a finished job in the history server, or "" if it has none.
func historyURL(j *workload.Job) string {
	app, ok := j.Object.(*sparkv1beta2.SparkApplication)
	if !ok || !j.Ended || !strings.Contains(app.Status.DriverInfo.WebUIAddress, "://") {
		return ""
	}
	return app.Status.DriverInfo.WebUIAddress
}

// forwarding forwards a port of 127.0.0.1 to a port of a pod.
type forwarding struct {
	config *rest.Config
	to     *url.URL // The URL of the pod's portforward subresource.
	// local is the local port, or 0 for a free port.
	local  uint16
	remote int32
	errOut io.Writer
}

// run forwards until the pod terminates or the context ends, which is not an error. It calls onReady with the local URL
// once it is listening.
func (f *forwarding) run(ctx context.Context, onReady func(at string)) error {
	dialer, err := podport.NewDialer(f.config, f.to)
	if err != nil {
		return err
	}
	ready := make(chan struct{})
	forwarder, err := portforward.NewOnAddressesForStreamingWithContext(ctx, dialer, []string{"127.0.0.1"},
		[]string{fmt.Sprintf("%d:%d", f.local, f.remote)}, ready, io.Discard, f.errOut)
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
	ports, err := forwarder.GetPorts()
	if err != nil {
		return err
	}
	onReady(fmt.Sprintf("http://127.0.0.1:%d", ports[0].Local))
	return <-ended
}
