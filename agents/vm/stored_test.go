package vm

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster.sh/muster/internal/vm/vmpod"
)

// storedDisk is the layout of a disk after its first start with release fb5af9b1. Do not change it.
var storedDisk = map[string]string{
	"state/prepared":                     "",
	"files/etc/machine-id":               "0123456789abcdef0123456789abcdef\n",
	"files/etc/ssh/ssh_host_ed25519_key": "host key",
	"files/var/lib/muster/first-start":   "#!/bin/sh\nexit 1\n", // The script has not succeeded yet.
	"files/home/ann/notes.txt":           "notes",
}

func TestADiskOfAnEarlierVersionOpens(t *testing.T) {
	disk := t.TempDir()
	for path, text := range storedDisk {
		write(t, filepath.Join(disk, path), text)
	}
	// The upper directory stands in for the overlay, which only a privileged process can mount.
	overlay := &machine{disk: disk, root: filepath.Join(disk, upper), firstStart: storedDisk["files"+firstStartScript], console: io.Discard}
	dataVolume := &machine{disk: disk, root: t.TempDir()}
	for _, step := range []func() error{overlay.prepare, overlay.configure, dataVolume.restore, dataVolume.saveIdentity} {
		if err := step(); err != nil {
			t.Fatal(err)
		}
	}
	for path, want := range storedDisk {
		if got := read(t, filepath.Join(disk, path)); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}
	for _, m := range []*machine{overlay, dataVolume} {
		for _, path := range []string{"/etc/machine-id", "/etc/ssh/ssh_host_ed25519_key"} {
			if got, want := read(t, m.in(path)), storedDisk["files"+path]; got != want {
				t.Errorf("%s: got %q, want %q", m.in(path), got, want)
			}
		}
	}
	if _, err := os.Stat(filepath.Join(overlay.in(units), firstStartUnit)); err != nil {
		t.Errorf("the unfinished first-start script does not run again: %v", err)
	}
}

// Release fb5af9b1 wrote first-start at the first start, and renamed it to first-start.done when the script succeeded.
func TestOnlyAnUnfinishedScriptIsReplaced(t *testing.T) {
	for stored, want := range map[string]string{
		"first-start": vmpod.ScriptRunning, "first-start.done": vmpod.ScriptSucceeded, "other": vmpod.ScriptSkipped,
	} {
		var console strings.Builder
		m := &machine{disk: t.TempDir(), root: t.TempDir(), firstStart: "corrected", console: &console}
		write(t, filepath.Join(m.disk, "state/prepared"), "")
		write(t, filepath.Join(m.disk, "files/var/lib/muster", stored), "old")
		write(t, m.in(firstStartScript), "old") // from the disk, or from an image that was saved from another VM
		for _, step := range []func() error{m.prepare, m.configure} {
			if err := step(); err != nil {
				t.Fatal(err)
			}
		}
		_, err := os.Stat(filepath.Join(m.in(units), firstStartUnit))
		state, _ := vmpod.LastReport(console.String())
		if runs := want == vmpod.ScriptRunning; state != want || (err == nil) != runs ||
			strings.Contains(read(t, m.in(firstStartScript)), "corrected") != runs {
			t.Errorf("with the file %s: state %q, unit: %v", stored, state, err)
		}
	}
}
