package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/internal/job/jobview"
)

// logOptions selects the pods and the lines of a job's log.
type logOptions struct {
	// role selects a pod. If role is empty, the job's main pod is selected, or every pod if the field all is true.
	role        string
	all, follow bool
	since       time.Time
	// text restricts the output to lines that contain this string.
	text string
}

// NewLogsCommand returns the command "muster logs".
func NewLogsCommand(c *apiclient.Caller) *cobra.Command {
	w, executor, since := &logOptions{}, 0, ""
	cmd := &cobra.Command{
		Use: "logs [KIND/]NAME", Short: "Print or search the logs of a workload", Args: cobra.ExactArgs(1),
		Long: `Print the log of a workload's main pod, such as the Spark driver or the TensorFlow chief, or of the pod
that --role or --executor selects. For a schedule, print the log of the latest run.

--all merges the logs of all pods, and prefixes each line with its time and the role of its pod.
--grep implies --all unless you select a pod.`,
		Example: `  muster logs -f pi
  muster logs pi --executor 2
  muster logs train --role worker-1
  muster logs --since 2h --grep errno=2 train`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if executor > 0 {
				w.role = "executor-" + strconv.Itoa(executor)
			}
			w.all = w.all || w.text != "" && w.role == ""
			var err error
			if w.since, err = parseSince(since); err != nil {
				return err
			}
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			j, err := workload.Find(cmd.Context(), conn, args[0], jobview.All)
			if err != nil {
				return copyDeletedJobLog(cmd, c, conn.Namespace, args[0], w, err)
			}
			if j.Kind.IsSchedule() {
				if j, err = workload.LatestRun(cmd.Context(), conn, j); err != nil {
					return err
				} else if j == nil {
					return fmt.Errorf("%s has no runs, so it has no logs", args[0])
				}
				fmt.Fprintln(cmd.ErrOrStderr(), "Latest run:", j.Name())
			}
			if j.Kind.Class == jobview.ServerClass { // The server's job API does not cover this class of workloads.
				return directJobs{conn}.copyLog(cmd.Context(), cmd.OutOrStdout(), j, w)
			}
			return operationsFor(conn).copyLog(cmd.Context(), cmd.OutOrStdout(), j, w)
		},
	}
	fs := cmd.Flags()
	fs.BoolVarP(&w.follow, "follow", "f", false, "stream the log until the pod terminates")
	fs.StringVar(&w.role, "role", "", "select the pod with this role, as listed by \"muster status\"")
	fs.IntVar(&executor, "executor", 0, "select the Spark executor with this number")
	fs.BoolVar(&w.all, "all", false, "print the logs of all pods (at most 50)")
	fs.StringVar(&since, "since", "", "print only lines newer than a duration, such as 2h, or a timestamp, such as 2030-01-31T14:00:00Z")
	fs.StringVar(&w.text, "grep", "", "print only lines that contain this text, ignoring case")
	cmd.MarkFlagsMutuallyExclusive("role", "executor", "all")
	return cmd
}

// copyDeletedJobLog prints the log of the most recent deleted job with the given name, if Muster's server has stored
// that log. Otherwise it returns the error passed as missing.
func copyDeletedJobLog(cmd *cobra.Command, c *apiclient.Caller, namespace, named string, w *logOptions, missing error) error {
	s, err := c.Server()
	if s == nil || err != nil || !errors.As(missing, &workload.NoJobError{}) && !apierrors.IsForbidden(missing) {
		return missing
	}
	var list struct{ Items []struct{ ID string } }
	query := url.Values{"gone": {"true"}, "namespace": {namespace}, "name": {path.Base(named)}, "limit": {"1"}}
	if prefix, _, split := strings.Cut(named, "/"); split && jobview.Named(prefix) != nil {
		query.Set("kind", jobview.Named(prefix).API)
	}
	if err := s.Do(cmd.Context(), apiclient.Request{Path: apiclient.JobsPath, Query: query}, &list); err != nil || len(list.Items) == 0 {
		return missing
	}
	all := *w
	all.all, all.role, all.follow = true, "", false // The main pod of a deleted job is unknown.
	return remoteJobs{s}.copyLogOf(cmd.Context(), cmd.OutOrStdout(), apiclient.JobsPath+"/"+url.PathEscape(list.Items[0].ID), &all)
}

