package gpureport

import "testing"

func TestPodOfCgroups(t *testing.T) {
	const uid = "0a1b2c3d-1111-2222-3333-444455556666"
	for content, want := range map[string]string{
		"5:cpu:/\n4:memory:/kubepods/burstable/pod" + uid + "/abc\n":                                uid,
		"0::/../../kubepods-burstable-pod0a1b2c3d_1111_2222_3333_444455556666.slice/crio-abc.scope": uid,
		"0::/kubepods/pod" + uid + "/abc/podffffffff-1111-2222-3333-444455556666":                   uid,
		"0::/system.slice/podman.service":                                                           "",
	} {
		if got := PodOfCgroups(content); got != want {
			t.Errorf("%q: got %q", content, got)
		}
	}
}
