// Package tarfile writes and extracts tar archives of directory trees.
package tarfile

import (
	"archive/tar"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
)

// Entry is a file, a directory or a symbolic link.
type Entry struct {
	// Name is the path in the archive, with slashes, and Path is the path on this machine.
	Name, Path string
	Info       fs.FileInfo
	// Link is the target of a symbolic link.
	Link string
}

// Add writes an entry. It omits times, owners and all permissions except the right to execute, so that equal trees give equal archives.
func Add(archive *tar.Writer, e *Entry) error {
	header := &tar.Header{Name: e.Name, Mode: 0o755}
	switch {
	case e.Link != "":
		header.Typeflag, header.Linkname = tar.TypeSymlink, e.Link
		return archive.WriteHeader(header)
	case e.Info.IsDir():
		header.Typeflag, header.Name = tar.TypeDir, e.Name+"/"
		return archive.WriteHeader(header)
	case e.Info.Mode()&0o111 == 0:
		header.Mode = 0o644
	}
	file, err := os.Open(e.Path)
	if err != nil {
		return err
	}
	defer file.Close()
	header.Typeflag, header.Size = tar.TypeReg, e.Info.Size()
	if err := archive.WriteHeader(header); err != nil {
		return err
	}
	if _, err = io.CopyN(archive, file, header.Size); errors.Is(err, io.EOF) {
		return fmt.Errorf("%s has changed while it was read", e.Path)
	}
	return err
}

// Extract writes the entry top of an archive, and the entries below it, to the path dest. For all entries of an archive, top is ".".
// Extract writes nothing outside dest, whatever the archive contains. It returns the names of the entries that it has skipped: devices,
// and links that point elsewhere.
func Extract(from io.Reader, top, dest string) (skipped []string, err error) {
	x := &extraction{top: top, dest: dest}
	defer func() {
		if x.root != nil {
			err = errors.Join(err, x.root.Close())
		}
	}()
	for archive := tar.NewReader(from); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return x.skipped, nil
		}
		if err == nil {
			err = x.extract(header, archive)
		}
		if err != nil {
			return x.skipped, err
		}
	}
}

type extraction struct {
	top, dest string
	// root is dest, once that is a directory.
	root    *os.Root
	skipped []string
}

// relative returns the path of an entry below the destination, and reports whether the entry belongs there.
func (x *extraction) relative(name string) (string, bool) {
	name = path.Clean(name)
	if name == x.top {
		return ".", true
	}
	if x.top != "." {
		below, isBelow := strings.CutPrefix(name, x.top+"/")
		if name = below; !isBelow {
			return "", false
		}
	}
	name = filepath.FromSlash(name) // filepath.Localize would refuse a name that is not UTF-8.
	return name, filepath.IsLocal(name)
}

func (x *extraction) extract(header *tar.Header, content io.Reader) error {
	name, belongs := x.relative(header.Name)
	mode := fs.FileMode(header.Mode)&fs.ModePerm | 0o600
	switch {
	case !belongs:
		return &fs.PathError{Op: "extract", Path: fmt.Sprintf("%.200q", header.Name), Err: errors.New("the entry is outside the destination")}
	case name == "." && header.Typeflag == tar.TypeReg:
		return writeSingle(x.dest, mode, content)
	}
	if err := x.openRoot(); err != nil {
		return err
	}
	if err := x.makeDirectory(filepath.Dir(name)); err != nil {
		return err
	}
	original, isInside := x.relative(header.Linkname)
	pointsInside := !path.IsAbs(header.Linkname) && filepath.IsLocal(filepath.Dir(name)+"/"+header.Linkname)
	switch {
	case header.Typeflag == tar.TypeDir:
		return x.makeDirectory(name)
	case header.Typeflag == tar.TypeReg:
		return writeFile(x.root, name, mode, content)
	case header.Typeflag == tar.TypeSymlink && pointsInside && name != ".":
		_ = x.root.Remove(name) // Symlink reports an entry that remains.
		return x.root.Symlink(header.Linkname, name)
	case header.Typeflag == tar.TypeLink && isInside && name != ".":
		_ = x.root.Remove(name)
		return x.root.Link(original, name)
	}
	x.skipped = append(x.skipped, path.Clean(header.Name))
	return nil
}

func (x *extraction) makeDirectory(name string) error {
	err := x.root.MkdirAll(name, 0o755)
	if err == nil {
		return nil
	}
	if info, _ := x.root.Lstat(name); info != nil && info.Mode()&fs.ModeSymlink != 0 {
		return &fs.PathError{Op: "extract", Path: filepath.Join(x.dest, name),
			Err: errors.New("it is a link that is broken or leaves the destination: remove it, or choose another destination")}
	}
	return err
}

func (x *extraction) openRoot() (err error) {
	if x.root == nil {
		if err = os.MkdirAll(x.dest, 0o755); err == nil {
			x.root, err = os.OpenRoot(x.dest)
		}
	}
	return err
}

// writeSingle writes the destination itself, which can also be a device or a link that the user has named.
func writeSingle(dest string, mode fs.FileMode, content io.Reader) error {
	if info, err := os.Lstat(dest); err == nil && !info.Mode().IsRegular() {
		file, err := os.OpenFile(dest, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
		if err != nil {
			return err
		}
		_, err = io.Copy(file, content)
		return errors.Join(err, file.Close())
	}
	dir, err := os.OpenRoot(filepath.Dir(dest))
	if err != nil {
		return err
	}
	return errors.Join(writeFile(dir, filepath.Base(dest), mode, content), dir.Close())
}

// writeFile replaces a file only once the new content is complete.
func writeFile(root *os.Root, name string, mode fs.FileMode, content io.Reader) error {
	partial := filepath.Join(filepath.Dir(name), ".partial-"+rand.Text())
	file, err := root.OpenFile(partial, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, content)
	if err = errors.Join(err, file.Close()); err == nil {
		err = root.Rename(partial, name)
	}
	if err != nil {
		return errors.Join(err, root.Remove(partial))
	}
	return nil
}
