// Package machineimage builds machine images for LightVMs from Debian packages. The images include systemd, sshd and
// the Prometheus node exporter.
package machineimage

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"muster.sh/muster/internal/dev/layer"
)

// Local is the name of the image that [Ensure] builds.
const Local = "muster.local/machine:local"

// packages lists the packages that every image adds to a minimal Debian with apt.
var packages = []string{
	"systemd-sysv", "dbus", "libpam-systemd", "openssh-server", "prometheus-node-exporter",
	"ca-certificates", "iproute2", "iputils-ping", "less", "netbase", "procps",
}

// hooks are shell commands that run after the packages are installed, with the new system's root directory in "$1". The
// commands remove the host keys and machine IDs, which must be unique to each machine. They also make the journal
// persistent and leave package upgrades to the machine's administrator.
var hooks = []string{
	`rm -rf "$1"/var/cache/apt/* "$1"/var/lib/apt/lists/* "$1"/var/log/* "$1"/etc/ssh/ssh_host_* "$1"/var/lib/dbus/machine-id`,
	`: > "$1"/etc/machine-id; mkdir -p "$1"/var/log/journal`,
	`chroot "$1" systemctl --quiet set-default multi-user.target`,
	`chroot "$1" systemctl --quiet mask apt-daily.timer apt-daily-upgrade.timer`,
	// By default the node exporter skips overlay file systems, such as the machine's root.
	`echo 'ARGS="--collector.filesystem.fs-types-exclude=^(cgroup|devpts|fuse|mqueue|proc|sysfs|tmpfs)"' ` +
		`> "$1"/etc/default/prometheus-node-exporter`,
}

// Config is the container configuration of a machine image. The stop signal makes systemd shut down cleanly.
var Config = v1.Config{
	Entrypoint: []string{"/sbin/init"}, StopSignal: "SIGRTMIN+3",
	Env: []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8"},
}

// recipe returns the mmdebstrap arguments for a system that includes the given additional packages.
func recipe(more []string) []string {
	args := []string{
		"--variant=apt", "--format=tar", "--quiet", "--include=" + strings.Join(slices.Concat(packages, more), ","),
		"--dpkgopt=path-exclude=/usr/share/doc/*", "--dpkgopt=path-include=/usr/share/doc/*/copyright",
		"--dpkgopt=path-exclude=/usr/share/locale/*",
	}
	for _, hook := range hooks {
		args = append(args, "--customize-hook="+hook)
	}
	return append(args, "bookworm")
}

// System writes a machine's root file system to the tar file dest. The remaining arguments name additional packages to
// install.
func System(ctx context.Context, dest string, more ...string) error {
	run := exec.CommandContext(ctx, "mmdebstrap", append(recipe(more), dest)...)
	run.WaitDelay = 10 * time.Second
	run.Cancel = func() error { return run.Process.Signal(os.Interrupt) } // lets mmdebstrap clean up its mounts
	if output, err := run.CombinedOutput(); err != nil {
		return errors.Join(fmt.Errorf("build a Debian system (requires mmdebstrap and root): %w: %s", err, tail(output)), os.RemoveAll(dest))
	}
	return nil
}

// tail returns the end of a command's output.
func tail(output []byte) string {
	const limit = 2000
	return strings.TrimSpace(string(output[max(0, len(output)-limit):]))
}

// Image returns an OCI image whose root file system is the tar file at the path system.
func Image(system string, platform v1.Platform, at time.Time) (v1.Image, error) {
	files, err := tarball.LayerFromFile(system, tarball.WithMediaType(types.OCILayer), tarball.WithCompressionLevel(gzip.BestSpeed))
	if err != nil {
		return nil, err
	}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	created := v1.Time{Time: at}
	image, err = mutate.Append(image, mutate.Addendum{Layer: files, History: v1.History{Created: created, CreatedBy: "make vm-image"}})
	if err != nil {
		return nil, err
	}
	config, err := image.ConfigFile()
	if err != nil {
		return nil, err
	}
	config = config.DeepCopy()
	config.OS, config.Architecture, config.Variant = platform.OS, platform.Architecture, platform.Variant
	config.Created, config.Config = created, Config
	return mutate.ConfigFile(image, config)
}

// Ensure returns the path of an archive with the machine image for a local cluster. The image includes the muster-vm
// binary at the path program. The image is built on first use.
func Ensure(ctx context.Context, program string) (string, error) {
	base, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the user's cache directory (set XDG_CACHE_HOME): %w", err)
	}
	dir := filepath.Join(base, "muster", "machine")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	system, err := once(dir, "system", []byte(strings.Join(recipe(nil), "\n")), func(dest string) error { return System(ctx, dest) })
	if err != nil {
		return "", err
	}
	binary, err := os.ReadFile(program)
	if err != nil {
		return "", err
	}
	return once(dir, "image", append([]byte(system), binary...), func(dest string) error {
		own := dest + ".program"
		defer os.RemoveAll(own)
		if err := writeProgram(own, filepath.Base(program), binary); err != nil {
			return err
		}
		return layer.WriteImage(dest, Local, Config, []string{system, own}, func(int64) {})
	})
}

// writeProgram writes a layer that contains one binary.
func writeProgram(dest, name string, binary []byte) error {
	var packed bytes.Buffer
	w := layer.NewWriter(&packed, time.Unix(0, 0))
	if err := errors.Join(w.File("usr/local/bin/"+name, binary, 0o755), w.Close()); err != nil {
		return err
	}
	return os.WriteFile(dest, packed.Bytes(), 0o644)
}

// once builds a file unless the file was already built from the same inputs. It also removes older files of the same
// kind.
func once(dir, kind string, inputs []byte, build func(dest string) error) (string, error) {
	sum := sha256.Sum256(inputs)
	path := filepath.Join(dir, kind+"-"+hex.EncodeToString(sum[:8])+".tar")
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	older, err := filepath.Glob(filepath.Join(dir, kind+"-*.tar"))
	if err != nil {
		return "", err
	}
	tmp := fmt.Sprintf("%s.%d", path, os.Getpid())
	defer os.RemoveAll(tmp)
	if err := build(tmp); err != nil {
		return "", err
	}
	for _, old := range older {
		if err := os.RemoveAll(old); err != nil {
			return "", err
		}
	}
	return path, os.Rename(tmp, path)
}
