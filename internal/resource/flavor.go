package resource

import (
	"slices"
	"strings"
)

// InFlavor returns the name under which queues count a resource on the nodes of one flavor, such as nvidia.com/gpu@h100.
func InFlavor(name, flavor string) string { return name + "@" + flavor }

// CutFlavor reverses InFlavor. The flavor of any other name is empty.
func CutFlavor(name string) (plain, flavor string) {
	plain, flavor, _ = strings.Cut(name, "@")
	return plain, flavor
}

// HasFlavor reports whether a name is a result of InFlavor.
func HasFlavor(name string) bool { return strings.IndexByte(name, '@') >= 0 }

// IsGPU reports whether a resource is the GPUs of any vendor.
func IsGPU(name string) bool { return strings.HasSuffix(name, "/gpu") }

// HasGPUs reports whether v includes GPUs.
func (v Vector) HasGPUs() bool {
	return slices.ContainsFunc(v.Extra, func(a Amount) bool { return a.Value > 0 && IsGPU(a.Name) })
}

// WithFlavor returns the quota that v uses in a flavor: v, and its GPUs and the counted resources again under their names
// in that flavor. An empty flavor adds nothing.
func (v Vector) WithFlavor(flavor string, counted []string) Vector {
	if flavor == "" {
		return v
	}
	quota := v
	v.Each(func(name string, value int64) {
		if IsGPU(name) || slices.Contains(counted, name) {
			quota = quota.With(InFlavor(name, flavor), value)
		}
	})
	return quota
}

// plainName returns the name of a resource without its flavor.
func plainName(name string) string {
	plain, _ := CutFlavor(name)
	return plain
}
