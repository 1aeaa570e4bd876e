package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/simulated"
)

// silenceTimeout is the time without a batch after which a connection to the server counts as broken.
const silenceTimeout = 8 * joblog.Heartbeat

// remoteLog reads the log of a workload from Muster's server.
func remoteLog(s *apiclient.Server, w apiclient.Workload) logSource {
	return func(ctx context.Context, q joblog.Query, opened func(), emit func(*joblog.Batch) error) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		log, err := s.Logs(ctx, w, logParameters(&q))
		if err != nil {
			return err
		}
		defer func() { _ = log.Close() }()
		opened()
		for in := json.NewDecoder(log); ; {
			var b joblog.Batch
			silence := time.AfterFunc(silenceTimeout, cancel)
			err := in.Decode(&b)
			if silence.Stop(); err != nil {
				return fmt.Errorf("the connection to Muster's server broke: %w", err)
			}
			if err := emit(&b); err != nil || b.End {
				return err
			}
		}
	}
}

func logParameters(q *joblog.Query) url.Values {
	query := url.Values{"format": {"json"}}
	for name, value := range map[string]string{
		"role": q.Role, "grep": q.Text, "container": q.Container, "source": q.Source, "cursor": q.Cursor,
	} {
		if value != "" {
			query.Set(name, value)
		}
	}
	for name, set := range map[string]bool{"follow": q.Follow, "all": q.All, "previous": q.Previous} {
		if set {
			query.Set(name, "true")
		}
	}
	for name, at := range map[string]time.Time{"since": q.Since, "until": q.Until} {
		if !at.IsZero() {
			query.Set(name, at.UTC().Format(time.RFC3339Nano))
		}
	}
	if q.Tail > 0 {
		query.Set("tail", strconv.FormatInt(q.Tail, 10))
	}
	return query
}

// directLog reads the log of a workload through the Kubernetes API.
func directLog(conn *apiclient.Cluster, j *workload.Job) logSource {
	last := joblog.Workload{Job: j.Job}
	observe := func(ctx context.Context) (*joblog.Workload, error) {
		err := last.Refresh(func() (*jobview.Job, error) {
			now, err := workload.Get(ctx, conn, j.Kind, j.Object.GetName())
			if err != nil {
				return nil, err
			}
			return &now.Job, nil
		})
		if err != nil {
			return nil, err
		}
		w, current := last, &workload.Job{Job: last.Job}
		w.Pods, err = workload.PodsOf(ctx, conn, current)
		w.Why = func() string { return workload.StatusOf(context.WithoutCancel(ctx), conn, current, w.Pods).Message }
		return &w, err
	}
	return func(ctx context.Context, q joblog.Query, opened func(), emit func(*joblog.Batch) error) error {
		reader, err := joblog.Open(ctx, joblog.Sources{Observe: observe, Node: clusterLogs{conn}}, q)
		if err != nil {
			return err
		}
		opened()
		return reader.Read(ctx, emit)
	}
}

// clusterLogs opens logs through the API server, and explains why pods on simulated nodes have none.
type clusterLogs struct{ *apiclient.Cluster }

// Open implements joblog.Node.
func (c clusterLogs) Open(ctx context.Context, namespace, pod string, options *corev1.PodLogOptions) (io.ReadCloser, error) {
	log, err := joblog.Cluster{Cluster: c.Kube}.Open(ctx, namespace, pod, options)
	if err == nil || apierrors.IsForbidden(err) || errors.Is(err, context.Canceled) {
		return log, err
	}
	if node := c.simulatedNode(ctx, namespace, pod); node != "" {
		return nil, &joblog.Message{Code: joblog.NotFound, Pod: pod,
			Text: fmt.Sprintf("pod %s has no logs: node %s is simulated, and simulated nodes run no containers", pod, node)}
	}
	return nil, err
}

// simulatedNode returns the name of a pod's node if that node is simulated and the user may read it.
func (c clusterLogs) simulatedNode(ctx context.Context, namespace, name string) string {
	pod, err := c.Kube.CoreV1().Pods(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return ""
	}
	node, err := c.Kube.CoreV1().Nodes().Get(ctx, pod.Spec.NodeName, metav1.GetOptions{})
	if err != nil || node.Labels[simulated.Label] != "true" {
		return ""
	}
	return pod.Spec.NodeName
}
