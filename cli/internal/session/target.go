// Package session implements the commands that work with a running workload: exec, cp and port-forward.
package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pause"
)

// Target is a container of a running pod.
type Target struct {
	Cluster   *apiclient.Cluster
	Config    *rest.Config
	Kind      *jobview.Kind
	Pod       *corev1.Pod
	Container string
	// Input, if not nil, is read instead of the command's standard input.
	Input io.Reader
}

// Selector holds the flags that select a container of a workload.
type Selector struct{ Role, Container string }

func (s *Selector) addFlags(cmd *cobra.Command, withContainer bool) {
	cmd.Flags().StringVar(&s.Role, "role", "", `select the pod with this role, as listed by "muster status" (default: the main pod)`)
	if withContainer {
		cmd.Flags().StringVarP(&s.Container, "container", "c", "", "select this container (default: the main container)")
	}
}

// startPatience covers the download of a large image, and problemPatience a passing problem, such as a volume that is not attached yet.
const startPatience, problemPatience = 10 * time.Minute, 15 * time.Second

// ErrNotRunning means that a workload has no running pod.
var ErrNotRunning = errors.New("no pod is running")

// startingError is the error for a workload that is about to run.
type startingError struct {
	error
	patience time.Duration
}

// Unwrap returns the reason why no pod runs.
func (e startingError) Unwrap() error { return e.error }

// Find returns the selected container of the workload that a [KIND/]NAME argument names. It waits for a workload that is starting, but
// not for one that waits in its queue.
func (s *Selector) Find(ctx context.Context, c *apiclient.Caller, named string) (*Target, error) {
	conn, err := c.Connect()
	if err != nil {
		return nil, err
	}
	for began, isFirst := time.Now(), true; ; isFirst = false {
		t, err := s.find(ctx, conn, named)
		if err == nil {
			_, t.Config, err = c.RestConfig()
		}
		if starting, ok := errors.AsType[startingError](err); !ok || time.Since(began) > starting.patience {
			return t, err
		}
		if isFirst {
			conn.Note.Printf("waiting for %s to start", named)
		}
		if err := pause.For(ctx, time.Second); err != nil {
			return nil, err
		}
	}
}

func (s *Selector) find(ctx context.Context, conn *apiclient.Cluster, named string) (*Target, error) {
	j, err := workload.Find(ctx, conn, named, jobview.All)
	if err != nil {
		return nil, err
	}
	if j.Kind.IsSchedule() {
		run, err := workload.LatestRun(ctx, conn, j)
		if j = run; run == nil {
			return nil, cmp.Or(err, fmt.Errorf("%s has no runs", named))
		}
	}
	pods, err := workload.PodsOf(ctx, conn, j)
	if err != nil {
		return nil, err
	}
	// The main pod of a job can start after its other pods, while any pod of a service will do.
	candidates := slices.DeleteFunc(slices.Clone(pods), func(p corev1.Pod) bool {
		isCandidate := IsRunning(&p) || j.Kind.Class == jobview.JobClass && isStarting(&p)
		return !isCandidate
	})
	if len(candidates) > 0 {
		pod, err := j.LogPod(candidates, s.Role)
		if err == nil && IsRunning(pod) {
			return &Target{Cluster: conn, Kind: j.Kind, Pod: pod, Container: cmp.Or(s.Container, j.Kind.Container(pod))}, nil
		}
		if err != nil && slices.ContainsFunc(candidates, func(p corev1.Pod) bool { return IsRunning(&p) }) {
			return nil, fmt.Errorf("select a running pod with --role: %w", err)
		}
	}
	status := workload.StatusOf(ctx, conn, j, pods)
	err = fmt.Errorf("%w: %s", ErrNotRunning, output.Sanitize(workload.StatusLine(j, &status)))
	isAboutToRun := slices.ContainsFunc(pods, func(p corev1.Pod) bool { return isStarting(&p) }) ||
		status.State == jobview.Queued && status.Reason == jobview.Starting
	switch {
	case j.IsFinished():
		return nil, fmt.Errorf("%w. To reach the files on its volumes, mount them in \"muster submit script --interactive\"", err)
	case !isAboutToRun:
		return nil, err
	case status.NeedsAction:
		return nil, startingError{err, problemPatience}
	}
	return nil, startingError{err, startPatience}
}

func isStarting(p *corev1.Pod) bool {
	return p.Status.Phase == corev1.PodPending && p.Spec.NodeName != "" && p.DeletionTimestamp == nil
}

// IsRunning reports whether a pod runs, and is not being deleted.
func IsRunning(p *corev1.Pod) bool {
	return p.Status.Phase == corev1.PodRunning && p.DeletionTimestamp == nil
}
