package localcluster

import (
	"fmt"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	config "muster.sh/muster/api/config/v1alpha1"
	chart "muster.sh/muster/charts/muster"
)

// musterProgram is the muster-local subcommand that runs Muster's scheduler.
const musterProgram = "muster-scheduler"

// MusterScheduler returns the spec of Muster's scheduler. A cluster that runs it installs Muster's CRDs and grants the
// scheduler exactly the permissions in the chart.
//
// Muster schedules native Kubernetes PodGroups itself, so kube-scheduler's support for them is disabled.
func MusterScheduler() SchedulerSpec {
	return SchedulerSpec{
		Name: "muster-scheduler", Program: musterProgram, User: "muster-scheduler",
		Args: []string{"--feature-gates=GenericWorkload=false"},
	}
}

// musterObjects returns the objects that the chart installs, except for Muster's own Deployments and other workloads.
// In a local cluster, those components run as host processes.
func musterObjects(spec *Spec) ([]*unstructured.Unstructured, error) {
	var objects []any
	for _, scheduler := range spec.Schedulers {
		if scheduler.Program != musterProgram {
			continue
		}
		for _, definition := range chart.CustomResourceDefinitions() {
			objects = append(objects, definition)
		}
		if scheduler.User != "" {
			rules, err := schedulerRules(scheduler.Config, spec)
			if err != nil {
				return nil, err
			}
			objects = append(objects, schedulerRBAC(scheduler.User, rules)...)
		}
	}
	if spec.Operators != nil {
		for _, definition := range chart.JobDefinitions() {
			objects = append(objects, definition)
		}
		for _, admission := range chart.JobAdmissions() {
			objects = append(objects, admission.Policy, admission.Binding)
		}
		for _, role := range chart.JobRoles() {
			objects = append(objects, &role)
		}
		for _, class := range chart.RuntimeClasses() {
			objects = append(objects, class)
		}
		notebookRole, driverRole := chart.NotebookSparkRole(), chart.SparkDriverRole()
		objects = append(objects, &notebookRole, &driverRole)
		c, err := operatorsConfig(spec.Operators.Config, spec)
		if err != nil {
			return nil, err
		}
		objects = append(objects, operatorsAccess(c)...)
	}
	if spec.runsAgent() {
		for _, definition := range append(chart.NodeDefinitions(), chart.NetworkAttachmentDefinition()) {
			objects = append(objects, definition)
		}
		rules := slices.Concat(chart.NodeClusterRules(), chart.NodeClaimsRules(), chart.NodeNetworksRules(),
			chart.NetworkClusterRules(), chart.NetworkEvictionRules())
		objects = append(objects, rbacObjects(nodeUser, rules, nil)...)
	}
	if spec.GPUShares {
		for _, class := range chart.DeviceClasses() {
			objects = append(objects, class)
		}
	}
	if spec.API != nil {
		objects = append(objects, apiObjects()...)
	}
	if spec.provisionsVolumes() {
		objects = append(objects, storageObjects()...)
	}
	return unstructuredOf(objects)
}

func unstructuredOf(objects []any) ([]*unstructured.Unstructured, error) {
	var converted []*unstructured.Unstructured
	for _, object := range objects {
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
		if err != nil {
			return nil, fmt.Errorf("convert Muster's objects: %w", err)
		}
		converted = append(converted, &unstructured.Unstructured{Object: fields})
	}
	return converted, nil
}

// schedulerRules returns the cluster-wide RBAC rules that the chart grants to a scheduler with this configuration.
func schedulerRules(configuration string, spec *Spec) (rules []rbacv1.PolicyRule, err error) {
	c := config.NewSchedulerConfiguration()
	if configuration != "" {
		if c, err = config.ParseScheduler([]byte(configuration)); err != nil {
			return nil, fmt.Errorf("configuration of %s: %w", musterProgram, err)
		}
	}
	c.PrePull.Enabled = c.PrePull.Enabled || spec.PrePull
	c.Colocation.Lending = c.Colocation.Lending || spec.Colocation
	return chart.SchedulerRules(c), nil
}

// operatorsConfig returns the configuration that determines the permissions of the operators.
func operatorsConfig(configuration string, spec *Spec) (c *config.OperatorsConfiguration, err error) {
	c = config.NewOperatorsConfiguration()
	if configuration != "" {
		if c, err = config.ParseOperators([]byte(configuration)); err != nil {
			return nil, fmt.Errorf("configuration of %s: %w", OperatorsComponent, err)
		}
	}
	c.PrePull.Enabled = c.PrePull.Enabled || spec.PrePull
	c.Quarantine.Enabled = c.Quarantine.Enabled || spec.Quarantine
	return c, nil
}

// operatorsAccess returns the objects with which the chart grants and limits the permissions of the operators.
func operatorsAccess(c *config.OperatorsConfiguration) (objects []any) {
	namespaceRules := chart.OperatorsNamespaceRules()
	if c.Quarantine.Enabled {
		namespaceRules = append(namespaceRules, chart.QuarantineNamespaceRules()...)
		for _, object := range chart.QuarantinePolicy(OperatorsComponent) {
			objects = append(objects, object)
		}
	}
	return append(objects, rbacObjects(OperatorsComponent, chart.OperatorsRules(c), namespaceRules)...)
}

// schedulerRBAC returns the RBAC objects that give user the permissions of Muster's scheduler.
func schedulerRBAC(user string, rules []rbacv1.PolicyRule) []any {
	const reader = "extension-apiserver-authentication-reader"
	objects := rbacObjects(user, rules, chart.SchedulerNamespaceRules())
	// The scheduler needs this role to authenticate requests for its metrics.
	return append(objects, &rbacv1.RoleBinding{
		TypeMeta: rbacKind("RoleBinding"), ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: roleName(user) + ":" + reader},
		Subjects: rbacUser(user), RoleRef: rbacRole("Role", reader),
	})
}

// rbacObjects returns the roles and bindings for a user. They grant clusterRules in the whole cluster, and leaseRules
// in the namespace of the leader election Leases.
func rbacObjects(user string, clusterRules, leaseRules []rbacv1.PolicyRule) []any {
	meta := metav1.ObjectMeta{Name: roleName(user)}
	system := metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: meta.Name}
	return []any{
		&rbacv1.ClusterRole{TypeMeta: rbacKind("ClusterRole"), ObjectMeta: meta, Rules: clusterRules},
		&rbacv1.Role{TypeMeta: rbacKind("Role"), ObjectMeta: system, Rules: leaseRules},
		&rbacv1.ClusterRoleBinding{
			TypeMeta: rbacKind("ClusterRoleBinding"), ObjectMeta: meta, Subjects: rbacUser(user), RoleRef: rbacRole("ClusterRole", meta.Name),
		},
		&rbacv1.RoleBinding{
			TypeMeta: rbacKind("RoleBinding"), ObjectMeta: system, Subjects: rbacUser(user), RoleRef: rbacRole("Role", meta.Name),
		},
	}
}

func roleName(user string) string { return "muster-local:" + user }

func rbacKind(kind string) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: kind}
}

func rbacRole(kind, name string) rbacv1.RoleRef {
	return rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: kind, Name: name}
}

func rbacUser(name string) []rbacv1.Subject {
	return []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: name}}
}
