// Package chart exposes the parts of Muster's Helm chart that every installation needs: the CRDs and the RBAC rules.
// Installers that do not use Helm read them from this package, so that there is a single, tested list of permissions.
package chart

// files/defaults.yaml is generated from values.yaml, and the schema from values.yaml and Muster's configuration.
//
//go:generate go test -run TheCopyOfTheDefaults -update
//go:generate go test -run TheSchemaKnows -update

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	resourceapi "k8s.io/api/resource/v1"
	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

//go:embed files/scheduler-cluster-rules.yaml
var schedulerClusterRules []byte

//go:embed files/scheduler-autoscaling-rules.yaml
var schedulerAutoscalingRules []byte

//go:embed files/scheduler-volcano-rules.yaml
var schedulerVolcanoRules []byte

//go:embed files/scheduler-namespace-rules.yaml
var schedulerNamespaceRules []byte

//go:embed files/visibility-rules.yaml
var visibilityRules []byte

//go:embed files/operators-cluster-rules.yaml
var operatorsClusterRules []byte

//go:embed files/operators-global-rules.yaml
var operatorsGlobalRules []byte

//go:embed files/operators-config-map-rules.yaml
var operatorsConfigMapRules []byte

//go:embed files/operators-secret-rules.yaml
var operatorsSecretRules []byte

//go:embed files/operators-tensorflow-rules.yaml
var operatorsTensorFlowRules []byte

//go:embed files/operators-lifecycle-rules.yaml
var operatorsLifecycleRules []byte

//go:embed files/operators-notebook-rules.yaml
var operatorsNotebookRules []byte

//go:embed files/operators-microservice-rules.yaml
var operatorsMicroserviceRules []byte

//go:embed files/operators-lightvm-rules.yaml
var operatorsLightVMRules []byte

//go:embed files/operators-alerts-rules.yaml
var operatorsAlertsRules []byte

//go:embed files/operators-pre-pull-rules.yaml
var operatorsPrePullRules []byte

//go:embed files/scheduler-pre-pull-rules.yaml
var schedulerPrePullRules []byte

//go:embed files/scheduler-lending-rules.yaml
var schedulerLendingRules []byte

//go:embed files/spark-driver-rules.yaml
var sparkDriverRules []byte

//go:embed files/operators-ingress-rules.yaml
var operatorsIngressRules []byte

//go:embed files/api-cluster-rules.yaml
var apiClusterRules []byte

//go:embed files/api-impersonation-rules.yaml
var apiImpersonationRules []byte

//go:embed files/node-cluster-rules.yaml
var nodeClusterRules []byte

//go:embed files/log-collector-rules.yaml
var logCollectorRules []byte

//go:embed files/network-cluster-rules.yaml
var networkClusterRules []byte

//go:embed files/network-eviction-rules.yaml
var networkEvictionRules []byte

//go:embed files/node-claims-rules.yaml
var nodeClaimsRules []byte

//go:embed files/node-networks-rules.yaml
var nodeNetworksRules []byte

//go:embed files/network-attachment-definitions.yaml
var networkAttachmentCRD []byte

//go:embed files/device-classes.yaml
var deviceClasses []byte

//go:embed files/jobs-edit-rules.yaml
var jobsEditRules []byte

//go:embed files/jobs-view-rules.yaml
var jobsViewRules []byte

//go:embed files/operators-namespace-rules.yaml
var operatorsNamespaceRules []byte

//go:embed files/crds/sparkoperator.k8s.io_sparkapplications.yaml
var sparkApplicationCRD []byte

//go:embed files/crds/sparkoperator.k8s.io_scheduledsparkapplications.yaml
var scheduledSparkApplicationCRD []byte

//go:embed files/crds/sparkoperator.k8s.io_sparkconnects.yaml
var sparkConnectCRD []byte

//go:embed files/crds/muster.sh_notebooks.yaml
var notebookCRD []byte

//go:embed files/crds/muster.sh_microservices.yaml
var microserviceCRD []byte

//go:embed files/crds/muster.sh_lightvms.yaml
var lightVMCRD []byte

//go:embed files/crds/muster.sh_alertrules.yaml
var alertRuleCRD []byte

//go:embed files/crds/muster.sh_imagepulls.yaml
var imagePullCRD []byte

//go:embed files/crds/muster.sh_colocationstates.yaml
var colocationStateCRD []byte

//go:embed files/crds/muster.sh_flavors.yaml
var flavorCRD []byte

//go:embed files/crds/muster.sh_ippools.yaml
var ipPoolCRD []byte

//go:embed files/crds/muster.sh_ipreservations.yaml
var ipReservationCRD []byte

//go:embed files/crds/muster.sh_reservations.yaml
var reservationCRD []byte

