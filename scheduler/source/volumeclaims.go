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
// node, so that a gang learns of a mistake before it has waited behind a backlog. A probe would cover all rules, but each probe copies
// kube-scheduler's whole cache.

// volumeClaim is the state of a PersistentVolumeClaim. It is zero if the claim does not exist.
type volumeClaim struct {
	exists, isBound, isDeleted, isLost bool
	// class is the storage class that decides when the claim is bound. It is empty if the claim names its volume.
	class string
	// unbound is the object of a claim that needs a volume from its class.
	unbound *v1.PersistentVolumeClaim
}

// storageClass describes how the claims of a class get their volumes.
type storageClass struct {
	// delaysBinding is true if a claim is bound when its pod is placed, and isStatic if no provisioner creates volumes.
	delaysBinding, isStatic bool
}

func volumeClaimOf(c *v1.PersistentVolumeClaim) volumeClaim {
	state := volumeClaim{exists: true, isDeleted: c.DeletionTimestamp != nil, isLost: c.Status.Phase == v1.ClaimLost}
	if c.Spec.VolumeName == "" {
		state.class, state.unbound = volume.GetPersistentVolumeClaimClass(c), c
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
	c.emitAgainOf(c.volumes.waiting, func(p *pod) bool { return p.obj.Namespace == namespace && c.hasOtherClaimProblem(p) })
}

// setStorageClass records a storage class, or its removal.
func (c *collector) setStorageClass(class *storagev1.StorageClass, exists bool) {
	if delete(c.volumes.classes, class.Name); exists {
		c.volumes.classes[class.Name] = storageClass{
			delaysBinding: ptr.Deref(class.VolumeBindingMode, "") == storagev1.VolumeBindingWaitForFirstConsumer,
			isStatic:      class.Provisioner == "" || class.Provisioner == volume.NotSupportedProvisioner,
		}
	}
	c.emitAgainOf(c.volumes.waiting, c.hasOtherClaimProblem)
}

// setUnboundVolume records a volume that a claim might still get, or its removal.
func (c *collector) setUnboundVolume(pv *v1.PersistentVolume, exists bool) {
	old := c.volumes.unbound[pv.Name]
	if delete(c.volumes.unbound, pv.Name); exists && pv.Status.Phase != v1.VolumeBound {
		c.volumes.unbound[pv.Name] = pv
	}
	if old != c.volumes.unbound[pv.Name] && c.volumes.classes[volume.GetPersistentVolumeClass(pv)].isStatic {
		c.emitAgainOf(c.volumes.waiting, c.hasOtherClaimProblem)
	}
}

// hasMatch reports whether an existing volume suits an unbound claim, on any node.
func (all volumes) hasMatch(claim *v1.PersistentVolumeClaim) bool {
	for _, pv := range all.unbound {
		if match, err := volume.FindMatchingVolume(claim, []*v1.PersistentVolume{pv}, nil, nil, false, true); match != nil || err != nil {
			return true
		}
	}
	return false
}

func (c *collector) hasOtherClaimProblem(p *pod) bool {
	problem, awaitsProvisioner := c.volumes.claimProblem(p)
	return p.emitted.Member != nil && (p.emitted.Member.ClaimProblem != problem || p.emitted.Member.AwaitsProvisioner != awaitsProvisioner)
}

// claimProblem returns the values of core.Member.ClaimProblem, in the plugin's words, and of AwaitsProvisioner. It omits ephemeral volumes,
// whose claims follow the pod.
func (all volumes) claimProblem(p *pod) (problem string, awaitsProvisioner bool) {
	const unbound = "pod has unbound immediate PersistentVolumeClaims"
	if p.isBound() {
		return "", false
	}
	for i := range p.obj.Spec.Volumes {
		source := p.obj.Spec.Volumes[i].PersistentVolumeClaim
		if source == nil {
			continue
		}
		claim := all.claims[types.NamespacedName{Namespace: p.obj.Namespace, Name: source.ClaimName}]
		switch class, hasClass := all.classes[claim.class]; {
		case !claim.exists:
			return fmt.Sprintf("persistentvolumeclaim %q not found", source.ClaimName), false
		case claim.isLost:
			return fmt.Sprintf("persistentvolumeclaim %q bound to non-existent persistentvolume", source.ClaimName), false
		case claim.isDeleted:
			return fmt.Sprintf("persistentvolumeclaim %q is being deleted", source.ClaimName), false
		case hasClass && !class.delaysBinding && !class.isStatic: // Another claim can have a lasting problem.
			problem = unbound
		case !claim.isBound && !class.delaysBinding:
			return unbound, false
		case class.isStatic && !all.hasMatch(claim.unbound):
			return fmt.Sprintf("no available persistent volume matches persistentvolumeclaim %q", source.ClaimName), false
		}
	}
	return problem, problem != ""
}
