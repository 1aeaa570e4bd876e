package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/spark/sparkconf"
)

// conventionalSparkAccount is the account name that Spark's and Muster's manuals use for spark-submit.
const conventionalSparkAccount = "spark"

// sparkDriverRules are the permissions that a Spark driver needs to run executors.
var sparkDriverRules = []rbacv1.PolicyRule{
	{APIGroups: []string{""}, Resources: []string{"pods"}, Verbs: []string{"create", "get", "list", "watch", "delete"}},
	{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"create"}},
}

// sparkDrivers checks that the service accounts of Spark drivers in the namespace may manage executors.
func (e *examination) sparkDrivers(ctx context.Context) ([]Finding, error) {
	accounts, err := e.sparkAccounts(ctx)
	if err != nil {
		return nil, err
	}
	var found []Finding
	for _, account := range slices.Sorted(maps.Keys(accounts)) {
		denied, err := e.denied(ctx, e.Namespace, account, attributes(e.Namespace, sparkDriverRules))
		if err != nil {
			return found, err
		}
		if len(denied) == 0 {
			continue
		}
		problem := fmt.Sprintf("Spark drivers cannot run executors as service account %s/%s: it may not %s.", e.Namespace, account, list(denied))
		if drivers := accounts[account]; len(drivers) > 0 {
			problem += " Affected pods: " + list(drivers) + "."
		}
		found = append(found, Finding{Level: Warning, Problem: problem, Fix: sparkAccountFix(e.Namespace, account)})
	}
	return found, nil
}

// sparkAccounts returns the service accounts to check. Each account maps to the names of the driver pods that use the
// account, excluding pods that succeeded.
func (e *examination) sparkAccounts(ctx context.Context) (map[string][]string, error) {
	drivers, err := e.Kube.CoreV1().Pods(e.Namespace).List(ctx, metav1.ListOptions{
		LabelSelector: sparkconf.LabelRole + "=" + sparkconf.RoleDriver, FieldSelector: "status.phase!=Succeeded",
	})
	if err != nil {
		return nil, err
	}
	accounts := map[string][]string{}
	switch _, err := e.Kube.CoreV1().ServiceAccounts(e.Namespace).Get(ctx, conventionalSparkAccount, metav1.GetOptions{}); {
	case err == nil:
		accounts[conventionalSparkAccount] = nil
	case !apierrors.IsNotFound(err):
		return nil, err
	}
	for i := range drivers.Items {
		account := cmp.Or(drivers.Items[i].Spec.ServiceAccountName, "default")
		accounts[account] = append(accounts[account], drivers.Items[i].Name)
	}
	return accounts, nil
}

// sparkAccountFix returns the advice for a service account that lacks the permissions of a Spark driver. It never
// suggests granting permissions to the default service account, because every pod in the namespace would get them.
func sparkAccountFix(namespace, account string) string {
	bind := func(account string) string {
		return fmt.Sprintf("kubectl -n %s create rolebinding %s-driver --clusterrole=muster-spark-driver --serviceaccount=%[1]s:%[2]s",
			namespace, account)
	}
	if account != "default" {
		return bind(account)
	}
	return fmt.Sprintf("Submit with --conf spark.kubernetes.authenticate.driver.serviceAccountName=%s. To create that account: "+
		"kubectl -n %s create serviceaccount %[1]s && %[3]s",
		conventionalSparkAccount, namespace, bind(conventionalSparkAccount))
}
