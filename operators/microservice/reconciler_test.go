package microservice

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/operators/microservice/plan"
)

var request = ctrl.Request{NamespacedName: types.NamespacedName{Namespace: "team", Name: "shop"}}

// rig runs a reconciler against a fake API server.
type rig struct {
	*Reconciler
	*testing.T
}

func newRig(t *testing.T, calls interceptor.Funcs, spec v1alpha1.MicroserviceSpec, others ...client.Object) *rig {
	t.Helper()
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{scheme.AddToScheme, v1alpha1.AddToScheme, gatewayv1.Install} {
		if err := add(known); err != nil {
			t.Fatal(err)
		}
	}
	spec.Image = "shop:1"
	spec.Ports = []v1alpha1.MicroservicePort{{Port: 8080}}
	ms := &v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "shop", UID: "u", Generation: 1}, Spec: spec}
	if calls.Apply == nil {
		calls.Apply = applied
	}
	server := fake.NewClientBuilder().WithScheme(known).WithObjects(append(others, ms)...).WithStatusSubresource(ms).Build()
	return &rig{&Reconciler{
		Client: interceptor.NewClient(server, calls), Live: server, Events: events.NewFakeRecorder(100),
		Options:   plan.Options{SchedulerName: "muster", Gateway: &v1alpha1.MicroserviceGateway{Name: "web"}},
		HasRoutes: func(context.Context) (bool, error) { return true, nil }, Now: time.Now,
	}, t}
}

// applied applies an object, except in a dry run, which the fake server would also store.
func applied(ctx context.Context, c client.WithWatch, o runtime.ApplyConfiguration, options ...client.ApplyOption) error {
	if slices.Contains(options, client.ApplyOption(client.DryRunAll)) {
		return nil
	}
	return c.Apply(ctx, o, options...)
}

// settle reconciles until the Microservice stops changing.
func (r *rig) settle() *v1alpha1.Microservice {
	r.Helper()
	const most = 10
	before := ""
	for range most {
		if _, err := r.Reconcile(r.Context(), request); err != nil {
			r.Fatal(err)
		}
		ms := &v1alpha1.Microservice{}
		if err := r.Live.Get(r.Context(), request.NamespacedName, ms); err != nil {
			r.Fatal(err)
		}
		if ms.ResourceVersion == before {
			return ms
		}
		before = ms.ResourceVersion
	}
	r.Fatal("the Microservice never stops changing")
	return nil
}

// has reports whether an object with the Microservice's name exists, and reads it into o.
func (r *rig) has(o client.Object) bool {
	r.Helper()
	err := r.Live.Get(r.Context(), request.NamespacedName, o)
	if client.IgnoreNotFound(err) != nil {
		r.Fatal(err)
	}
	return err == nil
}

// all returns an object of each kind that the reconciler creates.
func all() []client.Object {
	return []client.Object{&appsv1.Deployment{}, &corev1.Service{}, &autoscalingv2.HorizontalPodAutoscaler{}, &policyv1.PodDisruptionBudget{}, &gatewayv1.HTTPRoute{}}
}

func fullSpec() v1alpha1.MicroserviceSpec {
	return v1alpha1.MicroserviceSpec{Autoscaling: &v1alpha1.MicroserviceAutoscaling{Min: 2, Max: 4}, Hosts: []v1alpha1.MicroserviceHost{"shop.example"}}
}

func TestObjectsAreCreatedAndPruned(t *testing.T) {
	r := newRig(t, interceptor.Funcs{}, fullSpec())
	ms := r.settle()
	for _, o := range all() {
		if !r.has(o) || !metav1.IsControlledBy(o, ms) {
			t.Errorf("the %T is missing", o)
		}
	}
	if ms.Spec.Replicas == nil || *ms.Spec.Replicas != 2 {
		t.Errorf("spec.replicas is not set for the autoscaler: %v", ms.Spec.Replicas)
	}
	d := &appsv1.Deployment{}
	r.has(d)
	d.Annotations = map[string]string{"somebody": "else"}
	if err := r.Client.Update(t.Context(), d); err != nil {
		t.Fatal(err)
	}
	ms.Spec.Autoscaling, ms.Spec.Hosts, ms.Spec.Image, ms.Generation = nil, nil, "shop:2", 2
	if err := r.Client.Update(t.Context(), ms); err != nil {
		t.Fatal(err)
	}
	r.settle()
	if r.has(&autoscalingv2.HorizontalPodAutoscaler{}) || r.has(&gatewayv1.HTTPRoute{}) {
		t.Error("obsolete objects still exist")
	}
	if r.has(d); d.Spec.Template.Spec.Containers[0].Image != "shop:2" || d.Annotations["somebody"] != "else" || *d.Spec.Replicas != 2 {
		t.Errorf("got Deployment %+v %+v", d.Annotations, d.Spec)
	}
}

