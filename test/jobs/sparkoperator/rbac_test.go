package sparkoperator

import (
	"context"
	"slices"
	"testing"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	config "muster.sh/muster/api/config/v1alpha1"
	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/test/testcluster"
)

// bounded is a namespace with a quota.
const bounded = "bounded"

// canary is a user that starts without permissions and gets the operators' roles. Its access shows when the API server
// has applied the change.
const canary = "canary"

// confine restricts the operators to the permissions that the chart grants with operators.namespaces, for the
// namespaces in operatorsConfig. The audit log records every denied request.
func (s *fixture) confine(ctx context.Context, t *testing.T) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	_, err := s.Client().CoreV1().Namespaces().Create(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: bounded}}, metav1.CreateOptions{})
	must(err)
	rights, who := s.Client().RbacV1(), []rbacv1.Subject{
		{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: localcluster.OperatorsComponent}, {APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: canary},
	}
	before, err := rights.ClusterRoleBindings().List(ctx, metav1.ListOptions{})
	must(err)
	configured, err := config.ParseOperators([]byte(operatorsConfig))
	must(err)
	jobs, global := chart.OperatorsRules(configured)
	for name, rules := range map[string][]rbacv1.PolicyRule{"jobs": jobs, "global": global} {
		_, err := rights.ClusterRoles().Create(ctx, &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: name}, Rules: rules}, metav1.CreateOptions{})
		must(err)
	}
	role := func(name string) rbacv1.RoleRef {
		return rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: name}
	}
	_, err = rights.ClusterRoleBindings().Create(ctx, &rbacv1.ClusterRoleBinding{ObjectMeta: metav1.ObjectMeta{Name: "global"}, Subjects: who, RoleRef: role("global")}, metav1.CreateOptions{})
	must(err)
	for _, namespace := range []string{testcluster.Namespace, bounded} {
		_, err := rights.RoleBindings(namespace).Create(ctx, &rbacv1.RoleBinding{ObjectMeta: metav1.ObjectMeta{Name: "jobs"}, Subjects: who, RoleRef: role("jobs")}, metav1.CreateOptions{})
		must(err)
	}
	must(wait.PollUntilContextCancel(ctx, 20*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		asks := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
			User: canary, ResourceAttributes: &authorizationv1.ResourceAttributes{Verb: "create", Resource: "pods", Namespace: bounded},
		}}
		response, err := s.Client().AuthorizationV1().SubjectAccessReviews().Create(ctx, asks, metav1.CreateOptions{})
		return err == nil && response.Status.Allowed, err
	}))
	for _, b := range before.Items {
		if slices.ContainsFunc(b.Subjects, func(s rbacv1.Subject) bool { return s.Name == localcluster.OperatorsComponent }) {
			must(rights.ClusterRoleBindings().Delete(ctx, b.Name, metav1.DeleteOptions{}))
		}
	}
}
