package logfollow

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// maxCopyBytes limits the size of a log directory in an image.
const maxCopyBytes = 64 << 20

// CopyDir copies a log directory of an image into the volume that will hide the directory. It omits links at the paths
// of logFiles, because images often link their log files to /dev/stdout. It also omits files that the user cannot read.
func CopyDir(from, to string, logFiles []string) error {
	var total int64
	return fs.WalkDir(os.DirFS(from), ".", func(name string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read log directory %s: %w", from, err)
		}
		info, err := entry.Info()
		if err != nil || name == "." {
			return err
		}
		source, target := filepath.Join(from, name), filepath.Join(to, name)
		if err := os.RemoveAll(target); err != nil { // An init container can run twice.
			return err
		}
		switch mode := info.Mode(); {
		case mode.IsDir():
			err = errors.Join(os.Mkdir(target, 0o700), os.Chmod(target, mode|0o700))
		case mode.IsRegular():
			if total += info.Size(); total > maxCopyBytes {
				return fmt.Errorf("the image has more than %d MiB in %s, which is too much to copy to the log volume; "+
					"write the log file to a directory of its own, and correct spec.logFiles", maxCopyBytes>>20, from)
			}
			err = copyFile(source, target, mode)
		case mode&fs.ModeSymlink != 0 && !slices.Contains(logFiles, source):
			var link string
			if link, err = os.Readlink(source); err == nil {
				err = os.Symlink(link, target)
			}
		}
		if owner, ok := info.Sys().(*syscall.Stat_t); ok {
			_ = os.Lchown(target, int(owner.Uid), int(owner.Gid)) // Without root, the copy belongs to the application's user.
		}
		return err
	})
}

func copyFile(source, target string, mode fs.FileMode) error {
	in, err := os.Open(source)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // it is only read
	out, err := os.Create(target)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Chmod(mode.Perm()), out.Close())
}
