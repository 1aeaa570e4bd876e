package address

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/netip"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/vm/vmpod"
)

// Book manages the IPReservations of all LightVMs.
type Book struct {
	// Client may read from a cache that is slightly stale.
	Client client.Client
	// Live reads directly from the API server.
	Live client.Reader
}

// Retention is how long an address stays reserved after its LightVM is deleted, in case the LightVM is created again.
// During that time, another LightVM gets the address only if it requests that exact address or the pool has no free
// address.
const Retention = 10 * time.Minute

// recreationTime is the part of Retention in which even a full pool keeps the address, so that "kubectl replace --force" is safe.
const recreationTime = time.Minute

// Reserve returns the fixed address of a LightVM that has no pod, and reserves an address if necessary.
func (b *Book) Reserve(ctx context.Context, vm *v1alpha1.LightVM) (string, error) {
	from := b.Live
	if vm.Spec.Address == nil && vm.Status.ReservedAddress == "" {
		from = b.Client // Most LightVMs never had an address.
	}
	own, err := reservationsOf(ctx, from, vm.Namespace, vm.Name)
	if err != nil {
		return "", err
	}
	kept := ""
	if vm.Spec.Address != nil {
		if i := best(own, vm); i >= 0 {
			kept = own[i].Name
			err = errors.Join(b.adopt(ctx, &own[i], vm), b.syncNetwork(ctx, &own[i]))
			own = slices.Delete(own, i, i+1)
		} else {
			kept, err = b.allocate(ctx, vm)
		}
		if err != nil {
			return "", err
		}
	}
	// Free the LightVM's previous addresses last, so that the LightVM keeps its current address if the requested
	// address is unavailable.
	return kept, b.free(ctx, vm.Namespace, vm.Name, own)
}

// Keep returns the fixed address of a LightVM that is stopped or already has a pod. A stopped LightVM that was
// re-created or restored gets its previous address back. Keep reserves nothing for a LightVM that never had an address.
func (b *Book) Keep(ctx context.Context, vm *v1alpha1.LightVM, hasPod bool) (string, error) {
	own, err := reservationsOf(ctx, b.Client, vm.Namespace, vm.Name)
	if err != nil {
		return "", err
	}
	current := vm.Status.ReservedAddress
	if i := slices.IndexFunc(own, func(r v1alpha1.IPReservation) bool { return r.Name == current }); i >= 0 {
		return current, b.adopt(ctx, &own[i], vm)
	}
	if hasPod || len(own) == 0 && vm.Annotations[bookkeeping.ReservedAddress] == "" {
		return current, nil
	}
	return b.Reserve(ctx, vm)
}

// adopt assigns a reservation to the current LightVM with the namespace and name that the reservation records. The old
// and the new LightVM cannot use the address at the same time, because their pods have the same name.
func (b *Book) adopt(ctx context.Context, r *v1alpha1.IPReservation, vm *v1alpha1.LightVM) error {
	if r.Spec.LightVM.UID == vm.UID && !isUnused(r) {
		return nil
	}
	r.Spec.LightVM.UID = vm.UID
	delete(r.Annotations, bookkeeping.UnusedSince)
	return b.Client.Update(ctx, r)
}

// Release handles the addresses of a deleted LightVM. When the LightVM's pod is gone, Release marks the addresses as
// unused, and frees them after [Retention]. It returns the delay until the next call, or zero if the caller should wait
// for the pod to change.
func (b *Book) Release(ctx context.Context, namespace, name string, now time.Time) (time.Duration, error) {
	own, err := reservationsOf(ctx, b.Client, namespace, name)
	if err != nil || len(own) == 0 {
		return 0, err
	}
	if exists, err := b.exists(ctx, v1alpha1.GroupVersion.WithKind("LightVM"), namespace, name); exists || err != nil {
		return 0, err
	}
	if exists, err := b.exists(ctx, podKind, namespace, vmpod.Name(name)); exists || err != nil {
		return 0, err
	}
	var after time.Duration
	for i := range own {
		r := &own[i]
		since, invalid := time.Parse(time.RFC3339, r.Annotations[bookkeeping.UnusedSince])
		switch left := since.Add(Retention).Sub(now); {
		case invalid != nil:
			metav1.SetMetaDataAnnotation(&r.ObjectMeta, bookkeeping.UnusedSince, now.UTC().Format(time.RFC3339))
			err, after = b.Client.Update(ctx, r), Retention
		case left > 0:
			after = max(after, left)
		default:
			err = b.remove(ctx, r)
		}
		if client.IgnoreNotFound(err) != nil {
			return 0, err
		}
	}
	return after, nil
}

