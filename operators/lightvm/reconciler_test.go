package lightvm

import (
	"context"
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/fakeclient"
	"muster.sh/muster/operators/lightvm/plan"
)

var request = ctrl.Request{NamespacedName: types.NamespacedName{Namespace: "team", Name: "t1"}}

// rig runs a reconciler against a fake API server.
type rig struct {
	*Reconciler
	*testing.T
}

func newScheme(t *testing.T) *runtime.Scheme {
	t.Helper()
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{corev1.AddToScheme, policyv1.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(known); err != nil {
			t.Fatal(err)
		}
	}
	return known
}

func newRig(t *testing.T, calls interceptor.Funcs, spec v1alpha1.LightVMSpec, others ...client.Object) *rig {
	t.Helper()
	vm := &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1", UID: "u"}, Spec: spec}
	server := fakeclient.Builder(newScheme(t)).WithObjects(append(others, vm)...).WithStatusSubresource(vm).Build()
	return &rig{&Reconciler{
		Client: interceptor.NewClient(server, calls), Live: server, Events: events.NewFakeRecorder(100), Options: plan.Options{SchedulerName: "muster"},
	}, t}
}

// settle reconciles until the VM stops changing.
func (r *rig) settle() *v1alpha1.LightVM {
	r.Helper()
	const most = 10
	before := ""
	for range most {
		if _, err := r.Reconcile(r.Context(), request); err != nil {
			r.Fatal(err)
		}
		vm := &v1alpha1.LightVM{}
		if err := r.Live.Get(r.Context(), request.NamespacedName, vm); err != nil {
			r.Fatal(err)
		}
		if vm.ResourceVersion == before {
			return vm
		}
		before = vm.ResourceVersion
	}
	r.Fatal("the VM never stops changing")
	return nil
}

// has reports whether an object exists.
func (r *rig) has(o client.Object, name string) bool {
	r.Helper()
	err := r.Live.Get(r.Context(), client.ObjectKey{Namespace: "team", Name: name}, o)
	if client.IgnoreNotFound(err) != nil {
		r.Fatal(err)
	}
	return err == nil
}

func TestAMachineThatIsPoweredOffFreesItsCapacityAndKeepsItsDisk(t *testing.T) {
	r := newRig(t, interceptor.Funcs{}, v1alpha1.LightVMSpec{Image: "m:1"})
	vm := r.settle()
	pod := &corev1.Pod{}
	if !r.has(pod, "t1-vm") || !r.has(&corev1.PersistentVolumeClaim{}, "t1-disk") || !r.has(&corev1.Service{}, "t1") {
		t.Fatalf("objects are missing: %+v", vm.Status)
	}
	if vm.Status.Hostname != "t1.team.svc" || vm.Status.ClaimName != "t1-disk" {
		t.Errorf("got %+v", vm.Status)
	}
	pod.Status = corev1.PodStatus{Phase: corev1.PodFailed, ContainerStatuses: []corev1.ContainerStatus{{Name: "machine", State: corev1.ContainerState{
		Terminated: &corev1.ContainerStateTerminated{ExitCode: 130},
	}}}}
	if err := r.Client.Status().Update(t.Context(), pod); err != nil {
		t.Fatal(err)
	}
	vm = r.settle()
	if !vm.Spec.Stopped || vm.Status.Phase != v1alpha1.LightVMStopped || vm.Status.Reason != v1alpha1.LightVMPoweredOff || r.has(&corev1.Pod{}, "t1-vm") {
		t.Fatalf("got %+v, stopped %v", vm.Status, vm.Spec.Stopped)
	}
	if !r.has(&corev1.PersistentVolumeClaim{}, "t1-disk") {
		t.Error("the disk was deleted")
	}
	vm.Spec.Stopped = false
	if err := r.Client.Update(t.Context(), vm); err != nil {
		t.Fatal(err)
	}
	if vm = r.settle(); !r.has(&corev1.Pod{}, "t1-vm") {
		t.Errorf("the VM did not start again: %+v", vm.Status)
	}
}

// A rejected object is reported with a fix, and leaves no pod and no disk behind.
func TestRejectedStartLeavesNoObjects(t *testing.T) {
	ports := &v1alpha1.LightVMExpose{Ports: []v1alpha1.LightVMPort{{Port: 22, NodePort: 30022}}}
	refuse := func(kind string, err error) interceptor.Funcs {
		return interceptor.Funcs{Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
			if gvk, _ := c.GroupVersionKindFor(o); gvk.Kind == kind {
				return err
			}
			return c.Create(ctx, o, options...)
		}}
	}
	invalid := apierrors.NewInvalid(schema.GroupKind{Kind: "Service"}, "t1-ports", field.ErrorList{
		field.Invalid(field.NewPath("spec", "ports").Index(0).Child("nodePort"), 30022, "provided port is already allocated"),
	})
	full := apierrors.NewForbidden(schema.GroupResource{Resource: "persistentvolumeclaims"}, "t1-disk",
		errors.New("exceeded quota: team, requested: requests.storage=10Gi, used: requests.storage=5Gi, limited: requests.storage=10Gi"))
	for name, tc := range map[string]struct {
		calls   interceptor.Funcs
		spec    v1alpha1.LightVMSpec
		others  []client.Object
		message string
	}{
		"no image":               {interceptor.Funcs{}, v1alpha1.LightVMSpec{}, nil, "set spec.image"},
		"node port taken":        {refuse("Service", invalid), v1alpha1.LightVMSpec{Image: "m:1", Expose: ports}, nil, "change nodePort"},
		"storage quota exceeded": {refuse("PersistentVolumeClaim", full), v1alpha1.LightVMSpec{Image: "m:1"}, nil, "waiting for ResourceQuota team"},
		"name taken":             {interceptor.Funcs{}, v1alpha1.LightVMSpec{Image: "m:1"}, []client.Object{&corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1"}}}, "Service t1 exists"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, tc.calls, tc.spec, tc.others...)
			vm := r.settle()
			if vm.Status.Phase != v1alpha1.LightVMWaiting || !strings.Contains(vm.Status.Message, tc.message) {
				t.Errorf("got %+v", vm.Status)
			}
			if r.has(&corev1.Pod{}, "t1-vm") || r.has(&corev1.PersistentVolumeClaim{}, "t1-disk") {
				t.Error("objects were created")
			}
		})
	}
}