// parseSince parses the value of --since, which is a duration or an RFC 3339 timestamp.
func parseSince(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		return at, nil
	}
	span, err := timespan.Parse(text)
	if err != nil {
		return time.Time{}, fmt.Errorf("--since: %w", err)
	}
	return time.Now().Add(-span), nil
}

func (d directJobs) copyLog(ctx context.Context, to io.Writer, j *workload.Job, w *logOptions) error {
	pods, err := workload.PodsOf(ctx, d.Cluster, j)
	if err != nil {
		return err
	}
	pod, err := j.LogPod(pods, w.role)
	if err != nil {
		return err
	}
	if w.all {
		return d.copyAll(ctx, to, j, pods, w)
	}
	if pod.Spec.NodeName == "" {
		return d.notRunning(ctx, j, pods, pod)
	}
	log, err := d.openLog(ctx, j, pod, w)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	return joblog.Find(to, log, w.text)
}

func (d directJobs) notRunning(ctx context.Context, j *workload.Job, pods []corev1.Pod, pod *corev1.Pod) error {
	return fmt.Errorf("pod %s is not running yet: %s",
		pod.Name, cmp.Or(workload.StatusOf(ctx, d.Cluster, j, pods).Message, "it has just been created"))
}

// openLog opens the log of a pod. If all pods are selected, each line has a timestamp.
func (d directJobs) openLog(ctx context.Context, j *workload.Job, pod *corev1.Pod, w *logOptions) (io.ReadCloser, error) {
	options := &corev1.PodLogOptions{Follow: w.follow, Container: joblog.Container(pod, j.Kind.Container(pod)), Timestamps: w.all}
	if !w.since.IsZero() {
		options.SinceTime = &metav1.Time{Time: w.since}
	}
	log, err := d.Kube.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, options).Stream(ctx)
	if err != nil && !apierrors.IsForbidden(err) && d.isSimulated(ctx, pod.Spec.NodeName) {
		return nil, fmt.Errorf("pod %s has no logs: node %s is simulated, and simulated nodes run no containers", pod.Name, pod.Spec.NodeName)
	}
	return log, err
}

// simulatedLabel marks the simulated nodes of a local cluster.
const simulatedLabel = v1alpha1.Prefix + "simulated"

// isSimulated reports whether a node is simulated. It returns false if the user may not read the node.
func (d directJobs) isSimulated(ctx context.Context, name string) bool {
	node, err := d.Kube.CoreV1().Nodes().Get(ctx, name, metav1.GetOptions{})
	return err == nil && node.Labels[simulatedLabel] == "true"
}

// copyAll prints the logs of all pods that have been scheduled.
func (d directJobs) copyAll(ctx context.Context, to io.Writer, j *workload.Job, pods []corev1.Pod, w *logOptions) error {
	logsOf := func(pods []corev1.Pod) []joblog.Pod {
		var all []joblog.Pod
		for i := range pods {
			if pod := &pods[i]; pod.Spec.NodeName != "" {
				all = append(all, joblog.Pod{
					ID: string(pod.UID), Role: cmp.Or(j.Kind.Role(pod), pod.Name),
					Open: func(ctx context.Context) (io.ReadCloser, error) { return d.openLog(ctx, j, pod, w) },
				})
			}
		}
		return all
	}
	all := &joblog.Reader{Out: to, Text: w.text}
	logs := logsOf(pods)
	if len(logs) == 0 {
		return d.notRunning(ctx, j, pods, &pods[0])
	}
	if w.follow {
		all.Ended = func(ctx context.Context) bool {
			now, err := workload.Get(ctx, d.Cluster, j.Kind, j.Object.GetName())
			return err != nil || now.Ended
		}
		all.Later = func(ctx context.Context) []joblog.Pod {
			now, err := workload.PodsOf(ctx, d.Cluster, j)
			if err != nil { // The next poll retries.
				return nil
			}
			return logsOf(now)
		}
	}
	return all.Read(ctx, logs)
}
