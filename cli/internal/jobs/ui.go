package jobs

import (
	"errors"
	"fmt"
	"path"
	"strings"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/session"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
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
	t := &session.Target{Cluster: conn, Config: config, Pod: driver}
	err = t.Forward(cmd.Context(), []string{fmt.Sprintf("%d:%d", port, remotePort)}, cmd.ErrOrStderr(), func(local, _ uint16) {
		fmt.Fprintf(cmd.OutOrStdout(), "%s is at http://127.0.0.1:%d until this command ends\n", j.Name(), local)
	})
	if errors.Is(err, session.ErrEnded) {
		fmt.Fprintf(cmd.OutOrStdout(), "the driver of %s has ended\n", j.Name())
		return nil
	}
	return err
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
