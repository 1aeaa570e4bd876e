package gpu

import (
	"maps"

	"k8s.io/apimachinery/pkg/types"
)

// SharingPod is a pod that has shares of one GPU's memory.
type SharingPod struct {
	types.NamespacedName
	UID types.UID
	// Shares holds the size of each share in bytes, by CDI name. Pods that use the same claim have the same shares.
	Shares map[string]uint64
	// Used is the memory that the pod's processes use on the GPU, in bytes.
	Used uint64
}

// Allocated returns the total size of the pods' shares. It counts each share once.
func Allocated(pods ...SharingPod) (total uint64) {
	shares := map[string]uint64{}
	for _, pod := range pods {
		maps.Copy(shares, pod.Shares)
	}
	for _, size := range shares {
		total += size
	}
	return total
}

// Exceeds reports whether the pod must be evicted for its memory usage, given all pods of its GPU. Pods that use the same
// claim count together, and only the pod with the highest usage is evicted.
func (p SharingPod) Exceeds(all []SharingPod) (used, allocated uint64, exceeds bool) {
	var group []SharingPod
	highest := true
	for _, other := range all {
		if p.hasCommonShare(other) {
			group, used = append(group, other), used+other.Used
			highest = highest && (p.Used > other.Used || p.Used == other.Used && p.UID >= other.UID)
		}
	}
	allocated = Allocated(group...)
	return used, allocated, highest && used > allocated
}

func (p SharingPod) hasCommonShare(other SharingPod) bool {
	for name := range p.Shares {
		if _, found := other.Shares[name]; found {
			return true
		}
	}
	return false
}
