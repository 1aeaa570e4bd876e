package sparkjobs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/operator"
	benchscenario "muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/sparksubmit"
)

// The names of the stacks.
const (
	musterStack   = "muster"
	kubeflowStack = "kubeflow-volcano"
)

// stack is a SparkApplication operator together with a scheduler.
type stack struct {
	name string
	// operator is a name for operator.Find.
	operator  string
	scheduler contender.Contender
}

func findStack(name, volcanoDir string) (s stack, err error) {
	s.name = name
	switch name {
	case musterStack:
		s.operator = "muster"
		s.scheduler, err = contender.Find("muster", contender.Folders{})
	case kubeflowStack:
		s.operator = "spark-operator"
		s.scheduler, err = contender.Find("volcano", contender.Folders{Volcano: volcanoDir})
	default:
		err = fmt.Errorf("unknown stack %q: use %s or %s", name, musterStack, kubeflowStack)
	}
	return s, err
}

// start starts a cluster that runs the stack and has the scenario's capacity. It writes all files to dir.
func (s stack) start(
	ctx context.Context, spec localcluster.Spec, sc scenario, dist sparkdist.Dist, dir string,
) (*localcluster.Cluster, error) {
	op, err := operator.Find(s.operator, dist.Home)
	if err != nil {
		return nil, err
	}
	access := filepath.Join(dir, "access.yaml")
	if err := os.WriteFile(access, sparksubmit.Access(), 0o600); err != nil {
		return nil, err
	}
	spec.Dir, spec.Nodes, spec.NodeCPUs = filepath.Join(dir, "cluster"), nodes, sc.cpus/nodes
	spec.Schedulers, spec.Manifests = []localcluster.SchedulerSpec{}, []string{access}
	if err := s.scheduler.Setup(ctx, &spec, benchscenario.Scenario{}, dir); err != nil {
		return nil, err
	}
	if err := op.Setup(ctx, &spec, dir); err != nil {
		return nil, err
	}
	for i := range spec.Programs { // Muster's components are not in this list.
		switch p := &spec.Programs[i]; {
		case p.Name == op.Component:
			p.Args, p.Env = append(p.Args, "--enable-batch-scheduler=true"), append(p.Env, sparksubmit.JavaEnv(dist)...)
		case p.Config != "" && sc.volcanoConfig != "":
			p.Config = sc.volcanoConfig
		}
	}
	cluster, err := localcluster.Up(ctx, spec)
	if err != nil || op.Ready == nil {
		return cluster, err
	}
	if err := op.Ready(ctx, cluster, dir); err != nil {
		return nil, errors.Join(err, cluster.Close())
	}
	return cluster, nil
}
