package deviceclaims

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	resourcev1 "k8s.io/api/resource/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/dynamic-resource-allocation/cel"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/gpupacking"
	"muster.sh/muster/internal/resource"
)

// profile describes a set of devices that are counted as the same resources. A cluster has few profiles and many
// devices, so a Demand is computed from the profiles.
type profile struct {
	key string
	// devices counts the devices that have this profile.
	devices int
	// classes are the sorted names of the classes that the devices match.
	classes    []string
	shareable  bool
	capacities []capacity
}

// capacity is one dimension of a device, such as its memory.
type capacity struct {
	name  string
	total int64
	// byDefault is the amount of this capacity that a claim for a shared device consumes if the claim does not request
	// an amount.
	byDefault int64
	// A request is rounded up to least plus a multiple of step.
	least, step int64
}

// requested returns the amount that a claim consumes from a shared device, and whether the claim names the capacity.
func (c *capacity) requested(all quantities) (int64, bool) {
	for name, q := range all {
		if unqualified(name) == c.name {
			return c.least + (max(floor(q)-c.least, 0)+c.step-1)/c.step*c.step, true
		}
	}
	return c.byDefault, false
}

// classify matches the devices of new ResourceSlices against the DeviceClasses. It runs only when the inventory is next
// queried, so that the matching is done once at startup, in whatever order the objects are listed.
func (inv *Inventory) classify() {
	if len(inv.unclassified) == 0 {
		return
	}
	for s := range inv.unclassified {
		old := s.profiles
		s.profiles = make([]*profile, len(s.Spec.Devices))
		for i := range s.Spec.Devices {
			s.profiles[i] = inv.profileOf(s.Spec.Driver, &s.Spec.Devices[i])
			s.profiles[i].devices++
		}
		inv.release(old)
	}
	inv.unclassified = map[*slice]bool{}
}

func (inv *Inventory) release(profiles []*profile) {
	for _, p := range profiles {
		if p.devices--; p.devices == 0 {
			delete(inv.profiles, p.key)
			inv.version++
		}
	}
}

func (inv *Inventory) profileOf(driver string, d *resourcev1.Device) *profile {
	p := &profile{shareable: ptr.Deref(d.AllowMultipleAllocations, false)}
	for name, class := range inv.classes {
		if inv.matches(class, driver, d) {
			p.classes = append(p.classes, name)
		}
	}
	slices.Sort(p.classes)
	for name, c := range d.Capacity {
		total := min(c.Value.Value(), maxAmount)
		one := capacity{name: unqualified(name), total: total, byDefault: floor(c.Value), step: 1}
		if c.RequestPolicy != nil && c.RequestPolicy.ValidRange != nil {
			valid, zero := c.RequestPolicy.ValidRange, apiresource.Quantity{}
			one.least, one.step = floor(ptr.Deref(valid.Min, zero)), max(floor(ptr.Deref(valid.Step, zero)), 1)
		}
		if c.RequestPolicy != nil && c.RequestPolicy.Default != nil {
			one.byDefault = floor(*c.RequestPolicy.Default)
		}
		p.capacities = append(p.capacities, one)
	}
	slices.SortFunc(p.capacities, func(a, b capacity) int { return cmp.Compare(a.name, b.name) })
	p.key = fmt.Sprint(p.classes, p.shareable, p.capacities)
	if known := inv.profiles[p.key]; known != nil {
		return known
	}
	inv.profiles[p.key] = p
	inv.version++
	return p
}

// matches reports whether a device belongs to a DeviceClass. If a selector cannot be evaluated, the device does not
// match.
func (inv *Inventory) matches(class *resourcev1.DeviceClass, driver string, d *resourcev1.Device) bool {
	for _, s := range class.Spec.Selectors {
		if s.CEL == nil {
			return false
		}
		selector := inv.selectors.GetOrCompile(s.CEL.Expression)
		if selector.Error != nil {
			return false
		}
		ok, _, err := selector.DeviceMatches(context.Background(), cel.Device{
			Driver: driver, AllowMultipleAllocations: d.AllowMultipleAllocations, Attributes: d.Attributes, Capacity: d.Capacity,
		})
		if err != nil || !ok {
			return false
		}
	}
	return true
}

// amounts returns the resource amounts that are counted for one device of a profile. The function amount returns the
// amount to count for each capacity of the device.
func (inv *Inventory) amounts(p *profile, amount func(capacity) int64) resource.Vector {
	var v resource.Vector
	for _, class := range p.classes {
		v = v.With(inv.nameOf(class), resource.Unit(inv.nameOf(class)))
		if inv.hasShareable(class) {
			for _, c := range p.capacities {
				v = v.With(c.name+"."+ClassPrefix+class, amount(c))
			}
		}
	}
	if memory := inv.gpuMemory(p); memory != nil {
		v = v.With(resource.GPU, gpupacking.Fraction(amount(*memory), memory.total))
	}
	return v
}

func (inv *Inventory) hasShareable(class string) bool {
	for _, p := range inv.profiles {
		if p.shareable && slices.Contains(p.classes, class) {
			return true
		}
	}
	return false
}

// quantities are amounts by the name of a capacity.
type quantities = map[resourcev1.QualifiedName]apiresource.Quantity

// consumed returns the resources that one allocation takes from a device of a profile. A device that is not
// shareable is always taken whole.
func (inv *Inventory) consumed(p *profile, requested quantities) resource.Vector {
	return inv.amounts(p, func(c capacity) int64 {
		if !p.shareable {
			return c.total
		}
		amount, _ := c.requested(requested)
		return amount
	})
}

// satisfies reports whether the devices of a profile have every requested capacity.
func (p *profile) satisfies(requested quantities) bool {
	for name, q := range requested {
		if !slices.ContainsFunc(p.capacities, func(c capacity) bool { return c.name == unqualified(name) && c.total >= floor(q) }) {
			return false
		}
	}
	return true
}

// unqualified removes the domain from the name of a capacity. Drivers and claims may write either form.
func unqualified(name resourcev1.QualifiedName) string {
	return string(name[strings.LastIndexByte(string(name), '/')+1:])
}

// maxAmount bounds a capacity, so that sums do not overflow.
const maxAmount = 1 << 46

// floor rounds a quantity down into the range from 0 to maxAmount. With rounding up, the sum of several requests that
// fit in a shared device could exceed the device's capacity.
func floor(q apiresource.Quantity) int64 {
	approximate := q.AsApproximateFloat64()
	if !(approximate >= 1) { // also true for NaN
		return 0
	}
	return int64(min(approximate, maxAmount))
}
