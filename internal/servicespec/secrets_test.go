package servicespec

import (
	"errors"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/api/v1alpha1"
)

// Otherwise, whether a change creates a version would reveal whether a guess is right.
func TestAValueIsComparedOnlyWithTheServicesOwnSecrets(t *testing.T) {
	for owner, wantReused := range map[string]bool{"shop": true, "other": false, "": false} {
		secret := &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "db", Labels: map[string]string{v1alpha1.MicroserviceLabel: owner}},
			Data:       map[string][]byte{"password": []byte("right")}, Immutable: new(true),
		}
		ms := &v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "shop"}}
		o := &Options{Image: "shop:1", EnvSecret: []string{"A=db/password"}, Secrets: map[string]string{"A": "right"}}
		if err := (Client{Objects: fake.NewClientBuilder().WithObjects(secret).Build()}).Preview(t.Context(), ms, o); err != nil {
			t.Fatal(err)
		}
		if reused := ms.Spec.Env[0].ValueFrom.SecretKeyRef.Name == "db"; reused != wantReused {
			t.Errorf("the Secret of %q is reused: %t", owner, reused)
		}
	}
}

func TestASharedSecretIsOwnedByAllItsUsers(t *testing.T) {
	scheme, ctx := runtime.NewScheme(), t.Context()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(errors.Join(corev1.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)))
	service := func(name string) *v1alpha1.Microservice {
		return &v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name, UID: types.UID(name)}}
	}
	c := Client{Objects: fake.NewClientBuilder().WithScheme(scheme).Build()}
	checkOwners := func(name string, want ...string) {
		t.Helper()
		secret := &corev1.Secret{}
		must(c.Objects.Get(ctx, types.NamespacedName{Namespace: "team", Name: name}, secret))
		var got []string
		for _, owner := range secret.OwnerReferences {
			got = append(got, owner.Name)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("Secret %s has the owners %v, want %v", name, got, want)
		}
	}
	a, fromManifest := service("a"), service("c")
	must(c.Objects.Create(ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "mine"}}))
	must(c.Create(ctx, a, &Options{Image: "a", Secrets: map[string]string{"A": "x"}}))
	shared := a.Spec.Env[0].ValueFrom.SecretKeyRef.Name
	must(c.Create(ctx, service("b"), &Options{Image: "b", EnvSecret: []string{"A=" + shared + "/value", "B=mine/value"}}))
	checkOwners(shared, "a", "b")
	checkOwners("mine")

	fromManifest.Spec.Files = []v1alpha1.MicroserviceFile{{Path: "/a", Secret: &v1alpha1.MicroserviceKey{Name: shared, Key: "value"}}}
	must(c.Objects.Create(ctx, fromManifest))
	must(c.Delete(ctx, a))
	checkOwners(shared, "a", "b", "c")
}
