package audit

import (
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
)

// Fallback returns the requests of the executors that a driver would have created.
type Fallback func(driver *Pod) corev1.ResourceList

// Reservations returns the Reservations of Spark applications in the log. Each Reservation is owned by a driver pod.
//
// A Reservation is stored before the driver is bound, and may outlive the driver. The Reservation holds capacity only
// while the driver is bound. Before the driver is bound, the scheduler may still abandon the planned placement. After
// the driver has ended or is being deleted, no more executors are expected.
//
// A Reservation does not record how much capacity each pod needs, so the amount is the requests of the gang's first pod
// with that role. If no such pod was created, the amount comes from fallback, which must then not be nil.
// The Reservation of a gang that is leaving holds no capacity.
func Reservations(tl *Timeline, fallback Fallback) ([]Reservation, error) {
	var reservations []Reservation
	for _, object := range tl.Objects {
		if object.Group != v1alpha1.GroupVersion.Group || object.Resource != v1alpha1.ReservationResource.Resource {
			continue
		}
		var next []Slot
		first := len(reservations)
		for i, state := range slices.Backward(object.States) {
			reservation, err := reservationOf(tl, object, state, fallback)
			if err != nil {
				return nil, fmt.Errorf("reservation %s/%s: %w", object.Namespace, object.Name, err)
			}
			reservation.Released = earliest(reservation.Released, object.replaced(i))
			if object.replaced(i).Known() {
				markDropped(reservation.Slots, next)
			}
			if next = reservation.Slots; reservation.Stored.Known() {
				reservations = slices.Insert(reservations, first, reservation)
			}
		}
	}
	return reservations, nil
}

// markDropped sets Dropped in each slot to the number of reserved places that are missing from next, the following
// state of the reservation.
func markDropped(slots, next []Slot) {
	for i := range slots {
		s := &slots[i]
		s.Dropped = s.Count
		if at := slices.IndexFunc(next, func(n Slot) bool { return n.Role == s.Role && n.Node == s.Node }); at >= 0 {
			s.Dropped = max(s.Count-next[at].Count, 0)
		}
	}
}

func reservationOf(tl *Timeline, object *Object, state ObjectState, fallback Fallback) (Reservation, error) {
	out := Reservation{Namespace: object.Namespace, Name: object.Name}
	var spec v1alpha1.ReservationSpec
	if err := json.Unmarshal(state.Spec, &spec); err != nil {
		return out, fmt.Errorf("read spec: %w", err)
	}
	if spec.Leaving || len(spec.Slots) == 0 {
		return out, nil // The Reservation holds no capacity, and only stores other scheduler state.
	}
	if spec.Owner.Kind != "Pod" {
		return out, fmt.Errorf("owner %s %s is not a driver pod", spec.Owner.Kind, spec.Owner.Name)
	}
	var driver *Pod
	for _, pod := range tl.Pods {
		if pod.UID == spec.Owner.UID {
			driver = pod
		}
	}
	if driver == nil {
		return out, fmt.Errorf("owner %s with UID %s is not in the log", spec.Owner.Name, spec.Owner.UID)
	}
	if !driver.Bound.Known() {
		return out, nil
	}
	out.Stored = state.At
	if driver.Bound.By.After(state.At.By) {
		out.Stored = driver.Bound
	}
	out.Released = earliest(earliest(driver.Ended, driver.Gone), driver.Deleting)
	out.Claims = driver.claims
	for _, slots := range spec.Slots {
		requests := roleRequests(tl, slots.Role, driver, fallback)
		if requests == nil {
			return out, fmt.Errorf("the requests of role %q are unknown: no such member was created", slots.Role)
		}
		out.Slots = append(out.Slots, Slot{Role: slots.Role, Node: slots.Node, Count: int(slots.Count), Requests: requests})
	}
	return out, nil
}

// claims returns the role of another pod, and reports whether that pod belongs to this driver's Spark application.
func (p *Pod) claims(other *Pod) (role string, mine bool) {
	app := p.Labels[sparkSelectorLabel]
	if other.UID == p.UID || other.Namespace == p.Namespace && app != "" && other.Labels[sparkSelectorLabel] == app {
		return other.Labels[sparkRoleLabel], true
	}
	return "", false
}

func roleRequests(tl *Timeline, role string, driver *Pod, fallback Fallback) corev1.ResourceList {
	for _, pod := range tl.Pods {
		if has, mine := driver.claims(pod); mine && has == role {
			return pod.Requests
		}
	}
	if fallback == nil {
		return nil
	}
	return fallback(driver)
}

// replaced returns when the object's i-th state ended, because the next state replaced it or the object was deleted.
func (o *Object) replaced(i int) Moment {
	var ends Moment
	if i+1 < len(o.States) {
		ends = o.States[i+1].At
	}
	for _, deleted := range o.Deleted {
		if !deleted.By.Before(o.States[i].At.By) {
			ends = earliest(ends, deleted)
		}
	}
	return ends
}
