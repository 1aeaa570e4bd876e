package vm

import (
	"os"
	"path/filepath"

	"muster.sh/muster/internal/vm/vmpod"
)

// program is the path of this binary inside the VM.
const program = vmpod.Inside + "/" + vmpod.Program

// sshd is the configuration that makes sshd fetch the Secret's keys at each login, in addition to the users'
// authorized_keys files.
const sshd = `# Written at each start: keys from the LightVM's Secret log in as root, too.
AuthorizedKeysCommand ` + program + ` keys %u
AuthorizedKeysCommandUser nobody
`

// configure writes the sshd configuration and enables the first-start unit.
func (m *machine) configure() error {
	dropInDir := m.in("/etc/ssh/sshd_config.d")
	if _, err := os.Stat(dropInDir); err == nil {
		if err := replace(filepath.Join(dropInDir, "10-muster.conf"), sshd, 0o644); err != nil {
			return err
		}
	}
	return m.enableFirstStart()
}

// units is the directory of runtime systemd units, which last until the VM stops.
const units = "/run/systemd/system"

// enable installs a unit and makes it a dependency of a systemd target.
func (m *machine) enable(name, unit, target string) error {
	if err := replace(filepath.Join(m.in(units), name), unit, 0o644); err != nil {
		return err
	}
	wants := filepath.Join(m.in(units), target+".wants")
	if err := os.MkdirAll(wants, 0o755); err != nil {
		return err
	}
	return os.Symlink("../"+name, filepath.Join(wants, name))
}
