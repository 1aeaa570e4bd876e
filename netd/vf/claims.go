package vf

import (
	"slices"
	"strings"

	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/dynamic-resource-allocation/deviceattribute"
	cdi "tags.cncf.io/container-device-interface/specs-go"

	"muster.sh/muster/internal/host/dra"
	"muster.sh/muster/netd/networks"
)

// Driver is the DRA driver name for virtual functions.
const Driver = "vf.muster.sh"

// UnusableTaint is the device taint that prevents a currently unusable virtual function from being allocated to a
// ResourceClaim.
const UnusableTaint = Driver + "/unusable"

// sorted returns the virtual functions of all pools, sorted by PCI address.
func (f *Functions) sorted() []offeredMember {
	now := f.seen.Load()
	if now == nil {
		return nil
	}
	var all []offeredMember
	for resource, members := range now.members {
		for _, m := range members {
			all = append(all, offeredMember{m, resource})
		}
	}
	slices.SortFunc(all, func(a, b offeredMember) int { return strings.Compare(a.PCIAddress, b.PCIAddress) })
	return all
}

type offeredMember struct {
	member
	resource string
}

// IsResource reports whether name is the resource name of a pool.
func (f *Functions) IsResource(name string) bool {
	now := f.seen.Load()
	return now != nil && now.pools[name] != nil
}

// Resource returns the extended resource name of a virtual function, or an empty string if no pool contains it.
func (f *Functions) Resource(address string) string {
	now := f.seen.Load()
	if now == nil {
		return ""
	}
	for resource, members := range now.members {
		if slices.ContainsFunc(members, func(m member) bool { return m.PCIAddress == address }) {
			return resource
		}
	}
	return ""
}

// Claimable returns the DRA devices for the virtual functions. It omits topology attributes whose values are unknown,
// because a placeholder for the NUMA zone or PCI root would match unrelated GPUs.
func (f *Functions) Claimable() []dra.Device {
	var all []dra.Device
	for _, m := range f.sorted() {
		attrs := map[resourceapi.QualifiedName]resourceapi.DeviceAttribute{}
		for name, text := range map[resourceapi.QualifiedName]string{
			"resource": m.resource, "port": m.port.Name, "vendor": m.Vendor, "product": m.Product, "driver": m.Driver, "linkType": m.port.Link,
			deviceattribute.StandardDeviceAttributePCIBusID: m.PCIAddress, deviceattribute.StandardDeviceAttributePCIeRoot: m.PCIRoot,
		} {
			if text != "" && len(text) <= resourceapi.DeviceAttributeMaxValueLength {
				attrs[name] = resourceapi.DeviceAttribute{StringValue: new(text)}
			}
		}
		if m.Zone != nil {
			attrs[deviceattribute.StandardDeviceAttributeNUMANode] = resourceapi.DeviceAttribute{IntValue: new(int64(*m.Zone))}
		}
		device := dra.Device{
			CDI:    networks.DeviceKind + "=" + m.PCIAddress,
			Device: resourceapi.Device{Name: "vf-" + dashed(m.PCIAddress, "-"), Attributes: attrs},
		}
		if value, why := m.unusable(); why != "" {
			device.Problem = why
			device.Taints = []resourceapi.DeviceTaint{{Key: UnusableTaint, Value: value, Effect: resourceapi.DeviceTaintEffectNoSchedule}}
		}
		all = append(all, device)
	}
	return all
}

// unusable returns a taint value and a message if the function is currently unusable, and empty strings otherwise.
func (m member) unusable() (value, why string) {
	switch {
	case m.isChanging():
		return "changes", "it is about to be rebound to another driver or removed"
	case m.port.Unplugged:
		return "no-link", "its port has no link"
	}
	return "", ""
}

// Spec returns the CDI spec for virtual functions that are allocated through ResourceClaims. For each function, the
// spec adds the device nodes and an environment variable with the PCI address. muster-cni moves the function's
// interface into the pod.
func (f *Functions) Spec() *cdi.Spec {
	spec := &cdi.Spec{Version: "0.6.0", Kind: networks.DeviceKind, Devices: []cdi.Device{}}
	for _, m := range f.sorted() {
		edits := cdi.ContainerEdits{Env: []string{"PCIDEVICE_" + dashed(m.PCIAddress, "_") + "=" + m.PCIAddress}}
		for _, file := range m.files() {
			edits.DeviceNodes = append(edits.DeviceNodes, &cdi.DeviceNode{Path: file, Permissions: "rw"})
		}
		spec.Devices = append(spec.Devices, cdi.Device{Name: m.PCIAddress, ContainerEdits: edits})
	}
	return spec
}

// dashed replaces the colons and dots in a PCI address with the dash argument, so that the address can be used in
// names.
func dashed(address, dash string) string {
	return strings.NewReplacer(":", dash, ".", dash).Replace(address)
}
