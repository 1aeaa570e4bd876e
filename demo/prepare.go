package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/internal/demo"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/sparksubmit"
)

// prepare starts a cluster with two nodes and sets up the backend: real Spark, or simulated Spark if this host cannot
// run real nodes.
func prepare(ctx context.Context, o options, c *demo.Console, dir string) (backend, *localcluster.Cluster, error) {
	access := filepath.Join(dir, "spark.yaml")
	if err := os.WriteFile(access, sparksubmit.Access(), 0o644); err != nil {
		return nil, nil, err
	}
	spec := localcluster.Spec{
		Dir: filepath.Join(dir, "cluster"), Keep: true, AuditLog: true, Progress: c.Out,
		Manifests:  []string{access},
		Schedulers: []localcluster.SchedulerSpec{localcluster.DefaultScheduler()},
	}
	if o.scheduler == musterScheduler {
		spec.API = &localcluster.APISpec{}
	}
	if !o.simulate {
		if missing := localcluster.MissingForNodes(ctx, spec.Dir); len(missing) > 0 {
			for _, requirement := range missing {
				c.Logf("no real nodes on this machine: %s", requirement)
			}
			o.simulate = true
		}
	}
	if o.simulate {
		return prepareSimulated(ctx, o, c, spec)
	}
	return prepareReal(ctx, o, c, dir, spec)
}

func prepareSimulated(ctx context.Context, o options, c *demo.Console, spec localcluster.Spec) (backend, *localcluster.Cluster, error) {
	c.Logf("SIMULATED: two nodes of the size of a laptop are simulated, and an actor plays Spark's drivers; the scheduler is real")
	shape, err := localcluster.ParseShape("cpu=2,memory=8Gi")
	if err != nil {
		return nil, nil, err
	}
	spec.SimNodes, spec.SimNodeShape, spec.SparkActor = 2, shape, true
	if o.scheduler == musterScheduler {
		spec.Schedulers = append(spec.Schedulers, localcluster.MusterScheduler())
	}
	cluster, err := localcluster.Up(ctx, spec)
	if err != nil {
		return nil, nil, err
	}
	return &simulatedSpark{cluster.Client(), o.scheduler}, cluster, nil
}

func prepareReal(
	ctx context.Context, o options, c *demo.Console, dir string, spec localcluster.Spec,
) (backend, *localcluster.Cluster, error) {
	progress, end := building(c)
	dist, err := sparkdist.Ensure(ctx, sparkdist.Options{App: demo.App()}, progress)
	end()
	if err != nil {
		return nil, nil, fmt.Errorf("provide Spark: %w", err)
	}
	g := &realSpark{submitter: submitter{scheduler: o.scheduler, events: filepath.Join(dir, "events")}, dir: filepath.Join(dir, "spark")}
	if g.flights, err = demo.ReadFlights(filepath.Join(dist.DataDir, sparkdist.FlightsCSV)); err != nil {
		return nil, nil, err
	}
	if err := os.Mkdir(g.dir, 0o755); err != nil {
		return nil, nil, err
	}
	if err := makeWritableDir(g.events); err != nil {
		return nil, nil, err
	}
	spec.Nodes, spec.SharedFolders = 2, []string{g.events}
	cluster, err := localcluster.Up(ctx, spec)
	if err != nil {
		return nil, nil, err
	}
	if err := g.install(ctx, cluster, dist, o.scheduler); err != nil {
		return nil, nil, closing(cluster, err)
	}
	return g, cluster, nil
}

// install loads the Spark image into the cluster, and installs Muster if it is the selected scheduler.
func (g *realSpark) install(ctx context.Context, cluster *localcluster.Cluster, dist sparkdist.Dist, scheduler string) (err error) {
	g.client = cluster.Client()
	group, both := errgroup.WithContext(ctx)
	group.Go(func() error { return cluster.LoadImage(both, dist.ImageTar) })
	if scheduler == musterScheduler {
		group.Go(func() error {
			milliCPU, _, err := smallestNode(both, g.client)
			if err != nil {
				return err
			}
			return cluster.InstallMuster(both, *resource.NewMilliQuantity(milliCPU/4, resource.DecimalSI))
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	g.spark, err = sparksubmit.Login(ctx, dist, g.client, cluster.RESTConfig(), g.dir)
	return err
}

// makeWritableDir creates a directory that any user can write to, because Spark runs as a different user in its pods.
func makeWritableDir(path string) error {
	if err := os.Mkdir(path, 0o755); err != nil {
		return err
	}
	return os.Chmod(path, 0o777|os.ModeSticky) // overrides the umask
}
