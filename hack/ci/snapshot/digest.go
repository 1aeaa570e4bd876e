package snapshot

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// Input is something that a command's result depends on. A path relative to the root stands for the content of that
// file. [Listing] and goFiles return the inputs for directories.
type Input string

// Listing returns the input that stands for the names in a directory.
func Listing(dir string) Input { return Input(dir + "/") }

// Mode returns the input that stands for whether a file is executable.
func Mode(name string) Input { return Input(name + "/mode/*") }

// goFiles returns the input that stands for the content of a directory's Go files. The go command answers from an index
// of these files after it has only listed the directory.
func goFiles(dir string) Input { return Input(dir + "/*.go") }

// links stands for the targets of all symbolic links. The kernel reports only the file at the end of a link.
const links Input = "/links"

const (
	linkPrefix       = "link to "
	executableSuffix = " executable"
)

// Digest returns a hash of the inputs' current state.
func (s *Snapshot) Digest(inputs ...Input) string {
	var parts []string
	for _, input := range inputs {
		parts = append(parts, string(input), s.digests[input])
	}
	return Hash(parts...)
}

// Hash returns a hash of a list of strings.
func Hash(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return fmt.Sprintf("%x", sum[:16])
}

// files maps the paths in a tree to the digests of their content.
type files map[string]string

func scan(root string, skip func(name string) bool) (files, error) {
	found := files{}
	return found, fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case skip(name) && entry.IsDir():
			return fs.SkipDir
		case !skip(name) && entry.Type()&^fs.ModeSymlink == 0:
			found[name], err = digestFile(filepath.Join(root, name))
		}
		return err
	})
}

func digestFile(name string) (string, error) {
	info, err := os.Lstat(name)
	if err != nil {
		return "", err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		target, err := os.Readlink(name)
		return linkPrefix + target, err
	}
	file, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	digest := hex.EncodeToString(sum.Sum(nil))
	if info.Mode()&0o100 != 0 {
		digest += executableSuffix
	}
	return digest, err
}

// differences returns the sorted paths that are missing from one of the trees, or differ between them.
func (f files) differences(other files) []string {
	all := maps.Clone(f)
	maps.Copy(all, other)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return f[name] == other[name] })
}

// digests returns the digest of every input that exists.
func (f files) digests() map[Input]string {
	parts := map[Input][]string{}
	add := func(input Input, part ...string) { parts[input] = append(parts[input], part...) }
	for _, name := range slices.Sorted(maps.Keys(f)) {
		add(Input(name), f[name])
		if strings.HasSuffix(f[name], executableSuffix) {
			add(Mode(name), executableSuffix)
		}
		if path.Ext(name) == ".go" {
			add(goFiles(path.Dir(name)), name, f[name])
		}
		if strings.HasPrefix(f[name], linkPrefix) {
			add(links, name, f[name])
		}
		for kind := ""; name != "."; name, kind = path.Dir(name), "/" {
			add(Listing(path.Dir(name)), name+kind)
		}
	}
	digests := map[Input]string{}
	for input, list := range parts {
		digests[input] = Hash(slices.Compact(list)...)
	}
	return digests
}
