package run

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	podresources "k8s.io/kubelet/pkg/apis/podresources/v1"

	"muster.sh/muster/gpu"
	"muster.sh/muster/gpu/metrics"
	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpureport"
	"muster.sh/muster/internal/host/kubelet"
)

// pluginGPUs returns the UUIDs of the GPUs and MIG devices that the device plugin has allocated to a container.
// claimedGPUs does the same for ResourceClaims.
func pluginGPUs(c *podresources.ContainerResources) []string {
	var ids []string
	for _, d := range c.Devices {
		if gpu.IsResource(d.ResourceName) {
			for _, share := range d.DeviceIds {
				ids = append(ids, gpu.Of(share))
			}
		}
	}
	return ids
}

func claimedGPUs(c *podresources.ContainerResources) []string {
	var ids []string
	for _, name := range claimedCDINames(c) {
		if id, is := strings.CutPrefix(name, gpureport.Kind+"="); is {
			ids = append(ids, id)
		}
	}
	return ids
}

// claimedCDINames returns the CDI devices of a container's claims. The kubelet can list a device several times.
func claimedCDINames(c *podresources.ContainerResources) []string {
	var names []string
	for _, claim := range c.DynamicResources {
		for _, r := range claim.ClaimResources {
			for _, d := range r.CdiDevices {
				names = append(names, d.Name)
			}
		}
	}
	return names
}

// containersOf returns the containers that use each GPU or MIG device, keyed by UUID.
func containersOf(held kubelet.Holdings) map[string][]metrics.Holder {
	found := map[string][]metrics.Holder{}
	for _, pod := range held.Pods {
		for _, container := range pod.Containers {
			holder := metrics.Holder{Namespace: pod.Namespace, Pod: pod.Name, Container: container.Name}
			for _, id := range slices.Concat(pluginGPUs(container), claimedGPUs(container)) {
				if !slices.Contains(found[id], holder) {
					found[id] = append(found[id], holder)
				}
			}
		}
	}
	return found
}

// podsOf returns the pods that use any of the given GPUs.
func podsOf(held kubelet.Holdings, ids []string) []types.NamespacedName {
	var pods []types.NamespacedName
	containers := containersOf(held)
	for _, id := range ids {
		for _, c := range containers[id] {
			if name := (types.NamespacedName{Namespace: c.Namespace, Name: c.Pod}); !slices.Contains(pods, name) {
				pods = append(pods, name)
			}
		}
	}
	return pods
}

// deviceIDs returns the UUIDs of a GPU and of its MIG devices.
func deviceIDs(g devices.GPU) []string {
	ids := []string{g.UUID}
	for _, part := range g.Parts {
		ids = append(ids, part.UUID)
	}
	return ids
}
