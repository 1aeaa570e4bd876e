package notebooks

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
)

func TestOnlyAVolumeThatMusterCreatedIsDeleted(t *testing.T) {
	known := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(known), v1alpha1.AddToScheme(known)); err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		labels map[string]string
		kept   bool
	}{
		"created for the notebook":        {map[string]string{v1alpha1.NotebookLabel: "ann"}, false},
		"created by the team":             {nil, true},
		"created for another notebook":    {map[string]string{v1alpha1.NotebookLabel: "bob"}, true},
		"created for a VM with that name": {map[string]string{v1alpha1.LightVMLabel: "ann"}, true},
	} {
		nb := &v1alpha1.Notebook{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "ann"}, Status: v1alpha1.NotebookStatus{ClaimName: "ann-home"}}
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "ann-home", Labels: tc.labels}}
		c := &apiclient.Cluster{WithWatch: fake.NewClientBuilder().WithScheme(known).WithObjects(nb, claim).Build()}
		kept, err := directNotebooks{c}.DeleteNotebook(t.Context(), nb, true)
		exists := func(o client.Object) bool { return c.Get(t.Context(), client.ObjectKeyFromObject(o), o) == nil }
		if err != nil || kept != tc.kept || exists(claim) != tc.kept || exists(nb) {
			t.Errorf("%s: kept %t, claim exists %t, notebook exists %t, error %v", name, kept, exists(claim), exists(nb), err)
		}
	}
}
