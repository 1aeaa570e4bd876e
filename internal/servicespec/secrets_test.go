package servicespec

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/api/v1alpha1"
)

// Otherwise, whether a change creates a version would reveal whether a guess is right.
func TestAValueIsComparedOnlyWithTheServicesOwnSecrets(t *testing.T) {
	for owner, wantReused := range map[string]bool{"shop": true, "other": false, "": false} {
		secret := &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "db", Labels: map[string]string{v1alpha1.MicroserviceLabel: owner}},
			Data:       map[string][]byte{"password": []byte("right")}, Immutable: ptr.To(true),
		}
		ms := &v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "shop"}}
		o := &Options{Image: "shop:1", EnvSecret: []string{"A=db/password"}, Secrets: map[string]string{"A": "right"}}
		if err := (Client{fake.NewClientBuilder().WithObjects(secret).Build()}).Preview(t.Context(), ms, o); err != nil {
			t.Fatal(err)
		}
		if reused := ms.Spec.Env[0].ValueFrom.SecretKeyRef.Name == "db"; reused != wantReused {
			t.Errorf("the Secret of %q is reused: %t", owner, reused)
		}
	}
}