//go:embed files/crds/muster.sh_networkprofiles.yaml
var networkProfileCRD []byte

//go:embed files/crds/muster.sh_networkstates.yaml
var networkStateCRD []byte

// Queues use Volcano's API. The CRD is generated from Volcano's types, and a patch adds conditions to the status.
//
//go:generate go tool -modfile=../../tools/build/controller-gen/go.mod controller-gen crd:crdVersions=v1 paths=volcano.sh/apis/pkg/apis/scheduling/v1beta1 output:crd:dir=files/crds
//go:generate rm files/crds/scheduling.volcano.sh_podgroups.yaml
//go:generate patch -s files/crds/scheduling.volcano.sh_queues.yaml queue-conditions.patch
//go:embed files/crds/scheduling.volcano.sh_queues.yaml
var queueCRD []byte

// The CRD for the NUMA zones of nodes is also generated from another project's types.
//
//go:generate go tool -modfile=../../tools/build/controller-gen/go.mod controller-gen crd:crdVersions=v1 paths=github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/apis/topology/v1alpha2 output:crd:dir=files/crds
//go:embed files/crds/topology.node.k8s.io_noderesourcetopologies.yaml
var zonesCRD []byte

//go:embed files/crds/kubeflow.org_tfjobs.yaml
var tfJobCRD []byte

// SchedulerClusterRules returns the ClusterRole rules that muster-scheduler always needs.
func SchedulerClusterRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](schedulerClusterRules)
}

// SchedulerAutoscalingRules returns the additional rules that muster-scheduler needs to request capacity from cluster
// autoscalers.
func SchedulerAutoscalingRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](schedulerAutoscalingRules)
}

// SchedulerVolcanoRules returns the additional rules that muster-scheduler needs to replace Volcano's scheduler.
func SchedulerVolcanoRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](schedulerVolcanoRules)
}

// SchedulerNamespaceRules returns the Role rules that muster-scheduler needs in the namespace of its Lease.
func SchedulerNamespaceRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](schedulerNamespaceRules)
}

// VisibilityRules returns the ClusterRole rules for users of the visibility API.
func VisibilityRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](visibilityRules)
}

// OperatorsClusterRules returns the ClusterRole rules that muster-operators needs to run jobs in all namespaces.
func OperatorsClusterRules() []rbacv1.PolicyRule {
	return slices.Concat(OperatorsJobRules(), OperatorsSecretRules(), OperatorsGlobalRules())
}

// OperatorsJobRules returns the rules that muster-operators needs in each namespace that it watches.
func OperatorsJobRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsClusterRules)
}

// OperatorsSecretRules returns the rules for Secrets that muster-operators needs unless sparkConf is restricted.
func OperatorsSecretRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsSecretRules)
}

// OperatorsGlobalRules returns the cluster-scoped rules that muster-operators needs.
func OperatorsGlobalRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsGlobalRules)
}

// OperatorsTensorFlowRules returns the additional rules that muster-operators needs to run TFJobs.
func OperatorsTensorFlowRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsTensorFlowRules)
}

// OperatorsLifecycleRules returns the additional rules for the lifecycle controller, which acts on the annotations of
// jobs.
func OperatorsLifecycleRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsLifecycleRules)
}

// OperatorsNotebookRules returns the additional rules that muster-operators needs to run Notebooks.
func OperatorsNotebookRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsNotebookRules)
}

// OperatorsMicroserviceRules returns the additional rules that muster-operators needs to run Microservices.
func OperatorsMicroserviceRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsMicroserviceRules)
}

// OperatorsLightVMRules returns the additional rules that muster-operators needs to run LightVMs.
func OperatorsLightVMRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsLightVMRules)
}

// OperatorsAlertsRules returns the additional rules that muster-operators needs to evaluate AlertRules.
func OperatorsAlertsRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsAlertsRules)
}

// OperatorsIngressRules returns the additional rules that muster-operators needs to create Ingresses.
func OperatorsIngressRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsIngressRules)
}

// APIClusterRules returns the ClusterRole rules that muster-api needs.
func APIClusterRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](apiClusterRules)
}

// NodeClusterRules returns the ClusterRole rules that muster-node needs.
func NodeClusterRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](nodeClusterRules)
}

// LogCollectorRules returns the ClusterRole rules that the log collector needs.
func LogCollectorRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](logCollectorRules)
}

// NetworkClusterRules returns the ClusterRole rules that muster-node's network daemon needs.
func NetworkClusterRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](networkClusterRules)
}

// NetworkEvictionRules returns the additional rules that muster-node needs to configure network devices.
func NetworkEvictionRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](networkEvictionRules)
}

// NodeClaimsRules returns the additional rules that muster-node needs to offer GPUs through DRA.
func NodeClaimsRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](nodeClaimsRules)
}

