// Package diskquota limits the size of directories with XFS project quotas.
package diskquota

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/atomicfile"
)

// Limit is the desired quota of some directories on one file system. The first directory identifies the quota. A second
// directory is the work directory of an overlay.
type Limit struct {
	Dirs          []string
	Bytes, Inodes uint64
}

// project is a project ID that the Manager has used, with the directory that had it last.
type project struct {
	ID  uint32
	Dir string
	// Assigned is true if all files have the ID. Limited is true if the project may have limits.
	Assigned, Limited bool
}

// Manager assigns project IDs and sets their limits. It is not safe for concurrent use.
type Manager struct {
	root, journal string
	projects      []*project
}

// New returns a Manager for the host whose root directory is root. The journal stores the project IDs, because a tenant
// can change the ID of its own directories.
func New(root, journal string) (*Manager, error) {
	m := &Manager{root: root, journal: journal}
	content, err := os.ReadFile(journal)
	if err == nil {
		err = json.Unmarshal(content, &m.projects)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read %s: %w", journal, err)
	}
	return m, nil
}

// Check returns ErrUnsupported if a directory cannot have a quota.
func (m *Manager) Check(dir string) error { return m.with(dir, checkSupport) }

// Apply sets the given limits, and removes all other limits that the Manager has set. It returns the first error.
func (m *Manager) Apply(limits []Limit) (first error) {
	for _, p := range m.projects {
		if p.Limited && !slices.ContainsFunc(limits, func(l Limit) bool { return l.Dirs[0] == p.Dir }) {
			err := m.lift(p.ID, p.Dir)
			p.Limited, first = err != nil, cmp.Or(first, err)
		}
	}
	for _, l := range limits {
		if err := m.with(l.Dirs[0], func(dir *os.File) error { return m.apply(dir, l) }); !errors.Is(err, fs.ErrNotExist) {
			first = cmp.Or(first, err)
		}
	}
	return first
}

// lift removes the limits of a project. If its directory is gone, an ancestor identifies the file system.
func (m *Manager) lift(id uint32, dir string) error {
	err := m.with(dir, func(on *os.File) error { return limit(on, id, 0, 0) })
	if errors.Is(err, fs.ErrNotExist) && dir != filepath.Dir(dir) {
		return m.lift(id, filepath.Dir(dir))
	}
	return err
}

func (m *Manager) apply(on *os.File, l Limit) error {
	if err := checkSupport(on); err != nil {
		return err
	}
	p, err := m.projectOf(on, l.Dirs[0])
	if err != nil {
		return err
	}
	if !p.Assigned {
		if err := m.assignAll(l.Dirs, p.ID); err != nil {
			return err
		}
	}
	if !p.Limited {
		p.Assigned, p.Limited = true, true
		if err := m.save(); err != nil {
			return err
		}
	}
	return limit(on, p.ID, l.Bytes, l.Inodes)
}

// assignAll moves the directories of a Limit into a project. The work directory comes first, because overlayfs moves files from
// there to the upper directory, and XFS refuses to move a file into another project.
func (m *Manager) assignAll(dirs []string, id uint32) error {
	if len(dirs) > 1 {
		if err := m.with(filepath.Join(dirs[1], "work"), checkNoWhiteout); err != nil {
			return err
		}
	}
	for _, name := range slices.Backward(dirs) {
		if err := m.with(name, func(dir *os.File) error { return assign(dir, ".", id, 0) }); err != nil {
			return fmt.Errorf("set the project of %s: %w", name, err)
		}
	}
	return nil
}

// checkNoWhiteout fails if overlayfs has created the device that it links in place of each deleted image file. The project of
// a device cannot change, so a quota would make all later deletions fail with EXDEV.
func checkNoWhiteout(work *os.File) error {
	entries, err := work.ReadDir(0)
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Type()&fs.ModeCharDevice != 0 }) {
		return errors.New("a container's root file system has no quota, because the container deleted image files before the agent " +
			"started: restart the pods that are older than the agent")
	}
	return err
}

// projectOf returns the project of a directory. New IDs are random, so that a tenant cannot fill the project of another
// pod. IDs without files are reused, because XFS never frees the record of a project.
func (m *Manager) projectOf(on *os.File, dir string) (*project, error) {
	if i := slices.IndexFunc(m.projects, func(p *project) bool { return p.Dir == dir }); i >= 0 {
		return m.projects[i], nil
	}
	for i := 0; ; i++ {
		if i == len(m.projects) {
			var random [4]byte
			_, _ = rand.Read(random[:]) // Read never fails.
			m.projects = append(m.projects, &project{ID: 1<<30 | binary.BigEndian.Uint32(random[:])>>2})
		}
		if p := m.projects[i]; !p.Limited {
			if q, err := readQuota(on, p.ID); err != nil {
				return nil, fmt.Errorf("read a quota: %w", err)
			} else if q.inodes == 0 {
				*p = project{ID: p.ID, Dir: dir}
				return p, nil
			}
		}
	}
}

func (m *Manager) save() error {
	content, err := json.Marshal(m.projects)
	if err != nil {
		return err
	}
	return atomicfile.Write(m.journal, content, 0o600)
}

// with opens a directory of the host. Absolute links in its path, such as a moved /var/lib/containerd, refer to the host.
func (m *Manager) with(dir string, use func(*os.File) error) error {
	root, err := os.Open(m.root)
	if err != nil {
		return err
	}
	defer root.Close()
	fd, err := unix.Openat2(int(root.Fd()), dir, &unix.OpenHow{Flags: unix.O_DIRECTORY | unix.O_CLOEXEC, Resolve: unix.RESOLVE_IN_ROOT})
	if errors.Is(err, unix.ENOSYS) {
		return ErrUnsupported
	} else if err != nil {
		return fmt.Errorf("open %s: %w", dir, err)
	}
	file := os.NewFile(uintptr(fd), dir)
	defer file.Close()
	return use(file)
}
