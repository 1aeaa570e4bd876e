package chart

import (
	"embed"

	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// The CRDs for queues and NUMA zones are generated from the types of other projects. A patch adds conditions to a queue's status.
//
//go:generate go tool -modfile=../../tools/build/controller-gen/go.mod controller-gen crd:crdVersions=v1 paths=volcano.sh/apis/pkg/apis/scheduling/v1beta1 output:crd:dir=files/crds
//go:generate rm files/crds/scheduling.volcano.sh_podgroups.yaml
//go:generate patch -s files/crds/scheduling.volcano.sh_queues.yaml queue-conditions.patch
//go:generate go tool -modfile=../../tools/build/controller-gen/go.mod controller-gen crd:crdVersions=v1 paths=github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/apis/topology/v1alpha2 output:crd:dir=files/crds
//go:embed files/crds files/network-attachment-definitions.yaml
var crdFiles embed.FS

// CustomResourceDefinitions returns the CRDs that are installed with the scheduler.
func CustomResourceDefinitions() []*apiextensions.CustomResourceDefinition {
	return readDefinitions("muster.sh_reservations", "scheduling.volcano.sh_queues", "muster.sh_ippools", "muster.sh_ipreservations",
		"muster.sh_imagepulls", "muster.sh_colocationstates", "muster.sh_flavors", "muster.sh_nodewindows")
}

// JobDefinitions returns the CRDs of the workloads that muster-operators runs, and of their AlertRules.
func JobDefinitions() []*apiextensions.CustomResourceDefinition {
	return readDefinitions("kubeflow.org_tfjobs", "sparkoperator.k8s.io_sparkapplications", "sparkoperator.k8s.io_scheduledsparkapplications",
		"sparkoperator.k8s.io_sparkconnects", "muster.sh_notebooks", "muster.sh_microservices", "muster.sh_lightvms", "muster.sh_alertrules")
}

// NodeDefinitions returns the CRDs of the objects that muster-node reads and writes.
func NodeDefinitions() []*apiextensions.CustomResourceDefinition {
	return readDefinitions("topology.node.k8s.io_noderesourcetopologies", "muster.sh_networkprofiles", "muster.sh_networkstates")
}

// NetworkAttachmentDefinition returns the CRD for the networks that pods join through virtual functions. Clusters with
// Multus already have this CRD.
func NetworkAttachmentDefinition() *apiextensions.CustomResourceDefinition {
	return read[*apiextensions.CustomResourceDefinition](crdFiles, "files/network-attachment-definitions.yaml")
}

func readDefinitions(names ...string) (all []*apiextensions.CustomResourceDefinition) {
	for _, name := range names {
		all = append(all, read[*apiextensions.CustomResourceDefinition](crdFiles, "files/crds/"+name+".yaml"))
	}
	return all
}
