package lightvm

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/operators/lightvm/address"
)

func pool(name, subnet string, namespaces ...string) *v1alpha1.IPPool {
	return &v1alpha1.IPPool{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.IPPoolSpec{Subnet: subnet, Namespaces: namespaces}}
}

func withAddress(pool, ip string) v1alpha1.LightVMSpec {
	return v1alpha1.LightVMSpec{Image: "m:1", Address: &v1alpha1.LightVMAddress{Pool: pool, IP: ip}}
}

func TestUnavailableAddressIsReportedWithFix(t *testing.T) {
	for message, tc := range map[string]struct {
		spec   v1alpha1.LightVMSpec
		others []client.Object
	}{
		"IPPool games does not exist; change spec.address.pool": {withAddress("games", ""), nil},
		"IPPool games does not allow namespace team":            {withAddress("games", ""), []client.Object{pool("games", "10.0.0.0/24", "other")}},
		"10.0.1.7 is outside of IPPool games (10.0.0.1":         {withAddress("games", "10.0.1.7"), []client.Object{pool("games", "10.0.0.0/24")}},
		"10.0.0.1 is outside of IPPool games":                   {withAddress("games", "10.0.0.1"), []client.Object{pool("games", "10.0.0.0/24")}}, // the gateway
		"another light VM has the address 10.0.0.7": {withAddress("games", "10.0.0.7"), []client.Object{
			pool("games", "10.0.0.0/24"), &v1alpha1.IPReservation{ObjectMeta: metav1.ObjectMeta{Name: "10.0.0.7"}},
		}},
		"IPPool games is full: all of its 1 addresses are taken": {withAddress("games", ""), []client.Object{
			pool("games", "10.0.0.0/30"), &v1alpha1.IPReservation{ObjectMeta: metav1.ObjectMeta{Name: "10.0.0.2"}},
		}},
		"the range overlaps with IPPool all (10.0.0.1 to 10.0.255.254); change spec.first": {
			withAddress("games", ""), []client.Object{pool("games", "10.0.0.0/24"), pool("all", "10.0.0.0/16")},
		},
	} {
		r := newRig(t, interceptor.Funcs{}, tc.spec, tc.others...)
		r.Addresses = &address.Book{Client: r.Client, Live: r.Live}
		vm := r.settle()
		if vm.Status.Phase != v1alpha1.LightVMWaiting || !strings.Contains(vm.Status.Message, message) {
			t.Errorf("want %s, got %+v", message, vm.Status)
		}
		if r.has(&corev1.Pod{}, "t1-vm") || r.has(&corev1.Service{}, "t1") || r.has(&corev1.PersistentVolumeClaim{}, "t1-disk") {
			t.Errorf("%s: objects were created", message)
		}
	}
}

// world simulates VMs that users create, stop, start and delete, while the reconciler fails between any two steps and
// reads stale data.
type world struct {
	*rig
	random *rand.Rand
	calm   bool
	before *v1alpha1.IPReservationList
	made   int
	// had maps pod UIDs to their addresses, and kept holds the addresses of the VMs.
	had  map[types.UID]string
	kept map[types.UID]string
}

const machines = 6

func (w *world) fails() bool { return !w.calm && w.random.IntN(5) == 0 }

var errCrash = errors.New("killed")

// kubelet is the finalizer that keeps a pod until it has terminated.
const kubelet = "test/kubelet"

func (w *world) calls() interceptor.Funcs {
	write := func(do func() error) error {
		if w.fails() {
			return errCrash
		}
		if err := do(); err != nil {
			return err
		}
		if w.fails() {
			return errCrash // The call succeeded, but the response is lost.
		}
		return nil
	}
	return interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
			if _, is := o.(*corev1.Pod); is {
				w.made++
				o.SetFinalizers([]string{kubelet})
				o.SetUID(types.UID(fmt.Sprint("pod-", w.made)))
			}
			return write(func() error { return c.Create(ctx, o, options...) })
		},
		Delete: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.DeleteOption) error {
			return write(func() error { return c.Delete(ctx, o, options...) })
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
			reservations, is := list.(*v1alpha1.IPReservationList)
			if err := c.List(ctx, list, options...); err != nil || !is || len(options) > 0 {
				return err
			}
			now := reservations.DeepCopy()
			if w.before != nil && w.fails() {
				w.before.DeepCopyInto(reservations)
			}
			w.before = now
			return nil
		},
	}
}

