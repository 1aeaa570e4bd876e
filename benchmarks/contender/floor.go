package contender

import (
	"context"
	"fmt"
	"os"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/benchmarks/floor"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
)

// Floor is the name of the baseline scheduler, which binds pods without making decisions.
const Floor = floor.Name

// floorScheduler returns the baseline scheduler. The baseline makes no placement decisions, so its time is a lower
// bound for all schedulers.
func floorScheduler() Contender {
	return Contender{
		Name: Floor, About: "baseline that binds each pod to a precomputed node",
		Components: []string{floor.Name}, Users: []string{kubeScheduler}, SchedulerName: floor.Name, Blind: true,
		Setup: func(_ context.Context, cluster *localcluster.Spec, _ scenario.Scenario, _ string) error {
			self, err := os.Executable()
			if err != nil {
				return fmt.Errorf("find the current executable: %w", err)
			}
			cluster.Schedulers = append(cluster.Schedulers, localcluster.SchedulerSpec{
				Name: floor.Name, Binary: self, Program: floor.Command,
			})
			return nil
		},
		// The baseline scheduler binds each pod on arrival. It can ignore gangs because all pods fit.
		Join: func(*corev1.Pod, Gang) {},
	}
}
