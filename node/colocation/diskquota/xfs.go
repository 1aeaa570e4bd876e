package diskquota

import (
	"errors"
	"fmt"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The constants and structures of linux/dqblk_xfs.h and linux/fs.h, which golang.org/x/sys lacks.
const (
	getQuota, setLimits, getStatus = 'X'<<8 + 3, 'X'<<8 + 4, 'X'<<8 + 5
	projectType                    = 2
	hardLimits                     = 1<<1 | 1<<3
	projectsEnforced               = 1 << 5
	getAttributes, setAttributes   = 0x801c581f, 0x401c5820
	inheritProject                 = 0x200
	blockSize                      = 512
)

type quota struct {
	version, flags int8
	fields         uint16
	id             uint32
	maxBlocks, _   uint64
	maxInodes, _   uint64
	_, inodes      uint64
	_              [56]byte
}

type status struct {
	_     int8
	flags uint16
	_     [124]byte
}

type attributes struct {
	flags, _, _, project uint32
	_                    [12]byte
}

func quotactl[T quota | status](on *os.File, command uintptr, project uint32, data *T) error {
	//nolint:gosec // The system call needs a pointer.
	_, _, errno := unix.Syscall6(unix.SYS_QUOTACTL_FD, on.Fd(), command<<8|projectType, uintptr(project), uintptr(unsafe.Pointer(data)), 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}

func ioctl(file *os.File, request uintptr, a *attributes) error {
	//nolint:gosec // The system call needs a pointer.
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, file.Fd(), request, uintptr(unsafe.Pointer(a))); errno != 0 {
		return errno
	}
	return nil
}

// ErrUnsupported means that a file system does not enforce project quotas.
var ErrUnsupported = errors.New("disk quotas need Linux 5.14, and XFS with the mount option prjquota")

func checkSupport(dir *os.File) error {
	var kind unix.Statfs_t
	var s status
	if unix.Fstatfs(int(dir.Fd()), &kind) != nil || kind.Type != unix.XFS_SUPER_MAGIC ||
		quotactl(dir, getStatus, 0, &s) != nil || s.flags&projectsEnforced == 0 {
		return ErrUnsupported
	}
	return nil
}

func readQuota(on *os.File, project uint32) (q quota, err error) {
	if err = quotactl(on, getQuota, project, &q); errors.Is(err, unix.ENOENT) {
		return quota{}, nil
	}
	return q, err
}

// limit sets the limits of a project if they differ, and reads them back. Zero removes a limit.
func limit(on *os.File, project uint32, bytes, inodes uint64) error {
	const largestBlock = 64 << 10 // XFS rounds limits to its block size.
	wanted := quota{version: 1, flags: projectType, fields: hardLimits, id: project, maxInodes: inodes}
	if bytes > 0 { // Rounding up could reach the size at which the kubelet evicts the pod.
		wanted.maxBlocks = max(bytes/largestBlock, 1) * largestBlock / blockSize
	}
	verify := func() error {
		q, err := readQuota(on, project)
		if err == nil && (q.maxBlocks != wanted.maxBlocks || q.maxInodes != inodes) {
			return fmt.Errorf("the kernel stored a quota of %d bytes and %d inodes", q.maxBlocks*blockSize, q.maxInodes)
		}
		return err
	}
	if verify() == nil {
		return nil
	}
	if err := quotactl(on, setLimits, project, &wanted); err != nil {
		return fmt.Errorf("set a quota: %w", err)
	}
	return verify()
}

// maxDepth bounds the number of open files in assign.
const maxDepth = 256

// assign moves a regular file or a directory tree into a project. A tenant can change the tree at the same time, so assign
// follows no links, opens no devices and crosses no mounts.
func assign(parent *os.File, name string, project uint32, depth int) error {
	fd, err := unix.Openat2(int(parent.Fd()), name, &unix.OpenHow{
		Flags: unix.O_PATH | unix.O_NOFOLLOW | unix.O_CLOEXEC, Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_XDEV,
	})
	if errors.Is(err, unix.ENOENT) || errors.Is(err, unix.EXDEV) {
		return nil
	} else if err != nil {
		return err
	}
	handle := os.NewFile(uintptr(fd), name)
	defer handle.Close()
	info, err := handle.Stat()
	if err != nil || !info.IsDir() && !info.Mode().IsRegular() {
		return err
	}
	file, err := os.OpenFile(fmt.Sprint("/proc/self/fd/", fd), os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	var a attributes
	if err := ioctl(file, getAttributes, &a); err != nil {
		return err
	}
	if a.project = project; info.IsDir() {
		a.flags |= inheritProject
	}
	if err := ioctl(file, setAttributes, &a); err != nil || !info.IsDir() || depth == maxDepth {
		return err
	}
	children, err := file.Readdirnames(0)
	for i := 0; i < len(children) && err == nil; i++ {
		err = assign(file, children[i], project, depth+1)
	}
	return err
}
