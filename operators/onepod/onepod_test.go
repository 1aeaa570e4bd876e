package onepod_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/operators/onepod"
)

// The API server checks quotas before it checks whether the claim already exists.
func TestAVolumeThatFillsTheQuotaIsUsedAgain(t *testing.T) {
	full := interceptor.Funcs{Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error {
		return apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), "disk",
			errors.New("exceeded quota: team, requested: requests.storage=10Gi, used: requests.storage=10Gi, limited: requests.storage=10Gi"))
	}}
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "disk"}}
	leaving := claim.DeepCopy()
	leaving.DeletionTimestamp, leaving.Finalizers = new(metav1.Now()), []string{"kubernetes.io/pvc-protection"}
	for message, existing := range map[string][]client.Object{"": {claim}, "waiting for ResourceQuota team": nil, "to finish terminating": {leaving}} {
		c := fake.NewClientBuilder().WithObjects(existing...).WithInterceptorFuncs(full).Build()
		err := onepod.ProvideVolume(t.Context(), c, claim.DeepCopy())
		if (err == nil) != (message == "") || err != nil && !strings.Contains(onepod.StatusMessage(err), message) {
			t.Errorf("with %v: error %v, want %q", existing, err, message)
		}
	}
}

func TestTaken(t *testing.T) {
	kind := onepod.Kind{Name: "LightVM", Label: "vm"}
	owner := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1", UID: "new"}}
	by := func(uid types.UID) []metav1.OwnerReference {
		return []metav1.OwnerReference{{APIVersion: "v1", Kind: "ConfigMap", Name: "t1", UID: uid, Controller: new(true)}}
	}
	for name, tc := range map[string]struct {
		labels  map[string]string
		owners  []metav1.OwnerReference
		message string
		passes  bool
	}{
		"owned, with a stale cache":  {map[string]string{"vm": "t1"}, by("new"), "", false},
		"owned by an earlier object": {map[string]string{"vm": "t1"}, by("old"), "of an earlier LightVM to be deleted", true},
		"orphaned":                   {map[string]string{"vm": "t1"}, nil, "delete it", false},
		"unrelated":                  {nil, nil, "can't start: Pod t1-vm exists", false},
	} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1-vm", Labels: tc.labels, OwnerReferences: tc.owners}}
		err := kind.Taken(t.Context(), fake.NewClientBuilder().WithObjects(pod).Build(), owner, "Pod", pod)
		if (err == nil) != (tc.message == "") || err != nil && !strings.Contains(onepod.StatusMessage(err), tc.message) || err != nil && fault.Is(err, cause.Waiting) != tc.passes {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAClaimWithoutAStorageClassNamesTheCause(t *testing.T) {
	for name, tc := range map[string]struct {
		age   time.Duration
		class *string
		phase corev1.PersistentVolumeClaimPhase
		want  cause.Code
	}{
		"no class":                         {time.Hour, nil, corev1.ClaimPending, cause.VolumeUnavailable},
		"an existing volume may be bound":  {-time.Hour, nil, corev1.ClaimPending, cause.Waiting},
		"an existing volume is bound":      {time.Hour, nil, corev1.ClaimBound, ""},
		"its class waits for the consumer": {time.Hour, new("standard"), corev1.ClaimPending, ""},
	} {
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "disk"}}
		stored := claim.DeepCopy()
		stored.CreationTimestamp, stored.Spec.StorageClassName, stored.Status.Phase = metav1.NewTime(time.Now().Add(-tc.age)), tc.class, tc.phase
		err := onepod.ProvideVolume(t.Context(), fake.NewClientBuilder().WithObjects(stored).Build(), claim)
		if (err == nil) != (tc.want == "") || err != nil && onepod.CauseOf(err) != tc.want {
			t.Errorf("%s: got error %v, want cause %q", name, err, tc.want)
		}
		if tc.want == cause.VolumeUnavailable && !strings.Contains(onepod.StatusMessage(err), "no default StorageClass") {
			t.Errorf("%s: the status is %q", name, onepod.StatusMessage(err))
		}
	}
}
