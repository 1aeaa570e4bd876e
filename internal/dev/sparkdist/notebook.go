package sparkdist

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"muster.sh/muster/internal/dev/layer"
)

// NotebookImage is the name of the image that [EnsureNotebook] builds.
const NotebookImage = "muster.local/notebook:local"

// notebookLibraries lists JupyterLab, a Python kernel and all their dependencies.
//
//go:embed notebook.txt
var notebookLibraries []byte

const (
	notebookUID  = 1000 // the UID in Jupyter's official images
	notebookHome = "/home/notebook"
	programsPath = "/usr/local/bin"
	// librariesPath is where Debian's Python looks for packages that apt did not install.
	librariesPath = "/usr/local/lib/python3.11/dist-packages"
)

var notebookConfig = v1.Config{
	Cmd: []string{"python3", "-m", "jupyterlab", "--ip=0.0.0.0"}, User: fmt.Sprint(notebookUID), WorkingDir: notebookHome,
	Env: append([]string{"PATH=" + programsPath + ":/usr/bin:/bin"}, notebookEnv...),
}

var notebookEnv = []string{"HOME=" + notebookHome, "SHELL=/bin/bash", "LANG=C.UTF-8"}

// EnsureNotebook returns the path of an image archive with JupyterLab and a Python kernel. Like [Ensure], it caches the
// result. The image also contains the muster-notebook binary at the path program, so that kernels can run in a cluster
// that lacks Muster's image.
func EnsureNotebook(ctx context.Context, program string, progress Progress) (imageTar string, err error) {
	dir, err := defaultCacheDir()
	if err != nil {
		return "", err
	}
	binary, err := os.ReadFile(program)
	if err != nil {
		return "", err
	}
	b := builder{cache: cache{dir}, progress: progress}
	unlock, err := b.lock(ctx, progress)
	if err != nil {
		return "", err
	}
	defer unlock()
	if err := b.sweep(".", "layers"); err != nil {
		return "", err
	}
	return b.assemble(ctx, "image-notebook-", NotebookImage, notebookConfig, b.notebookParts(ctx, binary))
}

// SparkNotebookImage is the name of the image that [EnsureSparkNotebook] builds.
const SparkNotebookImage = "muster.local/notebook-spark:local"

// EnsureSparkNotebook is like [EnsureNotebook], but the image's kernels can also start Spark sessions. It also returns
// the distribution that provides the executor image.
func EnsureSparkNotebook(ctx context.Context, o Options, program string, progress Progress) (imageTar string, d Dist, err error) {
	binary, err := os.ReadFile(program)
	if err != nil {
		return "", d, err
	}
	b, err := newBuilder(o, progress)
	if err != nil {
		return "", d, err
	}
	unlock, err := b.lock(ctx, progress)
	if err != nil {
		return "", d, err
	}
	defer unlock()
	if d, err = b.build(ctx); err != nil {
		return "", d, err
	}
	parts, err := b.parts(ctx, d)
	if err != nil {
		return "", d, err
	}
	libraries, err := filepath.Glob(filepath.Join(d.Home, "python", "lib", "*.zip"))
	if err != nil {
		return "", d, err
	}
	for i, library := range libraries {
		libraries[i] = sparkHome + "/python/lib/" + filepath.Base(library)
	}
	containerConfig := notebookConfig
	containerConfig.Env = slices.Concat(sparkEnv, notebookEnv, []string{
		"PATH=" + sparkHome + "/bin:" + imagePath, "PYSPARK_PYTHON=python3", "PYTHONPATH=" + strings.Join(libraries, ":"),
	})
	parts = append(parts, b.notebookParts(ctx, binary)[1:]...) // Skip the base layer, which both images share.
	imageTar, err = b.assemble(ctx, "image-spark-notebook-", SparkNotebookImage, containerConfig, parts)
	return imageTar, d, err
}

func (b *builder) notebookParts(ctx context.Context, program []byte) []part {
	rootfs := userland(ctx)
	return []part{
		rootfs,
		{
			name: "notebook", step: "fetch JupyterLab", key: key(rootfs.key, string(notebookLibraries)),
			build: func(dest string) error { return buildNotebook(ctx, b.layerPath(rootfs), dest) },
		},
		{
			name: "notebook-program", step: "pack muster-notebook", key: key(string(program)),
			build: func(dest string) error {
				return writeTar(dest, func(t *layer.Writer) error {
					return t.File(strings.TrimPrefix(programsPath, "/")+"/muster-notebook", program, 0o755)
				})
			},
		},
	}
}

