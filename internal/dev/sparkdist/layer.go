package sparkdist

import (
	"archive/tar"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/internal/dev/layer"
)

// This file builds the image's layers, from the least to the most frequently changed. Each layer is a tar file in the
// cache, named after a hash of its inputs.

// debianSuite is the Debian release of the image's base layer.
const debianSuite = "bookworm"

// entrypoint is the image's first process.
//
//go:embed entrypoint.sh
var entrypoint []byte

// decommission is the preStop hook of executors.
//
//go:embed decom.sh
var decommission []byte

// rootfsRecipe holds the mmdebstrap arguments for the base layer: a minimal Debian without documentation, plus Python,
// tini as the init process, and ps for Spark's process metrics.
var rootfsRecipe = []string{
	"--variant=minbase", "--format=tar", "--quiet",
	"--include=python3-minimal,python3,tini,procps",
	"--dpkgopt=path-exclude=/usr/share/doc/*", "--dpkgopt=path-exclude=/usr/share/man/*/*",
	"--dpkgopt=path-exclude=/usr/share/locale/*",
	`--customize-hook=rm -rf "$1"/var/cache/apt/* "$1"/var/lib/apt/lists/* "$1"/var/log/*`,
	debianSuite,
}

// buildRootfs builds the base layer.
func buildRootfs(ctx context.Context, dest string) error {
	cmd := exec.CommandContext(ctx, "mmdebstrap", append(slices.Clone(rootfsRecipe), dest)...)
	cmd.WaitDelay = 10 * time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // lets mmdebstrap clean up its mounts
	if err := run(cmd); err != nil {
		return fmt.Errorf("build a Debian %s userland (requires mmdebstrap and root): %w", debianSuite, err)
	}
	return nil
}

// buildJRE builds a layer with a minimal Java runtime in /opt/jre.
func buildJRE(ctx context.Context, jdk, dest string) error {
	dir, err := os.MkdirTemp(filepath.Dir(dest), "jre"+tempMark)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	jre := filepath.Join(dir, "jre")
	err = run(exec.CommandContext(ctx, filepath.Join(jdk, "bin", "jlink"),
		"--module-path", filepath.Join(jdk, "jmods"), "--add-modules", strings.Join(jreModules, ","),
		"--strip-java-debug-attributes", "--no-header-files", "--no-man-pages", "--output", jre))
	if err != nil {
		return fmt.Errorf("build a Java runtime from %s: %w", jdk, err)
	}
	// Without a shared archive of the core classes, every JVM spends a third of a second parsing them.
	if err := run(exec.CommandContext(ctx, filepath.Join(jre, "bin", "java"), "-Xshare:dump")); err != nil {
		return fmt.Errorf("archive the Java runtime's classes: %w", err)
	}
	return writeTar(dest, func(t *layer.Writer) error { return t.Tree(os.DirFS(jre), "opt/jre", nil) })
}

// buildSpark builds a layer with the parts of the distribution that pods need, the entrypoint, and a user. As in
// Apache's image, the user's home directory does not exist, and other users cannot write to the working directory.
func buildSpark(ctx context.Context, home, rootfs string, drop []string, dest string) error {
	passwd, err := readTarFile(rootfs, "etc/passwd")
	if err != nil {
		return fmt.Errorf("read the userland's users: %w", err)
	}
	groups, err := readTarFile(rootfs, "etc/group")
	if err != nil {
		return fmt.Errorf("read the userland's groups: %w", err)
	}
	python, err := os.MkdirTemp(filepath.Dir(dest), "lib"+tempMark)
	if err != nil {
		return err
	}
	defer os.RemoveAll(python)
	if err := compileLibraries(ctx, filepath.Join(home, "python", "lib"), python); err != nil {
		return err
	}
	passwd = fmt.Appendf(passwd, "spark:x:%d:%d::/nonexistent:/bin/sh\n", sparkUID, sparkUID)
	groups = fmt.Appendf(groups, "spark:x:%d:\n", sparkUID)
	return writeTar(dest, func(t *layer.Writer) error {
		keep := func(name string) bool { return path.Ext(name) != ".cmd" && !droppedJar(name, drop) }
		for _, dir := range []string{"bin", "jars"} {
			if err := t.Tree(os.DirFS(filepath.Join(home, dir)), "opt/spark/"+dir, keep); err != nil {
				return err
			}
		}
		if err := t.Tree(os.DirFS(python), "opt/spark/python/lib", nil); err != nil {
			return err
		}
		for _, name := range []string{"LICENSE", "NOTICE"} {
			text, err := os.ReadFile(filepath.Join(home, name))
			if errors.Is(err, fs.ErrNotExist) {
				continue
			} else if err != nil {
				return err
			}
			if err := t.File("opt/spark/"+name, text, 0o644); err != nil {
				return err
			}
		}
		work := tar.Header{
			Typeflag: tar.TypeDir, Name: strings.TrimPrefix(workDir, "/") + "/", Mode: 0o775, Uid: sparkUID, Gid: sparkUID, ModTime: layerTime,
		}
		if err := t.WriteHeader(&work); err != nil {
			return err
		}
		if err := t.File(strings.TrimPrefix(entrypointPath, "/"), entrypoint, 0o755); err != nil {
			return err
		}
		if err := t.File(strings.TrimPrefix(decommissionPath, "/"), decommission, 0o755); err != nil {
			return err
		}
		return errors.Join(t.File("etc/passwd", passwd, 0o644), t.File("etc/group", groups, 0o644))
	})
}

// buildTree builds a layer with a file tree at the absolute path at.
func buildTree(tree fs.FS, at, dest string) error {
	return writeTar(dest, func(t *layer.Writer) error { return t.Tree(tree, strings.TrimPrefix(at, "/"), nil) })
}

// droppedJar reports whether the image omits the named file in jars/.
func droppedJar(name string, drop []string) bool {
	if strings.HasPrefix(name, "connect-repl/") {
		return true
	}
	base := path.Base(name)
	if path.Ext(base) != ".jar" {
		return false
	}
	foreign := "*aarch_64*"
	if runtime.GOARCH == "arm64" {
		foreign = "*x86_64*"
	}
	for _, pattern := range append([]string{foreign}, drop...) {
		if ok, _ := path.Match(pattern, base); ok {
			return true
		}
	}
	return false
}
