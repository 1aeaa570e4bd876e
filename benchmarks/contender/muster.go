package contender

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/volcano"
)

// Muster is the name of this repository's scheduler.
const Muster = "muster"

// muster returns this repository's scheduler. Gangs are declared as Volcano PodGroups.
func muster() Contender {
	spec := localcluster.MusterScheduler()
	spec.Standalone = localcluster.BesideSelf(spec.Program) // Without it, the cluster runs the subcommand of muster-local.
	return Contender{
		Name: Muster, About: "Muster built from this checkout, with default settings",
		Components: []string{spec.Name}, Users: []string{spec.User}, SchedulerName: "muster", Spark: true, Loop: true, Runtimes: true,
		Setup: func(_ context.Context, cluster *localcluster.Spec, _ scenario.Scenario, dir string) error {
			cluster.Schedulers = append(cluster.Schedulers, spec)
			return writeManifest(cluster, dir, "podgroup.yaml", volcano.PodGroupDefinition())
		},
		Groups: volcanoGroups, Declare: declareMuster, Join: joinVolcano,
		Tenants: volcanoTenants, Guarantee: guaranteeInVolcano,
	}
}

// declareMuster returns a Volcano PodGroup. The expected run time is set in an annotation, because a PodGroup has no
// field for the run time.
func declareMuster(g Gang) *unstructured.Unstructured {
	u := declareVolcano(g)
	if g.Runtime > 0 {
		u.SetAnnotations(map[string]string{v1alpha1.RuntimeAnnotation: g.Runtime.String()})
	}
	return u
}
