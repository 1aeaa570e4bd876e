package source

import (
	"reflect"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/component-helpers/storage/ephemeral"

	"muster.sh/muster/scheduler/gang"
)

// A zonal or local volume confines its pod like node affinity. Without that knowledge, a booking would protect the wrong nodes.

// boundVolume is a bound PersistentVolume with node affinity.
type boundVolume struct {
	claim types.NamespacedName
	terms []gang.Term
}

// volumes indexes the bound volumes by their name and by their claim.
type volumes struct {
	byName  map[string]*boundVolume
	byClaim map[types.NamespacedName]*boundVolume
	// claims, classes and unbound hold the claims, the storage classes, and the volumes that are not bound.
	claims  map[types.NamespacedName]volumeClaim
	classes map[string]storageClass
	unbound map[string]*v1.PersistentVolume
	// waiting holds the unbound members that mount a claim. A change of a claim or volume affects no other pod.
	waiting map[types.UID]*pod
}

func newVolumes() volumes {
	return volumes{
		byName: map[string]*boundVolume{}, byClaim: map[types.NamespacedName]*boundVolume{},
		claims: map[types.NamespacedName]volumeClaim{}, classes: map[string]storageClass{}, unbound: map[string]*v1.PersistentVolume{},
		waiting: map[types.UID]*pod{},
	}
}

// track records whether a member waits with a claim.
func (all volumes) track(p *pod) {
	isClaim := func(v v1.Volume) bool { return v.PersistentVolumeClaim != nil || v.Ephemeral != nil }
	if delete(all.waiting, p.obj.UID); !p.isBound() && slices.ContainsFunc(p.obj.Spec.Volumes, isClaim) {
		all.waiting[p.obj.UID] = p
	}
}

// boundVolumeOf returns nil if a volume confines no pod. It leaves node fields and in-tree cloud volumes to kube-scheduler,
// which interprets their affinity differently.
func boundVolumeOf(pv *v1.PersistentVolume) *boundVolume {
	s := &pv.Spec
	if pv.Status.Phase != v1.VolumeBound || s.ClaimRef == nil || s.NodeAffinity == nil || s.NodeAffinity.Required == nil ||
		s.CSI == nil && s.Local == nil && s.HostPath == nil {
		return nil
	}
	v := &boundVolume{claim: types.NamespacedName{Namespace: s.ClaimRef.Namespace, Name: s.ClaimRef.Name}}
	for _, t := range s.NodeAffinity.Required.NodeSelectorTerms {
		if len(t.MatchFields) > 0 {
			return nil
		}
		v.terms = append(v.terms, requirements(t.MatchExpressions, false))
	}
	return v
}

// setVolume records a volume, or its removal if v is nil, and updates the waiting members that use it.
func (c *collector) setVolume(name string, v *boundVolume) {
	old := c.volumes.byName[name]
	if reflect.DeepEqual(old, v) {
		return
	}
	if delete(c.volumes.byName, name); old != nil && c.volumes.byClaim[old.claim] == old { // A new claim can have the same name.
		delete(c.volumes.byClaim, old.claim)
	}
	if v != nil {
		c.volumes.byName[name], c.volumes.byClaim[v.claim] = v, v
	}
	c.emitAgainOf(c.volumes.waiting, func(p *pod) bool {
		return p.emitted.Member != nil && !reflect.DeepEqual(p.emitted.Member.Shape.Volumes, c.volumes.of(p.obj))
	})
}

// of returns the value of gang.Shape.Volumes for a pod.
func (all volumes) of(p *v1.Pod) (affinities [][]gang.Term) {
	for i := range p.Spec.Volumes {
		mounted, claim := &p.Spec.Volumes[i], types.NamespacedName{Namespace: p.Namespace}
		if mounted.PersistentVolumeClaim != nil {
			claim.Name = mounted.PersistentVolumeClaim.ClaimName
		} else if mounted.Ephemeral != nil {
			claim.Name = ephemeral.VolumeClaimName(p, mounted)
		}
		if v := all.byClaim[claim]; v != nil {
			affinities = append(affinities, v.terms)
		}
	}
	return affinities
}
