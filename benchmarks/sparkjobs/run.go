package sparkjobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/sparksubmit"
)

const (
	nodes = 2
	// pollInterval is the interval for checking whether a phase is over. It does not affect the measured times.
	pollInterval = 250 * time.Millisecond
)

// errTimeLimit indicates that a stack did not reach the goal of a scenario in time, although no application failed.
var errTimeLimit = errors.New("the time limit has expired")

// scenario describes a workload and its measurement.
type scenario struct {
	name, about string
	// cpus is the capacity of the cluster, which is also the number of pods that fit.
	cpus int
	// volcanoConfig replaces the default configuration of Volcano's scheduler, unless it is empty.
	volcanoConfig string
	measure       func(context.Context, *run) ([]figure, error)
}

// run is one scenario with one stack, on a new cluster.
type run struct {
	stack   stack
	dist    sparkdist.Dist
	timeout time.Duration
	// details receives the cluster's startup steps, and the times of all pods.
	details io.Writer

	cluster  *localcluster.Cluster
	client   client.Client
	shared   sharedDir
	recorder recorder
}

func (r *run) do(ctx context.Context, sc scenario) (figures []figure, err error) {
	dir, err := os.MkdirTemp("", "muster-bench-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	r.shared = sharedDir(filepath.Join(dir, "shared"))
	if err := r.shared.create(); err != nil {
		return nil, err
	}
	spec := localcluster.Spec{SharedFolders: []string{string(r.shared)}, Progress: r.details}
	if r.cluster, err = r.stack.start(ctx, spec, sc, r.dist, dir); err != nil {
		return nil, err
	}
	defer func() {
		if closeErr := r.cluster.Close(); closeErr != nil {
			err = errors.Join(err, closeErr)
		}
	}()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if err := r.prepare(ctx); err != nil {
		return nil, err
	}
	figures, err = sc.measure(ctx, r)
	return figures, errors.Join(err, r.recorder.snapshot(r.shared).write(r.details))
}

// prepare loads the image, creates the client, and starts the recorder.
func (r *run) prepare(ctx context.Context) (err error) {
	if err := r.cluster.LoadImage(ctx, r.dist.ImageTar); err != nil {
		return err
	}
	scheme := runtime.NewScheme()
	if err := v1beta2.AddToScheme(scheme); err != nil {
		return err
	}
	if r.client, err = client.New(r.cluster.RESTConfig(), client.Options{Scheme: scheme}); err != nil {
		return fmt.Errorf("create a client: %w", err)
	}
	// The first request includes API discovery, which must not count as submission time.
	if err := r.checkApplications(ctx); err != nil {
		return err
	}
	return r.recorder.watch(ctx, r.cluster.Client())
}

// submit creates applications concurrently, and returns the time before the first request.
func (r *run) submit(ctx context.Context, applications ...application) (time.Time, error) {
	var group errgroup.Group
	began := time.Now()
	for _, a := range applications {
		group.Go(func() error { return r.client.Create(ctx, a.manifest(r.dist, r.shared)) })
	}
	return began, group.Wait()
}

// await returns the pods as soon as they meet a condition. It returns errTimeLimit if that takes too long.
func (r *run) await(ctx context.Context, reached func(pods) bool) (all pods, err error) {
	err = wait.PollUntilContextTimeout(ctx, pollInterval, r.timeout, true, func(context.Context) (bool, error) {
		all = r.recorder.snapshot(r.shared)
		if failed := all.where(func(p pod) bool { return p.driver && p.phase == corev1.PodFailed }); len(failed) > 0 {
			return false, r.driverError(ctx, failed[0].name)
		}
		return reached(all), nil
	})
	if !wait.Interrupted(err) || ctx.Err() != nil {
		return all, err
	}
	if err := r.checkApplications(ctx); err != nil {
		return all, err
	}
	return all, errTimeLimit
}

// awaitResults waits until the drivers of the applications have succeeded, and verifies their results.
func (r *run) awaitResults(ctx context.Context, applications ...application) (pods, error) {
	all, err := r.await(ctx, func(all pods) bool {
		return !slices.ContainsFunc(applications, func(a application) bool { return all.driver(a.name).phase != corev1.PodSucceeded })
	})
	if err != nil {
		return nil, err
	}
	for _, a := range applications {
		err = errors.Join(err, r.shared.verify(a))
	}
	return all, err
}

// driverError returns an error with the end of a failed driver's log.
func (r *run) driverError(ctx context.Context, name string) error {
	options := &corev1.PodLogOptions{TailLines: ptr.To[int64](30)}
	log, err := r.cluster.Client().CoreV1().Pods(sparksubmit.Namespace).GetLogs(name, options).DoRaw(ctx)
	return errors.Join(fmt.Errorf("driver %s has failed; the end of its log:\n%s", name, log), err)
}

// checkApplications returns an error if the status of an application reports a failure.
func (r *run) checkApplications(ctx context.Context) error {
	var list v1beta2.SparkApplicationList
	if err := r.client.List(ctx, &list); err != nil {
		return fmt.Errorf("list the applications: %w", err)
	}
	for i := range list.Items {
		if s := list.Items[i].Status.AppState; s.State == v1beta2.ApplicationStateFailed || s.State == v1beta2.ApplicationStateFailedSubmission {
			return fmt.Errorf("application %s has failed: %s", list.Items[i].Name, s.ErrorMessage)
		}
	}
	return nil
}
