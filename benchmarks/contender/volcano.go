package contender

import (
	"context"
	_ "embed"
	"path/filepath"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
)

var (
	//go:embed volcano-scheduler.yaml
	volcanoDefaultConfig string
	//go:embed volcano-contention.yaml
	volcanoContentionConfig string
	//go:embed volcano-trace.yaml
	volcanoTraceConfig string
	//go:embed volcano.yaml
	volcanoRBAC []byte
)

// volcanoAt returns Volcano's scheduler and Volcano's controllers, which set the default queue's state to Open.
// Volcano's webhooks are not used. The user must build Volcano with its Makefile, because the Volcano module is not
// available from the Go proxy.
func volcanoAt(source string) Contender {
	const scheduler, controllers, user = "volcano-scheduler", "volcano-controllers", "volcano"
	binaries := filepath.Join(source, "_output", "bin")
	definitions := filepath.Join(source, "config", "crd")
	files := []string{
		filepath.Join(binaries, "vc-scheduler"), filepath.Join(binaries, "vc-controller-manager"),
		filepath.Join(definitions, "volcano", "bases"), filepath.Join(definitions, "jobflow", "bases"),
	}
	c := Contender{
		Name: "volcano", About: "Volcano from the binaries in --volcano-dir",
		Components: []string{scheduler, controllers}, Users: []string{user}, SchedulerName: "volcano",
		Setup: func(_ context.Context, cluster *localcluster.Spec, s scenario.Scenario, dir string) error {
			cluster.Manifests = append(cluster.Manifests, files[2], files[3])
			cluster.Programs = append(cluster.Programs,
				localcluster.ProgramSpec{
					Name: scheduler, User: user, Binary: files[0], Config: volcanoConfig(s),
					Args: append(volcanoFlags(), "--scheduler-conf=$CONFIG", "--kube-api-qps=10000", "--kube-api-burst=10000",
						"--schedule-period=200ms", "--node-worker-threads=200"),
					Ports: []string{"HEALTH", "METRICS"}, Ready: "http://$HOST:$HEALTH/healthz",
				},
				localcluster.ProgramSpec{
					Name: controllers, User: user, Binary: files[1],
					Args: append(volcanoFlags(), "--kube-api-qps=3000", "--kube-api-burst=3000",
						"--worker-threads=100", "--worker-threads-for-gc=100", "--worker-threads-for-podgroup=50"),
					Ports: []string{"HEALTH", "METRICS"}, Ready: "http://$HOST:$HEALTH/healthz",
				})
			return writeManifest(cluster, dir, "volcano.yaml", volcanoRBAC)
		},
		Groups: volcanoGroups, Declare: declareVolcano, Join: joinVolcano, Tenants: volcanoTenants, Guarantee: guaranteeInVolcano,
	}
	return c.locatedBy("--volcano-dir", source, "a checkout of Volcano after make vc-scheduler vc-controller-manager", files...)
}

// volcanoConfig returns the scheduler configuration for a scenario. Volcano's default configuration neither evicts pods
// nor packs GPUs. These features are enabled only where they are useful, so that they do not reduce Volcano's throughput.
func volcanoConfig(s scenario.Scenario) string {
	switch s.Mode {
	case scenario.Contention:
		return volcanoContentionConfig
	case scenario.Trace:
		return volcanoTraceConfig
	default:
		return volcanoDefaultConfig
	}
}

// volcanoFlags returns the flags that both Volcano binaries share.
func volcanoFlags() []string {
	return []string{
		"--kubeconfig=$KUBECONFIG", "--leader-elect=false",
		"--enable-healthz=true", "--healthz-address=$HOST:$HEALTH", "--listen-address=$HOST:$METRICS",
	}
}
