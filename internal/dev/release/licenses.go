package release

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
)

// goAuthors is a module that has the same license as Go. The module's license file is used because some Go
// installations lack their own license file.
const goAuthors = "golang.org/x/sys"

// legal returns the license files that must be distributed with the binaries.
func (s Source) legal(ctx context.Context, programs []string) ([]file, error) {
	own, err := os.ReadFile(filepath.Join(s.Dir, "LICENSE"))
	if err != nil {
		return nil, err
	}
	modules, err := linked(programs)
	if err != nil {
		return nil, err
	}
	others, err := s.licenses(ctx, modules)
	return []file{{"LICENSE", 0o644, own}, {"LICENSES-THIRD-PARTY", 0o644, others}}, err
}

// licenses returns the concatenated licenses and notices of the modules. A text that several modules share appears
// once.
func (s Source) licenses(ctx context.Context, modules []*debug.Module) ([]byte, error) {
	dirs, err := s.moduleDirs(ctx, modules)
	if err != nil {
		return nil, err
	}
	owners := map[string][]string{} // by text
	var texts []string
	for _, module := range modules {
		dir := dirs[module.Path+"@"+module.Version]
		if module.Path == "std" {
			dir = dirs[goAuthors]
		}
		files, err := legalFiles(dir)
		if err != nil {
			return nil, err
		}
		if len(files) == 0 {
			return nil, fmt.Errorf("module %s has no license in %s", module.Path, dir)
		}
		for _, file := range files {
			content, err := os.ReadFile(file)
			if err != nil {
				return nil, err
			}
			text := strings.TrimSpace(string(content))
			if owners[text] == nil {
				texts = append(texts, text)
			}
			owners[text] = append(owners[text], module.Path+" "+module.Version)
		}
	}
	var out bytes.Buffer
	for _, text := range texts {
		fmt.Fprintf(&out, "%s\n\n%s\n\n%s\n\n", strings.Join(slices.Compact(owners[text]), "\n"), text, strings.Repeat("=", 80))
	}
	return out.Bytes(), nil
}

// moduleDirs maps each module's PATH@VERSION, and goAuthors, to its directory. The version in a binary can differ from go.mod.
func (s Source) moduleDirs(ctx context.Context, modules []*debug.Module) (map[string]string, error) {
	args := []string{"list", "-m", "-f", "{{.Path}}\t{{.Version}}\t{{.Dir}}", goAuthors}
	for _, module := range modules {
		if module.Path != "std" {
			args = append(args, module.Path+"@"+module.Version)
		}
	}
	list := exec.CommandContext(ctx, "go", args...)
	list.Dir = s.Dir
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("list module directories: %w", err)
	}
	dirs := map[string]string{}
	for line := range strings.Lines(string(out)) {
		path, rest, _ := strings.Cut(strings.TrimSpace(line), "\t")
		version, dir, _ := strings.Cut(rest, "\t")
		dirs[path+"@"+version], dirs[path] = dir, cmp.Or(dirs[path], dir)
	}
	return dirs, nil
}

// legalFiles returns a module's license and notice files, sorted by name.
func legalFiles(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, errors.Join(errors.New("the module is not in the module cache; run go mod download"), err)
	}
	var files []string
	for _, entry := range entries {
		name := strings.ToUpper(entry.Name())
		legal := slices.ContainsFunc([]string{"LICENSE", "LICENCE", "UNLICENSE", "COPYING", "NOTICE", "PATENTS"},
			func(word string) bool { return strings.HasPrefix(name, word) })
		if legal && entry.Type().IsRegular() && filepath.Ext(name) != ".GO" {
			files = append(files, filepath.Join(dir, entry.Name()))
		}
	}
	return files, nil
}