func TestRefusedSpecCreatesNothing(t *testing.T) {
	refuse := func(kind string) interceptor.Funcs {
		return interceptor.Funcs{Apply: func(ctx context.Context, c client.WithWatch, o runtime.ApplyConfiguration, options ...client.ApplyOption) error {
			if object, is := o.(client.Object); is && object.GetObjectKind().GroupVersionKind().Kind == kind {
				return apierrors.NewInvalid(schema.GroupKind{Kind: kind}, "shop", nil)
			}
			return applied(ctx, c, o, options...)
		}}
	}
	twice := interceptor.Funcs{Apply: func(context.Context, client.WithWatch, runtime.ApplyConfiguration, ...client.ApplyOption) error {
		return &apierrors.StatusError{ErrStatus: metav1.Status{Code: 500, Message: `failed to create typed patch object (team/shop; apps/v1, Kind=Deployment): .spec.template.spec.containers[name="main"].env: duplicate entries for key [name="A"]`}}
	}}
	left := interceptor.Funcs{Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
		if _, is := o.(*corev1.ConfigMap); is {
			return apierrors.NewAlreadyExists(corev1.Resource("configmaps"), o.GetName())
		}
		return c.Create(ctx, o, options...)
	}}
	foreign := &gatewayv1.HTTPRoute{
		ObjectMeta: metav1.ObjectMeta{Namespace: "other", Name: "theirs"},
		Spec: gatewayv1.HTTPRouteSpec{
			Hostnames:       []gatewayv1.Hostname{"shop.example"},
			CommonRouteSpec: gatewayv1.CommonRouteSpec{ParentRefs: []gatewayv1.ParentReference{{Name: "web", Namespace: ptr.To(gatewayv1.Namespace("team"))}}},
		},
	}
	for name, tc := range map[string]struct {
		calls   interceptor.Funcs
		others  []client.Object
		reason  string
		message string
	}{
		"a part is invalid":            {refuse("HorizontalPodAutoscaler"), nil, plan.ReasonInvalid, "rejects the spec"},
		"duplicate variable":           {twice, nil, plan.ReasonInvalid, `duplicate entries for key [name="A"]`},
		"leftover files":               {left, nil, plan.ReasonWaiting, "ConfigMap shop-v1"},
		"name taken":                   {interceptor.Funcs{}, []client.Object{&corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "shop"}}}, plan.ReasonTaken, "Service shop exists"},
		"leftover Service":             {interceptor.Funcs{}, []client.Object{&corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "shop", Labels: map[string]string{v1alpha1.MicroserviceLabel: "shop"}}}}, plan.ReasonWaiting, "earlier Microservice"},
		"host taken":                   {interceptor.Funcs{}, []client.Object{foreign}, plan.ReasonTaken, "host shop.example is taken"},
		"load balancer without a port": {interceptor.Funcs{}, nil, plan.ReasonInvalid, "spec.loadBalancer"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := fullSpec()
			spec.Files = []v1alpha1.MicroserviceFile{{Path: "/etc/a", Content: new("a")}}
			if tc.message == "spec.loadBalancer" {
				spec.LoadBalancer = &v1alpha1.MicroserviceLoadBalancer{}
			}
			r := newRig(t, tc.calls, spec, tc.others...)
			ms := r.settle()
			c := meta.FindStatusCondition(ms.Status.Conditions, v1alpha1.MicroserviceAccepted)
			if c == nil || c.Status != metav1.ConditionFalse || c.Reason != tc.reason || !strings.Contains(ms.Status.Message, tc.message) {
				t.Errorf("got %+v", ms.Status)
			}
			for _, o := range all() {
				if r.has(o) && metav1.IsControlledBy(o, ms) {
					t.Errorf("there is a %T", o)
				}
			}
		})
	}
}

