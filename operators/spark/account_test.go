package spark

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestADriverWithoutAnIdentityGetsAnAccount(t *testing.T) {
	const prefix = "spark.kubernetes.authenticate.driver."
	type spec = v1beta2.SparkApplicationSpec
	conf := func(key, value string) func(*world, *spec) {
		return func(_ *world, s *spec) { s.SparkConf = map[string]string{prefix + key: value} }
	}
	template := func(pod corev1.PodSpec) func(*world, *spec) {
		return func(_ *world, s *spec) { s.Driver.Template = &corev1.PodTemplateSpec{Spec: pod} }
	}
	for name, tc := range map[string]struct {
		change                     func(*world, *spec)
		account, pullSecret, event string
	}{
		"no account":              {change: func(*world, *spec) {}, account: "muster-spark", pullSecret: "registry"},
		"own pull secrets":        {change: func(_ *world, s *spec) { s.ImagePullSecrets = []string{"own"} }, account: "muster-spark", pullSecret: "own"},
		"default may create pods": {change: func(w *world, _ *spec) { w.defaultDenied = false }},
		"explicit default":        {change: func(_ *world, s *spec) { s.Driver.ServiceAccount = new("default") }, account: "default"},
		"account in sparkConf":    {change: conf("serviceAccountName", "own"), account: "own"},
		"account in the template": {change: template(corev1.PodSpec{ServiceAccountName: "own"}), account: "own"},
		"no token is mounted":     {change: template(corev1.PodSpec{AutomountServiceAccountToken: new(false)})},
		"own token":               {change: conf("oauthToken", "secret")},
		"mounted token":           {change: conf("mounted.oauthTokenFile", "/token")},
		"a policy refuses the account": {
			change: func(w *world, _ *spec) {
				w.refuseAccount = apierrors.NewForbidden(corev1.Resource("serviceaccounts"), "muster-spark", errors.New("denied"))
			},
			event: "SparkDriverAccountUnavailable",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, &corev1.ServiceAccount{
				ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "default"}, ImagePullSecrets: []corev1.LocalObjectReference{{Name: "registry"}},
			})
			w.defaultDenied = true
			app := pi()
			tc.change(w, &app.Spec)
			if err := w.client.Create(t.Context(), app); err != nil {
				t.Fatal(err)
			}
			w.settle()
			driver := w.driver()
			if driver == nil {
				t.Fatalf("no driver: %+v", w.app().Status)
			}
			var pullSecret string
			for _, secret := range driver.Spec.ImagePullSecrets {
				pullSecret += secret.Name
			}
			if driver.Spec.ServiceAccountName != tc.account || pullSecret != tc.pullSecret {
				t.Errorf("got account %q and pull secret %q, want %q and %q", driver.Spec.ServiceAccountName, pullSecret, tc.account, tc.pullSecret)
			}
			var bindings rbacv1.RoleBindingList
			if err := w.client.List(t.Context(), &bindings); err != nil {
				t.Fatal(err)
			}
			var bound, want []string
			for _, binding := range bindings.Items {
				for _, subject := range binding.Subjects {
					bound = append(bound, subject.Name)
				}
			}
			if tc.account == "muster-spark" {
				want = []string{tc.account}
			}
			if !slices.Equal(bound, want) {
				t.Errorf("roles are bound to %v, want %v", bound, want)
			}
			if !strings.Contains(strings.Join(w.events, "\n"), tc.event) {
				t.Errorf("got events %q, want %s", w.events, tc.event)
			}
		})
	}
}
