package spark

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apiserver/pkg/authentication/serviceaccount"
	"k8s.io/apiserver/pkg/authentication/user"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/kube/eventnote"
	"muster.sh/muster/internal/spark/submission"
	"muster.sh/muster/operators/sparkaccount"
)

const (
	defaultAccount = "default"
	// accountTTL is how long the driver account of a namespace is cached, so that a burst of submissions looks it up once.
	accountTTL = 5 * time.Second
)

// driverAccount describes the service account for the Spark drivers in a namespace that do not specify a service
// account.
type driverAccount struct {
	// name is the name of the service account. It is empty if the namespace's default service account already may
	// create pods.
	name string
	// pullSecrets are the image pull secrets of the default account, which the executors use too.
	pullSecrets []corev1.LocalObjectReference
}

// assignAccount sets a service account that may create executor pods on a driver pod that specifies no service account.
// It changes only the pod and not Spark's settings, so the executors do not inherit the account.
func (r *Reconciler) assignAccount(ctx context.Context, app *v1beta2.SparkApplication, driver *corev1.Pod) error {
	spec := &driver.Spec
	if spec.ServiceAccountName != "" || spec.DeprecatedServiceAccount != "" || !ptr.Deref(spec.AutomountServiceAccountToken, true) ||
		submission.HasDriverCredentials(app.Spec.SparkConf) {
		return nil
	}
	account, err := r.driverAccount(ctx, app.Namespace)
	if refused(err) { // An application that creates no executors can still run as the default account.
		r.Events.Eventf(app, nil, corev1.EventTypeWarning, "SparkDriverAccountUnavailable", "Reconcile", "%s", eventnote.Fit(
			"The driver runs as the service account default. "+
				"Set spec.driver.serviceAccount to an account that may create pods. Cause: "+err.Error()))
		return nil
	}
	if err != nil {
		return err
	}
	spec.ServiceAccountName, spec.DeprecatedServiceAccount = account.name, account.name
	if len(spec.ImagePullSecrets) == 0 {
		spec.ImagePullSecrets = slices.Clone(account.pullSecrets)
	}
	return nil
}

// driverAccount returns the driver account of a namespace, and creates it if necessary.
func (r *Reconciler) driverAccount(ctx context.Context, namespace string) (driverAccount, error) {
	key := namespace + " driver account"
	if account, found := r.responses.get(key); found {
		return account.(driverAccount), nil
	}
	allowed, err := r.mayCreatePods(ctx, namespace, defaultAccount)
	if err != nil {
		return driverAccount{}, fmt.Errorf("check the permissions of the default service account: %w", err)
	}
	var account driverAccount
	if !allowed {
		if account, err = r.createAccount(ctx, namespace); err != nil {
			return driverAccount{}, err
		}
	}
	r.responses.put(key, account, accountTTL)
	return account, nil
}

func (r *Reconciler) mayCreatePods(ctx context.Context, namespace, account string) (bool, error) {
	review := &authorizationv1.LocalSubjectAccessReview{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace},
		Spec: authorizationv1.SubjectAccessReviewSpec{
			User:               serviceaccount.MakeUsername(namespace, account),
			Groups:             append(serviceaccount.MakeGroupNames(namespace), user.AllAuthenticated),
			ResourceAttributes: &authorizationv1.ResourceAttributes{Namespace: namespace, Verb: "create", Resource: "pods"},
		},
	}
	err := r.Client.Create(ctx, review)
	return review.Status.Allowed, err
}

// accountProblem returns a message if an application that has had executors names an account that may not create them.
func (r *Reconciler) accountProblem(ctx context.Context, app *v1beta2.SparkApplication, driver *corev1.Pod) (string, error) {
	account := driver.Spec.ServiceAccountName
	if account == "" || len(app.Status.ExecutorState) == 0 || submission.HasDriverCredentials(app.Spec.SparkConf) {
		return "", nil
	}
	if allowed, err := r.mayCreatePods(ctx, app.Namespace, account); allowed || err != nil {
		return "", err
	}
	return "service account " + account + " may not create executor pods: grant that permission, or name no account", nil
}

// createAccount creates the ServiceAccount and its RoleBinding. It leaves existing objects unchanged.
func (r *Reconciler) createAccount(ctx context.Context, namespace string) (driverAccount, error) {
	var fallback corev1.ServiceAccount
	if err := r.Live.Get(ctx, client.ObjectKey{Namespace: namespace, Name: defaultAccount}, &fallback); client.IgnoreNotFound(err) != nil {
		return driverAccount{}, fmt.Errorf("read the default service account: %w", err)
	}
	account, binding := sparkaccount.Application.Objects(namespace)
	for _, object := range []client.Object{account, binding} {
		if err := client.IgnoreAlreadyExists(r.Client.Create(ctx, object)); err != nil {
			return driverAccount{}, named(err, object)
		}
	}
	return driverAccount{name: account.Name, pullSecrets: fallback.ImagePullSecrets}, nil
}
