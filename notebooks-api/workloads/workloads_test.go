package workloads

import (
	"errors"
	"net/http"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/notebooks-api/problem"
)

var shop = ObjectRequest{ID: "team.shop"}

// withCanary returns an API with one service, whose version 2 is at its first step.
func withCanary(t *testing.T) (*API, *v1alpha1.Microservice) {
	scheme := runtime.NewScheme()
	if err := errors.Join(v1alpha1.AddToScheme(scheme), corev1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	ms := &v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "shop", UID: "first"}}
	ms.Spec.Image, ms.Spec.Rollout = "shop:2", &v1alpha1.MicroserviceRollout{}
	ms.Spec.Hosts, ms.Spec.ServiceAccountName = []v1alpha1.MicroserviceHost{"shop.example.com"}, "shop"
	ms.Status.Version, ms.Status.Rollout = 1, &v1alpha1.MicroserviceTrial{Version: 2, From: 1}
	return &API{objects: fake.NewClientBuilder().WithScheme(scheme).WithObjects(ms).Build()}, ms
}

func problemIn(t *testing.T, err error) *problem.Problem {
	t.Helper()
	var p *problem.Problem
	if !errors.As(err, &p) {
		t.Fatalf("got %v, want a problem", err)
	}
	return p
}

func TestActionsApplyOnlyToTheStateThatWasSeen(t *testing.T) {
	for name, change := range map[string]func(*v1alpha1.Microservice){
		"a new version":     func(ms *v1alpha1.Microservice) { ms.Spec.Image = "shop:3" },
		"the canary failed": func(ms *v1alpha1.Microservice) { ms.Status.Rollout.Failed = "it crashed" },
		"the next step":     func(ms *v1alpha1.Microservice) { ms.Status.Rollout.Step++ },
		"a second click":    func(ms *v1alpha1.Microservice) { ms.Spec.Rollout.Advance++ },
	} {
		a, seen := withCanary(t)
		revision, current := revisionOf(seen), seen.DeepCopy()
		if err := a.servicesAt(revision, 1).Precondition(current); err != nil {
			t.Fatal(err)
		}
		change(current)
		if err := a.objects.Update(t.Context(), current); err != nil {
			t.Fatal(err)
		}
		_, err := a.promoteStep(t.Context(), &promoteStepRequest{RevisionRequest{shop, revision}, 1})
		if p := problemIn(t, err); p.Code != "ServiceChanged" {
			t.Errorf("%s: got %v", name, p)
		}
	}
}

func TestScalingKeepsTheRevision(t *testing.T) {
	a, seen := withCanary(t)
	scaled, err := a.changeService(t.Context(), &changeServiceRequest{shop, ServiceChange{Replicas: new(int32(3))}})
	if err != nil || scaled.Body.Settings.Replicas != 3 || scaled.Body.Revision != revisionOf(seen) {
		t.Errorf("got %+v and error %v", scaled, err)
	}
}

func TestAnotherUIDIsNotFound(t *testing.T) {
	a, _ := withCanary(t)
	_, err := a.deleteService(t.Context(), &ObjectRequest{ID: shop.ID, UID: "second"})
	if p := problemIn(t, err); p.Status != http.StatusNotFound {
		t.Errorf("got %v", p)
	}
}

func TestChangeKeepsOtherFields(t *testing.T) {
	a, ms := withCanary(t)
	changed, err := a.changeService(t.Context(), &changeServiceRequest{shop, ServiceChange{Unset: []string{"hosts"}, Env: []string{"A=$1"}}})
	if err := errors.Join(err, a.objects.Get(t.Context(), client.ObjectKeyFromObject(ms), ms)); err != nil {
		t.Fatal(err)
	}
	if s := changed.Body.Settings; len(s.Hosts) > 0 || s.Variables[0].Value != "$1" || len(s.Steps) == 0 ||
		ms.Spec.ServiceAccountName != "shop" {
		t.Errorf("got settings %+v and spec %+v", s, ms.Spec)
	}
}

func TestProblemsNameTheirField(t *testing.T) {
	a, _ := withCanary(t)
	for field, change := range map[string]ServiceChange{
		"memory": {CPU: "1", Memory: "4"}, "cpu": {CPU: "two"}, "ports": {Ports: []string{"http"}}, "env": {Env: []string{"=1"}},
	} {
		_, err := a.changeService(t.Context(), &changeServiceRequest{shop, change})
		if p := problemIn(t, err); len(p.Wrong) != 1 || p.Wrong[0].Location != "body."+field {
			t.Errorf("%s: got %+v", field, p)
		}
	}
}

func TestResizeDoesNotChangeTheCurrentSize(t *testing.T) {
	a, _ := withCanary(t)
	vm := &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "box"}}
	vm.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("4")}
	vm.Status = v1alpha1.LightVMStatus{Phase: v1alpha1.LightVMRunning, CPU: "1", Reason: "WaitingForQuota", Message: "waiting for quota"}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "box-vm", Labels: map[string]string{v1alpha1.LightVMLabel: "box"}}}
	pod.Spec.NodeName, pod.Status.Phase = "node", corev1.PodRunning
	if err := errors.Join(a.objects.Create(t.Context(), vm), a.objects.Create(t.Context(), pod)); err != nil {
		t.Fatal(err)
	}
	got, err := a.getVM(t.Context(), &ObjectRequest{ID: "team.box"})
	if err != nil {
		t.Fatal(err)
	}
	if v := got.Body; v.Size.CPU != "4" || v.CurrentSize.CPU != "1" || v.PendingSize != (VMSize{CPU: "4"}) || v.Message != vm.Status.Message {
		t.Errorf("got %+v", v)
	}
}

func TestRefusedCheckNamesItsField(t *testing.T) {
	const why, policy = "unknown check; use one of envoy, traefik", "'r.microservice-checks.muster.sh'"
	err := apierrors.NewInvalid(schema.GroupKind{Kind: "Microservice"}, "shop", nil)
	err.ErrStatus.Details.Causes = []metav1.StatusCause{{
		Message: "ValidatingAdmissionPolicy " + policy + " with binding " + policy + " denied request: spec.rollout.check: " + why,
	}}
	if p := problemIn(t, problemOf(err)); len(p.Wrong) != 1 || p.Wrong[0].Location != "body.check" || p.Wrong[0].Message != why {
		t.Errorf("got %+v", p)
	}
}