// The API server returns a conflict when many requests update a ResourceQuota at once.
func TestAConflictIsTriedAgain(t *testing.T) {
	busy := interceptor.Funcs{Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
		if _, is := o.(*corev1.Pod); is {
			return apierrors.NewConflict(schema.GroupResource{Resource: "resourcequotas"}, "team", errors.New("the object has been modified"))
		}
		return c.Create(ctx, o, options...)
	}}
	r := newRig(t, busy, v1alpha1.LightVMSpec{Image: "m:1"})
	r.settle()
	if result, err := r.Reconcile(t.Context(), request); err != nil || result.RequeueAfter == 0 {
		t.Errorf("the VM is not requeued: %+v, %v", result, err)
	}
}

// A newly created object may not be in the cache yet.
func TestStaleCacheCausesNoNameConflict(t *testing.T) {
	blind := interceptor.Funcs{Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, options ...client.GetOption) error {
		if _, is := o.(*corev1.Service); is {
			return apierrors.NewNotFound(schema.GroupResource{Resource: "services"}, key.Name)
		}
		return c.Get(ctx, key, o, options...)
	}}
	r := newRig(t, blind, v1alpha1.LightVMSpec{Image: "m:1"})
	for range 2 {
		if vm := r.settle(); strings.Contains(vm.Status.Message, "exists") {
			t.Fatalf("got %+v", vm.Status)
		}
		if err := r.Client.Delete(t.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1-vm"}}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestExposedPortsFollowTheSpec(t *testing.T) {
	r := newRig(t, interceptor.Funcs{}, v1alpha1.LightVMSpec{Image: "m:1"})
	vm := r.settle()
	for _, ports := range [][]v1alpha1.LightVMPort{{{Port: 22}}, {{Port: 22}, {Port: 80}}, nil} {
		vm.Spec.Expose = nil
		if ports != nil {
			vm.Spec.Expose = &v1alpha1.LightVMExpose{Ports: ports}
		}
		if err := r.Client.Update(t.Context(), vm); err != nil {
			t.Fatal(err)
		}
		vm = r.settle()
		if !r.has(&corev1.Service{}, "t1") {
			t.Error("the headless Service is missing")
		}
		if err := r.Client.Delete(t.Context(), &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1"}}); err != nil {
			t.Fatal(err)
		}
		service := &corev1.Service{}
		if exists := r.has(service, "t1-ports"); exists != (ports != nil) || len(service.Spec.Ports) != len(ports) {
			t.Errorf("with %v: got Service %+v", ports, service.Spec)
		}
	}
}

func TestACorrectedStorageClassNamesTheFix(t *testing.T) {
	for phase, hindered := range map[corev1.PersistentVolumeClaimPhase]bool{corev1.ClaimPending: true, corev1.ClaimBound: false} {
		claim := &corev1.PersistentVolumeClaim{
			ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1-disk"},
			Spec:       corev1.PersistentVolumeClaimSpec{StorageClassName: new("fsat")}, Status: corev1.PersistentVolumeClaimStatus{Phase: phase},
		}
		r := newRig(t, interceptor.Funcs{}, v1alpha1.LightVMSpec{Image: "m:1", Disk: v1alpha1.LightVMDisk{StorageClassName: new("fast")}}, claim)
		if s := r.settle().Status; strings.Contains(s.Message, "kubectl delete pvc t1-disk") != hindered || r.has(&corev1.Pod{}, "t1-vm") == hindered {
			t.Errorf("with a claim in phase %s: got %+v", phase, s)
		}
	}
}

func TestAMachineStartsIfItsDiskCannotGrow(t *testing.T) {
	r := newRig(t, interceptor.Funcs{
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, options ...client.PatchOption) error {
			patch, _ := p.Data(o)
			if _, isClaim := o.(*corev1.PersistentVolumeClaim); isClaim && strings.Contains(string(patch), "20Gi") {
				return apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), o.GetName(), errors.New("no expansion"))
			}
			return c.Patch(ctx, o, p, options...)
		},
	}, v1alpha1.LightVMSpec{Image: "debian", Disk: v1alpha1.LightVMDisk{Size: "20Gi"}},
		&corev1.PersistentVolumeClaim{
			ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1-disk"}, Status: corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimBound},
			Spec: corev1.PersistentVolumeClaimSpec{Resources: corev1.VolumeResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1G")},
			}},
		})
	if s := r.settle().Status; !r.has(&corev1.Pod{}, "t1-vm") || s.DiskSize != "1G" || !strings.Contains(s.Message, "t1 --disk 1G -n") {
		t.Errorf("got the status %+v", s)
	}
}