// NodeNetworksRules returns the additional rules that muster-node needs to offer virtual functions.
func NodeNetworksRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](nodeNetworksRules)
}

// DeviceClasses returns the DeviceClasses that resource claims use to request GPUs and virtual functions.
func DeviceClasses() []*resourceapi.DeviceClass {
	var classes []*resourceapi.DeviceClass
	specs := parse[map[string]resourceapi.DeviceClassSpec](deviceClasses)
	for _, name := range slices.Sorted(maps.Keys(specs)) {
		classes = append(classes, &resourceapi.DeviceClass{
			TypeMeta:   metav1.TypeMeta{APIVersion: resourceapi.SchemeGroupVersion.String(), Kind: "DeviceClass"},
			ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: specs[name],
		})
	}
	return classes
}

// NetworkAttachmentDefinition returns the CRD for the networks that pods join through virtual functions. Clusters with
// Multus already have this CRD.
func NetworkAttachmentDefinition() *apiextensions.CustomResourceDefinition {
	definition := parse[apiextensions.CustomResourceDefinition](networkAttachmentCRD)
	return &definition
}

// NodeDefinitions returns the CRDs of the objects that muster-node reads and writes.
func NodeDefinitions() []*apiextensions.CustomResourceDefinition {
	var definitions []*apiextensions.CustomResourceDefinition
	for _, crd := range [][]byte{zonesCRD, networkProfileCRD, networkStateCRD} {
		definition := parse[apiextensions.CustomResourceDefinition](crd)
		definitions = append(definitions, &definition)
	}
	return definitions
}

// JobRoles returns the ClusterRoles that let tenants manage the jobs in their namespaces. Kubernetes aggregates them
// into its built-in roles edit and view.
func JobRoles() []rbacv1.ClusterRole {
	role := func(name string, rules []byte) rbacv1.ClusterRole {
		return rbacv1.ClusterRole{
			TypeMeta: metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRole"},
			ObjectMeta: metav1.ObjectMeta{
				Name: "muster-jobs-" + name, Labels: map[string]string{"rbac.authorization.k8s.io/aggregate-to-" + name: "true"},
			},
			Rules: parse[[]rbacv1.PolicyRule](rules),
		}
	}
	return []rbacv1.ClusterRole{role("edit", jobsEditRules), role("view", jobsViewRules)}
}

// NotebookSparkRole returns the role that muster-operators binds for Notebooks with Spark.
func NotebookSparkRole() rbacv1.ClusterRole {
	role := SparkDriverRole()
	role.Name = "muster-notebook-spark"
	return role
}

// SparkDriverRole returns the role that lets a Spark driver manage its executors.
func SparkDriverRole() rbacv1.ClusterRole {
	return rbacv1.ClusterRole{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRole"},
		ObjectMeta: metav1.ObjectMeta{Name: "muster-spark-driver"},
		Rules:      parse[[]rbacv1.PolicyRule](sparkDriverRules),
	}
}

// OperatorsNamespaceRules returns the Role rules that muster-operators needs in the namespace of its Lease.
func OperatorsNamespaceRules() []rbacv1.PolicyRule {
	return parse[[]rbacv1.PolicyRule](operatorsNamespaceRules)
}

// JobDefinitions returns the CRDs of the workloads that muster-operators runs, and of their AlertRules.
func JobDefinitions() []*apiextensions.CustomResourceDefinition {
	var definitions []*apiextensions.CustomResourceDefinition
	for _, crd := range [][]byte{
		tfJobCRD, sparkApplicationCRD, scheduledSparkApplicationCRD, sparkConnectCRD, notebookCRD, microserviceCRD, lightVMCRD,
		alertRuleCRD,
	} {
		definition := parse[apiextensions.CustomResourceDefinition](crd)
		definitions = append(definitions, &definition)
	}
	return definitions
}

// CustomResourceDefinitions returns the CRDs of Reservations, IPPools, IPReservations, ImagePulls, ColocationStates,
// Flavors and Volcano's Queues.
func CustomResourceDefinitions() []*apiextensions.CustomResourceDefinition {
	var definitions []*apiextensions.CustomResourceDefinition
	for _, crd := range [][]byte{reservationCRD, queueCRD, ipPoolCRD, ipReservationCRD, imagePullCRD, colocationStateCRD, flavorCRD} {
		definition := parse[apiextensions.CustomResourceDefinition](crd)
		definitions = append(definitions, &definition)
	}
	return definitions
}

// parse decodes an embedded file. It panics if the file is invalid, which the tests rule out.
func parse[T any](data []byte) T {
	var out T
	if err := yaml.UnmarshalStrict(data, &out); err != nil {
		panic(fmt.Sprintf("chart: an embedded file is not valid: %v", err))
	}
	return out
}
