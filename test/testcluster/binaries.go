package testcluster

import (
	"os"
	"path/filepath"

	"muster.sh/muster/internal/dev/localcluster"
)

// UseOwnBinaries makes a cluster run Muster's components from the binaries that users install, and Kubernetes from a
// build of muster-local without them. The test's result then depends only on the components that it starts. The spec
// stays unchanged if "make test" has not built these binaries, or if pods run Muster's components from muster-local.
func UseOwnBinaries(spec *localcluster.Spec) {
	local := os.Getenv("MUSTER_LOCAL")
	binary := func(name string) string { return filepath.Join(filepath.Dir(local), name) }
	if _, err := os.Stat(binary("muster-local-nomuster")); err != nil || local == "" || spec.RunsMusterInPods() {
		return
	}
	spec.Binary = binary("muster-local-nomuster")
	for i := range spec.Schedulers {
		if spec.Schedulers[i].Program == MusterComponent {
			spec.Schedulers[i].Standalone = binary(MusterComponent)
		}
	}
	if spec.Operators != nil {
		spec.Operators.Binary = binary(localcluster.OperatorsComponent)
	}
	if spec.API != nil {
		spec.API.Binary = binary(localcluster.APIComponent)
	}
}
