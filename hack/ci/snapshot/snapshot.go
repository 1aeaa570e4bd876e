// Package snapshot copies a checkout, runs commands in the copy, and reports which files they read.
//
// Go's test cache knows only the files that the test process opens, and identifies them by path and modification time.
// This package asks the kernel, so it also sees the reads of Helm, Python and every other child process. It identifies
// files by content, so results are valid in every checkout.
package snapshot

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Snapshot is a copy of a checkout. Later edits of the checkout do not affect it.
type Snapshot struct {
	Dir     string // the root of the copy
	Scratch string // an empty directory on the same file system

	files   files
	digests map[Input]string
	lock    *os.File
}

// Take copies a checkout into the first directory under pool that no other process uses. It writes only the files that
// differ from the previous copy. The binaries in bin/ are included only if withBinaries is set.
func Take(checkout, pool string, withBinaries bool) (*Snapshot, error) {
	lock, err := lockSlot(pool)
	if err != nil {
		return nil, err
	}
	s := &Snapshot{Dir: filepath.Join(lock.Name(), "source"), Scratch: filepath.Join(lock.Name(), "scratch"), lock: lock}
	if err := s.update(checkout, withBinaries); err != nil {
		return nil, errors.Join(fmt.Errorf("copy the checkout to %s: %w", s.Dir, err), s.Close())
	}
	return s, nil
}

// Close lets other processes use the snapshot's directory.
func (s *Snapshot) Close() error { return errors.Join(os.RemoveAll(s.Scratch), s.lock.Close()) }

func lockSlot(pool string) (*os.File, error) {
	for i := 0; ; i++ {
		name := filepath.Join(pool, fmt.Sprint(i))
		if err := os.MkdirAll(name, 0o755); err != nil {
			return nil, err
		}
		dir, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		if err = unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB); err == nil {
			return dir, nil
		}
		_ = dir.Close() // opened read-only
		if !errors.Is(err, unix.EWOULDBLOCK) {
			return nil, fmt.Errorf("lock %s: %w", name, err)
		}
	}
}

func (s *Snapshot) update(checkout string, withBinaries bool) (err error) {
	if err := errors.Join(os.RemoveAll(s.Scratch), os.Mkdir(s.Scratch, 0o755), os.MkdirAll(s.Dir, 0o755)); err != nil {
		return err
	}
	if s.files, err = scan(checkout, func(name string) bool { return excluded(name) || name == "bin" && !withBinaries }); err != nil {
		return err
	}
	old, err := scan(s.Dir, func(string) bool { return false })
	if err != nil {
		return err
	}
	changed := old.differences(s.files)
	for _, name := range changed {
		if old[name] != "" {
			if err := removeWithEmptyParents(s.Dir, name); err != nil {
				return err
			}
		}
	}
	for _, name := range changed {
		if s.files[name] == "" {
			continue
		}
		if err := copyFile(filepath.Join(checkout, name), filepath.Join(s.Dir, name)); err != nil {
			return err
		}
		// The original may have changed since the scan.
		if s.files[name], err = digestFile(filepath.Join(s.Dir, name)); err != nil {
			return err
		}
	}
	s.digests = s.files.digests()
	return s.linkRepository(checkout)
}

// linkRepository lets git find the checkout's repository, if it has one. A command that uses git opens the file .git,
// and so depends on the current commit.
func (s *Snapshot) linkRepository(checkout string) error {
	out, err := exec.Command("git", "-C", checkout, "rev-parse", "--absolute-git-dir", "HEAD").Output()
	if err != nil {
		return nil
	}
	repository, commit, _ := strings.Cut(string(out), "\n")
	s.digests[".git"] = commit
	return os.WriteFile(filepath.Join(s.Dir, ".git"), []byte("gitdir: "+repository+"\n"), 0o644)
}

// excluded reports whether a path of the checkout holds downloads or outputs that no check reads.
func excluded(name string) bool {
	return name == ".git" || name == "dist" || strings.HasPrefix(name, "bin/.") || strings.HasPrefix(name, "bench-results") ||
		filepath.Base(name) == "node_modules" || filepath.Base(name) == "__pycache__"
}

// Differences returns the files that a command has changed, created or deleted in its workspace.
func (s *Snapshot) Differences(workspace string) ([]string, error) {
	now, err := scan(workspace, excluded)
	return s.files.differences(now), err
}

func removeWithEmptyParents(root, name string) error {
	err := os.Remove(filepath.Join(root, name))
	for name = filepath.Dir(name); name != "." && os.Remove(filepath.Join(root, name)) == nil; {
		name = filepath.Dir(name)
	}
	return err
}

func copyFile(from, to string) error {
	info, err := os.Lstat(from)
	if err := errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o755)); err != nil {
		return err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		target, err := os.Readlink(from)
		return errors.Join(err, os.Symlink(target, to))
	}
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	file, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, info.Mode().Perm())
	if err != nil {
		return err
	}
	_, err = io.Copy(file, source)
	return errors.Join(err, file.Close())
}