// isUnused reports whether a reservation is marked as unused, which means that its LightVM and the LightVM's pod are
// gone.
func isUnused(r *v1alpha1.IPReservation) bool { return r.Annotations[bookkeeping.UnusedSince] != "" }

var podKind = corev1.SchemeGroupVersion.WithKind("Pod")

// exists reports whether an object exists on the API server.
func (b *Book) exists(ctx context.Context, kind schema.GroupVersionKind, namespace, name string) (bool, error) {
	object := &metav1.PartialObjectMetadata{}
	object.SetGroupVersionKind(kind)
	err := b.Live.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, object)
	return err == nil, client.IgnoreNotFound(err)
}

// remove deletes a reservation. It returns a conflict if the reservation has changed since it was read.
func (b *Book) remove(ctx context.Context, r *v1alpha1.IPReservation) error {
	err := b.Client.Delete(ctx, r, client.Preconditions{UID: &r.UID, ResourceVersion: &r.ResourceVersion})
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("free the address %s: %w", r.Name, err)
	}
	return nil
}

// reservationsOf returns the reservations of a LightVM, including the reservations of earlier LightVMs with the same
// name.
func reservationsOf(ctx context.Context, from client.Reader, namespace, name string) ([]v1alpha1.IPReservation, error) {
	all := &v1alpha1.IPReservationList{}
	if err := from.List(ctx, all, client.MatchingLabels{v1alpha1.LightVMLabel: name}); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all.Items, func(r v1alpha1.IPReservation) bool { return r.Spec.LightVM.Namespace != namespace }), nil
}

// best returns the index of the reservation that a LightVM should use, or -1 if none matches its spec.
func best(own []v1alpha1.IPReservation, vm *v1alpha1.LightVM) int {
	found, wanted := -1, vm.Spec.Address
	for i := range own {
		r := &own[i]
		fits := r.Spec.Pool == wanted.Pool && (wanted.IP == "" || wanted.IP == r.Name)
		if fits && (found < 0 || r.Name == vm.Annotations[bookkeeping.ReservedAddress]) {
			found = i
		}
	}
	return found
}

// errHasPod indicates that an address may still be in use.
var errHasPod error = fault.New(cause.Waiting, "waiting for the previous pod to terminate")

// free deletes reservations. It returns errHasPod if the LightVM's pod still exists and could be using the reserved
// addresses.
func (b *Book) free(ctx context.Context, namespace, name string, all []v1alpha1.IPReservation) error {
	if len(all) == 0 {
		return nil
	}
	if exists, err := b.exists(ctx, podKind, namespace, vmpod.Name(name)); exists || err != nil {
		return cmp.Or(err, errHasPod)
	}
	for i := range all {
		if err := b.remove(ctx, &all[i]); err != nil {
			return err
		}
	}
	return nil
}

// allocate reserves an address from the LightVM's pool.
func (b *Book) allocate(ctx context.Context, vm *v1alpha1.LightVM) (string, error) {
	pools, reservations := &v1alpha1.IPPoolList{}, &v1alpha1.IPReservationList{}
	if err := errors.Join(b.Client.List(ctx, pools), b.Client.List(ctx, reservations)); err != nil {
		return "", err
	}
	pool, addresses, err := poolFor(pools.Items, vm)
	if err != nil {
		return "", err
	}
	wanted := vm.Spec.Address.IP
	if wanted != "" && !addresses.hasText(wanted) {
		return "", fault.New(cause.Blocked,
			"%s is outside of IPPool %s (%s); change spec.address.ip, or remove it to get a free address", wanted, pool.Name, addresses)
	}
	for ip, unused := range candidates(vm, addresses, reservations.Items) {
		if unused != nil {
			if err := b.remove(ctx, unused); err != nil {
				return "", err
			}
		}
		err := b.Client.Create(ctx, &v1alpha1.IPReservation{
			ObjectMeta: metav1.ObjectMeta{
				Name: ip, Labels: map[string]string{v1alpha1.LightVMLabel: vm.Name, v1alpha1.ManagedByLabel: v1alpha1.ManagedBy},
			},
			Spec: v1alpha1.IPReservationSpec{
				Pool: pool.Name, LightVM: v1alpha1.LightVMReference{Namespace: vm.Namespace, Name: vm.Name, UID: vm.UID},
				Subnet: addresses.subnet.String(), Gateway: addresses.gateway.String(),
			},
		})
		if err == nil {
			return ip, nil
		} else if !apierrors.IsAlreadyExists(err) {
			return "", err
		}
	}
	if wanted != "" {
		return "", fault.New(cause.Blocked, "another light VM has the address %s; change spec.address.ip, or remove it to get a "+
			"free address", wanted)
	}
	return "", fault.New(cause.Blocked, "IPPool %s is full: all of its %d addresses are taken; delete light VMs that use the pool, or "+
		"ask an administrator to enlarge it", pool.Name, addresses.size())
}