// After an invalid edit, the previous version keeps serving and scaling.
func TestAutoscalingContinuesWhileSpecIsRefused(t *testing.T) {
	r := newRig(t, interceptor.Funcs{}, fullSpec())
	ms := r.settle()
	ms.Spec.Image, ms.Spec.LoadBalancer, ms.Spec.Replicas, ms.Generation = "shop:2", &v1alpha1.MicroserviceLoadBalancer{}, ptr.To[int32](4), 2
	if err := r.Client.Update(t.Context(), ms); err != nil {
		t.Fatal(err)
	}
	d := &appsv1.Deployment{}
	if ms = r.settle(); !r.has(d) || *d.Spec.Replicas != 4 || d.Spec.Template.Spec.Containers[0].Image != "shop:1" {
		t.Errorf("got %+v with message %s", d.Spec, ms.Status.Message)
	}
}

// A Gateway returns errors for requests that are routed to a deleted Service.
func TestBackendIsDeletedAfterTheRouteChanges(t *testing.T) {
	next := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "shop-next"}}
	r := newRig(t, interceptor.Funcs{}, fullSpec(), next)
	ms := r.settle()
	now := &observation{objects: map[object]client.Object{{"Service", "shop-next"}: next}}
	for _, leads := range []bool{true, false} {
		now.Route = &gatewayv1.HTTPRoute{}
		if leads {
			now.Route.Spec.Rules = []gatewayv1.HTTPRouteRule{{BackendRefs: []gatewayv1.HTTPBackendRef{{BackendRef: gatewayv1.BackendRef{BackendObjectReference: gatewayv1.BackendObjectReference{Name: "shop-next"}}}}}}
		}
		if err := r.prune(t.Context(), ms, nil, now); err != nil {
			t.Fatal(err)
		}
		err := r.Live.Get(t.Context(), client.ObjectKeyFromObject(next), &corev1.Service{})
		if client.IgnoreNotFound(err) != nil || (err == nil) != leads {
			t.Errorf("routed to the Service: %v; Service exists: %v", leads, err == nil)
		}
	}
}

// Both services checked the host before either route existed.
func TestLaterOfTwoConcurrentHostClaimsIsRefused(t *testing.T) {
	for name, wantTaken := range map[string]bool{"aaa": true, "zzz": false} {
		r := newRig(t, interceptor.Funcs{}, fullSpec())
		r.settle()
		own := &gatewayv1.HTTPRoute{}
		r.has(own)
		other := own.DeepCopy()
		other.ObjectMeta = metav1.ObjectMeta{Namespace: "team", Name: name, Labels: map[string]string{v1alpha1.MicroserviceLabel: name}, CreationTimestamp: own.CreationTimestamp}
		if err := r.Client.Create(t.Context(), other); err != nil {
			t.Fatal(err)
		}
		ms := r.settle()
		if got := strings.Contains(ms.Status.Message, "host shop.example is taken by an HTTPRoute of Microservice "+name); got != wantTaken {
			t.Errorf("with rival %s: got message %q", name, ms.Status.Message)
		}
		if !r.has(&appsv1.Deployment{}) {
			t.Error("the pods were deleted")
		}
	}
}

// The kubelet reports a failed mount only in an event.
func TestAMissingKeyIsReported(t *testing.T) {
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "shop-a", UID: "p", Labels: map[string]string{v1alpha1.MicroserviceLabel: "shop"}},
		Spec:       corev1.PodSpec{NodeName: "node", Volumes: []corev1.Volume{{Name: "files-0"}}},
		Status:     corev1.PodStatus{Phase: corev1.PodPending},
	}
	const message = `MountVolume.SetUp failed for volume "files-0" : references non-existent secret key: password`
	recorded := []corev1.Event{{Type: corev1.EventTypeWarning, Reason: "FailedMount", Message: message, InvolvedObject: corev1.ObjectReference{UID: "p"}}}
	r := newRig(t, interceptor.Funcs{}, v1alpha1.MicroserviceSpec{}, pod)
	r.Live = interceptor.NewClient(r.Live.(client.WithWatch), interceptor.Funcs{
		List: func(_ context.Context, _ client.WithWatch, list client.ObjectList, _ ...client.ListOption) error {
			list.(*corev1.EventList).Items = recorded
			return nil
		},
	})
	if got := r.settle().Status.Message; !strings.Contains(got, message) {
		t.Errorf("got message %q", got)
	}
	recorded = append(recorded, corev1.Event{Reason: "Pulling"})
	if got := r.settle().Status.Message; strings.Contains(got, message) {
		t.Errorf("after the mount has succeeded: got message %q", got)
	}
}
