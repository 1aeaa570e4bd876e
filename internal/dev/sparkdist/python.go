package sparkdist

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// pythonRecipe holds the Python arguments that compile the source files. Each compiled file is written next to its
// source, which is where Python looks for compiled files inside a zip file. Python never checks the compiled files
// against the sources, because zip timestamps are too coarse. The packages' tests are not compiled.
var pythonRecipe = []string{"-m", "compileall", "-q", "-b", "--invalidation-mode", "unchecked-hash", "-x", "/tests/"}

// imagePython returns the command of the host's Python that has the version of the image's Python. Other versions
// compile modules that the image ignores, so they are only a fallback.
func imagePython(ctx context.Context) string {
	const debian = "python3.11"
	if exec.CommandContext(ctx, debian, "--version").Run() != nil {
		return "python3"
	}
	return debian
}

// compileLibraries copies the zip files of Spark's Python libraries to the directory dest, and adds compiled modules.
// Without them, every driver and executor would spend most of a second compiling its imports. The compiled modules help
// only if the pod runs the same Python version.
func compileLibraries(ctx context.Context, lib, dest string) error {
	archives, err := filepath.Glob(filepath.Join(lib, "*.zip"))
	if err != nil {
		return err
	}
	for _, archive := range archives {
		if err := compileLibrary(ctx, archive, filepath.Join(dest, filepath.Base(archive))); err != nil {
			return fmt.Errorf("compile %s: %w", filepath.Base(archive), err)
		}
	}
	return nil
}

func compileLibrary(ctx context.Context, archive, dest string) error {
	dir, err := os.MkdirTemp(filepath.Dir(dest), "python"+tempMark)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	source, err := zip.OpenReader(archive)
	if err != nil {
		return err
	}
	defer source.Close()
	if err := os.CopyFS(dir, source); err != nil {
		return err
	}
	// Record the paths that the files have in the image, so that tracebacks show those paths.
	at := sparkHome + "/python/lib/" + filepath.Base(archive)
	args := slices.Concat(pythonRecipe, []string{"-s", dir, "-p", at, dir})
	if err := run(exec.CommandContext(ctx, imagePython(ctx), args...)); err != nil {
		return err
	}
	return writeZip(dest, dir)
}

// writeZip writes the content of dir to a zip file.
func writeZip(dest, dir string) error {
	f, err := os.Create(dest)
	if err != nil {
		return err
	}
	z := zip.NewWriter(f)
	return errors.Join(z.AddFS(os.DirFS(dir)), z.Close(), f.Close())
}
