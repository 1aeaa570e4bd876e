package node

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"github.com/distribution/reference"
	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/dev/localcluster/node/inside"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/host/osthread"
)

// LoadImage imports and unpacks an image archive on the node. The archive must be in "docker save" or oci-archive
// format.
func (n *Node) LoadImage(ctx context.Context, archive string) error {
	return LoadImage(ctx, n.config.Dir, archive)
}

// LoadImage imports an image archive on the running node whose state is in dir. Another process may have started the
// node.
func LoadImage(ctx context.Context, dir, archive string) error {
	file, err := os.Open(archive)
	if err != nil {
		return fmt.Errorf("load image: %w", err)
	}
	defer func() { _ = file.Close() }() // opened read-only
	thread, err := osthread.New(func() error { return enterMounts(dir) })
	if err != nil {
		return fmt.Errorf("load image %s: enter the node (is it running?): %w", archive, err)
	}
	defer thread.End()
	// ctr runs in the node's mount namespace, so ctr can unpack the image locally. Streaming the image through the
	// containerd daemon takes twice as long.
	output, err := ctr(ctx, thread, decompressed(file), "import", "--local", "--snapshotter", "overlayfs", "-")
	var names []string
	for _, image := range unpacked.FindAllStringSubmatch(output, -1) {
		if names = append(names, image[1]); err == nil {
			err = nameByDigest(ctx, thread, image[1], image[2])
		}
	}
	if err == nil && len(names) == 0 {
		err = errors.New("the archive has no image with a name; save the image by its name and tag, not by its ID")
	}
	if _, missing := os.Stat(layout(dir).file(allowlistFile)); err == nil && missing == nil {
		err = errors.Join(AllowLoadedImages(ctx, dir), checkLoadedNames(dir, names))
	}
	if err != nil {
		return fmt.Errorf("load image %s: %w", archive, err)
	}
	return nil
}

// decompressed returns the content of a file, which may be compressed with gzip.
func decompressed(file *os.File) io.Reader {
	if content, err := gzip.NewReader(io.NewSectionReader(file, 0, math.MaxInt64)); err == nil {
		return content
	}
	return file
}

// unpacked matches the line in which ctr prints the name and digest of an image.
var unpacked = regexp.MustCompile(`(?m)^unpacking (\S+) \((sha256:[0-9a-f]+)\)`)

// nameByDigest tags an image with its digest, so that pods can refer to it by digest like a pulled image.
func nameByDigest(ctx context.Context, thread *osthread.Thread, name, digest string) error {
	named, err := reference.ParseNormalizedNamed(name)
	if err != nil {
		return err
	}
	_, err = ctr(ctx, thread, nil, "tag", "--local", "--force", name, reference.TrimNamed(named).Name()+"@"+digest)
	return err
}

// ctr runs containerd's command-line client and returns its output. The given thread must already be in the node's
// mount namespace.
func ctr(ctx context.Context, thread *osthread.Thread, in io.Reader, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, filepath.Join(inside.ToolsDir, toolchain.Containerd, "ctr"),
		append([]string{"--address", inside.Containerd, "--namespace", "k8s.io", "images"}, args...)...)
	cmd.Env = append(os.Environ(), "CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS=true")
	var output bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = in, &output, &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: unix.SIGKILL}
	if err := thread.Do(cmd.Start); err != nil {
		return "", err
	}
	if err := cmd.Wait(); err != nil {
		return "", fmt.Errorf("%w: %s", err, strings.TrimSpace(output.String()))
	}
	return output.String(), nil
}

// enterMounts moves the calling thread into the mount namespace of the node whose state is in dir.
func enterMounts(dir string) error {
	pid, err := os.ReadFile(layout(dir).pid())
	if err != nil {
		return err
	}
	mounts, err := os.Open(filepath.Join("/proc", string(pid), "ns", "mnt"))
	if err != nil {
		return err
	}
	defer func() { _ = mounts.Close() }() // opened read-only
	if err := unix.Unshare(unix.CLONE_FS); err != nil {
		return err
	}
	return unix.Setns(int(mounts.Fd()), unix.CLONE_NEWNS)
}
