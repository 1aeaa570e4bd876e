package source

import (
	"testing"

	v1 "k8s.io/api/core/v1"
)

func TestABoundVolumeConfinesItsPods(t *testing.T) {
	v := newView(t)
	inZone := func(zone string, phase v1.PersistentVolumePhase) *boundVolume {
		pv := &v1.PersistentVolume{Status: v1.PersistentVolumeStatus{Phase: phase}}
		pv.Spec.CSI, pv.Spec.ClaimRef = &v1.CSIPersistentVolumeSource{}, &v1.ObjectReference{Namespace: "team", Name: "data"}
		pv.Spec.NodeAffinity = &v1.VolumeNodeAffinity{Required: &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{{
			MatchExpressions: []v1.NodeSelectorRequirement{{Key: "zone", Operator: v1.NodeSelectorOpIn, Values: []string{zone}}},
		}}}}
		return boundVolumeOf(pv)
	}
	p := newPod("p", inGroup("g"))
	p.Spec.Volumes = []v1.Volume{{VolumeSource: v1.VolumeSource{PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}
	v.setPod(p)
	for i, step := range []struct {
		name   string
		volume *boundVolume
		zones  string
	}{
		{"old", inZone("a", v1.VolumeAvailable), "ab"},
		{"old", inZone("a", v1.VolumeBound), "a"},
		{"new", inZone("b", v1.VolumeBound), "b"},
		{"old", inZone("a", v1.VolumeReleased), "b"},
		{"new", nil, "ab"},
	} {
		v.setVolume(step.name, step.volume)
		got := ""
		for _, zone := range []string{"a", "b"} {
			if v.sync().pods["p"].Member.Shape.ReachesVolumes(map[string]string{"zone": zone}) {
				got += zone
			}
		}
		if got != step.zones {
			t.Errorf("step %d: the pod can run in the zones %q, want %q", i, got, step.zones)
		}
	}
}

func TestAMemberNamesItsMissingClaim(t *testing.T) {
	v, p := newView(t), newPod("p", inGroup("g"))
	p.Spec.Volumes = []v1.Volume{{VolumeSource: v1.VolumeSource{PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}
	v.setPod(p)
	var claim v1.PersistentVolumeClaim
	claim.Namespace, claim.Name = "team", "data"
	for i, want := range []string{"data", "", "data"} {
		v.setVolumeClaim(&claim, want == "")
		if got := v.sync().pods["p"].Member.MissingClaim; got != want {
			t.Errorf("step %d: got %q, want %q", i, got, want)
		}
	}
}
