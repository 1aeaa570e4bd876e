// Package sparkaccount defines the service accounts that the operators create for Spark drivers, which need
// permission to create their executors.
package sparkaccount

import (
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
)

// Account is a service account that all drivers of one kind share in a namespace.
type Account struct {
	// Name is the name of the ServiceAccount and its RoleBinding.
	Name string
	// Role is the name of the chart's ClusterRole that is bound in the namespace.
	Role string
}

var (
	// Application is the account for the drivers of SparkApplications.
	Application = Account{Name: "muster-spark", Role: "muster-spark-driver"}
	// Notebook is the account for Notebooks with Spark.
	Notebook = Account{Name: "notebook-spark", Role: "muster-notebook-spark"}
)

// Objects returns the ServiceAccount and its RoleBinding in a namespace. They have no owner, because workloads share them.
func (a Account) Objects(namespace string) (*corev1.ServiceAccount, *rbacv1.RoleBinding) {
	meta := metav1.ObjectMeta{Namespace: namespace, Name: a.Name, Labels: map[string]string{v1alpha1.ManagedByLabel: v1alpha1.ManagedBy}}
	return &corev1.ServiceAccount{ObjectMeta: meta}, &rbacv1.RoleBinding{
		ObjectMeta: *meta.DeepCopy(), RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: a.Role},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: namespace, Name: a.Name}},
	}
}
