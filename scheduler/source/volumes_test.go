package source

import (
	"strings"
	"testing"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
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

func TestAMemberNamesTheProblemOfItsClaim(t *testing.T) {
	v, p := newView(t), newPod("p", inGroup("g"))
	p.Spec.Volumes = []v1.Volume{{VolumeSource: v1.VolumeSource{PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}
	v.setPod(p)
	claim := &v1.PersistentVolumeClaim{Spec: v1.PersistentVolumeClaimSpec{StorageClassName: new("local")}}
	class := &storagev1.StorageClass{VolumeBindingMode: new(storagev1.VolumeBindingWaitForFirstConsumer)}
	class.Name, class.Provisioner = "local", "example.com/disks"
	pv := &v1.PersistentVolume{Spec: v1.PersistentVolumeSpec{StorageClassName: "other"}, Status: v1.PersistentVolumeStatus{Phase: v1.VolumeAvailable}}
	store := func() { v.setVolumeClaim("team", "data", volumeClaimOf(claim)) }
	for i, step := range []struct {
		change func()
		want   string
	}{
		{func() {}, `"data" not found`},
		{store, "unbound immediate"},
		{func() {
			v.setStorageClass(&storagev1.StorageClass{ObjectMeta: class.ObjectMeta, Provisioner: "nfs"}, true)
		}, "provisioning"},
		{func() { v.setStorageClass(class, true) }, ""},
		{func() { v.setUnboundVolume(pv, true) }, ""},
		{func() { class.Provisioner = "kubernetes.io/no-provisioner"; v.setStorageClass(class, true) }, "no available persistent volume"},
		{func() { pv = pv.DeepCopy(); pv.Spec.StorageClassName = "local"; v.setUnboundVolume(pv, true) }, ""},
		{func() { v.setUnboundVolume(pv, false) }, "no available persistent volume"},
		{func() { claim.Spec.VolumeName = "pv"; store() }, "unbound immediate"},
		{func() { claim.Annotations = map[string]string{"pv.kubernetes.io/bind-completed": "yes"}; store() }, ""},
		{func() { claim.DeletionTimestamp = &claim.CreationTimestamp; store() }, "being deleted"},
		{func() { claim.Status.Phase = v1.ClaimLost; store() }, "non-existent"},
		{func() { v.setVolumeClaim("team", "data", volumeClaim{}) }, "not found"},
	} {
		step.change()
		member := v.sync().pods["p"].Member
		got := member.ClaimProblem
		if member.AwaitsProvisioner {
			got = "provisioning"
		}
		if !strings.Contains(got, step.want) || (got == "") != (step.want == "") {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}
