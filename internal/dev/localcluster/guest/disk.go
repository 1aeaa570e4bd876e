package guest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const (
	// partition is the device of the disk's only partition in the guest.
	partition = "/dev/vda1"
	// partitionStart is the offset of the partition on the disk, in bytes.
	partitionStart = 1 << 20
)

var diskModules = []string{"virtio_blk", "crc32c_generic", "xfs"}

func (c *Config) diskFile() string { return filepath.Join(c.Node.Dir, "disk.img") }

// writeDisk writes a sparse disk image with one XFS partition. mkfs.xfs cannot write at an offset, so it formats a
// separate file first.
func writeDisk(file string, sizeMiB int) error {
	size, filesystem := int64(sizeMiB)<<20, file+".xfs"
	defer func() { _ = os.Remove(filesystem) }() // best-effort cleanup
	err := errors.Join(os.WriteFile(file, nil, 0o600), os.Truncate(file, size),
		os.WriteFile(filesystem, nil, 0o600), os.Truncate(filesystem, size-partitionStart))
	if err != nil {
		return err
	}
	table := exec.Command("/sbin/sfdisk", "--no-reread", "--no-tell-kernel", file)
	table.Stdin = strings.NewReader(fmt.Sprintf("start=%d\n", partitionStart/512))
	for _, cmd := range []*exec.Cmd{
		table,
		exec.Command("/sbin/mkfs.xfs", filesystem),
		exec.Command("dd", "if="+filesystem, "of="+file, fmt.Sprint("bs=", partitionStart), "seek=1", "conv=sparse,notrunc"),
	} {
		if output, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w: %s", cmd, err, output)
		}
	}
	return nil
}