// act performs an action of a user, the kubelet or the garbage collector on a VM.
func (w *world) act(name string) {
	vm, exists := &v1alpha1.LightVM{}, false
	exists = w.has(vm, name)
	pod := &corev1.Pod{}
	hasPod := w.has(pod, name+"-vm")
	switch act := w.random.IntN(6); {
	case hasPod && act > 1 && pod.DeletionTimestamp != nil:
		pod.Finalizers = nil
		must(w.T, w.Client.Update(w.Context(), pod))
	case hasPod && act > 1 && (!exists || pod.OwnerReferences[0].UID != vm.UID):
		must(w.T, w.Client.Delete(w.Context(), pod))
	case !exists && act < 4:
		w.made++
		spec := withAddress([]string{"games", "small"}[w.random.IntN(2)], "")
		must(w.T, w.Client.Create(w.Context(), &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name, UID: types.UID(fmt.Sprint("vm-", w.made))}, Spec: spec}))
	case exists && act == 0:
		must(w.T, w.Client.Delete(w.Context(), vm))
	case exists && act < 4:
		vm.Spec.Stopped = !vm.Spec.Stopped
		must(w.T, w.Client.Update(w.Context(), vm))
	case exists && act == 4:
		vm.Spec.Address.Pool = map[string]string{"games": "small", "small": "games"}[vm.Spec.Address.Pool]
		must(w.T, w.Client.Update(w.Context(), vm))
		delete(w.kept, vm.UID)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil && !errors.Is(err, errCrash) {
		t.Fatal(err)
	}
}

// check verifies the invariants against the stored objects.
func (w *world) check() {
	w.Helper()
	pods, reservations := &corev1.PodList{}, &v1alpha1.IPReservationList{}
	must(w.T, w.Live.List(w.Context(), pods))
	must(w.T, w.Live.List(w.Context(), reservations))
	of := map[string][]string{}
	for _, r := range reservations.Items {
		of[r.Spec.LightVM.Name] = append(of[r.Spec.LightVM.Name], r.Name)
	}
	seen := map[string]string{}
	for _, pod := range pods.Items {
		vm := pod.Labels[v1alpha1.LightVMLabel]
		ip, known := w.had[pod.UID]
		if !known {
			if len(of[vm]) != 1 {
				w.Fatalf("the pod of %s is created with the addresses %v", vm, of[vm])
			}
			ip = of[vm][0]
			w.had[pod.UID] = ip
			owner := pod.OwnerReferences[0].UID
			if was, has := w.kept[owner]; has && was != ip {
				w.Fatalf("%s had %s, and has %s", vm, was, ip)
			}
			w.kept[owner] = ip
		}
		if other, taken := seen[ip]; taken {
			w.Fatalf("%s and %s have %s", vm, other, ip)
		}
		seen[ip] = vm
		if len(of[vm]) == 0 || !strings.Contains(fmt.Sprint(of[vm]), ip) {
			w.Fatalf("%s runs with %s, which is not reserved for it: %v", vm, ip, of[vm])
		}
	}
}

func (w *world) reconcile(name string) {
	_, err := w.Reconcile(w.Context(), ctrl.Request{NamespacedName: types.NamespacedName{Namespace: "team", Name: name}})
	must(w.T, err)
}

func TestNoAddressIsGivenTwiceOrLost(t *testing.T) {
	for seed := range uint64(3) {
		w := &world{random: rand.New(rand.NewPCG(seed, 1)), had: map[types.UID]string{}, kept: map[types.UID]string{}}
		w.rig = newRig(t, w.calls(), withAddress("games", ""), pool("games", "10.0.0.0/29"), pool("small", "10.0.1.0/30"))
		w.Addresses = &address.Book{Client: w.Client, Live: w.Live}
		for range 100 {
			name := fmt.Sprint("t", w.random.IntN(machines))
			w.act(name)
			for range 2 {
				w.reconcile(name)
				w.check()
			}
		}
		w.calm = true
		must(t, w.Client.DeleteAllOf(t.Context(), &v1alpha1.LightVM{}, client.InNamespace("team")))
		pods := &corev1.PodList{}
		must(t, w.Live.List(t.Context(), pods))
		for i := range pods.Items {
			must(t, w.Client.Delete(t.Context(), &pods.Items[i]))
			pods.Items[i].Finalizers = nil
			must(t, w.Live.(client.Client).Patch(t.Context(), &pods.Items[i], client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))))
		}
		for i := range machines {
			w.reconcile(fmt.Sprint("t", i))
			_, err := w.Addresses.Release(t.Context(), "team", fmt.Sprint("t", i), time.Now().Add(address.Retention))
			must(t, err)
		}
		left := &v1alpha1.IPReservationList{}
		must(t, w.Live.List(t.Context(), left))
		if len(left.Items) > 0 || len(w.had) < 5 {
			t.Errorf("seed %d: reservations left after %d pods: %+v", seed, len(w.had), left.Items)
		}
	}
}

// newWorld returns a world without failures that has no LightVM.
func newWorld(t *testing.T, objects ...client.Object) *world {
	t.Helper()
	w := &world{rig: newRig(t, interceptor.Funcs{}, v1alpha1.LightVMSpec{}, objects...)}
	w.Addresses = &address.Book{Client: w.Client, Live: w.Live}
	must(t, w.Client.DeleteAllOf(t.Context(), &v1alpha1.LightVM{}, client.InNamespace("team")))
	return w
}

// createVM creates a LightVM with a new UID, reconciles it, and returns the stored object.
func (w *world) createVM(name string, spec v1alpha1.LightVMSpec) *v1alpha1.LightVM {
	w.made++
	vm := &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name, UID: types.UID(fmt.Sprint("vm-", w.made))}, Spec: spec}
	must(w.T, w.Client.Create(w.Context(), vm))
	w.reconcile(name)
	w.has(vm, name)
	return vm
}