// candidates yields the addresses to try for a LightVM, best first. With each address it yields the unused reservation
// that must be deleted first, or nil. If spec.address.ip is unset, the order is: the LightVM's previous address, free
// addresses, and the addresses of deleted LightVMs.
func candidates(vm *v1alpha1.LightVM, addresses space, reservations []v1alpha1.IPReservation) iter.Seq2[string, *v1alpha1.IPReservation] {
	taken, unused := map[string]bool{}, map[string]*v1alpha1.IPReservation{}
	for i := range reservations {
		r := &reservations[i]
		if taken[r.Name] = true; isUnused(r) && addresses.hasText(r.Name) {
			unused[r.Name] = r
		}
	}
	return func(yield func(string, *v1alpha1.IPReservation) bool) {
		if ip := vm.Spec.Address.IP; ip != "" {
			yield(ip, unused[ip])
			return
		}
		// The annotation may come from a copied manifest, so the annotated address is never taken from another
		// LightVM's reservation.
		if ip := vm.Annotations[bookkeeping.ReservedAddress]; addresses.hasText(ip) && !yield(ip, nil) {
			return
		}
		for ip := addresses.free(taken); ip.IsValid(); ip = addresses.free(taken) {
			if taken[ip.String()] = true; !yield(ip.String(), nil) {
				return
			}
		}
		for _, ip := range slices.Sorted(maps.Keys(unused)) {
			since, _ := time.Parse(time.RFC3339, unused[ip].Annotations[bookkeeping.UnusedSince]) // An invalid time counts as old.
			if time.Since(since) >= recreationTime && !yield(ip, unused[ip]) {
				return
			}
		}
	}
}

// poolFor returns the pool that a LightVM requests, or an error if the LightVM cannot get an address from that pool.
func poolFor(pools []v1alpha1.IPPool, vm *v1alpha1.LightVM) (*v1alpha1.IPPool, space, error) {
	name := vm.Spec.Address.Pool
	i := slices.IndexFunc(pools, func(p v1alpha1.IPPool) bool { return p.Name == name })
	if i < 0 {
		return nil, space{}, fault.New(cause.Blocked, "IPPool %s does not exist; change spec.address.pool, or ask an administrator to "+
			"create the pool", name)
	}
	pool := &pools[i]
	if allowed := pool.Spec.Namespaces; len(allowed) > 0 && !slices.Contains(allowed, vm.Namespace) {
		return nil, space{}, fault.New(cause.Blocked, "IPPool %s does not allow namespace %s; change spec.address.pool, or ask an "+
			"administrator to add the namespace to the pool", name, vm.Namespace)
	}
	addresses, err := spaceOf(pool)
	if why := poolProblem(pool, pools); why != "" {
		return nil, space{}, fault.New(cause.Blocked, "IPPool %s cannot allocate addresses: %s", name, why)
	}
	return pool, addresses, err
}

// syncNetwork copies the pool's subnet and gateway to a reservation. The reservation stays unchanged if the pool is
// missing or invalid, or if the reserved address no longer fits the pool.
func (b *Book) syncNetwork(ctx context.Context, r *v1alpha1.IPReservation) error {
	pool := &v1alpha1.IPPool{}
	if err := b.Client.Get(ctx, client.ObjectKey{Name: r.Spec.Pool}, pool); err != nil {
		return client.IgnoreNotFound(err)
	}
	addresses, err := spaceOf(pool)
	if ip, parseErr := netip.ParseAddr(r.Name); err != nil || parseErr != nil || !addresses.subnet.Contains(ip) || ip == addresses.gateway ||
		r.Spec.Subnet == addresses.subnet.String() && r.Spec.Gateway == addresses.gateway.String() {
		return nil
	}
	r.Spec.Subnet, r.Spec.Gateway = addresses.subnet.String(), addresses.gateway.String()
	return b.Client.Update(ctx, r)
}
