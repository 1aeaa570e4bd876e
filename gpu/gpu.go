package gpu

import (
	"sync/atomic"

	"muster.sh/muster/internal/host/deviceplugin"
	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpureport"

	vector "muster.sh/muster/internal/resource"
)

// Resource is the extended resource name for GPUs, as in NVIDIA's device plugin.
const Resource = vector.GPU

// GPUs holds the last observed GPUs of a node.
type GPUs struct {
	// Replicas is the number of containers that can share each GPU. Values below 2 disable sharing.
	Replicas int
	// MIG is the strategy for advertising MIG devices.
	MIG Strategy

	seen atomic.Pointer[[]devices.GPU]
}

// Kind returns the device plugin configuration for a resource name.
func (g *GPUs) Kind(resource string) deviceplugin.Kind {
	return deviceplugin.Kind{
		Resource: resource,
		Give:     deviceplugin.ByCDI(func(id string) string { return gpureport.Kind + "=" + Of(id) }),
		Prefer: func(left, must []string, size int) []string {
			if g.Replicas > 1 {
				return Spread(left, must, size)
			}
			if all := g.seen.Load(); all != nil {
				return Choose(*all, left, must, size)
			}
			return nil
		},
	}
}

// Update stores the current GPUs and returns the devices to advertise, keyed by resource name. The error explains why
// GPUs cannot be advertised.
func (g *GPUs) Update(all []devices.GPU) (map[string][]deviceplugin.Device, error) {
	g.seen.Store(&all)
	units, err := g.MIG.units(all)
	offered := map[string][]deviceplugin.Device{}
	for _, u := range units {
		for _, name := range shares(u.id, g.Replicas) {
			offered[u.resource] = append(offered[u.resource], deviceplugin.Device{ID: name, Healthy: u.usable, Zone: u.zone})
		}
	}
	return offered, err
}

// Describe writes the CDI spec for the GPUs to a directory that container runtimes read.
func Describe(r *gpureport.Report, dir string) error {
	if r == nil || r.CDI == nil {
		return nil // keep the last spec, which restarting containers might need
	}
	return deviceplugin.Describe(r.CDI, dir)
}