// deleteVM deletes a LightVM and, as the garbage collector does, its pod and its Service.
func (w *world) deleteVM(vm *v1alpha1.LightVM) {
	must(w.T, w.Client.Delete(w.Context(), vm))
	for _, kind := range []client.Object{&corev1.Pod{}, &corev1.Service{}} {
		must(w.T, w.Client.DeleteAllOf(w.Context(), kind, client.InNamespace("team"), client.MatchingLabels{v1alpha1.LightVMLabel: vm.Name}))
	}
}

func TestARecreatedVMGetsItsAddressBack(t *testing.T) {
	for _, ip := range []string{"", "10.0.0.5"} {
		for _, deletionSeen := range []bool{false, true} {
			for _, stopped := range []bool{false, true} {
				w := newWorld(t, pool("games", "10.0.0.0/29"))
				spec := withAddress("games", ip)
				before := w.createVM("t1", spec)
				if w.deleteVM(before); deletionSeen {
					w.reconcile("t1")
				}
				w.createVM("other", withAddress("games", ""))
				spec.Stopped = stopped
				after, reservation := w.createVM("t1", spec), &v1alpha1.IPReservation{}
				must(t, w.Live.Get(t.Context(), client.ObjectKey{Name: before.Status.ReservedAddress}, reservation))
				if after.Status.ReservedAddress != before.Status.ReservedAddress || reservation.Spec.LightVM.UID != after.UID ||
					len(reservation.Annotations) > 0 || w.has(&corev1.Pod{}, "t1-vm") == stopped {
					t.Errorf("ip %q, deletion seen %t, stopped %t: status %+v, reservation %+v", ip, deletionSeen, stopped, after.Status, reservation)
				}
			}
		}
	}
}

func TestTheAddressOfADeletedVMGoesToAVMThatNeedsIt(t *testing.T) {
	for subnet, ip := range map[string]string{"10.0.0.0/30": "", "10.0.0.0/24": "10.0.0.2"} {
		w := newWorld(t, pool("games", subnet))
		w.deleteVM(w.createVM("t1", withAddress("games", "")))
		w.reconcile("t1")
		if ip == "" { // A full pool keeps the address for a minute.
			if vm := w.createVM("early", withAddress("games", "")); vm.Status.ReservedAddress != "" {
				t.Errorf("a waiting VM took the address at once: %+v", vm.Status)
			}
			reservation := &v1alpha1.IPReservation{}
			must(t, w.Live.Get(t.Context(), client.ObjectKey{Name: "10.0.0.2"}, reservation))
			reservation.Annotations[bookkeeping.UnusedSince] = time.Now().Add(-time.Minute).UTC().Format(time.RFC3339)
			must(t, w.Client.Update(t.Context(), reservation))
		}
		if vm := w.createVM("t2", withAddress("games", ip)); vm.Status.ReservedAddress != "10.0.0.2" {
			t.Errorf("in %s: status %+v", subnet, vm.Status)
		}
	}
}

// The export has new UIDs and no status, and the controller runs while its objects are created.
func TestRestoredVMsGetTheirAddressesInAnyOrder(t *testing.T) {
	old, want := newWorld(t, pool("games", "10.0.0.0/29")), map[string]string{}
	export := []client.Object{pool("games", "10.0.0.0/29")}
	for i, ip := range []string{"", "", "", "10.0.0.6"} {
		vm := old.createVM(fmt.Sprint("t", i), withAddress("games", ip))
		reservation := &v1alpha1.IPReservation{}
		must(t, old.Live.Get(t.Context(), client.ObjectKey{Name: vm.Status.ReservedAddress}, reservation))
		want[vm.Name] = vm.Status.ReservedAddress
		vm.UID, vm.Status, vm.Spec.Stopped = "new-"+vm.UID, v1alpha1.LightVMStatus{}, i == 1
		export = append(export, vm, reservation)
	}
	for seed := range uint64(10) {
		w := newWorld(t)
		for _, i := range rand.New(rand.NewPCG(seed, 2)).Perm(len(export)) {
			object := export[i].DeepCopyObject().(client.Object)
			object.SetResourceVersion("")
			must(t, client.IgnoreAlreadyExists(w.Client.Create(t.Context(), object)))
			for _, name := range []string{"t3", "t2", "t1", "t0"} {
				w.reconcile(name)
			}
		}
		for name, ip := range want {
			vm, reservation := &v1alpha1.LightVM{}, &v1alpha1.IPReservation{}
			w.has(vm, name)
			must(t, w.Live.Get(t.Context(), client.ObjectKey{Name: ip}, reservation))
			if vm.Status.ReservedAddress != ip || reservation.Spec.LightVM.UID != vm.UID || len(reservation.Annotations) > 0 {
				t.Errorf("seed %d: %s had %s: status %+v, reservation %+v", seed, name, ip, vm.Status, reservation)
			}
		}
	}
}
