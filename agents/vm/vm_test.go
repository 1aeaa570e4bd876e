package vm

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := replace(path, text, 0o644); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// newMachine returns a VM whose image is a snapshot of another VM.
func newMachine(t *testing.T) *machine {
	t.Helper()
	m := &machine{disk: t.TempDir(), firstStart: "apt-get install -y git", console: io.Discard}
	m.root = filepath.Join(m.disk, upper) // The upper directory stands in for the overlay.
	if err := os.Mkdir(filepath.Join(m.disk, state), 0o700); err != nil {
		t.Fatal(err)
	}
	write(t, m.in("/etc/machine-id"), "another's\n")
	write(t, m.in("/etc/ssh/ssh_host_ed25519_key"), "another's")
	write(t, m.in("/etc/ssh/sshd_config.d/50-own.conf"), "")
	return m
}

func TestIdentityIsUniqueAndPersistent(t *testing.T) {
	m := newMachine(t)
	var ids []string
	for range 2 {
		if err := m.prepare(); err != nil {
			t.Fatal(err)
		}
		ids = append(ids, read(t, m.in("/etc/machine-id")))
	}
	if len(ids[0]) != 33 || ids[0] != ids[1] {
		t.Errorf("got machine IDs %q", ids)
	}
	if _, err := os.Stat(m.in("/etc/ssh/ssh_host_ed25519_key")); err == nil {
		t.Error("the VM has the SSH host key of another VM")
	}
	other := newMachine(t)
	if err := other.prepare(); err != nil {
		t.Fatal(err)
	}
	if read(t, other.in("/etc/machine-id")) == ids[0] {
		t.Error("two VMs have the same ID")
	}
}

func TestTheFirstStartOfAnotherMachineIsNotRun(t *testing.T) {
	m := newMachine(t)
	m.firstStart = ""
	write(t, m.in(firstStartScript), "another's") // The script failed in the other VM.
	if err := m.prepare(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(m.in(firstStartScript)); err == nil {
		t.Error("the inherited script still exists")
	}
}

func TestTheFirstStartIsTriedUntilItSucceeds(t *testing.T) {
	m := newMachine(t)
	if err := m.prepare(); err != nil {
		t.Fatal(err)
	}
	unit := m.in("/run/systemd/system/multi-user.target.wants/" + firstStartUnit)
	for _, succeeded := range []bool{false, true} {
		if err := os.RemoveAll(m.in("/run")); err != nil { // as at each start
			t.Fatal(err)
		}
		if succeeded {
			if err := os.Rename(m.in(firstStartScript), m.in(firstStartScript+".done")); err != nil {
				t.Fatal(err)
			}
		}
		if err := m.configure(); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(unit); (err == nil) == succeeded {
			t.Errorf("succeeded: %t, unit: %v", succeeded, err)
		}
	}
	if text := read(t, m.in(firstStartScript+".done")); !strings.HasPrefix(text, "#!/bin/sh\n") {
		t.Errorf("script %q is not executable", text)
	}
}

func TestSecretKeysAreOnlyForRoot(t *testing.T) {
	keys := t.TempDir()
	write(t, filepath.Join(keys, "ann"), "\uFEFFssh-ed25519 AAAA ann\r\n")
	write(t, filepath.Join(keys, "..data", "old"), "ssh-ed25519 AAAA old")
	for user, want := range map[string]string{"root": "ssh-ed25519 AAAA ann\n\n", "games": ""} {
		var out bytes.Buffer
		if err := WriteKeys(&out, keys, user); err != nil || out.String() != want {
			t.Errorf("%s has %q (%v), want %q", user, out.String(), err, want)
		}
	}
	if err := WriteKeys(&bytes.Buffer{}, filepath.Join(keys, "none"), "root"); err != nil {
		t.Errorf("without a Secret: %v", err)
	}
}

func TestOneProcessIsEndedWhenMemoryRunsOut(t *testing.T) {
	group := t.TempDir()
	disableGroupOOMKill(group)
	if _, err := os.Stat(filepath.Join(group, "memory.oom.group")); err == nil {
		t.Error("a missing setting was created")
	}
	write(t, filepath.Join(group, "memory.oom.group"), "1")
	if disableGroupOOMKill(group); read(t, filepath.Join(group, "memory.oom.group")) != "0" {
		t.Error("an OOM kill still ends all processes")
	}
}

func TestPodEnvironmentIsNotInherited(t *testing.T) {
	got := environment([]string{"PATH=/bin", "KUBERNETES_SERVICE_HOST=10.0.0.1", "MUSTER_FIRST_START=secret", "TERM=xterm"})
	if text := strings.Join(got, " "); strings.Contains(text, "KUBERNETES") || strings.Contains(text, "secret") || !strings.Contains(text, "PATH=/bin") {
		t.Errorf("got environment %q", got)
	}
}

func TestAResizeDoesNotEnableTheGroupOOMKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		setting := filepath.Join(t.TempDir(), "memory.oom.group")
		write(t, setting, "0\n")
		time.AfterFunc(10500*time.Millisecond, func() { write(t, setting, "1\n") }) // as the kubelet does
		if keepGroupOOMKillDisabled(ctx, filepath.Dir(setting)); read(t, setting) != "0" {
			t.Error("an OOM kill ends all processes again")
		}
	})
}
