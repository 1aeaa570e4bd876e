package localcluster

import (
	"encoding/json"
	"errors"
	"fmt"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	config "muster.sh/muster/api/config/v1alpha1"
	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/internal/dev/chartrender"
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
func musterObjects(spec *Spec) (objects []*unstructured.Unstructured, err error) {
	add := func(more []*unstructured.Unstructured, failure error) {
		objects, err = append(objects, more...), errors.Join(err, failure)
	}
	for _, scheduler := range spec.Schedulers {
		if scheduler.Program != musterProgram {
			continue
		}
		add(unstructuredOf(chart.CustomResourceDefinitions()))
		if scheduler.User != "" {
			values, err := schedulerValues(scheduler.Config, spec)
			if err != nil {
				return nil, err
			}
			add(hostRoles(scheduler.User, values, "scheduler-rbac"))
			add(hostPolicies(scheduler.User, values, "grace-period-policy", "charge-policy", "job-warnings"))
			if spec.hasMutatingPolicies() {
				add(hostPolicies(scheduler.User, values, "interrupted-pods"))
			}
		}
	}
	if spec.Operators != nil {
		values, err := operatorsValues(spec.Operators.Config, spec)
		if err != nil {
			return nil, err
		}
		add(unstructuredOf(chart.JobDefinitions()))
		add(hostRoles(OperatorsComponent, values, "operators-rbac"))
		add(hostPolicies(OperatorsComponent, values, "operators-admission", "quarantine", "jobs-rbac", "lightvms"))
	}
	if spec.runsAgent() {
		add(unstructuredOf(append(chart.NodeDefinitions(), chart.NetworkAttachmentDefinition())))
		add(hostRoles(nodeUser, nodeValues, "node", "network"))
	}
	if spec.GPUShares {
		add(DeviceClasses())
	}
	if spec.API != nil {
		const values = "api: {enabled: true}"
		add(hostRoles(APIComponent, values, "api", "gpu-hours"))
		hours, renderErr := hostPolicies(APIComponent, values, "gpu-hours")
		add(ofKinds(hours, "ConfigMap"), renderErr)
		add(hostPolicies(APIComponent, values, "submitted-by"))
		if spec.hasMutatingPolicies() {
			add(hostPolicies(APIComponent, values, "record-submitter"))
		}
		add(unstructuredOf(apiUserObjects()))
	}
	if spec.provisionsVolumes() {
		add(unstructuredOf(storageObjects()))
	}
	return objects, err
}

// nodeValues enables every function of muster-node.
const nodeValues = "node: {enabled: true, dra: all, addresses: true, network: enforce}"

// DeviceClasses returns the chart's classes for the claims of GPUs and virtual functions.
func DeviceClasses() ([]*unstructured.Unstructured, error) {
	objects, err := chartrender.Objects(hostNamespace, nodeValues, "node")
	return ofKinds(objects, "DeviceClass"), err
}

func unstructuredOf[T any](objects []T) ([]*unstructured.Unstructured, error) {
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

// schedulerValues returns the values that determine the permissions of a scheduler.
func schedulerValues(configuration string, spec *Spec) (values string, err error) {
	c, err := parseScheduler(configuration)
	if err != nil {
		return "", err
	}
	c.PrePull.Enabled = c.PrePull.Enabled || spec.PrePull
	c.Colocation.Lending = c.Colocation.Lending || spec.Colocation
	c.Queues.IdentifyUsers = c.Queues.IdentifyUsers || spec.API != nil
	text, err := json.Marshal(c)
	return fmt.Sprintf("config: %s", text), err
}

// parseScheduler returns the configuration of Muster's scheduler, or its defaults for an empty text.
func parseScheduler(configuration string) (*config.SchedulerConfiguration, error) {
	if configuration == "" {
		return config.NewSchedulerConfiguration(), nil
	}
	c, err := config.ParseScheduler([]byte(configuration))
	if err != nil {
		return nil, fmt.Errorf("configuration of %s: %w", musterProgram, err)
	}
	return c, nil
}

// operatorsValues returns the values that determine the permissions of the operators.
func operatorsValues(configuration string, spec *Spec) (values string, err error) {
	c := config.NewOperatorsConfiguration()
	if configuration != "" {
		if c, err = config.ParseOperators([]byte(configuration)); err != nil {
			return "", fmt.Errorf("configuration of %s: %w", OperatorsComponent, err)
		}
	}
	c.PrePull.Enabled = c.PrePull.Enabled || spec.PrePull
	c.Quarantine.Enabled = c.Quarantine.Enabled || spec.Quarantine
	c.Namespaces = nil // A new cluster does not have them, so it cannot bind roles there.
	text, err := json.Marshal(c)
	return fmt.Sprintf("operators: {config: %s}", text), err
}

func roleName(name string) string { return "muster-local:" + name }

func rbacKind(kind string) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: kind}
}

func rbacRole(kind, name string) rbacv1.RoleRef {
	return rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: kind, Name: name}
}

func rbacUser(name string) []rbacv1.Subject {
	return []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: name}}
}
