// Package folder selects and packs the files of a project for an upload.
package folder

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing/format/gitignore"

	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/tarfile"
)

// IgnoreFile replaces all .gitignore files if it is at the top of a folder.
const IgnoreFile = ".musterignore"

// Folder holds the selected entries of a directory, in a fixed order.
type Folder struct {
	Entries []tarfile.Entry
	// Skipped lists the paths that were left out, by reason.
	Skipped map[string][]string

	root, ignoreFile string
	// inRepository is the path of the root in its Git repository, if the repository's patterns apply.
	inRepository []string
}

// Read selects the entries of a directory. It refuses a folder whose files exceed a limit before it reads their content.
func Read(dir string, limit int64) (*Folder, error) {
	root, err := filepath.Abs(dir)
	if err == nil {
		root, err = filepath.EvalSymlinks(root)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("the folder %s does not exist", dir)
	}
	if err != nil {
		return nil, err
	}
	f := &Folder{Skipped: map[string][]string{}, root: root, ignoreFile: ".gitignore"}
	var patterns []gitignore.Pattern
	if exists(root, IgnoreFile) {
		f.ignoreFile = IgnoreFile
	} else if patterns, err = f.readRepository(); err != nil {
		return nil, err
	}
	if err := f.read(nil, patterns); err != nil {
		return nil, err
	}
	if err := f.checkSize(limit); err != nil {
		return nil, err
	}
	f.skipKeys()
	return f, nil
}

// readRepository returns the patterns that the folder inherits in its Git repository. A folder that they ignore as a whole inherits none.
func (f *Folder) readRepository() (patterns []gitignore.Pattern, err error) {
	top, below := f.root, []string(nil)
	for !exists(top, ".git") {
		if top == filepath.Dir(top) {
			return nil, nil
		}
		top, below = filepath.Dir(top), slices.Insert(below, 0, filepath.Base(top))
	}
	patterns, _ = readPatterns(filepath.Join(top, ".git", "info", "exclude"), nil) // In a worktree, .git is a file.
	for i := range below {
		own, err := readPatterns(filepath.Join(top, filepath.Join(below[:i]...), f.ignoreFile), below[:i])
		if err != nil {
			return nil, err
		}
		patterns = append(patterns, own...)
	}
	if len(below) > 0 && gitignore.NewMatcher(patterns).Match(below, true) {
		return nil, nil
	}
	f.inRepository = below
	return patterns, nil
}

func exists(parts ...string) bool {
	_, err := os.Lstat(filepath.Join(parts...))
	return err == nil
}

// read adds the entries of a directory. dir is its path below the root, and patterns come from the directories above it.
func (f *Folder) read(dir []string, patterns []gitignore.Pattern) error {
	at := filepath.Join(f.root, filepath.Join(dir...))
	entries, err := os.ReadDir(at)
	if err != nil {
		return err
	}
	own, err := readPatterns(filepath.Join(at, f.ignoreFile), slices.Concat(f.inRepository, dir))
	if err != nil {
		return err
	}
	patterns = slices.Concat(patterns, own)
	matcher := gitignore.NewMatcher(patterns)
	for _, entry := range entries {
		parts := slices.Concat(dir, []string{entry.Name()})
		e := tarfile.Entry{Name: path.Join(parts...), Path: filepath.Join(at, entry.Name())}
		if e.Info, err = entry.Info(); err != nil {
			return err
		}
		reason := "listed in " + f.ignoreFile
		if !matcher.Match(slices.Concat(f.inRepository, parts), entry.IsDir()) {
			reason = f.exclusion(&e)
		}
		if reason != "" {
			f.Skipped[reason] = append(f.Skipped[reason], e.Name)
			continue
		}
		if f.Entries = append(f.Entries, e); entry.IsDir() {
			if err := f.read(parts, patterns); err != nil {
				return err
			}
		}
	}
	return nil
}

func readPatterns(file string, dir []string) (patterns []gitignore.Pattern, err error) {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the ignore file: %w", err)
	}
	for _, line := range strings.FieldsFunc(string(userfile.Content(data)), func(r rune) bool { return r == '\n' || r == '\r' }) {
		if !strings.HasPrefix(line, "#") && strings.TrimSpace(line) != "" {
			patterns = append(patterns, gitignore.ParsePattern(line, dir))
		}
	}
	return patterns, nil
}

// exclusion returns why an entry is left out whatever the ignore files contain, or "". It sets the target of a link.
func (f *Folder) exclusion(e *tarfile.Entry) string {
	name, mode := e.Info.Name(), e.Info.Mode()
	isEnvironment := mode.IsDir() && (exists(e.Path, "pyvenv.cfg") || exists(e.Path, "conda-meta"))
	switch {
	case name == ".git", name == "__pycache__":
		return "Git data and caches"
	case isEnvironment:
		return "virtual environments"
	case credentials.MatchString(name):
		return isCredential
	case mode&fs.ModeSymlink != 0:
		if e.Link = f.targetOf(e.Path); e.Link == "" {
			return "links that are broken or leave the folder"
		}
	case !mode.IsDir() && !mode.IsRegular():
		return "sockets and devices"
	}
	return ""
}

// targetOf returns the relative path to the final target of a link, or "" unless that is in the folder.
func (f *Folder) targetOf(link string) string {
	target, err := filepath.EvalSymlinks(link)
	if err != nil {
		return ""
	}
	if inside, err := filepath.Rel(f.root, target); err != nil || !filepath.IsLocal(inside) {
		return ""
	}
	relative, _ := filepath.Rel(filepath.Dir(link), target) // Both paths are absolute.
	return filepath.ToSlash(relative)
}
