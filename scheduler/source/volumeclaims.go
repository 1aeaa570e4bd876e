package source

import (
	"fmt"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/component-helpers/storage/volume"
	"k8s.io/utils/ptr"
)

// kube-scheduler's plugin VolumeBinding checks the claims of a pod only in its turn. This file applies the plugin's rules that need no
// node, so that a gang learns of a mistake before it has waited behind a backlog.

// volumeClaim is the state of a PersistentVolumeClaim. It is zero if the claim does not exist.
type volumeClaim struct {
	exists, isBound, isDeleted, isLost bool
	// class is the storage class that decides when the claim is bound. It is empty if the claim names its volume.
	class string
}

func volumeClaimOf(c *v1.PersistentVolumeClaim) volumeClaim {
	state := volumeClaim{exists: true, isDeleted: c.DeletionTimestamp != nil, isLost: c.Status.Phase == v1.ClaimLost}
	if c.Spec.VolumeName == "" {
		state.class = volume.GetPersistentVolumeClaimClass(c)
	} else {
		state.isBound = metav1.HasAnnotation(c.ObjectMeta, volume.AnnBindCompleted)
	}
	return state
}

// setVolumeClaim records the state of a claim.
func (c *collector) setVolumeClaim(namespace, name string, state volumeClaim) {
	key := types.NamespacedName{Namespace: namespace, Name: name}
	if c.volumes.claims[key] == state {
		return
	}
	if c.volumes.claims[key] = state; !state.exists {
		delete(c.volumes.claims, key)
	}
	c.emitAgain(func(p *pod) bool { return p.obj.Namespace == namespace && c.hasOtherClaimProblem(p) })
}

// setStorageClass records a storage class, or its removal.
func (c *collector) setStorageClass(class *storagev1.StorageClass, exists bool) {
	if delete(c.volumes.delaysBinding, class.Name); exists {
		c.volumes.delaysBinding[class.Name] = ptr.Deref(class.VolumeBindingMode, "") == storagev1.VolumeBindingWaitForFirstConsumer
	}
	c.emitAgain(c.hasOtherClaimProblem)
}

func (c *collector) hasOtherClaimProblem(p *pod) bool {
	return p.emitted.Member != nil && p.emitted.Member.ClaimProblem != c.volumes.claimProblem(p)
}

// claimProblem returns the value of core.Member.ClaimProblem, in the plugin's words. It omits ephemeral volumes, whose claims follow
// the pod.
func (all volumes) claimProblem(p *pod) string {
	if p.isBound() {
		return ""
	}
	for i := range p.obj.Spec.Volumes {
		source := p.obj.Spec.Volumes[i].PersistentVolumeClaim
		if source == nil {
			continue
		}
		switch claim := all.claims[types.NamespacedName{Namespace: p.obj.Namespace, Name: source.ClaimName}]; {
		case !claim.exists:
			return fmt.Sprintf("persistentvolumeclaim %q not found", source.ClaimName)
		case claim.isLost:
			return fmt.Sprintf("persistentvolumeclaim %q bound to non-existent persistentvolume", source.ClaimName)
		case claim.isDeleted:
			return fmt.Sprintf("persistentvolumeclaim %q is being deleted", source.ClaimName)
		case !claim.isBound && !all.delaysBinding[claim.class]:
			return "pod has unbound immediate PersistentVolumeClaims"
		}
	}
	return ""
}
