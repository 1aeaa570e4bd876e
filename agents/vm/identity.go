package vm

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// prepared is the name of the file that marks a disk as initialized.
const prepared = "prepared"

// prepare gives a VM with a new disk a unique identity, and writes its first-start script.
func (m *machine) prepare() error {
	mark := filepath.Join(m.disk, state, prepared)
	if _, err := os.Stat(mark); err == nil {
		return nil
	}
	if err := m.identify(); err != nil {
		return err
	}
	if err := m.writeFirstStart(); err != nil {
		return err
	}
	return os.WriteFile(mark, nil, 0o600)
}

// identify creates a new machine ID and removes inherited identity files, because the image may be a snapshot of
// another VM.
func (m *machine) identify() error {
	id := make([]byte, 16)
	if _, err := rand.Read(id); err != nil {
		return err
	}
	if err := replace(m.in("/etc/machine-id"), hex.EncodeToString(id)+"\n", 0o444); err != nil {
		return fmt.Errorf("write the machine ID: %w", err)
	}
	inherited := []string{m.in("/var/lib/systemd/random-seed"), m.in(firstStartScript), m.in(firstStartDone)}
	// The D-Bus machine ID is either a copy of /etc/machine-id or a link to it.
	if info, err := os.Lstat(m.in("/var/lib/dbus/machine-id")); err == nil && info.Mode().IsRegular() {
		inherited = append(inherited, m.in("/var/lib/dbus/machine-id"))
	}
	keys, err := filepath.Glob(m.in("/etc/ssh/ssh_host_*"))
	if err != nil {
		return err
	}
	for _, path := range append(inherited, keys...) {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove the image's identity files: %w", err)
		}
	}
	return nil
}

// replace writes a new file at path, after removing any existing file or link.
func replace(path, content string, mode os.FileMode) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.WriteFile(path, []byte(content), mode)
}
