package toolchain

import (
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"muster.sh/muster/internal/dev/buildonce"
	"muster.sh/muster/internal/dev/localcluster/node/programs"
)

// modules holds the go.mod and go.sum files of the tools that muster-local needs, so that it works without a checkout.
// Files of another module cannot be embedded, so they are stored here under other names, and tools/ has symbolic links
// to them.
//
//go:embed modules
var modules embed.FS

// unpack writes the embedded files to the cache, in the layout of a checkout, and returns the root directory.
func unpack(ctx context.Context) (string, error) {
	files, err := embedded()
	if err != nil {
		return "", err
	}
	cache, err := cacheDir()
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		fmt.Fprintf(sum, "%q %q\n", name, files[name])
	}
	root := filepath.Join(cache, "source-"+hex.EncodeToString(sum.Sum(nil))[:16])
	return root, buildonce.Ensure(ctx, root, func(result string) error {
		for _, name := range names {
			file := filepath.Join(result, filepath.FromSlash(name))
			if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, files[name], 0o644)); err != nil {
				return err
			}
		}
		return nil
	})
}

// embedded returns the embedded files, keyed by their paths in a checkout.
func embedded() (map[string][]byte, error) {
	files := map[string][]byte{"go.mod": []byte("module muster.sh/muster\n\ngo 1.27\n")}
	add := func(from fs.FS, rename func(string) string) error {
		return fs.WalkDir(from, ".", func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			files[rename(name)], err = fs.ReadFile(from, name)
			return err
		})
	}
	err := errors.Join(
		add(modules, inTools),
		add(programs.Sources, func(name string) string { return path.Join(ownPackages, name) }),
	)
	return files, err
}

// inTools returns the path of the symbolic link in a checkout that points to an embedded file.
func inTools(name string) string {
	name = path.Base(name)
	for suffix, file := range map[string]string{".mod": "go.mod", ".sum": "go.sum", ".go.txt": "main.go"} {
		if tool, found := strings.CutSuffix(name, suffix); found {
			return path.Join("tools", "cluster", tool, file)
		}
	}
	return path.Join("tools", "cluster", name)
}
