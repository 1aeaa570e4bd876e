package cgroup

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

func TestResolveReadsTheNamesOfBothCgroupDrivers(t *testing.T) {
	const pod = "/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod1_2.slice"
	for name, want := range map[string]string{
		"": "/", "/kubepods/burstable/pod1-2": "/kubepods/burstable/pod1-2", pod: pod, "kubepods-burstable-pod1_2.slice": pod,
		"kubepods-burstable-pod1_2.slice:cri-containerd:ab": pod + "/cri-containerd-ab.scope",
	} {
		if got := Resolve(name); got != want {
			t.Errorf("got %s for %s, want %s", got, name, want)
		}
	}
}

func TestTheWriterRestoresTheLastValueOfTheKubelet(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		must := func(err error) {
			if err != nil {
				t.Fatal(err)
			}
		}
		file, journal := filepath.Join(dir, "memory.low"), filepath.Join(dir, "journal")
		must(os.RemoveAll(journal))
		atLeast, kubelet := rapid.Bool().Draw(t, "at least"), 0
		must(os.WriteFile(file, []byte("0\n"), 0o600))
		apply := func(want int, settings ...Setting) {
			w, err := NewWriter(journal) // Each step follows a crash.
			must(err)
			errs := w.Apply(append(settings, Setting{Path: filepath.Join(dir, "removed/cpu.idle"), Value: "1"}))
			if got, _ := read(file, ""); got != strconv.Itoa(want) || len(errs) > 0 {
				t.Fatalf("got %s and %v, want %d", got, errs, want)
			}
		}
		for range 6 {
			switch n := rapid.IntRange(0, 8).Draw(t, "value") * 2; rapid.IntRange(0, 2).Draw(t, "step") {
			case 0:
				kubelet = n
				must(os.WriteFile(file, []byte(strconv.Itoa(n)), 0o600))
			case 1:
				want := n + 1
				if atLeast {
					want = max(want, kubelet)
				}
				apply(want, Setting{Path: file, Value: strconv.Itoa(n + 1), AtLeast: atLeast})
			default:
				apply(kubelet)
			}
		}
	})
}

func TestAJournalOfAnEarlierVersionIsRestored(t *testing.T) {
	t.Chdir(t.TempDir())
	for file, content := range map[string]string{
		"cpu.idle": "1", "cpu.weight": "1",
		"journal": `{"cpu.idle ": {"Path": "cpu.idle", "Value": "1", "AlsoPath": "cpu.weight", "AlsoValue": "39", "Original": "0", "Previous": "1"}}`,
	} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	w, err := NewWriter("journal")
	if err != nil {
		t.Fatal(err)
	}
	errs := w.Apply(nil)
	idle, _ := read("cpu.idle", "")
	if weight, _ := read("cpu.weight", ""); idle != "0" || weight != "39" {
		t.Errorf("got cpu.idle=%s, cpu.weight=%s and %v", idle, weight, errs)
	}
}

func TestKernelsFrom612ClampTheWeight(t *testing.T) {
	for release, want := range map[string]bool{"5.15.0-1051-aws": false, "6.8.0-40-generic": false, "6.12.57+deb13-amd64": true, "7.0": true, "": false} {
		if got := clampsWeight(release); got != want {
			t.Errorf("%q: got %t", release, got)
		}
	}
}