// wheels returns the pip arguments that select wheels for the image's Python instead of the host's.
func wheels() []string {
	machine := map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH]
	args := []string{"--only-binary", ":all:", "--python-version", "3.11.2", "--platform", "any"}
	for _, libc := range []string{"manylinux_2_34", "manylinux_2_28", "manylinux_2_27", "manylinux_2_17",
		"manylinux_2_12", "manylinux_2_5", "manylinux2014", "manylinux2010"} {
		args = append(args, "--platform", libc+"_"+machine)
	}
	return args
}

// buildNotebook builds a layer with the libraries, which it installs with pip.
func buildNotebook(ctx context.Context, rootfs, dest string) error {
	dir, err := os.MkdirTemp(filepath.Dir(dest), "notebook"+tempMark)
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	requirements, libraries := filepath.Join(dir, "requirements.txt"), filepath.Join(dir, "libraries")
	if err := os.WriteFile(requirements, notebookLibraries, 0o644); err != nil {
		return err
	}
	fetch := slices.Concat([]string{
		"-m", "pip", "install", "--no-deps", "--no-compile", "--no-cache-dir", "--disable-pip-version-check", "--progress-bar", "off",
		"--root-user-action", "ignore", "--requirement", requirements, "--target", libraries,
	}, wheels())
	if err := run(exec.CommandContext(ctx, "python3", fetch...)); err != nil {
		return fmt.Errorf("fetch JupyterLab with pip (is python3 -m pip installed, and can it reach its index?): %w", err)
	}
	// Precompile the Python modules, so that kernels need not compile them at startup. Use the unchecked-hash
	// invalidation mode, because files in the image have no meaningful timestamps.
	compile := []string{
		"-m", "compileall", "-q", "--invalidation-mode", "unchecked-hash", "-x", "/tests/", "-s", libraries, "-p", librariesPath, libraries,
	}
	if err := run(exec.CommandContext(ctx, imagePython(ctx), compile...)); err != nil {
		return err
	}
	passwd, err := readTarFile(rootfs, "etc/passwd")
	if err != nil {
		return fmt.Errorf("read the userland's users: %w", err)
	}
	passwd = append(passwd, fmt.Sprintf("notebook:x:%d:0:Notebook:%s:/bin/bash\n", notebookUID, notebookHome)...)
	return writeTar(dest, func(t *layer.Writer) error {
		// Files that wheels install outside the library directory.
		others := map[string]string{"share": "usr/share", "etc": "usr/etc"}
		for from, to := range others {
			if err := t.Tree(os.DirFS(filepath.Join(libraries, from)), to,
				func(name string) bool { return !strings.HasPrefix(name, "man/") }); err != nil {
				return err
			}
		}
		keep := func(name string) bool {
			top, _, _ := strings.Cut(name, "/")
			return others[top] == "" && top != "bin" && path.Base(name) != ".lock"
		}
		if err := t.Tree(os.DirFS(libraries), strings.TrimPrefix(librariesPath, "/"), keep); err != nil {
			return err
		}
		for command, module := range map[string]string{"jupyter": "jupyter_core", "jupyter-lab": "jupyterlab"} {
			script := fmt.Sprintf("#!/bin/sh\nexec python3 -m %s \"$@\"\n", module)
			if err := t.File(strings.TrimPrefix(programsPath, "/")+"/"+command, []byte(script), 0o755); err != nil {
				return err
			}
		}
		if err := t.Dir(strings.TrimPrefix(notebookHome, "/"), 0o777|os.ModeSticky); err != nil {
			return err
		}
		return t.File("etc/passwd", passwd, 0o644)
	})
}

// assemble builds any missing layers and assembles them into an image.
func (b *builder) assemble(ctx context.Context, prefix, name string, containerConfig v1.Config, parts []part) (string, error) {
	config, err := json.Marshal(containerConfig)
	if err != nil {
		return "", err
	}
	inputs := []string{name, string(config)}
	for _, p := range parts {
		inputs = append(inputs, p.key)
	}
	dest := b.path(prefix + key(inputs...) + ".tar")
	err = b.once(dest, func(tmp string) error {
		var paths []string
		for _, p := range parts {
			if err := b.layer(ctx, p); err != nil {
				return err
			}
			paths = append(paths, b.layerPath(p))
		}
		return b.progress.step("assemble image "+name, totalSize(paths), func(done func(int64)) error {
			return layer.WriteImage(tmp, name, containerConfig, paths, done)
		})
	})
	if err != nil {
		return "", err
	}
	return dest, b.prune(".", prefix)
}
